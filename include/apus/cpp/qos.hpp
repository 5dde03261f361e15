/* SPDX-License-Identifier: Apache-2.0 */
/* Durations and the QoS builder. <apus/qos.h> describes each policy. */
#ifndef APUS_CPP_QOS_HPP
#define APUS_CPP_QOS_HPP

#include <apus/qos.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace apus
{

/** Any std::chrono duration, rounded to nanoseconds. One of 292 years or more never ends. */
class Duration
{
public:
	template <class Rep, class Period>
	constexpr Duration(std::chrono::duration<Rep, Period> duration) noexcept
	    : ns_(saturate(std::chrono::duration<long double, std::nano>(duration).count()))
	{
	}

	constexpr int64_t ns() const noexcept { return ns_; }

private:
	static constexpr int64_t saturate(long double ns) noexcept
	{
		constexpr auto limit = static_cast<long double>(APUS_INFINITE_NS);

		if (ns >= limit)
			return APUS_INFINITE_NS;
		if (ns > -limit)
			return static_cast<int64_t>(ns < 0 ? ns - 0.5L : ns + 0.5L);
		return -APUS_INFINITE_NS; /* also for NaN */
	}

	int64_t ns_;
};

inline constexpr Duration forever = std::chrono::nanoseconds::max();

namespace detail
{

inline std::vector<const char *> c_strings(const std::vector<std::string> &texts)
{
	std::vector<const char *> pointers;

	pointers.reserve(texts.size());
	for (const std::string &text : texts)
		pointers.push_back(text.c_str());
	return pointers;
}

} // namespace detail

/** A QoS for writers and readers. A policy that is not set keeps the default of each kind. */
class Qos
{
public:
	Qos() noexcept
	{
		apus_qos_writer_default(&writer_);
		apus_qos_reader_default(&reader_);
	}

	/** Starts from two C structs, without their partitions. */
	Qos(const apus_qos &writer, const apus_qos &reader) noexcept
	    : writer_(writer), reader_(reader), is_given_(true)
	{
	}

	/** The same with copies of their partitions. */
	static Qos copy_of(const apus_qos &writer, const apus_qos &reader)
	{
		Qos qos(writer, reader);

		qos.partitions_.assign(writer.partitions,
				       writer.partitions + writer.partition_count);
		qos.reader_partitions_.assign(reader.partitions,
					      reader.partitions + reader.partition_count);
		return qos;
	}

	/** False until something is set. Such a QoS leaves the choice to the topic's default profile. */
	bool is_given() const noexcept { return is_given_; }

	/** Sets any field but the partitions, as in set(&apus_qos::time_filter_late, true). */
	template <class Field, class Value> Qos &set(Field apus_qos::*field, Value value) noexcept
	{
		writer_.*field = reader_.*field = static_cast<Field>(value);
		is_given_ = true;
		return *this;
	}

	/** Reads any such field. Where the defaults or a profile differ by kind, it is the writer's. */
	template <class Field> Field get(Field apus_qos::*field) const noexcept
	{
		return writer_.*field;
	}
	const std::vector<std::string> &partitions() const noexcept { return partitions_; }

	Qos &reliable() { return set(&apus_qos::reliability, APUS_RELIABLE); }
	Qos &best_effort() { return set(&apus_qos::reliability, APUS_BEST_EFFORT); }
	Qos &max_blocking(Duration time) { return set(&apus_qos::max_blocking_ns, time.ns()); }
	Qos &durability(apus_durability kind) { return set(&apus_qos::durability, kind); }
	Qos &transient_local() { return durability(APUS_TRANSIENT_LOCAL); }
	Qos &keep_all() { return set(&apus_qos::history, APUS_KEEP_ALL); }
	Qos &keep_last(uint32_t depth)
	{
		return set(&apus_qos::history, APUS_KEEP_LAST).set(&apus_qos::depth, depth);
	}
	Qos &deadline(Duration period) { return set(&apus_qos::deadline_ns, period.ns()); }
	Qos &latency_budget(Duration time) { return set(&apus_qos::latency_budget_ns, time.ns()); }
	Qos &lifespan(Duration time) { return set(&apus_qos::lifespan_ns, time.ns()); }
	Qos &liveliness(apus_liveliness kind, Duration lease)
	{
		return set(&apus_qos::liveliness, kind).set(&apus_qos::lease_ns, lease.ns());
	}
	Qos &exclusive() { return set(&apus_qos::ownership, APUS_EXCLUSIVE); }
	Qos &by_source_time() { return set(&apus_qos::destination_order, APUS_BY_SOURCE); }
	Qos &max_samples(uint32_t count) { return set(&apus_qos::max_samples, count); }
	Qos &max_instances(uint32_t count) { return set(&apus_qos::max_instances, count); }
	Qos &max_samples_per_instance(uint32_t count)
	{
		return set(&apus_qos::max_samples_per_instance, count);
	}
	Qos &max_sample_bytes(uint32_t bytes) { return set(&apus_qos::max_sample_bytes, bytes); }
	Qos &max_matches(uint32_t count) { return set(&apus_qos::max_matches, count); }
	Qos &partitions(std::vector<std::string> names)
	{
		reader_partitions_ = partitions_ = std::move(names);
		is_given_ = true;
		return *this;
	}
	Qos &representation(int16_t only)
	{
		writer_.representations[0] = reader_.representations[0] = only;
		return set(&apus_qos::representation_count, 1);
	}

	/* For writers only. */
	Qos &strength(int32_t value) { return set(&apus_qos::strength, value); }
	Qos &autodispose(bool is_on) { return set(&apus_qos::autodispose, is_on); }
	Qos &batch(uint32_t bytes, Duration delay)
	{
		return set(&apus_qos::batch_bytes, bytes)
			.set(&apus_qos::batch_delay_ns, delay.ns());
	}

	/* For readers only. */
	Qos &time_filter(Duration separation)
	{
		return set(&apus_qos::time_filter_ns, separation.ns());
	}
	Qos &autopurge(Duration no_writers, Duration disposed)
	{
		return set(&apus_qos::autopurge_no_writers_ns, no_writers.ns())
			.set(&apus_qos::autopurge_disposed_ns, disposed.ns());
	}

	/** The C struct of one kind of endpoint. It borrows the partition names of its Qos. */
	class Native
	{
	public:
		Native(const Native &) = delete;
		Native &operator=(const Native &) = delete;

		const apus_qos *get() const noexcept { return &qos_; }

	private:
		friend Qos;
		Native(const apus_qos &qos, const std::vector<std::string> &partitions)
		    : qos_(qos), names_(detail::c_strings(partitions))
		{
			qos_.partitions = names_.data();
			qos_.partition_count = static_cast<uint32_t>(names_.size());
		}

		apus_qos qos_;
		std::vector<const char *> names_;
	};

	Native for_writer() const { return {writer_, partitions_}; }
	Native for_reader() const { return {reader_, reader_partitions_}; }

private:
	apus_qos writer_, reader_;
	std::vector<std::string> partitions_, reader_partitions_;
	bool is_given_ = false;
};

} // namespace apus

#endif
