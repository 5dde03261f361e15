/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memory behind a range of samples. Applications call nothing in this file.
 *
 * A batch has the loans of one take or read, the values decoded from them, and a share of the
 * reader. It never moves, and it ends with the last range or sample that refers to it. Each thread
 * keeps its ended batches, so that a loop of takes allocates only in its first rounds.
 */
#ifndef APUS_CPP_BATCH_HPP
#define APUS_CPP_BATCH_HPP

#include <apus/cpp/endpoint.hpp>
#include <apus/cpp/state.hpp>
#include <apus/cpp/type.hpp>

#include <algorithm>
#include <ctime>

namespace apus::detail
{

/** What the last take or read of a running on_data callback has done. */
struct Progress {
	const apus_reader *reader;
	bool has_new; /* it returned a sample for the first time */
	bool is_full; /* it returned as many as it could */
	bool is_take;
};
inline thread_local Progress progress;

inline void note_access(const apus_reader *reader, bool has_new, bool is_full,
			bool is_take) noexcept
{
	if (progress.reader == reader)
		progress = {reader, has_new, is_full, is_take};
}

/** Decodes a sample into what is left of `scratch`. Returns as apus_type_view(). */
inline int view_once(const apus_type *type, const apus_sample &sample, void *value_out,
		     Scratch &scratch) noexcept
{
	const int used =
		apus_type_view(type, sample.payload, sample.payload_bytes, !sample.info.valid_data,
			       value_out, scratch.next(), scratch.left_bytes());

	if (used > 0)
		scratch.take<char>(static_cast<size_t>(used));
	return std::min(used, 0);
}

/** Goes on after view_once() has failed with `code`. */
[[gnu::noinline]] inline int view_again(int code, apus_reader *reader, const apus_type *type,
					const apus_sample &sample, void *value_out,
					Scratch &scratch) noexcept
{
	static std::mutex arena_lock;

	for (bool is_allowed = false; code < 0;
	     code = view_once(type, sample, value_out, scratch)) {
		/* The reader counts and explains a bad sample, and holds a huge one to its budget. */
		if (!is_allowed &&
		    (code != APUS_ELIMIT ||
		     scratch.left_bytes() / 16 > sample.payload_bytes + size_t{4096})) {
			const std::lock_guard<std::mutex> guard(arena_lock);

			if (const int refusal = apus_sample_value(reader, &sample, value_out))
				return refusal;
			is_allowed = true;
		}
		if (code != APUS_ELIMIT)
			break;
		if (!scratch.grow(scratch.left_bytes() + 8))
			return APUS_ENOMEM;
	}
	return code;
}

/** Decodes a sample. The strings and sequences of the value lie in the payload or in `scratch`. */
inline int view(apus_reader *reader, const apus_type *type, const apus_sample &sample,
		void *value_out, Scratch &scratch) noexcept
{
	const int code = view_once(type, sample, value_out, scratch);

	return code < 0 ? view_again(code, reader, type, sample, value_out, scratch) : 0;
}

/** Assigns a sample to a value of `apus-idlc --cpp`. */
template <class T>
inline int convert_sample(apus_reader *reader, const apus_sample &sample, T &value_out) noexcept
{
	Scratch scratch;
	Native<T> *native = scratch.take<Native<T>>(1);

	if (native && !can_clear_padding)
		std::memset(static_cast<void *>(native), 0, sizeof(*native));
	const int code = native ? view(reader, type_of<T>(), sample, native, scratch) : APUS_ENOMEM;

	return code < 0 || detail::assign(value_out, *native) ? code : int{APUS_ENOMEM};
}

/** Threads rarely share a range, and a std::mutex would cost as much as decoding a small sample. */
class SpinLock
{
public:
	/* Acquire and release: they pair with each other, for what the lock protects. */
	void lock() noexcept
	{
		while (is_held_.exchange(true, std::memory_order_acquire))
			pause();
	}
	void unlock() noexcept { is_held_.store(false, std::memory_order_release); }

private:
	/* A sleep, unlike a yield, lets a holder of lower priority run. */
	[[gnu::cold, gnu::noinline]] static void pause() noexcept
	{
		const timespec moment = {0, 1000};

		nanosleep(&moment, nullptr);
	}

	std::atomic<bool> is_held_{false};
};

class Batch
{
public:
	/** The samples of a first attempt to take all. */
	static constexpr uint32_t usual_count = 32;

	/** What belongs to one sample, once it is needed. */
	struct Slot {
		std::atomic<const void *> value{nullptr};
		void *self = nullptr; /* a Sample that lasts as long as the batch */
		int code = 0;         /* of decoding */
		bool is_built = false;
	};

	/** One counted reference, or NULL. */
	class Ref
	{
	public:
		explicit Ref(Batch *batch = nullptr) noexcept : batch_(batch) {}
		Ref(Ref &&other) noexcept : batch_(std::exchange(other.batch_, nullptr)) {}
		Ref &operator=(Ref &&other) noexcept
		{
			Ref old(std::move(other));

			std::swap(batch_, old.batch_);
			return *this;
		}
		/* Acquire and release, paired with themselves: all uses come before the end. */
		[[gnu::always_inline]] ~Ref()
		{
			if (batch_ && (batch_->users_.load(std::memory_order_acquire) == 1 ||
				       batch_->users_.fetch_sub(1, std::memory_order_acq_rel) == 1))
				batch_->end();
		}

		explicit operator bool() const noexcept { return batch_ != nullptr; }
		Batch *get() const noexcept { return batch_; }
		Batch *operator->() const noexcept { return batch_; }
		Batch &operator*() const noexcept { return *batch_; }

	private:
		Batch *batch_;
	};

	/** Returns NULL if there is no memory. */
	[[gnu::always_inline]] static Ref open(apus_reader *reader) noexcept
	{
		Batch *const batch = pool_.first ? pool_.first : allocate();

		if (!batch)
			return Ref();
		pool_.first = batch->next_;
		pool_.count--;
		/* Relaxed: no other thread knows the batch yet. */
		batch->users_.store(1, std::memory_order_relaxed);
		batch->reader = reader;
		batch->count = batch->copied_ = 0;
		return Ref(batch);
	}
	Ref share() noexcept
	{
		/* Relaxed: the caller has a reference, which orders the contents. */
		users_.fetch_add(1, std::memory_order_relaxed);
		return Ref(this);
	}

	/** Appends what `lend(samples_out, max)` returns. Returns their number, or an error. */
	template <class Lend> [[gnu::always_inline]] int add(uint32_t max, Lend &&lend) noexcept
	{
		if (count + max > usual_count && count + max > room_ &&
		    !make_room(std::max(count + max, 2 * room_)))
			return APUS_ENOMEM;
		const int added = lend(samples + count, max);

		if (added > static_cast<int>(max))
			__builtin_unreachable(); /* lets the compiler drop the loops of take<1>() */
		for (int i = 0; i < added; i++)
			new (slots + count++) Slot;
		return added;
	}
	/** Appends all samples that the reader has now. `lend` also takes an apus_select. */
	template <class Lend> int take_all(const apus_select *select, Lend &&lend) noexcept
	{
		const auto selected = [&](apus_sample *out, uint32_t max) {
			return lend(out, max, select);
		};
		uint32_t loans;
		int added = select ? int{usual_count} : add(usual_count, selected);

		if (added < int{usual_count})
			return added;
		const int waiting = apus_reader_sample_count(reader, &loans);
		const uint32_t end = count + static_cast<uint32_t>(std::max(waiting, 1));

		if (waiting < 0)
			return waiting;
		/* Each round but the last uses up the loans, and then gives them back. */
		for (uint32_t max; count < end; loans = max) {
			max = std::min(end - count, std::max(loans, 1U));
			added = add(max, selected);
			loans -= std::min(loans, static_cast<uint32_t>(std::max(added, 0)));
			if (added < static_cast<int>(max) || count == end ||
			    (select && select->next_instance) || !copy_payloads())
				break;
		}
		join_rounds();
		spare_loans(loans);
		return count ? 0 : added;
	}
	/** The same for a read, which would find the same samples in a second round. Without enough
	 *  loans it reads instance by instance, if `has_instances` says that `lend` can do that. */
	template <class Lend>
	int read_all(const apus_select *select, bool has_instances, Lend &&lend) noexcept
	{
		uint32_t loans;
		const int waiting = apus_reader_sample_count(reader, &loans);

		if (waiting < 0)
			return waiting;
		const bool is_short = static_cast<uint32_t>(waiting) > loans;
		const bool by_instance = is_short && has_instances &&
					 !(select && (select->instance || select->next_instance));
		const uint32_t max =
			std::min(static_cast<uint32_t>(waiting) + usual_count, std::max(loans, 1U));
		Select next(select);
		int added;

		do {
			if (by_instance)
				next = next.next_instance(count ? samples[count - 1].info.instance
								: 0);
			added = add(max, [&](apus_sample *out, uint32_t most) {
				return lend(out, most, next.native());
			});
			if (is_short && added == static_cast<int>(max))
				log_failure(
					0,
					"read() may have left samples out, because the reader "
					"cannot lend more; end older ranges, or declare max_samples in the QoS",
					apus_reader_topic(reader));
		} while (by_instance && added > 0 && (copy_payloads() || !(added = APUS_ENOMEM)));
		spare_loans(loans - std::min(loans, count - copied_));
		return added;
	}
	/** Marks the samples as somebody else's loans. */
	void disown() noexcept { copied_ = count; }

	apus_reader *reader;
	std::shared_ptr<void> owner; /* of the reader */
	apus_sample *samples = usual_samples_;
	Slot *slots = usual_slots_;
	uint32_t count;
	SpinLock lock; /* for the rest, and for changes of slots, once the range exists */
	void (*destroy)(const void *at) = nullptr; /* of the values that are built */

	/** Memory that lasts as long as the batch. */
	Scratch &memory() noexcept
	{
		has_memory_ = true;
		return memory_;
	}

private:
	/* Choices: the batches that a thread keeps, the memory that each keeps, and the payloads that
	 * are worth copying only to spare the loans. */
	static constexpr uint32_t pool_max = 16;
	static constexpr size_t kept_bytes_max = 32 << 20, copied_bytes_max = 16 << 20;

	/* It has no destructor, so a destructor that runs late in its thread can still take. */
	struct Pool {
		Batch *first;
		uint32_t count, room;
		bool has_reaper;
	};
	struct Reaper {
		~Reaper()
		{
			while (pool_.first)
				std::exchange(pool_.first, pool_.first->next_)->discard();
			pool_.count = pool_.room = 0;
		}
	};

	[[gnu::noinline]] static Batch *allocate() noexcept
	{
		void *const room = std::malloc(sizeof(Batch));

		if (!room)
			return nullptr;
		pool_.count++;
		return new (room) Batch;
	}
	[[gnu::noinline]] bool make_room(uint32_t room) noexcept
	{
		apus_sample *const larger = memory().take<apus_sample>(room);
		Slot *const more = memory().take<Slot>(room);

		if (!larger || !more)
			return false;
		std::copy_n(samples, count, larger);
		for (uint32_t i = 0; i < count; i++)
			new (more + i) Slot;
		samples = larger;
		slots = more;
		room_ = room;
		return true;
	}
	/* Replaces the loans by copies. Returns false if there is no memory. */
	[[gnu::noinline]] bool copy_payloads() noexcept
	{
		while (copied_ < count) {
			apus_sample loans[usual_count];
			uint32_t done = 0;
			char *room = nullptr;

			for (; done < usual_count && copied_ < count; done++, copied_++) {
				apus_sample &sample = samples[copied_];

				/* The body behind the 4-byte header is aligned, for use in place. */
				if (!(room = memory().take<char>(size_t{4} + sample.payload_bytes)))
					break;
				loans[done] = sample;
				if (sample.payload)
					sample.payload = std::memcpy(room + 4, sample.payload,
								     sample.payload_bytes);
			}
			apus_return(reader, done ? loans : nullptr, done);
			if (!room)
				return false;
		}
		return true;
	}
	/* `range = reader.take()` needs loans while the old range still exists. */
	void spare_loans(uint32_t left) noexcept
	{
		size_t bytes = 0;

		if (count - copied_ <= std::max(left, usual_count))
			return;
		for (uint32_t i = copied_; i < count; i++)
			bytes += samples[i].payload_bytes;
		if (bytes <= copied_bytes_max)
			copy_payloads();
	}
	/* A round may end inside an instance. Its ranks and its view state are those of one call. */
	void join_rounds() noexcept
	{
		for (uint32_t i = count; i > 1; i--) {
			apus_sample_info &info = samples[i - 2].info;
			const apus_sample_info &next = samples[i - 1].info;

			if (info.instance != next.instance)
				continue;
			info.sample_rank = next.sample_rank + 1;
			info.generation_rank =
				next.generation_rank +
				static_cast<int32_t>(generation_of(next) - generation_of(info));
		}
		for (uint32_t i = 1; i < count; i++)
			if (samples[i].info.instance == samples[i - 1].info.instance)
				samples[i].info.view_new |= samples[i - 1].info.view_new;
	}
	static uint32_t generation_of(const apus_sample_info &info) noexcept
	{
		return info.disposed_generation_count + info.no_writers_generation_count;
	}

	[[gnu::noinline]] void end() noexcept
	{
		if (count > copied_)
			apus_return(reader, samples + copied_, count - copied_);
		if (has_memory_)
			release_memory();
		if (owner)
			owner.reset();
		if (pool_.count >= pool_.room && !start_reaper())
			return discard();
		next_ = std::exchange(pool_.first, this);
		pool_.count++;
	}
	[[gnu::noinline]] void release_memory() noexcept
	{
		/* Relaxed: ~Ref() has ordered all uses of the batch. */
		for (uint32_t i = 0; destroy && i < count; i++)
			if (slots[i].is_built)
				destroy(slots[i].value.load(std::memory_order_relaxed));
		destroy = nullptr;
		samples = usual_samples_;
		slots = usual_slots_;
		room_ = usual_count;
		has_memory_ = false;
		memory_.reset(kept_bytes_max);
	}
	/* Returns false if the thread has had one. */
	[[gnu::noinline]] static bool start_reaper() noexcept
	{
		if (std::exchange(pool_.has_reaper, true))
			return false;
		static thread_local const Reaper reaper;

		pool_.room = pool_max;
		return true;
	}
	[[gnu::noinline]] void discard() noexcept
	{
		memory_.reset(0);
		this->~Batch();
		std::free(this);
	}

	static inline thread_local Pool pool_;
	std::atomic<uint32_t> users_;
	uint32_t room_ = usual_count;
	uint32_t copied_; /* the samples before this index are not on loan */
	bool has_memory_ = false;
	Batch *next_ = nullptr;
	Slot usual_slots_[usual_count];
	apus_sample usual_samples_[usual_count];
	Scratch memory_;
};

} // namespace apus::detail

#endif
