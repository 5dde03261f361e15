/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a take or read returns. A reference to a value, or to anything inside it, is valid as long
 * as the range or any Sample of it exists. These also keep the loans, and with them the reader.
 * Several threads may use one range at a time.
 */
#ifndef APUS_CPP_SAMPLES_HPP
#define APUS_CPP_SAMPLES_HPP

#include <apus/cpp/batch.hpp>
#include <apus/cpp/print.hpp>

#include <iterator>

namespace apus
{

template <class T, uint32_t N> class Samples;

namespace detail
{

template <class T> const T *image_of(const apus_reader *reader, const apus_sample &sample) noexcept
{
	const void *image = is_converted<T> ? nullptr : apus_sample_image(reader, &sample);

	return reinterpret_cast<uintptr_t>(image) % alignof(T) == 0 ? static_cast<const T *>(image)
								    : nullptr;
}

/** Passes the result of decoding on, and logs a failure. */
inline int decoded(const apus_reader *reader, int code) noexcept
{
	if (code < 0)
		log_failure(code, "a sample is unusable", apus_reader_topic(reader));
	return code;
}

} // namespace detail

/** One sample. Its value is used in place where the type allows that, and is otherwise decoded on
 *  first use. A copy refers to the same value. */
template <class T> class Sample
{
	using Batch = detail::Batch;

public:
	/** Refers to a loan of the C API, which the caller returns later. */
	Sample(apus_reader *reader, const apus_sample &sample) noexcept
	    : batch_(Batch::open(reader)), idx_(0)
	{
		const auto copy = [&](apus_sample *out, uint32_t) { return *out = sample, 1; };

		if (!batch_ || batch_->add(1, copy) < 0)
			std::abort();
		batch_->disown();
	}
	Sample(const Sample &other) noexcept : Sample(other.batch_->share(), other.idx_) {}
	Sample &operator=(const Sample &other) noexcept
	{
		if (this != std::addressof(other)) {
			batch_ = other.batch_->share();
			idx_ = other.idx_;
		}
		return *this;
	}

	/** Whether it has data. It has none after a dispose or an unregister, or if decoding
	 *  fails. */
	[[gnu::always_inline]] explicit operator bool() const noexcept
	{
		return info().valid_data && status();
	}
	/** The value. Without data only the key members are set; if decoding fails, none is. */
	[[gnu::always_inline]] const T &data() const noexcept
	{
		/* Acquire: pairs with the release in build_once(). */
		const void *value = slot().value.load(std::memory_order_acquire);

		return *static_cast<const T *>(value ? value : resolve());
	}
	const T &operator*() const noexcept { return data(); }
	[[gnu::always_inline]] const T *operator->() const noexcept
	{
		return std::addressof(data());
	}
	/** The result of decoding. APUS_ELIMIT asks for a larger ReaderOptions::value_bytes. */
	[[gnu::always_inline]] Status status() const noexcept
	{
		data();
		return Status(slot().code);
	}
	/** Decodes into a value of the caller, whose strings and vectors keep their capacity. */
	Status get(T &value_out) const noexcept
	{
		if constexpr (detail::is_converted<T>) {
			return Status(detail::decoded(
				batch_->reader,
				detail::convert_sample(batch_->reader, native(), value_out)));
		} else {
			std::memcpy(static_cast<void *>(std::addressof(value_out)), operator->(),
				    sizeof(T));
			return status();
		}
	}
	const apus_sample_info &info() const noexcept { return native().info; }
	InstanceState instance_state() const noexcept { return apus::instance_state(info()); }
	const apus_sample &native() const noexcept { return batch_->samples[idx_]; }

	/** A range gives a new Sample for each access. The pointer is to one that lasts as long as
	 *  the range, so that `best = &sample` is still valid after the loop. */
	Sample *operator&() const noexcept
	{
		const std::lock_guard<detail::SpinLock> guard(batch_->lock);
		void *&self = slot().self;

		/* That Sample is never destroyed, so its reference does not count. */
		if (!self && (self = batch_->memory().take<Sample>(1)))
			new (self) Sample(Batch::Ref(batch_.get()), idx_);
		return self ? static_cast<Sample *>(self) : const_cast<Sample *>(this);
	}

private:
	template <class, uint32_t> friend class Samples;

	Sample(Batch::Ref batch, uint32_t idx) noexcept : batch_(std::move(batch)), idx_(idx) {}

	Batch::Slot &slot() const noexcept { return batch_->slots[idx_]; }
	[[gnu::always_inline]] const void *resolve() const noexcept
	{
		const void *image = detail::image_of<T>(batch_->reader, native());

		if (!image)
			return build_once();
		/* Relaxed: the payload was there before the range. */
		slot().value.store(image, std::memory_order_relaxed);
		return image;
	}
	const void *build_once() const noexcept
	{
		const std::lock_guard<detail::SpinLock> guard(batch_->lock);
		std::atomic<const void *> &shared = slot().value;
		const void *value = shared.load(std::memory_order_relaxed); /* the lock orders it */

		/* Release: pairs with the acquire in data(), for the value and its code. */
		if (!value)
			shared.store(value = build(), std::memory_order_release);
		return value;
	}
	const T *build() const noexcept
	{
		size_t bytes = sizeof(T) + (alignof(T) > 8 ? alignof(T) : 0);
		void *room = batch_->memory().take<char>(bytes);

		if (!room) {
			static T none;

			slot().code = detail::decoded(batch_->reader, APUS_ENOMEM);
			return std::addressof(none);
		}
		if constexpr (alignof(T) > 8)
			std::align(alignof(T), sizeof(T), room, bytes);
		/* Equal samples get equal bytes. Without the barrier, construction may discard the zeros. */
		if constexpr (!std::has_unique_object_representations_v<T>) {
			std::memset(room, 0, sizeof(T));
			__asm__ volatile("" : : "r"(room) : "memory");
		}
		slot().code = detail::decoded(batch_->reader, decode(room));
		return static_cast<const T *>(room);
	}
	int decode(void *room) const noexcept
	{
		if constexpr (detail::is_converted<T>) {
			batch_->destroy = [](const void *at) { static_cast<const T *>(at)->~T(); };
			slot().is_built = true;
			return detail::convert_sample(batch_->reader, native(), *new (room) T);
		} else if constexpr (is_topic_type<T>) {
			return detail::view(batch_->reader, type_of<T>(), native(), room,
					    batch_->memory());
		} else {
			return apus_sample_value(batch_->reader, &native(), room);
		}
	}

	Batch::Ref batch_;
	uint32_t idx_;
};

/** The samples of one take or read, as a range of Sample<T>. `take<N>()` gives up to N. */
template <class T, uint32_t N = detail::Batch::usual_count> class Samples
{
	static_assert(N > 0, "take at least one sample");
	using Batch = detail::Batch;

public:
	class Iterator
	{
	public:
		using iterator_category = std::random_access_iterator_tag;
		using value_type = Sample<T>;
		using difference_type = std::ptrdiff_t;
		using reference = Sample<T>;
		struct pointer {
			const Sample<T> *operator->() const noexcept
			{
				return std::addressof(sample);
			}

			Sample<T> sample;
		};

		Iterator() noexcept : batch_(nullptr), idx_(0) {}
		Iterator(const Samples &samples, uint32_t idx) noexcept
		    : batch_(samples.batch_.get()), idx_(idx)
		{
		}

		Sample<T> operator*() const noexcept { return (*this)[0]; }
		pointer operator->() const noexcept { return {**this}; }
		Sample<T> operator[](difference_type by) const noexcept
		{
			return at(*batch_, static_cast<uint32_t>(idx_ + by));
		}
		Iterator &operator+=(difference_type by) noexcept
		{
			idx_ += by;
			return *this;
		}
		Iterator &operator-=(difference_type by) noexcept { return *this += -by; }
		Iterator &operator++() noexcept { return *this += 1; }
		Iterator &operator--() noexcept { return *this += -1; }
		Iterator operator++(int) noexcept { return std::exchange(*this, *this + 1); }
		Iterator operator--(int) noexcept { return std::exchange(*this, *this - 1); }
		friend Iterator operator+(Iterator it, difference_type by) noexcept
		{
			return it += by;
		}
		friend Iterator operator+(difference_type by, Iterator it) noexcept
		{
			return it += by;
		}
		friend Iterator operator-(Iterator it, difference_type by) noexcept
		{
			return it -= by;
		}
		difference_type operator-(const Iterator &other) const noexcept
		{
			return idx_ - other.idx_;
		}
		bool operator==(const Iterator &other) const noexcept { return idx_ == other.idx_; }
		bool operator!=(const Iterator &other) const noexcept { return idx_ != other.idx_; }
		bool operator<(const Iterator &other) const noexcept { return idx_ < other.idx_; }
		bool operator>(const Iterator &other) const noexcept { return idx_ > other.idx_; }
		bool operator<=(const Iterator &other) const noexcept { return idx_ <= other.idx_; }
		bool operator>=(const Iterator &other) const noexcept { return idx_ >= other.idx_; }

	private:
		friend Samples;

		Batch *batch_;
		difference_type idx_;
		std::optional<Sample<T>> kept_; /* stands in for a range that was a temporary */
	};
	using iterator = Iterator;
	using const_iterator = Iterator;
	using value_type = Sample<T>;

	/** An empty range, to assign to. */
	Samples() noexcept = default;
	/** `lend(samples_out, max)` is a C call such as apus_take() or apus_take_where(). */
	template <class Lend>
	Samples(apus_reader *reader, Lend lend) noexcept
	    : Samples(detail::View<apus_reader>(reader), N, false,
		      [&](Batch &batch) { return batch.add(N, lend); })
	{
	}
	/** `fill(batch)` adds up to `max` samples, or all if that is 0. It returns an error or a count. */
	template <class Fill>
	[[gnu::always_inline]] Samples(const detail::View<apus_reader> &view, uint32_t max,
				       bool is_take, Fill fill) noexcept
	{
		apus_reader *const reader = view.native();
		Batch::Ref batch = reader ? Batch::open(reader) : Batch::Ref();

		count_ = batch ? fill(*batch) : reader ? APUS_ENOMEM : APUS_ECLOSED;
		if (count_ >= 0 && batch->count > 0)
			count_ = static_cast<int>(batch->count);
		detail::note_access(
			reader,
			count_ > 0 && (is_take || !batch->samples[count_ - 1].info.read_before),
			size() == max, is_take);
		if (count_ < 0)
			fail(reader, count_);
		if (count_ <= 0)
			return;
		if (view.has_owner())
			batch->owner = view.share();
		batch_ = std::move(batch);
	}
	Samples(Samples &&other) noexcept
	    : batch_(std::move(other.batch_)), count_(std::exchange(other.count_, 0))
	{
	}
	Samples &operator=(Samples &&other) noexcept
	{
		batch_ = std::move(other.batch_);
		count_ = std::exchange(other.count_, 0);
		return *this;
	}

	/** The result of the take or read. The range is empty after a failure, which is logged. */
	Status status() const noexcept { return Status(count_); }
	uint32_t size() const noexcept { return count_ > 0 ? static_cast<uint32_t>(count_) : 0; }
	uint32_t length() const noexcept { return size(); }
	bool empty() const noexcept { return count_ <= 0; }
	Iterator begin() const &noexcept { return {*this, 0}; }
	Iterator end() const &noexcept { return {*this, size()}; }
	Iterator begin() const &&noexcept { return keeping(begin()); }
	Iterator end() const &&noexcept { return keeping(end()); }
	Sample<T> operator[](uint32_t idx) const &noexcept { return at(*batch_, idx); }
	/** A reference to the value would outlive a temporary range. */
	void operator[](uint32_t idx) const && = delete;
	const apus_sample_info &info(uint32_t idx) const &noexcept
	{
		return batch_->samples[idx].info;
	}
	apus_sample_info info(uint32_t idx) const &&noexcept { return info(idx); }
	/** The value in place, or NULL if it needs decoding. */
	const T *image(uint32_t idx) const noexcept
	{
		return detail::image_of<T>(batch_->reader, batch_->samples[idx]);
	}

private:
	static Sample<T> at(Batch &batch, uint32_t idx) noexcept { return {batch.share(), idx}; }
	Iterator keeping(Iterator it) const noexcept
	{
		if (batch_)
			it.kept_ = at(*batch_, 0);
		return it;
	}
	[[gnu::cold]] static void fail(const apus_reader *reader, int code) noexcept
	{
		if (code == APUS_ELIMIT)
			detail::log_failure(
				0,
				"a take or read has failed, because all loans are in use; end "
				"older ranges, and keep values in place of copies of Sample",
				apus_reader_topic(reader));
		else
			detail::log_failure(code, "a take or read has failed",
					    apus_reader_topic(reader));
	}

	Batch::Ref batch_;
	int count_ = 0; /* or a negative code */
};

namespace detail
{

/** The range of `take<N>()`, where 0 stands for all. */
template <class T, uint32_t N> using SamplesOf = Samples<T, N ? N : Batch::usual_count>;

/** Takes or reads through `lend(samples_out, max, select)`. */
template <class T, uint32_t N, bool is_take, class Lend>
[[gnu::always_inline]] inline SamplesOf<T, N> access(const View<apus_reader> &view,
						     const apus_select *select, bool may_select,
						     Lend lend) noexcept
{
	return {view, N, is_take, [&](Batch &batch) {
			if constexpr (N > 0)
				return batch.add(N, [&](apus_sample *out, uint32_t max) {
					return lend(out, max, select);
				});
			else if constexpr (is_take)
				return batch.take_all(select, lend);
			else if constexpr (is_topic_type<T>)
				return batch.read_all(
					select, may_select && apus_type_is_keyed(type_of<T>()),
					lend);
			else
				return batch.read_all(select, false, lend);
		}};
}

template <> struct Text<InstanceState> {
	static const char *label(InstanceState state) { return name_of(state); }
};

/* A sample without data shows why, and its key among the other members' defaults. */
template <class T> struct Text<Sample<T>, std::enable_if_t<has_text<T>>> {
	static void print(std::ostream &out, const Sample<T> &sample)
	{
		if (!sample)
			out << '('
			    << (sample.status() ? name_of(sample.instance_state()) : "unusable")
			    << ") ";
		Printer{out}(*sample);
	}
};

} // namespace detail

} // namespace apus

#endif
