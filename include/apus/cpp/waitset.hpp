/* SPDX-License-Identifier: Apache-2.0 */
/* Waiting for several things at once; see <apus/waitset.h>. The objects can end in any order. */
#ifndef APUS_CPP_WAITSET_HPP
#define APUS_CPP_WAITSET_HPP

#include <apus/cpp/reader.hpp>
#include <apus/waitset.h>

namespace apus
{

class Condition
{
public:
	/** True while `reader` has samples that `select` and `filter` admit. */
	template <class T>
	static Result<Condition> create(const ReaderView<T> &reader, const Filter &filter = {},
					const apus_select *select = nullptr)
	{
		detail::FilterCall call(filter);
		apus_condition *handle;
		const int code =
			call.expression
				? apus_reader_query_condition(
					  reader.native(), select, call.expression,
					  call.parameters.data(), call.count, &call.error, &handle)
				: apus_reader_read_condition(reader.native(), select, &handle);

		if (code < 0)
			return call.error_of(code);
		return Condition(handle);
	}
	/** A guard condition, which set() makes true or false. */
	static Result<Condition> create()
	{
		apus_condition *handle;

		if (int code = apus_guard_condition(&handle))
			return Error(code);
		return Condition(handle);
	}
	template <class T>
	explicit Condition(const ReaderView<T> &reader, const Filter &filter = {},
			   const apus_select *select = nullptr)
	    : Condition(create(reader, filter, select).value())
	{
	}
	Condition() : Condition(create().value()) {}
	/** Takes over a condition that a C call has created. */
	explicit Condition(apus_condition *handle) noexcept
	    : handle_(handle, apus_condition_destroy)
	{
	}

	apus_condition *native() const noexcept { return handle_.get(); }
	bool triggered() const noexcept { return apus_condition_triggered(native()); }
	Status set(bool is_triggered) const noexcept
	{
		return Status(apus_guard_set(native(), is_triggered));
	}
	/** Takes the samples that make the condition true. `reader` is the one it was created
	 *  for. */
	template <uint32_t N = 32, class T>
	[[nodiscard]] Samples<T, N> take(const ReaderView<T> &reader) const noexcept
	{
		return {reader.native(), [&](apus_sample *out, uint32_t max) {
				return apus_take_where(native(), out, max);
			}};
	}

private:
	std::unique_ptr<apus_condition, void (*)(apus_condition *)> handle_;
};

class WaitSet
{
public:
	static Result<WaitSet> create()
	{
		apus_waitset *handle;

		if (int code = apus_waitset_create(&handle))
			return Error(code);
		return WaitSet(handle);
	}
	WaitSet() : WaitSet(create().value()) {}

	apus_waitset *native() const noexcept { return handle_.get(); }
	Result<> attach(const Condition &condition) const
	{
		return detail::result_of(apus_waitset_attach(native(), condition.native()));
	}
	Result<> detach(const Condition &condition) const
	{
		return detail::result_of(apus_waitset_detach(native(), condition.native()));
	}
	/** Waits until a condition is true. Condition::triggered() says which. */
	Status wait(Duration timeout = forever) const noexcept
	{
		apus_condition *first;

		return Status(apus_waitset_wait(native(), &first, 1, timeout.ns()));
	}
	/** A descriptor that is readable while a condition may be true, or a negative code. */
	int fd() const noexcept { return apus_waitset_fd(native()); }

private:
	explicit WaitSet(apus_waitset *handle) noexcept : handle_(handle, apus_waitset_destroy) {}

	std::unique_ptr<apus_waitset, void (*)(apus_waitset *)> handle_;
};

} // namespace apus

#endif
