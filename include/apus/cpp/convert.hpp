/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes generated C++ values to C calls, and back. Applications call nothing in this file.
 *
 * The C struct for a write points into the value's strings and vectors wherever their elements have
 * the C layout. A take assigns to the value's members, which keep their capacity. Types that have
 * the C layout themselves, C structs among them, pass straight through.
 */
#ifndef APUS_CPP_CONVERT_HPP
#define APUS_CPP_CONVERT_HPP

#include <apus/cpp/value.hpp>

#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>

namespace apus::detail
{

template <class T> inline constexpr bool is_converted = !std::is_same_v<T, Native<T>>;

/* Every string of libstdc++ has room for 16 bytes. So a short one can be moved in words, which
 * saves two calls of the C library. This is the number of such bytes in a string<bound>. */
#if defined(__GLIBCXX__) && _GLIBCXX_USE_CXX11_ABI && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
template <size_t bound> inline constexpr size_t word_bytes = bound < 7 ? 0 : bound < 15 ? 8 : 16;
#else
template <size_t bound> inline constexpr size_t word_bytes = 0;
#endif

/** Copies the words of a string, up to `bytes`. Returns its length, or `bytes` if it is longer. */
[[gnu::always_inline]] inline size_t copy_words(char *to, const char *from, size_t bytes) noexcept
{
	for (size_t i = 0; i < bytes; i += 8) {
		uint64_t word;

		std::memcpy(&word, from + i, 8);
		std::memcpy(to + i, &word, 8);
		/* The lowest bit of `zeros` lies in the first zero byte. */
		if (const uint64_t zeros =
			    (word - 0x0101010101010101U) & ~word & 0x8080808080808080U)
			return i + static_cast<unsigned>(__builtin_ctzll(zeros)) / 8;
	}
	return bytes;
}

/** Memory for one call: first the stack, then the heap. A thread keeps its largest block. */
class Scratch
{
public:
	Scratch() noexcept : next_(first_), left_bytes_(sizeof(first_)) {}
	Scratch(const Scratch &) = delete;
	Scratch &operator=(const Scratch &) = delete;
	~Scratch()
	{
		if (blocks_)
			release();
	}

	/** Returns NULL if there is no memory. */
	template <class T> T *take(size_t count) noexcept
	{
		const size_t bytes = (count * sizeof(T) + 7) / 8 * 8;

		if (bytes > left_bytes_ && !grow(bytes))
			return nullptr;
		left_bytes_ -= bytes;
		return static_cast<T *>(static_cast<void *>(std::exchange(next_, next_ + bytes)));
	}

	/** The memory that take() gives next. */
	void *next() const noexcept { return next_; }
	size_t left_bytes() const noexcept { return left_bytes_; }
	/** Frees all that was taken. The newest block stays, unless it exceeds `kept_bytes_max`. */
	void reset(size_t kept_bytes_max) noexcept
	{
		while (blocks_ && blocks_->older)
			std::free(std::exchange(blocks_->older, blocks_->older->older));
		if (blocks_ && blocks_->bytes > kept_bytes_max)
			std::free(std::exchange(blocks_, nullptr));
		next_ = blocks_ ? reinterpret_cast<unsigned char *>(blocks_ + 1) : first_;
		left_bytes_ = blocks_ ? blocks_->bytes : sizeof(first_);
	}
	/** Moves on to a block of at least `bytes`. Returns false if there is no memory. */
	[[gnu::noinline]] bool grow(size_t bytes) noexcept
	{
		Block *block = std::exchange(spare_.block, nullptr);

		if (!block || block->bytes < bytes) {
			std::free(block);
			/* The block has room for all that this call has needed so far. */
			bytes = 2 * (bytes + (blocks_ ? blocks_->bytes : sizeof(first_)));
			block = static_cast<Block *>(std::malloc(sizeof(Block) + bytes));
			if (!block)
				return false;
			block->bytes = bytes;
		}
		block->older = std::exchange(blocks_, block);
		next_ = reinterpret_cast<unsigned char *>(block + 1);
		left_bytes_ = block->bytes;
		return true;
	}

private:
	struct Block {
		Block *older;
		size_t bytes;
	};
	/* It has no destructor, so a destructor that runs late in its thread can still write. */
	struct Spare {
		Block *block;
		bool has_ended;
	};
	struct Reaper {
		~Reaper()
		{
			std::free(spare_.block);
			spare_ = {nullptr, true};
		}
	};

	[[gnu::noinline]] void release() noexcept
	{
		if (!spare_.has_ended) {
			static thread_local const Reaper reaper;

			std::free(spare_.block); /* from a call inside this one */
			spare_.block = std::exchange(blocks_, blocks_->older);
		}
		while (blocks_)
			std::free(std::exchange(blocks_, blocks_->older));
	}

	static inline thread_local Spare spare_;
	unsigned char *next_;
	size_t left_bytes_;
	Block *blocks_ = nullptr;
	alignas(8) unsigned char first_[4096];
};

/** Makes C structs of values. They are valid as long as the values and this object. */
class ToNative
{
public:
	/** 0, or why a value could not be converted. */
	int code() const noexcept { return code_; }
	/** Returns code(), and names the member for apus_last_error(). `native` is the C struct. */
	template <class T> [[gnu::cold]] int explain(const void *native) const noexcept
	{
		if (code_ == APUS_EENCODING)
			apus_type_refuse_member(Mapping<T>::type(), native, refused_, problem_);
		return code_;
	}
	template <class N> N *take(size_t count) noexcept
	{
		N *room = scratch_.take<N>(count);

		if (!room)
			code_ = APUS_ENOMEM;
		return room;
	}
	template <class T, class N> const N *one(const T &value) noexcept
	{
		if constexpr (std::is_same_v<T, N>) {
			return &value;
		} else {
			N *native = take<N>(1);

			if (native)
				(*this)(value, *native);
			return native;
		}
	}

	template <class T, class N> void operator()(const T &value, N &native) noexcept
	{
		if constexpr (std::is_same_v<T, N>)
			native = value;
		else
			Mapping<T>::each(value, native, *this);
	}
	/* CDR has no NUL inside a string, and C would cut the string there. */
	void operator()(const std::string &value, const char *&native) noexcept
	{
		native = value.c_str();
		if (std::strlen(native) != value.size())
			refuse(&native, holds_nul);
	}
	/* A string that is too long loses its NUL, so the library refuses it with its own message. */
	template <size_t bound>
	void operator()(const std::string &value, Chars<bound> &native) noexcept
	{
		const char *text = value.c_str();
		size_t bytes = (value.size() < bound ? value.size() : bound) + 1;

		if (value.size() + 1 <= word_bytes<bound> &&
		    copy_words(native.text, value.data(), word_bytes<bound>) == value.size())
			return;
		if (std::strlen(text) != value.size())
			refuse(&native, holds_nul);
		/* With a known range, GCC would use the slow `rep movs`. */
		__asm__("" : "+r"(bytes));
		std::memcpy(native.text, text, bytes);
	}
	void operator()(wchar_t value, char16_t &native) noexcept
	{
		native = static_cast<char16_t>(value);
		if (std::char_traits<wchar_t>::to_int_type(value) > 0xffff)
			refuse(&native, "is beyond U+FFFF, which no wchar can be; use a wstring");
	}
	void operator()(const std::wstring &value, Elements<char16_t> &native) noexcept
	{
		char16_t *units = take<char16_t>(2 * value.size());
		size_t count = 0;

		for (size_t i = 0; units && i < value.size(); i++) {
			auto point = std::char_traits<wchar_t>::to_int_type(value[i]);

			if (point > 0x10ffff)
				refuse(&native, "holds a character beyond U+10FFFF");
			if (point > 0xffff) {
				units[count++] = static_cast<char16_t>(0xd7c0 + (point >> 10));
				point = 0xdc00 | (point & 0x3ff);
			}
			units[count++] = static_cast<char16_t>(point);
		}
		native = {length_of(2 * count), 0, units};
	}
	template <class T, class N, size_t count>
	void operator()(const std::array<T, count> &value, std::array<N, count> &native) noexcept
	{
		if constexpr (std::is_same_v<T, N>)
			native = value;
		else
			for (size_t i = 0; i < count; i++)
				(*this)(value[i], native[i]);
	}
	template <class T, class N>
	void operator()(const std::vector<T> &value, Elements<N> &native) noexcept
	{
		if constexpr (std::is_same_v<T, N> && !std::is_same_v<T, bool>) {
			native = {length_of(value.size()), 0, value.data()};
		} else {
			N *elements = take<N>(value.size());

			for (size_t i = 0; elements && i < value.size(); i++)
				(*this)(static_cast<const T &>(value[i]), elements[i]);
			native = {length_of(value.size()), 0, elements};
		}
	}
	template <class T, class N>
	void operator()(const std::optional<T> &value, const N *&native) noexcept
	{
		native = nullptr;
		if (value)
			point(*value, native);
	}
	template <class T, class N>
	void operator()(const std::shared_ptr<T> &value, const N *&native) noexcept
	{
		point(pointee(value), native);
	}

private:
	static constexpr const char *holds_nul =
		"holds a NUL, which no IDL string can; declare binary data as sequence<octet>";

	/* Without memory the C struct is incomplete, and must not be searched. */
	void refuse(const void *member, const char *problem) noexcept
	{
		if (code_ == 0)
			code_ = APUS_EENCODING;
		refused_ = member;
		problem_ = problem;
	}
	template <class T, class N> void point(const T &value, const N *&native) noexcept
	{
		native = one<T, N>(value);
	}
	void point(const std::string &value, const char *&native) noexcept
	{
		(*this)(value, native);
	}
	uint32_t length_of(size_t size) noexcept
	{
		if (size > INT32_MAX)
			code_ = APUS_ELIMIT;
		return static_cast<uint32_t>(size);
	}

	int code_ = 0;
	const void *refused_ = nullptr;
	const char *problem_ = nullptr;
	Scratch scratch_;
};

/* A struct of numbers is copied whole, with the padding that it had in the scratch memory. */
#if defined(__GNUC__) && __GNUC__ >= 11 && !defined(__clang__)
inline constexpr bool can_clear_padding = true;
template <class T> inline void clear_padding(T &value) noexcept
{
	if constexpr (std::is_class_v<T> && std::is_trivially_copyable_v<T>)
		__builtin_clear_padding(std::addressof(value));
}
#else
inline constexpr bool can_clear_padding = false;
template <class T> inline void clear_padding(T &) noexcept {}
#endif

/** Assigns C structs to values. A sample without data has null pointers in its other members. */
class FromNative
{
public:
	template <class T, class N> void operator()(T &value, const N &native) const
	{
		if constexpr (std::is_same_v<T, N>) {
			value = native;
			clear_padding(value);
		} else {
			Mapping<T>::each(value, native, *this);
		}
	}
	void operator()(std::string &value, const char *native) const
	{
		value.clear();
		if (native)
			value.append(native, std::strlen(native));
	}
	template <size_t bound>
	void operator()(std::string &value, const Chars<bound> &native) const
	{
		char words[16];
		const size_t length = copy_words(words, native.text, word_bytes<bound>);

		if (length == word_bytes<bound>)
			return (*this)(value, &native.text[0]);
		while (value.size() < length)
			value.push_back(' ');
		value.erase(length);
		copy_words(value.data(), native.text, word_bytes<bound>);
	}
	void operator()(wchar_t &value, char16_t native) const { value = native; }
	void operator()(std::wstring &value, const Elements<char16_t> &native) const
	{
		value.clear();
		for (size_t i = 0; i < native.length / 2; i++) {
			const auto unit = static_cast<wchar_t>(native.data[i]);

			if (unit >> 10 == 0x37 && i > 0 && value.back() >> 10 == 0x36)
				value.back() = (value.back() - 0xd7c0) << 10 | (unit & 0x3ff);
			else
				value.push_back(unit);
		}
	}
	template <class T, class N, size_t count>
	void operator()(std::array<T, count> &value, const std::array<N, count> &native) const
	{
		if constexpr (std::is_same_v<T, N>) {
			value = native;
			clear_padding(value);
		} else {
			for (size_t i = 0; i < count; i++)
				(*this)(value[i], native[i]);
		}
	}
	template <class T, class N>
	void operator()(std::vector<T> &value, const Elements<N> &native) const
	{
		if constexpr (std::is_same_v<T, N>) {
			value.assign(native.data, native.data + native.length);
			if constexpr (std::is_class_v<T>)
				for (T &element : value)
					clear_padding(element);
		} else {
			value.resize(native.length);
			for (size_t i = 0; i < native.length; i++)
				(*this)(value[i], native.data[i]);
		}
	}
	template <class T, class N> void operator()(std::optional<T> &value, const N *native) const
	{
		if (native)
			follow(value ? *value : value.emplace(), native);
		else
			value.reset();
	}
	/* A copy of the value shares the member, and must not change. */
	template <class T, class N>
	void operator()(std::shared_ptr<T> &value, const N *native) const
	{
		if (!native || value.use_count() != 1)
			value = std::make_shared<T>();
		if (native)
			follow(*value, native);
	}

private:
	template <class T, class N> void follow(T &value, const N *native) const
	{
		(*this)(value, *native);
	}
	void follow(std::string &value, const char *native) const { (*this)(value, native); }
};

/** Returns `call(the C struct of value)`, or `APUS_E…` if there is no such struct. */
template <class T, class Call>
inline auto with_native(const T &value, Call call) noexcept -> decltype(call(nullptr))
{
	if constexpr (is_converted<T>) {
		ToNative convert;
		const void *native = convert.one<T, Native<T>>(value);

		return convert.code() ? convert.explain<T>(native) : call(native);
	} else {
		return call(&value);
	}
}

/** The same for `call(structs, count)`, with the values before the first that has no C struct. */
template <class T, class Call>
inline int with_natives(const T *values, uint32_t count, Call call) noexcept
{
	if constexpr (is_converted<T>) {
		ToNative convert;
		Native<T> *natives = values ? convert.take<Native<T>>(count) : nullptr;
		uint32_t done = 0;

		for (; natives && done < count; done++) {
			convert(values[done], natives[done]);
			if (convert.code())
				break;
		}
		return done == 0 && convert.code() ? convert.explain<T>(natives)
						   : call(natives, done);
	} else {
		return call(values, count);
	}
}

/** Returns false if there is no memory. */
template <class T> inline bool assign(T &value, const Native<T> &native) noexcept
{
#ifdef __cpp_exceptions
	try {
		FromNative()(value, native);
	} catch (const std::bad_alloc &) {
		return false;
	}
#else
	FromNative()(value, native);
#endif
	return true;
}

/** Returns `call(room for a C struct)`, and unless that is negative assigns the struct to the value. */
template <class T, class Call>
inline auto into_value(T &value_out, Call call) noexcept -> decltype(call(nullptr))
{
	if constexpr (is_converted<T>) {
		Scratch scratch;
		Native<T> *native = scratch.take<Native<T>>(1);

		if (!native)
			return APUS_ENOMEM;
		const auto result = call(native);

		return result < 0 || detail::assign(value_out, *native) ? result : int{APUS_ENOMEM};
	} else {
		return call(&value_out);
	}
}

/** The same for `call(room for `max` C structs)`, which returns how many it has filled. */
template <class T, class Call>
inline int into_values(T *values_out, uint32_t max, Call call) noexcept
{
	if constexpr (is_converted<T>) {
		Scratch scratch;
		Native<T> *natives = values_out ? scratch.take<Native<T>>(max) : nullptr;
		const int count = values_out && !natives ? APUS_ENOMEM : call(natives);

		for (int i = 0; natives && i < count; i++)
			if (!detail::assign(values_out[i], natives[i]))
				return APUS_ENOMEM;
		return count;
	} else {
		return call(values_out);
	}
}

} // namespace apus::detail

#endif
