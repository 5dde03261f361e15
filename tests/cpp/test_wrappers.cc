/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: <apus/apus.hpp> passes on what it is given, owns what it should, and explains failures.
 * Method: endpoints of one participant. The file is built with and without exceptions. It does not
 * use cmocka, whose longjmp() would skip destructors.
 */
#include "AddTwoInts.h"
#include "Float64.h"
#include "tests/cpp/check.hpp"
#include "types.h"

#include <apus/apus.hpp>

#include <csignal>
#include <cstring>
#include <future>
#include <numeric>
#include <optional>
#include <sys/resource.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

struct OwnTick {
	int32_t id, size;
};
APUS_DECLARE_TYPE(OwnTick, test_Tick_type);
APUS_DECLARE_TYPE(test_Tick, test_Tick_type); /* does no harm beside the generated code */

using namespace std::chrono_literals;
using apus::Filter;
using apus::Participant;
using apus::Qos;
using apus::Reader;
using apus::Writer;
using Ids = std::vector<int>;

/* Every member must compile, also those that no test calls. */
template class apus::WriterView<test_Order>;
template class apus::ReaderView<test_Order>;
template class apus::ReaderListener<test_Order>;
template class apus::Samples<test_Order, 2>;
template class apus::Requester<test_Tick, test_Order>;
template class apus::Replier<test_Tick, test_Order>;
template class apus::RosClient<test_Tick, test_Order>;
template class apus::RosService<test_Tick, test_Order>;

template <class... T>
constexpr bool are_move_only = (... && (!std::is_copy_constructible_v<T> &&
					!std::is_copy_assignable_v<T> &&
					std::is_nothrow_move_constructible_v<T> &&
					std::is_nothrow_move_assignable_v<T>));
static_assert(are_move_only<Participant, apus::Publisher, apus::Subscriber, Writer<test_Tick>,
			    Reader<test_Tick>, apus::Loan<test_Tick>, apus::Samples<test_Tick, 1>,
			    apus::Condition, apus::WaitSet, apus::Requester<test_Tick, test_Tick>,
			    apus::Replier<test_Tick, test_Tick>>);

struct Derived : test_Order {
};
static_assert(apus::is_topic_type<test_Order> && apus::is_topic_type<apus_shape>);
static_assert(!apus::is_topic_type<Derived>);

static_assert(apus::Duration(0.3s).ns() == 300'000'000 && apus::Duration(-2us).ns() == -2000);
static_assert(apus::Duration(std::chrono::hours::max()).ns() == APUS_INFINITE_NS);
static_assert(apus::Duration(1'798'000'000'000'000'001ns).ns() == 1'798'000'000'000'000'001);
static_assert(apus::forever.ns() == APUS_INFINITE_NS);

static constexpr auto patience = 30s;

template <class T> static bool fails(const apus::Result<T> &result, int code, const char *words)
{
	if (!result)
		std::puts(result.error().what());
	return !result && result.error().code() == code &&
	       std::strstr(result.error().what(), words);
}

static Participant join()
{
	return Participant({{"participant.user_data", "test"}});
}

static Qos lossless()
{
	return Qos().reliable().keep_all();
}

/* A matched writer and reader, which outlive their Participant object. */
template <class T> struct Pair {
	explicit Pair(const Filter &filter = {}, const apus::WriterOptions &options = {},
		      const Participant &participant = join())
	    : writer(participant, "Pair", lossless(), options),
	      reader(participant, "Pair", lossless(), filter)
	{
		CHECK(writer.wait_matched(1, patience) && reader.wait_matched(1, patience));
	}

	Ids take_ids()
	{
		Ids ids;

		CHECK(writer.wait_acked(patience));
		for (const auto &sample : reader.take())
			ids.push_back(static_cast<int>(sample->id));
		std::sort(ids.begin(), ids.end());
		return ids;
	}

	Writer<T> writer;
	Reader<T> reader;
};

static test_Order order(int id, const char *note)
{
	test_Order value = {};

	value.id = id;
	value.note = const_cast<char *>(note);
	return value;
}

static void a_constructor_raises_the_sentence()
{
#ifdef __cpp_exceptions
	try {
		Participant participant({{"domian", "1"}});
		CHECK(false);
	} catch (const apus::Error &error) {
		CHECK(error.code() == APUS_ENOENT && std::strstr(error.what(), "domian"));
	}
#else
	const rlimit no_core = {};
	char text[256] = "";
	int ends[2], status;

	CHECK(pipe(ends) == 0);
	if (fork() == 0) {
		setrlimit(RLIMIT_CORE, &no_core);
		dup2(ends[1], STDERR_FILENO);
		Participant participant({{"domian", "1"}});
		std::_Exit(0);
	}
	close(ends[1]);
	CHECK(wait(&status) > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	CHECK(read(ends[0], text, sizeof(text) - 1) > 0 && std::strstr(text, "domian"));
#endif
}

static void set_up_errors_have_their_sentence()
{
	const Participant participant = join();
	Reader<test_Tick> reader(participant, "Errors");

	CHECK(fails(Participant::create({{"domain", "999"}}), APUS_EINVAL, "999"));
	CHECK(fails(Writer<test_Tick>::create(participant, "T",
					      Qos().keep_last(9).max_samples_per_instance(2)),
		    APUS_EQOS, "\"T\""));
	CHECK(fails(Reader<test_Tick>::create(participant, "T", {}, Filter("id > 1 AND sise > 2")),
		    APUS_EFILTER, "position 11"));
	CHECK(fails(reader.set_filter(Filter("id > %0", "1 OR 1 = 1")), APUS_EFILTER, "id > %0"));
	CHECK(fails(reader.set_qos(Qos().reliable()), APUS_EIMMUTABLE, "reliability"));
}

static void qos_keeps_the_defaults_of_each_kind()
{
	const Participant participant = join();
	const Qos qos = Qos().deadline(1.5s).keep_last(3).transient_local().partitions({"a", "b"});
	Writer<test_Tick> writer(participant, "Qos", Qos(qos).exclusive().strength(7));
	Reader<test_Tick> reader(participant, "Qos", qos);
	const char *names[2];
	apus_qos actual;

	CHECK(apus_writer_qos(writer.native(), &actual, names, 2) == 0);
	CHECK(actual.reliability == APUS_RELIABLE && actual.strength == 7 && actual.depth == 3);
	CHECK(reader.set_qos(Qos(qos).deadline(2s)));
	CHECK(apus_reader_qos(reader.native(), &actual, names, 2) == 0);
	CHECK(actual.reliability == APUS_BEST_EFFORT && actual.deadline_ns == 2'000'000'000);
	CHECK(actual.durability == APUS_TRANSIENT_LOCAL && std::string(names[1]) == "b");
}

static void filter_parameters_keep_their_values()
{
	const char *hostile = "' OR note <> '";
	const test_Order other = order(1, "other");
	const test_Order wanted = {
		2, const_cast<char *>(hostile), test_SELL, 0.1 + 0.2, 0.1F, true, '\'', UINT64_MAX};
	Pair<test_Order> pair;

	for (const Filter &filter :
	     {Filter("note = %0", hostile), Filter("note = %0", std::string(hostile)),
	      Filter("side = %0", test_SELL), Filter("side = %0", "SELL"),
	      Filter("price = %0", 0.1 + 0.2), Filter("ratio = %0", 0.1F),
	      Filter("is_open = %0", true), Filter("grade = %0", '\''),
	      Filter("volume = %0", UINT64_MAX),
	      Filter("price BETWEEN %0 AND %1 AND id > %2", 1e-300, 1e21, -5)}) {
		pair.reader.set_filter(filter).check();
		CHECK(pair.writer.write(other) && pair.writer.write(wanted));
		check(pair.take_ids() == Ids{2}, filter.expression(), __FILE__, __LINE__);
	}
	CHECK(pair.reader.set_filter({}) && pair.writer.write(other) && pair.take_ids() == Ids{1});
}

static void samples_have_values_and_states()
{
	Pair<test_Order> pair;
	const std::chrono::system_clock::time_point stamp(1'700'000'000s);
	test_Order value;
	apus_sample_info info;

	CHECK(pair.reader.wait(0s).code() == APUS_ETIMEDOUT);
	CHECK(pair.reader.take_next(value, info).code() == APUS_EAGAIN);
	CHECK(pair.writer.write(order(4, "four"), stamp) && pair.reader.wait(patience));
	{
		const auto samples = pair.reader.read();

		CHECK(samples.size() == 1 && samples[0] && std::string(samples[0]->note) == "four");
		CHECK(samples.info(0).source_time_ns == 1'700'000'000'000'000'000);
		CHECK(!samples.image(0) &&
		      samples.info(0).instance == pair.reader.lookup_instance(order(4, "")));
	}
	CHECK(pair.reader.take_next(value, info) && std::string(value.note) == "four");
	CHECK(pair.writer.dispose(value) && pair.reader.wait(patience));

	const auto samples = pair.reader.take();

	CHECK(samples.size() == 1 && !samples[0] && samples[0].status() && samples[0]->id == 4);
	CHECK(samples[0].info().instance_state == APUS_STATE_DISPOSED);
}

/* A loan that did not return itself would exhaust the writer or the reader. */
static void loans_return_themselves_without_allocating()
{
	Pair<test_Tick> pair({}, {/* loans */ 1});
	const unsigned long before = allocations;

	for (int i = 0; i < 10000; i++) {
		CHECK(pair.writer.loan());

		auto first = pair.writer.loan();
		auto loan = pair.writer.loan();

		CHECK(first && !loan && loan.write().code() == APUS_ELIMIT);
		loan = std::move(first);
		*loan = {1, i};
		CHECK(loan.write() && !loan && pair.reader.wait(patience));

		auto samples = pair.reader.read<2>();

		samples = pair.reader.take<2>();

		const auto moved = std::move(samples);

		CHECK(moved.size() == 1 && moved[0]->size == i && &*moved[0] == moved.image(0));
	}
	CHECK(allocations == before);
}

static void a_last_value_reader_follows_its_filter()
{
	const Participant participant = join();
	apus::ReaderOptions options;

	options.last_value = true;

	const Writer<test_Tick> writer(participant, "Last");
	const Reader<test_Tick> reader(participant, "Last", Qos().reliable(), Filter("size > 5"),
				       options);

	CHECK(writer.wait_matched(1, patience) && writer.write({1, 3}) &&
	      writer.wait_acked(patience));
	CHECK(reader.take().empty() && reader.set_filter({}) && reader.wait(patience));
	CHECK(reader.take().size() == 1);
}

static void a_sequence_is_filled_in_place()
{
	Pair<apus_blob> pair({}, {/* loans */ 1});
	apus_blob blob = {1, {100000, 0, nullptr}};

	CHECK(pair.writer.loan(blob, {&blob.data}));

	auto loan = pair.writer.loan(blob, {&blob.data});

	CHECK(loan);
	std::memset(loan->data.data, 7, blob.data.length);
	CHECK(loan.write() && pair.reader.wait(patience));

	const auto samples = pair.reader.take();

	CHECK(samples.size() == 1 && samples[0]->data.length == 100000);
	CHECK(static_cast<const uint8_t *>(samples[0]->data.data)[99999] == 7);
}

static void a_struct_of_the_application_is_a_topic_type()
{
	Pair<OwnTick> pair(Filter("size > %0", 5));
	const OwnTick ticks[] = {{1, 5}, {2, 6}};

	CHECK(pair.writer.write_many(ticks, 2).code() == 2 && pair.take_ids() == Ids{2});
}

static void assignment_deletes_the_old_entity()
{
	const Participant participant = join();
	Pair<test_Tick> pair({}, {}, participant);
	std::promise<void> unmatched;

	CHECK(pair.reader.listen(Reader<test_Tick>::Listener().on_worker().on_matched(
		[&](const apus_matched_status &status) {
			if (status.current == 0)
				unmatched.set_value();
		})));
	pair.writer = Writer<test_Tick>(participant, "Other");
	CHECK(unmatched.get_future().wait_for(patience) == std::future_status::ready);
	CHECK(pair.reader.listen({}) && std::string(pair.writer.topic()) == "Other");
}

static void a_listener_follows_a_move_and_can_remove_itself()
{
	const Participant participant = join();
	Pair<test_Tick> pair({}, {}, participant);
	std::optional<Reader<test_Tick>> moved;
	const auto sum = std::make_shared<int>(0);
	uint32_t matched = 0;

	CHECK(pair.writer.listen(apus::WriterListener().on_matched(
		[&](const auto &status) { matched = status.current; })));
	CHECK(pair.reader.listen(Reader<test_Tick>::Listener().on_data([&moved, sum](auto reader) {
		CHECK(moved->listen({}) && sum.use_count() == 2);
		for (const auto &tick : reader.take())
			*sum += tick->size;
	})));
	moved = std::move(pair.reader);
	CHECK(pair.writer.write({1, 42}));
	while (*sum == 0 || matched == 0) {
		CHECK(participant.dispatch());
		std::this_thread::yield();
	}
	CHECK(*sum == 42 && matched == 1 && sum.use_count() == 1);
}

static void a_listener_hears_of_a_streams_history()
{
	const Participant participant = join();
	const apus::Qos qos = apus::Qos().reliable().transient_local();
	apus::WriterOptions options;
	int64_t number = 0;

	options.stream = "day";
	const Writer<test_Tick> writer(participant, "Stream", qos, options);
	CHECK(writer.set_next_number(7) && writer.write({1, 42}) &&
	      !writer.stored_number(1, patience));
	Reader<test_Tick> reader(participant, "Stream", qos);
	CHECK(reader.listen(Reader<test_Tick>::Listener().on_historical_data([&](auto view) {
		for (const auto &tick : view.take())
			number = tick.info().seq;
	})));
	CHECK(reader.wait_for_historical_data(patience) && participant.dispatch());
	CHECK(number == 7 && reader.historical_status().value().total == 1);
}

static void groups_live_as_long_as_their_members()
{
	const Participant participant = join();
	const apus_group_options coherent = {APUS_SCOPE_TOPIC, true, false, 0};
	const apus::Publisher publisher(participant, coherent);
	std::optional<apus::Subscriber> subscriber(std::in_place, participant, coherent);
	apus::WriterOptions writer_options;
	apus::ReaderOptions reader_options;

	writer_options.publisher = &publisher;
	reader_options.subscriber = &*subscriber;

	const Writer<test_Tick> writer(participant, "Group", lossless(), writer_options);
	const Reader<test_Tick> reader(participant, "Group", lossless(), {}, reader_options);

	subscriber.reset();
	CHECK(writer.wait_matched(1, patience) && publisher.begin_coherent());
	CHECK(writer.write({1, 1}) && writer.write({2, 2}) && reader.take().empty());
	CHECK(publisher.end_coherent() && reader.wait(patience) && reader.take().size() == 2);
}

static void a_waitset_waits_for_conditions()
{
	Pair<test_Tick> pair;
	const apus::WaitSet waitset;
	const apus::Condition guard, large(pair.reader, Filter("size > %0", 9));

	CHECK(waitset.attach(guard) && waitset.attach(large) && !waitset.attach(large));
	CHECK(pair.writer.write({1, 1}) && waitset.wait(0s).code() == APUS_ETIMEDOUT);
	CHECK(pair.writer.write({2, 10}) && waitset.wait(patience) && large.triggered());
	CHECK(large.take(pair.reader).size() == 1 && pair.take_ids() == Ids{1});
	CHECK(guard.set(true) && waitset.wait(patience) && !large.triggered());
}

static apus::Event await_event(const apus::EventQueue &queue, apus_event_kind kind)
{
	for (;;) {
		CHECK(queue.wait(patience));
		for (const apus::Event event : queue.take())
			if (event.kind() == kind)
				return event;
	}
}

static void requests_end_in_a_queue_or_a_call()
{
	const apus::Participant participant = join();
	const apus::Replier<test_Tick, test_Order> replier(participant, "Risk");
	const apus::Requester<test_Tick, test_Order> requester(participant, "Risk");
	const apus::EventQueue queue(participant);
	apus_request_result result;
	test_Order reply;
	test_Tick request;

	CHECK(requester.wait_replier(patience) && requester.repliers().size() == 1);
	CHECK(requester.send({1, 1}, {std::chrono::milliseconds(1), {}, &request}));
	CHECK(requester.next(0, reply, result, patience) && result.code == APUS_ETIMEDOUT &&
	      result.user == &request);

	CHECK(queue.add(replier) && queue.add(requester));
	CHECK(requester.send({1, 2}, {patience, requester.repliers()[0], &reply}));
	const apus::Event asked = await_event(queue, APUS_EVENT_REQUEST);

	CHECK(asked.get(replier, request) && request.size == 2 && !asked.result());
	CHECK(replier.send(*asked.request_id(), order(2, "passed")));
	const apus::Event answered = await_event(queue, APUS_EVENT_REPLY);

	CHECK(answered.get(requester, reply) && reply.id == 2 && answered.result()->user == &reply);
	CHECK(queue.add(replier.writer()).error().code() == APUS_ENOENT);
	CHECK(replier.writer().commit_point().error().code() == APUS_ENOENT);
}

static void a_requester_receives_its_replies()
{
	const apus::Replier<test_Tick, test_Order> replier(join(), "Lookup");
	const apus::Requester<test_Tick, test_Order> requester(join(), "Lookup");
	std::thread service([&] {
		for (int i = 0; i < 3; i++)
			CHECK(replier.serve(
				[](const test_Tick &tick) { return order(tick.size, "found"); },
				patience));
	});
	test_Order reply;

	CHECK(requester.call({1, 7}, reply, patience) && reply.id == 7 &&
	      std::string(reply.note) == "found");

	const apus::RequestStatus first = requester.send({1, 8}), second = requester.send({1, 9});

	CHECK(first && second && requester.receive(second.seq(), reply, patience) && reply.id == 9);
	CHECK(requester.receive(0, reply, patience).seq() == first.seq() && reply.id == 8);
	CHECK(requester.cancel(first.seq()).code() == APUS_ENOENT);
	service.join();
}

static void a_ros_node_has_topics()
{
	using Number = std_msgs_msg_Float64;
	std::optional<apus::RosNode> node(std::in_place, "talker");
	const Qos latched = apus::ros_qos(APUS_ROS_LATCHED);
	Writer<Number> publisher = node->create_publisher<Number>("~/level", latched).value();

	CHECK(fails(apus::RosNode::create("no good"), APUS_EINVAL, "no good"));
	CHECK(fails(node->create_publisher<Number>("a//b"), APUS_EINVAL, "a//b"));
	CHECK(fails(node->create_subscription<Number>("a", latched, Filter("date > 1")),
		    APUS_EFILTER, "date"));
	CHECK(std::string(publisher.topic()) == "rt/talker/level" && publisher.write({2.5}));

	const Reader<Number> subscription =
		node->create_subscription<Number>("/talker/level", latched, Filter("data > %0", 2))
			.value();
	const Participant participant = node->participant();

	node.reset();
	CHECK(subscription.wait(patience));

	const auto samples = subscription.take();

	CHECK(samples.size() == 1 && samples[0]->data == 2.5);
	publisher = Writer<Number>(participant, "Plain"); /* each is deleted in its own way */
}

static void ros_topics_take_the_options_of_other_topics()
{
	using Number = example_interfaces_srv_AddTwoInts_Response;
	const apus::RosNode node("options");
	const Qos latched = apus::ros_qos(APUS_ROS_LATCHED);
	const Qos stored = Qos().reliable().keep_all().durability(APUS_PERSISTENT);
	const auto publisher = node.create_publisher<Number>("sum", latched).value();
	const apus::Keys keys{"2"};
	const apus_start start = {};
	const apus_endpoint_data data = {{"x", 1, false}, {}, {}};
	apus::ReaderOptions watching, caching, resuming;
	apus::WriterOptions labelled;
	const auto gets_only_two = [](const Reader<Number> &reader) {
		CHECK(reader.wait(patience));

		const auto samples = reader.take();

		return samples.size() == 1 && samples[0]->sum == 2;
	};

	watching.watch = &keys;
	watching.watch_member = "sum";
	caching.last_value = true;
	resuming.resume = &start;
	labelled.data = &data;

	auto watcher = node.create_subscription<Number>("sum", latched, {}, watching).value();
	auto cache = node.create_subscription<Number>("sum", latched, Filter("sum > 5"), caching)
			     .value();
	auto resumer = node.create_subscription<Number>("log", stored, {}, resuming).value();

	CHECK(publisher.write({1}) && publisher.write({2}) && gets_only_two(watcher));
	CHECK(cache.set_filter(Filter("sum > 0")) && gets_only_two(cache));
	CHECK(resumer.resume_state().value() == APUS_RESUME_WAITING);
	CHECK(fails(node.create_publisher<Number>("sum", latched, labelled), APUS_EINVAL,
		    "USER_DATA"));
}

static void a_ros_client_calls_a_service()
{
	using Request = example_interfaces_srv_AddTwoInts_Request;
	using Response = example_interfaces_srv_AddTwoInts_Response;
	const auto service =
		apus::RosNode("server").create_service<Request, Response>("add").value();
	const auto client = apus::RosNode("client").create_client<Request, Response>("add").value();
	std::thread server([&] {
		for (int i = 0; i < 2; i++)
			CHECK(service.serve(
				[](const Request &request) {
					return Response{request.a + request.b};
				},
				patience));
	});
	Response response;

	CHECK(client.call({2, 3}, response, patience) && response.sum == 5);

	const apus::RosStatus sent = client.send(apus::ros_message<Request>(), patience);

	CHECK(sent && client.take(response, patience).seq() == sent.seq() && response.sum == 0);
	CHECK(client.take(response, 0s).code() == APUS_ETIMEDOUT);
	server.join();
}

static void a_reader_resumes_from_its_position()
{
	const Participant participant;
	const Qos qos = Qos().reliable().keep_all().durability(APUS_PERSISTENT);
	const auto first =
		Reader<test_Tick>::resume(participant, "Log", {nullptr, 123}, qos).value();
	const std::string position = first.position().value();
	const apus_start start = {position.c_str(), 0};

	CHECK(first.resume_state().value() == APUS_RESUME_WAITING);
	CHECK(Reader<test_Tick>::resume(participant, "Log", start, qos)
		      .value()
		      .position()
		      .value() == position);
	CHECK(!Reader<test_Tick>::resume(participant, "Other", start, qos));
	CHECK(!Reader<test_Tick>(participant, "Log", qos).position());
	CHECK(Writer<test_Tick>(participant, "Log", qos).wait_stored(patience).code() ==
	      APUS_ENOENT);
}

static void run_time_lists_and_algorithms_work()
{
	Participant participant(std::map<std::string, std::string>{{"shm", "off"}});
	const Qos qos = Qos().reliable().transient_local();
	Writer<test_Tick> writer(participant, "Lists", qos);
	auto reader =
		Reader<test_Tick>::create_watching(participant, "Lists", qos, Ids{1, 2}).value();
	Reader<test_Tick> listed(participant, "Lists", qos, Filter::in("id", Ids{2, 4, 9}));
	const auto is_third = [](const auto &tick) { return tick->id == 3; };

	for (int id = 1; id <= 4; id++)
		CHECK(writer.write({id, 10 * id}));
	CHECK(listed.read().size() == 2 && listed.set_filter(Filter::with("id = %0", Ids{4})));
	CHECK(listed.read().size() == 1 && !listed.watch({1}) && !reader.watch({"one", "two"}));
	CHECK(reader.watch({3}) && reader.unwatch({"1"}) && reader.wait_filter(patience));
	const auto ticks = reader.take();

	CHECK(std::distance(ticks.begin(), ticks.end()) == 2);
	CHECK(std::find_if(ticks.begin(), ticks.end(), is_third)->info().seq == 3);
	CHECK(std::accumulate(ticks.begin(), ticks.end(), 0,
			      [](int sum, auto tick) { return sum + tick->size; }) == 50);
	CHECK(is_third(
		*std::max_element(ticks.begin(), ticks.end(),
				  [](const auto &a, const auto &b) { return a->size < b->size; })));
	CHECK(writer.counters()->at("writer.current_values") == 1 &&
	      participant.counters()->count("queue.tx"));
	CHECK(reader.lost_status()->total == 0 && writer.matched_status()->total == 2);

	apus::Requester<test_Tick, test_Tick> requester(
		participant, "Lists",
		apus::ServiceOptions().qos(Qos().keep_all()).topics("In", "Out").max_pending(1));
	CHECK(std::string(requester.writer().topic()) == "In");
	CHECK(requester.send({1, 1}) && requester.send({2, 2}).code() == APUS_ELIMIT);
}

static void qos_comes_from_the_settings_file()
{
	FILE *file = std::tmpfile();

	std::fputs(
		"[profile deep]\nhistory = keep_last:7\nreader.partition = R\n[qos defaults]\n* = deep\n",
		file);
	std::fflush(file);
	setenv("APUS_CONFIG", ("/proc/self/fd/" + std::to_string(fileno(file))).c_str(), 1);
	const Participant participant;
	const auto depth_with = [&](const Qos &qos) {
		apus_qos actual;

		CHECK(!apus_writer_qos(Writer<test_Tick>(participant, "Deep", qos).native(),
				       &actual, nullptr, 0));
		return actual.depth;
	};
	const Qos deep = participant.profile("deep").value();

	unsetenv("APUS_CONFIG");
	std::fclose(file);
	CHECK(depth_with(deep) == 7 && depth_with({}) == 7 && depth_with(Qos().reliable()) == 1);
	CHECK(deep.for_reader().get()->partition_count == 1);
	CHECK(participant.profile("shallow").error().code() == APUS_ENOENT);
}

int main()
{
	alarm(110);
	setenv("APUS_DOMAIN", "181", 1);
	setenv("APUS_INTERFACES", "lo", 1);
	a_constructor_raises_the_sentence();
	set_up_errors_have_their_sentence();
	qos_keeps_the_defaults_of_each_kind();
	qos_comes_from_the_settings_file();
	filter_parameters_keep_their_values();
	samples_have_values_and_states();
	loans_return_themselves_without_allocating();
	a_last_value_reader_follows_its_filter();
	a_reader_resumes_from_its_position();
	run_time_lists_and_algorithms_work();
	a_sequence_is_filled_in_place();
	a_struct_of_the_application_is_a_topic_type();
	assignment_deletes_the_old_entity();
	a_listener_follows_a_move_and_can_remove_itself();
	a_listener_hears_of_a_streams_history();
	groups_live_as_long_as_their_members();
	a_waitset_waits_for_conditions();
	a_requester_receives_its_replies();
	requests_end_in_a_queue_or_a_call();
	a_ros_node_has_topics();
	ros_topics_take_the_options_of_other_topics();
	a_ros_client_calls_a_service();
	return 0;
}
