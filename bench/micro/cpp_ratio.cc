/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes and takes an order book as a C struct and as a value of `apus-idlc --cpp`. Both go through
 * the same writer and reader of one participant, the cheapest route, so the conversion weighs most.
 * The ways alternate, and each is given its best round.
 *
 * Usage: cpp_ratio [ROUNDS]     default 200
 */
#include "codec_book.h"
#include "codec_book.hpp"

#include <apus/apus.hpp>

#include <ctime>

static constexpr int book_count = 8, repeats = 200;
static unsigned long allocations;

[[gnu::noinline]] void *operator new(size_t bytes)
{
	allocations++;
	return std::malloc(bytes ? bytes : 1);
}

[[gnu::noinline]] void operator delete(void *memory) noexcept
{
	std::free(memory);
}

[[gnu::noinline]] void operator delete(void *memory, size_t) noexcept
{
	std::free(memory);
}

static double cpu_ns()
{
	timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return double(now.tv_sec) * 1e9 + double(now.tv_nsec);
}

/* CPU nanoseconds for one book. */
template <class Book>
static double measure(apus_writer *writer, apus_reader *reader, const Book *books, Book &taken)
{
	const double start = cpu_ns();
	apus_sample_info info;

	for (int i = 0; i < repeats * book_count; i++) {
		apus::WriterView<Book>(writer).write(books[i % book_count]).check();
		apus::ReaderView<Book>(reader).take_next(taken, info).check();
	}
	return (cpu_ns() - start) / (repeats * book_count);
}

/* Returns whether the values arrived, without an allocation. */
template <class Value, class Struct>
static bool print_row(const apus::Participant &participant, const char *name, int rounds)
{
	const apus::Writer<Value> writer(participant, name);
	const apus::Reader<Value> reader(participant, name);
	Value values[book_count], value;
	Struct structs[book_count], plain;
	double c_ns = 1e9, cpp_ns = 1e9;

	for (uint32_t i = 0; i < book_count; i++) {
		Value &v = values[i];

		v = {std::string(3 + i, char('A' + i)), "XETR", i, {}, {}};
		v.bids.assign(20 - i, {50.25, 100, i});
		v.asks.assign(10 + i, {50.5, 200, i});
		structs[i] = {
			"", "XETR", i, {20 - i, 0, v.bids.data()}, {10 + i, 0, v.asks.data()}};
		v.symbol.copy(structs[i].symbol, sizeof(plain.symbol) - 1);
	}
	writer.wait_matched(1, std::chrono::seconds(30)).check();
	measure(writer.native(), reader.native(), values, value);
	allocations = 0;
	for (int i = 0; i < rounds; i++) {
		c_ns = std::min(c_ns, measure(writer.native(), reader.native(), structs, plain));
		cpp_ns = std::min(cpp_ns, measure(writer.native(), reader.native(), values, value));
	}
	std::printf("| %s | %.0f ns | %.0f ns | %.2f | %lu |\n", name, c_ns, cpp_ns, cpp_ns / c_ns,
		    allocations);
	return allocations == 0 && value == values[book_count - 1];
}

int main(int argc, char **argv)
{
	const int rounds = std::max(argc > 1 ? std::atoi(argv[1]) : 200, 1);
	const apus::Participant participant({{"interfaces", "lo"}, {"domain", "182"}});

	std::printf("CPU time to write and take an order book of 30 levels, best of %d rounds\n\n"
		    "| | C struct | C++ value | C++ / C | Allocations |\n"
		    "| --- | ---: | ---: | ---: | ---: |\n",
		    rounds);
	return !(print_row<as_final::Book, as_final_Book>(participant, "Final", rounds) &&
		 print_row<as_appendable::Book, as_appendable_Book>(participant, "Appendable",
								    rounds) &&
		 print_row<as_mutable::Book, as_mutable_Book>(participant, "Mutable", rounds));
}
