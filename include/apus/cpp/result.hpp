/* SPDX-License-Identifier: Apache-2.0 */
/* How the C++ interface reports errors: Status on the data path, Result while setting up. */
#ifndef APUS_CPP_RESULT_HPP
#define APUS_CPP_RESULT_HPP

#include <apus/log.h>

#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>

/* Define APUS_NODISCARD_STATUS for the whole program to get a warning for each ignored Status. */
#ifdef APUS_NODISCARD_STATUS
#define APUS_STATUS_ATTRIBUTE [[nodiscard]]
#else
#define APUS_STATUS_ATTRIBUTE
#endif

namespace apus
{

/** A result code with the sentence that explains it. */
class Error : public std::runtime_error
{
public:
	Error(int code, const std::string &sentence) : std::runtime_error(sentence), code_(code) {}
	/** Takes the sentence of the calling thread's last failed call. */
	explicit Error(int code) : Error(code, apus_last_error(code)) {}

	int code() const noexcept { return code_; }

	/** Throws this error. Without exceptions, prints it to stderr and aborts. */
	[[noreturn]] void raise() const
	{
#ifdef __cpp_exceptions
		throw *this;
#else
		std::fprintf(stderr, "apus: %s\n", what());
		std::abort();
#endif
	}

private:
	int code_;
};

/** What a call of the data path returned. True unless the code is negative. */
class APUS_STATUS_ATTRIBUTE Status
{
public:
	constexpr explicit Status(int code) noexcept : code_(code) {}

	constexpr explicit operator bool() const noexcept { return code_ >= 0; }
	/** An APUS_E… code, 0, or the count that the call documents. */
	constexpr int code() const noexcept { return code_; }
	/** As apus_last_error(): call it straight after the failure, on the same thread. */
	const char *message() const noexcept { return apus_last_error(code_); }
	/** Raises a failure as an Error. */
	void check() const
	{
		if (code_ < 0)
			Error(code_).raise();
	}

private:
	int code_;
};

/** What a set-up call returned: a value or an Error. Result<> has no value. */
template <class T = std::monostate> class [[nodiscard]] Result
{
public:
	Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
	Result(const Error &error) : state_(std::in_place_index<1>, error) {}

	explicit operator bool() const noexcept { return state_.index() == 0; }
	/** Only for a result that is false. */
	const Error &error() const & { return std::get<1>(state_); }
	Error error() const && { return error(); }
	/** Raises the error, if there is one. So do value(), * and ->. */
	void check() const
	{
		if (!*this)
			error().raise();
	}
	T &value() &
	{
		check();
		return *std::get_if<0>(&state_);
	}
	const T &value() const &
	{
		check();
		return *std::get_if<0>(&state_);
	}
	T value() && { return std::move(value()); }
	T &operator*() & { return value(); }
	T operator*() && { return std::move(value()); }
	const T &operator*() const & { return value(); }
	T *operator->() { return &value(); }
	const T *operator->() const { return &value(); }

private:
	std::variant<T, Error> state_;
};

namespace detail
{

inline Result<> result_of(int code)
{
	if (code < 0)
		return Error(code);
	return std::monostate();
}

/** Other DDS interfaces throw where this one returns a Status, so ported code ignores it. The log
 *  then shows the failure. `topic` may be NULL. */
[[gnu::cold, gnu::noinline]] inline void log_failure(int code, const char *what,
						     const char *topic) noexcept
{
	char text[512];

	std::snprintf(text, sizeof(text), "topic \"%s\": %s", topic ? topic : "", what);
	apus_log_failure(code, topic ? text : what);
}

} // namespace detail

} // namespace apus

#endif
