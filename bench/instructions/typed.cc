/* SPDX-License-Identifier: Apache-2.0 */
#include "bench/instructions/typed.h"
#include "bench/peers/market.h"
#include "types.h"

#include <apus/apus.hpp>

/* take() returns the id of the next sample, or -1. */
template <class T> struct CCalls {
	static int write(apus_writer *writer, const T &value)
	{
		return apus_write(writer, &value);
	}

	static int64_t take(apus_reader *reader)
	{
		apus_sample sample;
		T decoded;

		if (apus_take(reader, &sample, 1, nullptr) != 1)
			return -1;

		const T *value = static_cast<const T *>(apus_sample_image(reader, &sample));

		if (!value && sample.info.valid_data &&
		    apus_sample_value(reader, &sample, &decoded) == 0)
			value = &decoded;

		const int64_t id = value ? int64_t{value->id} : -1;

		apus_return(reader, &sample, 1);
		return id;
	}
};

template <class T> struct Wrappers {
	static int write(apus_writer *writer, const T &value)
	{
		return apus::WriterView<T>(writer).write(value).code();
	}

	static int64_t take(apus_reader *reader)
	{
		for (const auto &sample : apus::ReaderView<T>(reader).template take<1>())
			if (sample)
				return sample->id;
		return -1;
	}
};

template <class T, class Api> static int exchange(const typed_loop &loop, uint32_t count)
{
	static market_quote quote;
	T value = {};

	value.size = 100;
	if constexpr (std::is_same_v<T, bench_Framed>)
		value.frame = const_cast<char *>("odom");
	for (uint32_t i = 0; i < count; i++) {
		value.id = static_cast<uint32_t>(++quote.number);
		if constexpr (std::is_same_v<T, bench_Named>) {
			market_fill(&quote);
			memcpy(value.symbol, quote.symbol, sizeof(quote.symbol));
		}
		if (int code = Api::write(loop.writer, value))
			return code;
		if (i % POLL_EVERY == 0) {
			apus_worker_poll(loop.sender, 0);
			apus_worker_poll(loop.receiver, 0);
		}
		while (Api::take(loop.reader) != value.id)
			apus_worker_poll(loop.receiver, 0);
	}
	return 0;
}

template <class T> static int exchange_as(const typed_loop &loop, uint32_t count)
{
	return loop.is_cpp ? exchange<T, Wrappers<T>>(loop, count)
			   : exchange<T, CCalls<T>>(loop, count);
}

int typed_exchange(const typed_loop *loop, uint32_t count)
{
	if (loop->type == &bench_Named_type)
		return exchange_as<bench_Named>(*loop, count);
	if (loop->type == &bench_Framed_type)
		return exchange_as<bench_Framed>(*loop, count);
	return exchange_as<bench_Plain>(*loop, count);
}
