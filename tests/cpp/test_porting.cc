/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the usual forms of other DDS interfaces lose no sample, dangle nowhere and fail aloud.
 * Method: endpoints of one participant, so a sample has arrived when its write returns. The
 * sanitizer builds find what dangles.
 */
#include "tests/cpp/check.hpp"
#include "types.h"
#include "values.hpp"

#include <apus/apus.hpp>

#include <future>
#include <sstream>
#include <thread>
#include <unistd.h>

using namespace std::chrono_literals;
using apus::Participant;
using apus::Qos;
using apus::Reader;
using apus::Select;
using apus::Writer;
using shop::Point;

static constexpr auto patience = 30s;
static const std::string long_text(40, 'x');
static std::mutex log_lock;
static std::string log_text;

/* An application's own operators win, also in the namespace of the type. */
static std::ostream &operator<<(std::ostream &out, const shop::Padded &)
{
	return out << "mine";
}
namespace shop
{
static void print_own(std::ostream &out)
{
	out << Padded() << ' ' << Tucked() << ' ' << Side::SELL;
}
} // namespace shop

/* Whether the log has had these words since the last call. */
static bool logged(const char *words)
{
	apus_log_flush();
	const std::lock_guard<std::mutex> guard(log_lock);

	return std::exchange(log_text, "").find(words) != std::string::npos;
}

template <class T> static std::string text_of(const T &value)
{
	std::ostringstream out;

	out << value;
	return out.str();
}

template <class T> struct Pair {
	explicit Pair(const Participant &participant, const Qos &qos = Qos().reliable().keep_all())
	    : writer(participant, "Pair", Qos(qos).autodispose(false),
		     {/* loans */ apus::detail::is_converted<T> ? 0U : 1U}),
	      reader(participant, "Pair", qos)
	{
		CHECK(writer.wait_matched(1, patience) && reader.wait_matched(1, patience));
	}
	void write_points(int count, int keys = INT32_MAX) const
	{
		for (int i = 0; i < count; i++)
			CHECK(writer.write({i % keys, i}));
	}

	Writer<T> writer;
	Reader<T> reader;
};

static void references_last_as_long_as_the_range(const Participant &participant)
{
	const Pair<Note> pair(participant);

	for (const char *end : {"a", "b", "c"})
		CHECK(pair.writer.write({long_text + end}));
	auto samples = pair.reader.take();
	const Note &first = *samples[0], &last = **std::prev(samples.end());
	const std::string &text = samples[1]->text;
	const apus::Sample<Note> *best = nullptr;
	auto second = samples.begin() + 1;

	for (const auto &sample : samples)
		best = best ? best : &sample;
	const auto moved = std::move(samples);

	CHECK(first.text.back() == 'a' && text.back() == 'b' && last.text.back() == 'c');
	CHECK(&best->data() == &first && &second->data().text == &text && moved.size() == 3);
}

static void the_sequences_of_c_structs_do_not_share_memory(const Participant &participant)
{
	const Pair<test_Words> pair(participant);
	std::vector<const test_Words *> values;

	for (const char *word : {"one", "two"}) {
		std::vector<const char *> words(2000, word);

		CHECK(pair.writer.write({{2000, 0, words.data()}}));
	}
	const auto samples = pair.reader.take();

	for (const auto &sample : samples)
		values.push_back(&*sample);
	CHECK(static_cast<char **>(values.at(0)->words.data)[1999] == std::string("one"));
	CHECK(static_cast<char **>(values.at(1)->words.data)[0] == std::string("two"));
}

static void all_objects_outlive_their_endpoint()
{
	std::optional<Pair<Point>> pair(std::in_place, Participant());
	const apus::ReaderView<Point> reader = pair->reader;
	const apus::WriterView<Point> writer = pair->writer;
	const apus::StatusCondition status(pair->reader);
	const apus::Condition any(pair->reader);
	const auto alive = std::make_shared<int>();

	CHECK(pair->reader.listen(apus::ReaderListener<Point>().on_data([alive](auto) {})));
	pair->write_points(3);
	{
		auto loan = writer.loan();
		const auto sample = *reader.take<1>().begin();
		const auto iterator = reader.take<1>().begin();
		const auto samples = reader.take();

		pair.reset();
		*loan = {7, 7};
		CHECK(sample->x == 0 && (*iterator)->x == 1 && samples[0]->x == 2 && loan.write());
		CHECK(alive.use_count() == 1);
	}
	CHECK(!reader.native() && reader.take().status().code() == APUS_ECLOSED &&
	      !reader.wait(0s));
	CHECK(writer.write({}).code() == APUS_ECLOSED && !writer.loan() &&
	      !writer.matched_status());
	CHECK(!status.triggered() && status.changes() == 0 && any.take(reader).empty());

	const auto requests = apus::Requester<Point, Point>(Participant(), "Gone").writer();
	const apus::Error &error = Participant::create(999).error();

	CHECK(!requests.native() && error.code() == APUS_EINVAL);
}

static void a_listener_can_destroy_its_reader(const Participant &participant)
{
	std::optional<Pair<Point>> pair(std::in_place, participant);
	int sum = 0;

	pair->write_points(4);
	CHECK(pair->reader.listen(apus::ReaderListener<Point>().on_data([&](auto view) {
		for (const auto &point : view.template take<3>()) {
			pair.reset();
			sum += point->x;
		}
	})));
	CHECK(participant.dispatch() && sum == 3);
}

static void threads_share_a_range(const Participant &participant)
{
	const Pair<Note> pair(participant);

	for (int i = 0; i < 200; i++)
		CHECK(pair.writer.write({long_text}));
	const auto samples = pair.reader.take();
	const auto count = [&] {
		return std::count_if(samples.begin(), samples.end(),
				     [](const auto &note) { return note->text == long_text; });
	};
	auto other = std::async(std::launch::async, count);

	CHECK(count() == 200 && other.get() == 200);
}

/* The last count exceeds what a reader can lend. */
static void take_and_read_return_all(const Participant &participant)
{
	for (const int count : {32, 33, 1000, 66000}) {
		const Pair<Point> pair(participant, Qos().reliable());
		const auto has_all = [&](const apus::Samples<Point, 32> &samples,
					 bool read_before) {
			int64_t sum = 0;

			for (const auto point : samples)
				sum += point.info().read_before == read_before ? point->x + 1 : 0;
			return samples.size() == unsigned(count) &&
			       sum == int64_t{count} * (count + 1) / 2;
		};

		pair.write_points(count);
		CHECK(has_all(pair.reader.read(Select().unread()), false));
		CHECK(has_all(pair.reader.read(), true) && pair.reader.read<32>().size() == 32);
		CHECK(has_all(pair.reader.take(), true) && pair.reader.take().empty());
	}
	CHECK(!logged("Pair"));
}

static void a_full_range_leaves_loans_for_the_next(const Participant &participant)
{
	const Pair<Point> pair(participant);
	apus::Samples<Point> samples;

	for (int round = 0; round < 2; round++) {
		pair.write_points(1024, 1);
		samples = pair.reader.read();
		samples = pair.reader.take();
		CHECK(samples.size() == 1024 && samples.image(1023)->x == 1023);
	}
}

template <class T> static void take_many_fills_arrays(const Participant &participant, const T &sent)
{
	const Pair<T> pair(participant);
	T values[4];
	apus_sample_info infos[4];
	int total = 0;

	for (int i = 0; i < 6; i++)
		CHECK(pair.writer.write(sent));
	while (const int count = pair.reader.take_many(values, infos, 4).code()) {
		CHECK(count > 0 && count <= 4);
		for (int i = 0; i < count; i++)
			CHECK(std::exchange(values[i], T()) == sent && infos[i].seq == ++total);
	}
	CHECK(total == 6 && pair.reader.take_many(nullptr, infos, 4).code() == APUS_EINVAL);
	CHECK(logged("take_many() has failed"));
}

static void states_have_names(const Participant &participant)
{
	const Pair<Point> pair(participant);
	const apus::Condition ended(pair.reader, Select().disposed().no_writers());

	pair.write_points(100, 1);
	CHECK(!ended.triggered() && pair.writer.write({5, 6}) && pair.writer.dispose({5, 0}));
	CHECK(pair.reader.read(Select().instance(pair.reader.lookup_instance({9, 0}))).empty());
	const auto disposed = ended.take(pair.reader), rest = pair.reader.take();

	CHECK(disposed[0].instance_state() == apus::InstanceState::disposed &&
	      disposed[0]->id == 5);
	CHECK(text_of(apus::instance_state(rest.info(0))) == "alive" && rest.size() == 100);
	CHECK(rest.info(0).sample_rank == 99 && rest.info(99).view_new);
	CHECK(rest.info(0).instance_state == apus::InstanceState::alive);
	CHECK(pair.writer.unregister({0, 0}));
	const auto left = pair.reader.take(Select().no_writers());

	CHECK(text_of(rest[1]) == "[id: 0, x: 1]" &&
	      text_of(left[0]) == "(no_writers) [id: 0, x: 0]");
}

static void a_listener_that_takes_once_gets_all(const Participant &participant)
{
	using View = const apus::ReaderView<Point> &;
	const std::function<size_t(View)> forms[] = {
		[](View view) { return view.take().size(); },
		[](View view) { return view.take<7>().size(); },
		[](View view) { return view.read<1>(Select().unread()).size(); },
		[](View view) {
			Point point;
			apus_sample_info info;

			return size_t{static_cast<bool>(view.take_next(point, info))};
		}};

	for (const auto &form : forms) {
		Pair<Point> pair(participant);
		size_t total = 0;

		pair.write_points(100);
		CHECK(pair.reader.listen(apus::ReaderListener<Point>().on_data([&](View view) {
			const size_t count = form(view);

			total += count;
			CHECK(count > 0 && (total != 14 || pair.writer.write({-1, 0})));
		})));
		while (participant.dispatch().code() > 0)
			;
		CHECK(total >= 100 && pair.reader.read(Select().unread()).empty());
	}

	Pair<Point> pair(participant);
	int calls = 0;

	pair.write_points(100);
	CHECK(pair.reader.listen(apus::ReaderListener<Point>().on_data([&](View) { calls++; })));
	CHECK(participant.dispatch() && calls == 1);
}

static void a_failed_write_is_logged_with_its_member(const Participant &participant)
{
	const Pair<shop::Order> pair(participant);
	const Pair<Point> full(Participant({{"domain.tag", "full"}}),
			       Qos().reliable().keep_all().max_blocking(0s));
	shop::Order orders[6];
	const char *const words[] = {"symbol is longer than its bound of 8 bytes",
				     "tags[1] is longer than its bound of 4",
				     "tags has 3 elements, more than its bound of 2",
				     "lines[1].text holds a NUL", "code holds a NUL"};

	orders[1].symbol = "123456789";
	orders[2].tags = {"a", "12345"};
	orders[3].tags.resize(3);
	orders[4].lines = {{}, {std::string("a\0", 2), {}}};
	orders[5].code = std::string("\0", 1);
	for (int i = 0; i < 5; i++) {
		CHECK(std::strstr(pair.writer.write(orders[i + 1]).message(), words[i]));
		CHECK(logged(words[i]));
	}
	CHECK(!(apus::Requester<shop::Order, shop::Order>(participant, "Call")
			.call(orders[5], orders[0], 0s)) &&
	      logged(words[4]));
	CHECK(!pair.writer.dispose(orders[1]) && logged(words[0]));
	CHECK(pair.writer.write_many(orders, 3) && logged("only its first samples"));
	while (full.writer.write({1, 1}))
		;
	CHECK(logged("write() has failed: writer \"Pair\": the history stayed full"));
}

static void a_listener_without_dispatch_is_logged()
{
	const Participant participant;
	Reader<Point> reader(participant, "Idle");

	CHECK(reader.listen(apus::ReaderListener<Point>().on_data([](auto) {})));
	const Writer<Point> writer(participant, "Idle");

	while (!logged("never called dispatch()"))
		std::this_thread::sleep_for(50ms);
}

static void an_overridden_domain_is_logged()
{
	const Participant same(181);

	CHECK(!logged("domain") && Participant(0).native());
	CHECK(logged("APUS_DOMAIN overrides the program's domain: 0 becomes 181"));
}

static void values_print()
{
	shop::Order order;
	std::ostringstream own;

	order.symbol = "a\"\n\u009b";
	order.greeting = L"\u20ac\U0001f426";
	order.flags = {true, false};
	order.letter = 'x';
	order.payment.note("cash");
	for (const char *part :
	     {R"([symbol: "a\"\x0a\x9b", side: BUY, grades: {{FINE, FINE}, {FINE, FINE}}, terms: 129, )",
	      "class: \"none\", greeting: \"\u20ac\U0001f426\"", "flags: {true, false}",
	      "code: null, letter: 'x'", "nothing: [], tucked: [d: 0, o: 0, p: 0]",
	      R"(payment: [_d: SELL, note: "cash"], amounts: {}])"})
		check(text_of(order).find(part) != std::string::npos, part, __FILE__, __LINE__);
	shop::print_own(own);
	CHECK(own.str() == "mine mine SELL" && text_of(shop::Side(9)) == "9");
}

static void a_status_condition_ends_when_its_status_is_read(const Participant &participant)
{
	const Pair<Point> pair(participant);
	const apus::StatusCondition matched(pair.writer, APUS_STATUS_PUBLICATION_MATCHED);
	const apus::StatusCondition any(pair.reader);

	CHECK(matched.triggered() && pair.writer.matched_status()->current_change == 1);
	CHECK(!matched.triggered() && pair.writer.matched_status()->current_change == 0);
	CHECK(any.changes() & APUS_STATUS_SUBSCRIPTION_MATCHED);
	CHECK(pair.reader.matched_status() && pair.reader.liveliness_status() && !any.triggered());
	pair.write_points(2);
	CHECK(pair.reader.take<1>().size() == 1 && any.changes() == APUS_STATUS_DATA_AVAILABLE);
	CHECK(pair.reader.take().size() == 1 && !any.triggered());
	CHECK(!apus::StatusCondition::create(pair.writer, APUS_STATUS_SAMPLE_LOST));
}

static void a_waitset_dispatches(const Participant &participant)
{
	const Pair<Point> pair(participant);
	std::optional<apus::WaitSet> waitset(std::in_place);
	std::optional<apus::Condition> guard(std::in_place);
	size_t taken = 0;
	{
		const apus::StatusCondition status(pair.reader);

		status.handler([&] {
			CHECK(pair.reader.matched_status() && pair.reader.liveliness_status());
			taken += pair.reader.take<2>().size();
		});
		*waitset += status;
		*waitset += status;
	}
	pair.write_points(3);
	CHECK(waitset->dispatch(patience).code() == 1 && taken == 2);
	CHECK(waitset->dispatch(patience).code() == 1 && taken == 3);
	CHECK(waitset->dispatch(0s).code() == APUS_ETIMEDOUT && waitset->attach(*guard));
	guard->handler([&] {
		guard.reset();
		waitset.reset();
	});
	CHECK(guard->set(true) && waitset->dispatch().code() == 1 && !waitset);

	CHECK(waitset.emplace().attach(apus::Condition(pair.reader)));
	CHECK(pair.writer.write({}) && waitset->wait(patience));
}

static void empty_sequences_are_loaned(const Participant &participant)
{
	const Pair<test_Scan> pair(participant);
	test_Scan scan = {};
	char frame[] = "lidar";

	for (uint32_t mask = 0; mask < 4; mask++) {
		scan.points.length = mask & 1 ? 3 : 0;
		scan.ranges.length = mask & 2 ? 2 : 0;
		auto loan = pair.writer.loan(scan, {&scan.points, &scan.ranges});

		CHECK(loan && scan.points.data && scan.ranges.data);
		std::memset(scan.points.data, 7, scan.points.length);
		std::fill_n(static_cast<double *>(scan.ranges.data), scan.ranges.length, 2.5);
		scan.frame = frame;
		scan.ranges.length++;
		CHECK(loan.write().code() == APUS_EINVAL && logged("grown beyond its loan"));
		scan.ranges.length--;
		CHECK(loan.write());
		const auto taken = pair.reader.take();
		const apus_sequence &points = taken[0]->points, &ranges = taken[0]->ranges;

		CHECK(taken.size() == 1 && std::string(taken[0]->frame) == "lidar");
		CHECK(points.length == scan.points.length && ranges.length == scan.ranges.length);
		CHECK(!points.length || static_cast<const uint8_t *>(points.data)[2] == 7);
		CHECK(!ranges.length || static_cast<const double *>(ranges.data)[1] == 2.5);
	}
	apus_sequence stranger = {};

	CHECK(pair.writer.loan(scan, {&stranger}).status().code() == APUS_EINVAL);
}

static void a_participant_tells_its_name(const Participant &other)
{
	const std::string longest(255, 'n');

	CHECK(Participant({{"domain.tag", "porting"}, {"participant.name", longest}}).name() ==
	      longest);
	CHECK(other.name() == "apus");
}

template <class Endpoint> static void a_qos_is_read_changed_and_set(const Participant &participant)
{
	std::vector<std::string> names(20);

	for (size_t i = 0; i < names.size(); i++)
		names[i] = "p" + std::to_string(i);
	std::optional<Endpoint> endpoint(std::in_place, participant, "Changed",
					 Qos().keep_last(3).partitions(names));
	Qos qos = endpoint->qos().value();

	CHECK(qos.get(&apus_qos::depth) == 3 && qos.partitions() == names);
	CHECK((qos.get(&apus_qos::reliability) == APUS_RELIABLE) ==
	      (std::is_same_v<Endpoint, Writer<Point>>));
	CHECK(endpoint->set_qos(qos.deadline(2s)));
	qos = endpoint->qos().value();
	const Endpoint moved = std::move(*endpoint);

	CHECK(!endpoint->qos() && !moved.set_qos(Qos(qos).keep_last(4)));
	CHECK(qos.get(&apus_qos::deadline_ns) == 2 * APUS_SECOND_NS && qos.partitions() == names);
}

int main()
{
	alarm(110);
	setenv("APUS_DOMAIN", "181", 1);
	setenv("APUS_INTERFACES", "lo", 1);
	apus_set_log_rate(1000, APUS_SECOND_NS);
	apus_set_log_handler(
		[](void *, apus_log_level, const char *message) {
			const std::lock_guard<std::mutex> guard(log_lock);

			log_text.append(message) += '\n';
		},
		nullptr, APUS_LOG_WARNING);
	const Participant participant({{"domain.tag", "porting"}});

	references_last_as_long_as_the_range(participant);
	the_sequences_of_c_structs_do_not_share_memory(participant);
	take_and_read_return_all(participant);
	all_objects_outlive_their_endpoint();
	a_listener_can_destroy_its_reader(participant);
	threads_share_a_range(participant);
	a_full_range_leaves_loans_for_the_next(participant);
	take_many_fills_arrays(participant, Point{1, 2});
	take_many_fills_arrays(participant, Note{long_text});
	states_have_names(participant);
	a_listener_that_takes_once_gets_all(participant);
	a_failed_write_is_logged_with_its_member(participant);
	a_listener_without_dispatch_is_logged();
	an_overridden_domain_is_logged();
	values_print();
	a_status_condition_ends_when_its_status_is_read(participant);
	a_waitset_dispatches(participant);
	empty_sequences_are_loaned(participant);
	a_participant_tells_its_name(participant);
	a_qos_is_read_changed_and_set<Writer<Point>>(participant);
	a_qos_is_read_changed_and_set<Reader<Point>>(participant);
	return 0;
}
