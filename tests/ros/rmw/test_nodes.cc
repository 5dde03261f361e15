/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the plug-in's topics, services, events, graph and wait sets work. Method: two contexts with
 * default settings, and again as Humble without shared memory.
 */
#include <filesystem> /* before cmocka, which defines fail() */
#include <sched.h>

#include "support.hpp"

using namespace rmw_apus;
using namespace test_msgs::msg;
using Service = test_msgs::srv::BasicTypes;

static constexpr int64_t ms = 1000000, patient_ns = 30000 * ms;
static const char *distro = "jazzy";

static std::shared_ptr<Node> make_node(const char *name, const char *range = "LOCALHOST")
{
	const apus_ros_context_options options{"/cell", distro, nullptr, nullptr, "9", range, ""};

	return std::make_shared<Node>(std::make_shared<Context>(options), name, "/ns");
}

static apus_qos qos_of(bool is_writer, apus_ros_profile profile = APUS_ROS_DEFAULT)
{
	apus_qos qos;

	apus_ros_qos(profile, is_writer, &qos);
	return qos;
}

static bool is_ready(const Waitable &member, int64_t timeout_ns = patient_ns)
{
	WaitSet set;
	void *slot = &set;

	set.add(member, &slot);
	return set.wait(timeout_ns);
}

/* ROS also looks again after each 100 ms. */
template <class Condition> static void await(Graph &graph, Condition condition)
{
	for (int quiet = 0; !condition(); quiet += !is_ready(graph.guard(), 100 * ms))
		assert_true(quiet < 300);
}

template <class Message> struct Pair {
	explicit Pair(const Filter &filter = {}, const apus_qos &offered = qos_of(true),
		      const apus_qos &requested = qos_of(false))
	    : publisher(talker, layout<Message>(), "/t", offered),
	      subscription(listener, layout<Message>(), "/t", requested, 0, filter)
	{
		check(apus_writer_wait_matched(publisher.writer(), 1, patient_ns));
	}

	Message next()
	{
		Message message;

		do
			assert_true(is_ready(subscription));
		while (!subscription.take(&message, info));
		return message;
	}

	std::shared_ptr<Node> talker = make_node("talker"), listener = make_node("listener");
	Publisher publisher;
	Subscription subscription;
	MessageInfo info{};
};

static void large_serialised_and_malformed_messages(void **)
{
	Pair<Cloud> pair;
	std::vector<uint8_t> payload;
	Cloud cloud;

	cloud.points.assign(1000, Point().set__y(2));
	cloud.data.assign(6000001, 7);
	pair.publisher.publish(&cloud);
	assert_true(is_ready(pair.subscription));
	assert_true(pair.subscription.take_serialised(
		[&](size_t bytes) { return payload.resize(bytes), payload.data(); }, pair.info));
	pair.publisher.publish_serialised(payload.data(), 100);
	pair.publisher.publish_serialised(payload.data(), payload.size());
	assert_true(pair.next() == cloud);
	assert_int_equal(pair.info.sample.seq, 3);
	assert_false(is_ready(pair.subscription, 0) || pair.publisher.loans());
}

/* Decoded, these strings do not fit the memory in which apus_write_cdr() checks a sample. */
static void write_cdr_takes_long_sequences(void **)
{
	const Layout type = layout<UnboundedSequences>();
	Pair<UnboundedSequences> pair;
	UnboundedSequences message;

	message.string_values.assign(50000, "a");
	const Encoder encoder(type, &message);
	std::vector<uint8_t> payload(encoder.payload_bytes);

	encoder.encode(&encoder, payload.data());
	assert_int_equal(
		apus_write_cdr(pair.publisher.writer(), payload.data(), payload.size() - 8),
		APUS_EENCODING);
	assert_int_equal(apus_write_cdr(pair.publisher.writer(), payload.data(), payload.size()),
			 0);
	assert_true(pair.next() == message);
}

static void a_context_needs_the_keys_that_ros_names(void **)
{
	const apus_ros_context_options options{"/", distro, nullptr, nullptr, "9", "OFF", ""};

	assert_int_not_equal(error_of([&] { const Context context(options, "/no/such/enclave"); }),
			     0);
}

static void a_type_that_only_idl_can_express(void **)
{
	Pair<Letter> pair;

	pair.publisher.publish(&Letter().set__value('q'));
	assert_int_equal(pair.next().value, 'q');
}

static void loans(void **)
{
	Pair<Grid> pair;
	auto *grid = static_cast<Grid *>(pair.publisher.borrow());
	std::vector<uint8_t> big_endian(encapsulation_bytes + sizeof(Grid));

	grid->cells.fill(5);
	pair.publisher.publish_loan(grid);
	big_endian.back() = 5;
	pair.publisher.publish_serialised(big_endian.data(), big_endian.size());
	for (int i = 0; i < 2; i++) {
		assert_true(is_ready(pair.subscription));
		const void *taken = pair.subscription.take_loan(pair.info);

		assert_int_equal(static_cast<const Grid *>(taken)->cells.back(), 5);
		pair.subscription.return_loan(taken);
		assert_int_equal(error_of([&] { pair.subscription.return_loan(taken); }),
				 APUS_EINVAL);
	}
}

static void a_traced_message_has_the_given_time(void **)
{
	Pair<Grid> pair;
	const Grid grid;

	pair.publisher.publish(&grid, 1000 * ms);
	pair.next();
	assert_int_equal(pair.info.sample.source_time_ns, 1000 * ms);
	for (int i = 2; i < 70; i++) { /* more than a publisher can loan at once */
		pair.publisher.publish_loan(new (pair.publisher.borrow()) Grid(),
					    i * 1000 * ms + i);
		assert_true(pair.next() == grid);
		assert_int_equal(pair.info.sample.source_time_ns, i * 1000 * ms + i);
	}
}

static void no_message_arrives_before_its_write(void **)
{
	apus_sample_info sample{};

	sample.source_time_ns = INT64_MAX;
	for (int i = 0; i < 10; i++) /* the least conversion is the most exact */
		sample.source_time_ns =
			std::min(sample.source_time_ns, apus_reception_wall_time(&sample));
	sample.source_time_ns += ms / 20;
	assert_true(reception_time_of(sample) >= sample.source_time_ns);
	sample.source_time_ns +=
		1000 * patient_ns; /* a wrong clock on another host stays visible */
	assert_true(reception_time_of(sample) < sample.source_time_ns);
}

/* The larger messages start out in the publisher's shared memory. */
static void keep_all_grows_while_nothing_is_taken(void **)
{
	constexpr int count = 5000;
	apus_qos offered = qos_of(true), requested = qos_of(false);
	Cloud cloud;

	offered.history = requested.history = APUS_KEEP_ALL;
	offered.max_blocking_ns = patient_ns;
	Pair<Cloud> pair({}, offered, requested);

	for (int i = 0; i < count; i++) {
		cloud.data.resize(i % 2 ? 2000 : 0);
		pair.publisher.publish(&cloud.set__range(i));
	}
	check(apus_writer_wait_acked(pair.publisher.writer(), patient_ns));
	for (int i = 0; i < count; i++)
		assert_true(pair.next().range == i);
}

static void a_full_subscription_leaves_memory_for_other_topics(void **)
{
	apus_qos offered = qos_of(true), requested = qos_of(false);
	Cloud cloud = Cloud().set__data(std::vector<uint8_t>(50000));
	MessageInfo info;
	int count = 0;

	offered.history = requested.history = APUS_KEEP_ALL;
	offered.max_samples = 8;
	offered.max_blocking_ns = 100 * ms;
	setenv("APUS_MEMORY_BUDGET_MIB", "16", 1);
	Pair<Cloud> pair({}, offered, requested);

	unsetenv("APUS_MEMORY_BUDGET_MIB");
	while (error_of([&] { pair.publisher.publish(&cloud.set__range(count)); }) == 0)
		assert_true(++count < 1000);
	Subscription other(pair.listener, layout<Cloud>(), "/other", requested);
	Publisher publisher(pair.listener, layout<Cloud>(), "/other", qos_of(true));

	check(apus_writer_wait_matched(publisher.writer(), 1, patient_ns));
	publisher.publish(&cloud);
	assert_true(is_ready(other) && other.take(&cloud, info));
	for (int i = 0; i < count; i++)
		assert_true(pair.next().range == i);
}

/* Debian's rosidl has no keys, so the test marks one. */
static void a_keyed_topic_keeps_its_depth_for_each_key(void **)
{
	const auto keyed = [] {
		Layout type = layout<Cloud>();

		type.fields.at(0).is_key = true;
		return type;
	};
	Publisher publisher(make_node("talker"), keyed(), "/t", qos_of(true, APUS_ROS_LATCHED));
	std::map<std::string, double> latest;
	MessageInfo info;
	Cloud cloud;

	for (int i = 0; i < 6; i++)
		publisher.publish(&cloud.set__frame(i % 2 ? "odd" : "even").set__range(i));
	Subscription late(make_node("listener"), keyed(), "/t", qos_of(false, APUS_ROS_LATCHED));

	while (latest.size() < 2) {
		assert_true(is_ready(late) && late.take(&cloud, info));
		latest[cloud.frame] = cloud.range;
	}
	assert_true(latest["even"] == 4 && latest["odd"] == 5);
}

/* Since Lyrical, an action client filters its feedback by the 16 bytes of each of up to six goals. */
static void a_filter_may_compare_96_bytes(void **)
{
	Pair<Cloud> pair;
	Filter filter;

	for (int i = 0; i < 96; i++) {
		filter.expression += i == 0 ? "" : i % 16 ? " AND " : " OR ";
		filter.expression += "data[" + std::to_string(i % 16) + "] = %" + std::to_string(i);
		filter.parameters.push_back(std::to_string(i / 16));
	}
	pair.subscription.set_filter(filter);
	for (const uint8_t goal : {6, 5})
		pair.publisher.publish(&Cloud().set__data(std::vector<uint8_t>(16, goal)));
	assert_int_equal(pair.next().data.at(0), 5);
}

static void the_writer_filters(void **)
{
	const auto pick = [](const apus_stat *stat, void *count) {
		if (std::string(stat->name) == "writer.filtered")
			*static_cast<uint64_t *>(count) = stat->value;
	};
	Pair<Point> pair({"x = %0", {"3.14159"}});
	uint64_t filtered = 0;

	assert_int_equal(error_of([&] {
				 pair.subscription.set_filter({"z = 1", {}});
			 }),
			 APUS_EFILTER);
	assert_string_equal(pair.subscription.filter().expression.c_str(), "x = %0");
	pair.publisher.publish(&Point().set__x(3));
	pair.publisher.publish(&Point().set__x(3.14159F));
	assert_true(pair.next().x == 3.14159F);
	apus_visit_writer_stats(pair.publisher.writer(), pick, &filtered);
	assert_int_equal(filtered, 1);
	pair.subscription.set_filter({});
	do
		pair.publisher.publish(&Point().set__x(4));
	while (!is_ready(pair.subscription, 10 * ms));
	assert_true(pair.next().x == 4);
}

static void local_publications_can_be_ignored(void **)
{
	Pair<Point> pair;
	Subscription local(pair.talker, layout<Point>(), "/t", qos_of(false),
			   APUS_ROS_IGNORE_LOCAL);
	Subscription remote(pair.listener, layout<Point>(), "/t", qos_of(false),
			    APUS_ROS_IGNORE_LOCAL);

	check(apus_writer_wait_matched(pair.publisher.writer(), 2, patient_ns));
	pair.publisher.publish(&Point().set__x(1));
	assert_true(is_ready(remote));
	assert_false(is_ready(local, 0));
}

struct Counter {
	static void add(const void *user, size_t events)
	{
		static_cast<const Counter *>(user)->count += events;
		static_cast<const Counter *>(user)->called.set();
	}

	mutable std::atomic<size_t> count{0};
	Guard called;
};

static void callbacks_count_what_can_be_taken(void **)
{
	const Counter counter;
	Pair<Point> pair;
	Event &lost = pair.subscription.event(Event::lost);

	for (int i = 0; i < 15; i++) {
		pair.publisher.publish(&Point().set__x(1));
		check(apus_writer_wait_acked(pair.publisher.writer(), patient_ns));
	}
	pair.next();
	pair.subscription.set_callback({Counter::add, &counter});
	assert_true(is_ready(counter.called, 0));
	assert_int_equal(counter.count, 9);
	pair.publisher.publish(&Point().set__x(1));
	assert_true(is_ready(counter.called));
	assert_int_equal(counter.count, 10);
	assert_false(is_ready(lost, 0));
	assert_int_equal(lost.take().first.total, 0);
}

static Event::Status next_event(Endpoint &endpoint, Event::Kind kind)
{
	assert_true(is_ready(endpoint.event(kind)));
	return endpoint.event(kind).take().first;
}

static void events(void **)
{
	apus_qos offered = qos_of(true), requested = qos_of(false);
	const Counter counter;

	offered.deadline_ns = requested.deadline_ns = offered.lease_ns = 20 * ms;
	offered.liveliness = APUS_MANUAL_BY_TOPIC;
	Pair<Point> pair({}, offered, requested);
	Subscription latched(pair.listener, layout<Point>(), "/t", qos_of(false, APUS_ROS_LATCHED));
	Subscription other(pair.listener, layout<Grid>(), "/t", qos_of(false));

	pair.publisher.event(Event::matched).set_callback({Counter::add, &counter});
	assert_true(is_ready(counter.called));
	assert_int_equal(next_event(pair.publisher, Event::matched).current, 1);
	assert_false(is_ready(pair.publisher.event(Event::matched), 0));
	assert_int_equal(next_event(pair.subscription, Event::matched).total, 1);
	assert_int_equal(next_event(pair.publisher, Event::incompatible_qos).total, 1);
	assert_int_equal(next_event(latched, Event::incompatible_qos).last_policy,
			 APUS_POLICY_DURABILITY);
	assert_true(next_event(pair.publisher, Event::incompatible_type).total > 0);
	assert_true(next_event(other, Event::incompatible_type).total > 0);
	pair.publisher.publish(&Point().set__x(1));
	assert_true(next_event(pair.publisher, Event::deadline).total > 0);
	assert_true(next_event(pair.subscription, Event::deadline).total > 0);
	assert_true(next_event(pair.publisher, Event::liveliness).total > 0);
	while (next_event(pair.subscription, Event::liveliness).not_alive != 1)
		;
}

static void an_event_is_ready_only_after_its_callback(void **)
{
	static std::atomic<int> calls_before_ready;
	const auto node = make_node("talker");
	Publisher publisher(node, layout<Point>(), "/t", qos_of(true));
	Event &matched = publisher.event(Event::matched);
	const auto count = [](const void *event, size_t) {
		calls_before_ready += !apus_condition_triggered(
			static_cast<const Event *>(event)->condition.get());
	};

	calls_before_ready = 0;
	matched.set_callback({count, &matched});
	const Subscription subscription(node, layout<Point>(), "/t", qos_of(false));

	assert_true(is_ready(matched));
	assert_int_equal(calls_before_ready, 1);
}

/* A watchdog needs the event most when the publisher has lost its liveliness, or is gone. */
static void a_deadline_outlives_its_publisher(void **)
{
	apus_qos offered = qos_of(true), requested = qos_of(false);
	MessageInfo info;
	Point point;

	offered.deadline_ns = requested.deadline_ns = 20 * ms;
	offered.lease_ns = 10 * ms;
	offered.liveliness = APUS_MANUAL_BY_TOPIC;
	Subscription watchdog(make_node("listener"), layout<Point>(), "/t", requested);
	auto publisher =
		std::make_unique<Publisher>(make_node("talker"), layout<Point>(), "/t", offered);

	check(apus_writer_wait_matched(publisher->writer(), 1, patient_ns));
	publisher->publish(&point);
	for (int64_t round = 1; round <= 5; round++) {
		assert_true(next_event(watchdog, Event::deadline).total >= round);
		assert_int_equal(watchdog.take(&point, info), round == 1);
		publisher.reset();
		await(watchdog.context().graph,
		      [&] { return apus_reader_matched(watchdog.reader()) == 0; });
	}
}

static ServiceLayout service_layout()
{
	return layout_of(
		rosidl_typesupport_introspection_cpp::get_service_type_support_handle<Service>());
}

static RequestId take_request(Server &server, const char *expected)
{
	Service::Request request;
	ServiceInfo info;

	assert_true(is_ready(server) && server.take(&request, info));
	assert_string_equal(request.string_value.c_str(), expected);
	return info.id;
}

static void expect_response(Client &client, const RequestId &id, int value)
{
	Service::Response response;
	ServiceInfo info;

	assert_true(is_ready(client) && client.take(&response, info));
	assert_true(info.id == id && response.int32_value == value);
}

static void services(void **)
{
	const ServiceQos qos{qos_of(true), qos_of(false)};
	const auto node = make_node("client");
	Client patient(node, service_layout(), "/s", qos);
	auto busy = std::make_unique<Client>(make_node("busy"), service_layout(), "/s", qos);

	assert_false(patient.has_server());
	for (int i = 0; i < 8300; i++) /* more than a client keeps open */
		patient.send(&Service::Request().set__string_value("lost"));
	Server server(make_node("server"), service_layout(), "/s", qos);
	Graph &graph = server.context().graph;

	await(node->context->graph, [&] { return patient.has_server() && busy->has_server(); });
	assert_int_equal(patient.send(&Service::Request().set__string_value("first")), 8301);
	const RequestId first = take_request(server, "first");

	/* Responses to another client displace nothing. */
	server.respond(first, &Service::Response().set__int32_value(-1));
	for (int i = 0; i < 30; i++) {
		busy->send(&Service::Request().set__string_value("more"));
		const RequestId id = take_request(server, "more");

		server.respond(id, &Service::Response().set__int32_value(i));
		expect_response(*busy, id, i);
	}
	expect_response(patient, first, -1);
	assert_true(graph.names_and_types({Selection::services, false, true, "server", "/ns"}) ==
		    (NamesAndTypes{{"/s", {"test_msgs/srv/BasicTypes"}}}));

	busy->send(&Service::Request().set__string_value("last"));
	assert_true(is_ready(server));
	busy.reset();
	await(graph, [&] { return graph.nodes().size() == 2; });
	server.respond(take_request(server, "last"), &Service::Response().set__int32_value(0));
}

static void the_graph_pairs_the_endpoints_of_a_service(void **)
{
	const ServiceQos qos{qos_of(true), qos_of(false)};
	const std::string hash = "RIHS01_" + std::string(64, 'a');
	const auto node = make_node("client");
	ServiceLayout hashed = service_layout();
	Graph &graph = node->context->graph;
	std::vector<ServiceEnd> ends;

	hashed.type_hash = hash;
	const Server server(make_node("server"), std::move(hashed), "/s", qos);
	const Client one(node, service_layout(), "/s", qos), two(node, service_layout(), "/s", qos);

	await(graph, [&] {
		ends = graph.service_ends("/s", false);
		return ends.size() == 1 && ends[0].reader.node_name == "server";
	});
	assert_true(ends[0].type == "test_msgs/srv/BasicTypes" &&
		    ends[0].reader.service_hash == hash);
	assert_true(ends[0].reader.type_hash.size() == hash.size() &&
		    ends[0].reader.type_hash != hash);
	ends = graph.service_ends("/s", true);
	assert_true(ends.size() == 2 && ends[0].reader.guid != ends[1].reader.guid);
	assert_true((std::set{ends[0].writer.guid, ends[1].writer.guid} ==
		     std::set{one.guid(), two.guid()}));
	assert_true(graph.service_ends("/none", true).empty());
}

static void the_graph_follows_nodes(void **)
{
	const auto hermit = make_node("hermit", "OFF");
	Pair<Point> pair;
	auto second = std::make_shared<Node>(pair.talker->context, "second", "/");
	Graph &graph = pair.listener->context->graph;
	const Selection of_second{Selection::topics, true, false, "second", "/"};

	await(graph, [&] { return graph.nodes().size() == 3 && graph.count("rt/t", true) == 1; });
	const EndpointInfo info = graph.endpoints("/t", false, true).at(0);

	assert_true(info.node_name == "talker" && info.node_name_space == "/ns");
	assert_true(info.type == "test_msgs/msg/Point" && info.type_hash.size() == 71 &&
		    info.qos.depth == 10);
	assert_string_equal(graph.nodes()[0].enclave.c_str(), "/cell");
	assert_true(graph.names_and_types({Selection::topics}) ==
		    (NamesAndTypes{{"/t", {info.type}}}));
	assert_int_equal(graph.names_and_types({Selection::dds_topics}).count("rt/t"), 1);
	assert_true(graph.names_and_types(of_second).empty());
	second.reset();
	while (error_of([&] { graph.names_and_types(of_second); }) != APUS_ENOENT)
		assert_true(is_ready(graph.guard()));
	assert_int_equal(hermit->context->graph.nodes().size(), 1);
	assert_string_equal(hermit->context->locators().at(0).address.c_str(), "127.0.0.1");
}

static void a_wait_reports_only_its_members(void **)
{
	const Guard often, rarely;
	WaitSet set;
	const auto wait_for = [&](const Guard &guard, int64_t timeout_ns) {
		void *slot = &set;

		set.add(guard, &slot);
		const bool result = set.wait(timeout_ns);

		assert_int_equal(result, slot != nullptr);
		return result;
	};

	assert_false(wait_for(rarely, 0));
	rarely.set();
	assert_false(wait_for(often, ms));
	for (int i = 0; i < 200; i++) {
		const Guard at_one_address;

		at_one_address.set(i % 2);
		assert_int_equal(wait_for(at_one_address, 0), i % 2);
	}
	assert_true(wait_for(rarely, 0));
	assert_false(wait_for(rarely, 0));
	std::thread other([&] { often.set(); });

	assert_true(wait_for(often, APUS_INFINITE_NS));
	other.join();
}

/* Without the privilege for SCHED_FIFO, only the core is tested. */
static void threads_leave_a_real_time_creator(void **)
{
	const sched_param urgent{1}, ordinary{0};
	cpu_set_t all, one{}, cores;

	sched_getaffinity(0, sizeof(all), &all);
	CPU_SET(sched_getcpu(), &one);
	sched_setaffinity(0, sizeof(one), &one);
	sched_setscheduler(0, SCHED_FIFO, &urgent);
	const auto node = make_node("loop");

	sched_setscheduler(0, SCHED_OTHER, &ordinary);
	sched_setaffinity(0, sizeof(all), &all);
	for (const auto &task : std::filesystem::directory_iterator("/proc/self/task")) {
		const pid_t id = std::stoi(task.path().filename());

		assert_int_not_equal(sched_getscheduler(id), SCHED_FIFO);
		assert_true(sched_getaffinity(id, sizeof(cores), &cores) != 0 ||
			    CPU_EQUAL(&cores, &all));
	}
}

static void a_rule_overrides_the_qos(void **)
{
	FILE *file = tmpfile();

	fputs("[profile latched]\ndurability = transient_local\n[qos overrides]\n/t = latched\n",
	      file);
	fflush(file);
	setenv("APUS_CONFIG", ("/proc/self/fd/" + std::to_string(fileno(file))).c_str(), 1);
	Pair<Cloud> pair;

	unsetenv("APUS_CONFIG");
	fclose(file);
	assert_int_equal(pair.publisher.actual_qos().durability, APUS_TRANSIENT_LOCAL);
	assert_int_equal(pair.subscription.actual_qos().durability, APUS_TRANSIENT_LOCAL);
	assert_int_equal(pair.subscription.actual_qos().depth, 10);
}

int main()
{
	const CMUnitTest tests[] = {
		cmocka_unit_test(large_serialised_and_malformed_messages),
		cmocka_unit_test(a_type_that_only_idl_can_express),
		cmocka_unit_test(loans),
		cmocka_unit_test(a_rule_overrides_the_qos),
		cmocka_unit_test(write_cdr_takes_long_sequences),
		cmocka_unit_test(a_context_needs_the_keys_that_ros_names),
		cmocka_unit_test(a_traced_message_has_the_given_time),
		cmocka_unit_test(no_message_arrives_before_its_write),
		cmocka_unit_test(keep_all_grows_while_nothing_is_taken),
		cmocka_unit_test(a_full_subscription_leaves_memory_for_other_topics),
		cmocka_unit_test(a_keyed_topic_keeps_its_depth_for_each_key),
		cmocka_unit_test(a_filter_may_compare_96_bytes),
		cmocka_unit_test(the_graph_pairs_the_endpoints_of_a_service),
		cmocka_unit_test(the_writer_filters),
		cmocka_unit_test(local_publications_can_be_ignored),
		cmocka_unit_test(callbacks_count_what_can_be_taken),
		cmocka_unit_test(events),
		cmocka_unit_test(an_event_is_ready_only_after_its_callback),
		cmocka_unit_test(a_deadline_outlives_its_publisher),
		cmocka_unit_test(services),
		cmocka_unit_test(the_graph_follows_nodes),
		cmocka_unit_test(a_wait_reports_only_its_members),
		cmocka_unit_test(threads_leave_a_real_time_creator),
	};
	const int failed = run_codec_tests() + cmocka_run_group_tests(tests, nullptr, nullptr);

	distro = "humble";
	setenv("APUS_SHM", "off", 1);
	return failed + cmocka_run_group_tests(tests, nullptr, nullptr);
}
