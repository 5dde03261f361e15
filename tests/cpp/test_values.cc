/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the types of `apus-idlc --cpp` keep their values through each class of <apus/apus.hpp>.
 * Method: endpoints of one participant. A filter reads the serialised sample, so that an error in
 * the conversion cannot hide by being the same in both directions.
 */
#include "Everything.hpp"
#include "Rename.hpp"
#include "tests/cpp/check.hpp"
#include "values.hpp"

#include <apus/apus.hpp>

#include <thread>
#include <unistd.h>

using namespace std::chrono_literals;
using apus::Participant;
using apus::Reader;
using apus::Writer;
using shop::Order;

/* Every member must compile, also those that no test calls. */
template class apus::WriterView<Note>;
template class apus::ReaderView<Note>;
template class apus::Samples<Note, 2>;
template class apus::Requester<Note, Note>;
template class apus::Replier<Note, Note>;
template class apus::RosClient<Note, Note>;
template class apus::RosService<Note, Note>;

static_assert(shop::DEPTH == -3 && shop::TOPIC[2] == '"' && shop::WORST == shop::Grade::SELL);
static_assert(int(shop::Side::SELL) == -1 && int(shop::Grade::SELL) == 4 && shop::HIDDEN == 128);
static_assert(std::is_same_v<shop::Tags, std::vector<std::string>>);
static_assert(std::is_base_of_v<shop::Point, shop::Solid>);
static_assert(demo::msg::Everything::LEAST == INT64_MIN && demo::msg::Everything::HALF == 0.5);

static constexpr auto patience = 30s;

template <class T> struct Pair {
	Pair(const Participant &participant, const char *topic, const apus::Filter &filter = {})
	    : writer(participant, topic, apus::Qos().reliable().keep_all()),
	      reader(participant, topic, apus::Qos().reliable().keep_all(), filter)
	{
		CHECK(writer.wait_matched(1, patience));
	}
	bool takes(const T &expected)
	{
		return reader.wait(patience) && reader.take_next(value, info) && value == expected;
	}
	bool carries(const T &sent)
	{
		return writer.write(sent) && takes(sent);
	}

	Writer<T> writer;
	Reader<T> reader;
	T value;
	apus_sample_info info = {};
};

static Order full_order()
{
	const shop::Line line = {"longer than any short string", {{1, 2}, {3, 4}}};
	Order order;

	order.symbol = "12345678";
	order.side = shop::Side::SELL;
	order.grades[1][0] = shop::Grade::SELL;
	order.greeting = L"a\u20ac\U0001f426";
	order.tags = {"", "abcd"};
	order.names[1] = line.text;
	order.flags = {true, false, true};
	order.lines.assign(500, line); /* more than the stack holds of their C structs */
	order.rows = {{}, {5, -6}};
	order.remark = "";
	order.code = "ok";
	order.letter = 'x';
	order.extra = line;
	order.shared = std::make_shared<shop::Line>(line);
	order.tucked = {{1.5, 2}, 3};
	order.payment.note("cash");
	order.amounts.resize(3);
	order.amounts[1].point({7, 8}, -2);
	order.amounts[2].Amount_(std::make_shared<int32_t>(9));
	return order;
}

static void values_have_defaults_and_compare()
{
	Order order, other;
	shop::Amount amount;

	CHECK(order.side == shop::Side::BUY && order.terms == 129 && order.class_ == "none");
	CHECK(order.grades[1][1] == shop::Grade::FINE && !order.remark && order == other);
	CHECK(order.payment._d() == shop::Side::BUY_LATER);
	other.payment.line().text = "x";
	CHECK(order != other && full_order() == full_order() && full_order() != order);
	amount.point({1, 2});
	CHECK(amount._d() == 1);
	amount._d(-2);
	CHECK(amount.point().x == 2);
	amount._default();
	CHECK(amount == shop::Amount());
}

static void each_member_reaches_the_wire(const Participant &participant)
{
	Pair<Order> pair(
		participant, "Wire",
		apus::Filter(
			"side = %0 AND tags[1] = 'abcd' AND flags[2] = TRUE AND code = 'ok' AND "
			"lines[499].points[1].x = 4 AND tucked.p = 3 AND letter = 'x' AND "
			"payment.note = 'cash' AND amounts[1].point.x = 8",
			shop::Side::SELL));

	CHECK(pair.writer.write({}) && pair.carries(full_order()));
}

static void a_reused_value_needs_no_memory_and_keeps_nothing(const Participant &participant)
{
	Pair<Order> pair(participant, "Reuse");
	const Order full = full_order();

	CHECK(pair.carries(full));
	const unsigned long before = allocations;

	CHECK(pair.carries(full) && pair.writer.write(full) && pair.reader.wait(patience));
	for (const auto &sample : pair.reader.take())
		CHECK(sample.get(pair.value) && pair.value == full);
	CHECK(allocations == before);
	const Order copy = pair.value;

	CHECK(pair.carries({}) && copy == full);
	CHECK(pair.reader.take_next(pair.value, pair.info).code() == APUS_EAGAIN);
	CHECK(pair.reader.lookup_instance(full) != APUS_INSTANCE_NONE);
	CHECK(pair.writer.dispose(full) && pair.reader.wait(patience));
	const auto samples = pair.reader.take();

	CHECK(samples.size() == 1 && !samples[0] && samples[0]->symbol == full.symbol);
}

static void what_does_not_fit_is_refused(const Participant &participant)
{
	Pair<Order> pair(participant, "Bounds");
	std::vector<Order> orders(5);

	orders[1].class_ = std::string("a\0b", 3);
	orders[2].symbol = "123456789";
	orders[3].tags.resize(3);
	orders[4].greeting = {wchar_t(0x110000)};
	for (size_t i = 1; i < orders.size(); i++)
		CHECK(pair.writer.write(orders[i]).code() == APUS_EENCODING);
	CHECK(pair.writer.write_many(&orders[1], 2).code() == APUS_EENCODING);
	CHECK(pair.writer.write_many(orders.data(), 5).code() == 1 && pair.takes(orders[0]));
	CHECK(pair.reader.take().empty() && pair.writer.loan().status().code() == APUS_ENOTSUP);
}

static void strings_of_each_length_follow_each_other(const Participant &participant)
{
	Pair<Names> pair(participant, "Names");
	const std::string letters = "abcdefghijklmnopqrst";

	for (size_t i = 0; i <= 20; i++) {
		Names names = {letters.substr(0, i % 8), letters.substr(0, i)};

		CHECK(pair.carries(names) && pair.carries({"xyz", letters.substr(i)}));
		names.last.insert(i / 2, 1, '\0');
		CHECK(pair.writer.write(names).code() == APUS_EENCODING);
	}
}

static void wide_characters_and_mutable_unions_work(const Participant &participant)
{
	Pair<Wide> pair(participant, "Wide", apus::Filter("mark.grade = %0", L'\u03a9'));
	Wide wide = {L'\u00e9', {L'a', EURO}, {L'\uffff'}, L'x', {}};

	wide.mark.price(2.5);
	CHECK(Wide().id == wide.id && wide.mark._d() == L'\u20ac' && pair.writer.write(wide));
	wide.mark.grade(L'\u03a9');
	CHECK(pair.carries(wide));
	wide.text.push_back(L'\U0001f426');
	CHECK(std::strstr(pair.writer.write(wide).message(), "text[1] is beyond U+FFFF"));
}

static void a_fixed_layout_is_used_in_place(const Participant &participant)
{
	const Writer<shop::Solid> writer(participant, "Solids", {}, {1});
	const Reader<shop::Solid> reader(participant, "Solids");
	auto loan = writer.loan();

	CHECK(loan && writer.wait_matched(1, patience));
	*loan = {{1, 2}, 3};
	CHECK(loan.write() && reader.wait(patience));
	const auto samples = reader.take();

	CHECK(samples.image(0) && samples[0]->x == 2 && samples[0]->z == 3);
}

template <class T> static bool has_same_bytes(const T &a, const T &b)
{
	const auto *first = reinterpret_cast<const unsigned char *>(&a);

	return std::equal(first, first + sizeof(T), reinterpret_cast<const unsigned char *>(&b));
}

/* The values of a range lie where the thread's earlier range had its own. */
static void a_built_value_has_zeros_as_padding(const Participant &participant)
{
	Pair<Note> notes(participant, "Dirt");
	Pair<Joints> joints(participant, "Joints");
	Pair<NamedJoints> named(participant, "NamedJoints");
	static Joints sent; /* static, so its padding is zero */
	const auto leave_dirt = [&] {
		for (int i = 0; i < 8; i++)
			CHECK(notes.writer.write({std::string(15, '~')}));
		CHECK(notes.reader.wait(patience));
		for (const auto &sample : notes.reader.take())
			CHECK(sample->text.size() == 15);
	};

	sent.time = 1.5;
	leave_dirt();
	CHECK(joints.writer.write(sent) && joints.reader.wait(patience));
	for (const auto &sample : joints.reader.take())
		CHECK(has_same_bytes(*sample, sent));
	leave_dirt();
	CHECK(named.writer.write({"arm", {}, {{}, {}}}) && named.reader.wait(patience));
	for (const auto &sample : named.reader.take())
		CHECK(has_same_bytes(sample->first, sent.motors[0]) &&
		      (!apus::detail::can_clear_padding ||
		       has_same_bytes(sample->others.at(1), sent.motors[0])));
}

static void conditions_and_services_take_values(const Participant &participant)
{
	Pair<Note> pair(participant, "Notes");
	const apus::Condition query(pair.reader, apus::Filter("text = 'b'"));
	const apus::Replier<Note, Note> replier(participant, "Echo");
	const apus::Requester<Note, Note> requester(participant, "Echo");
	std::thread server([&] {
		CHECK(replier.serve([](const Note &note) { return Note{note.text + "!"}; }));
	});
	const Note notes[] = {{"a"}, {"b"}};

	CHECK(requester.call({"hi"}, pair.value, patience) && pair.value.text == "hi!");
	server.join();
	CHECK(pair.writer.write_many(notes, 2).code() == 2 && pair.writer.wait_acked(patience));
	const auto found = query.take(pair.reader);

	CHECK(found.size() == 1 && *found[0] == notes[1]);
	/* @data_representation has chosen CDR2_LE. */
	CHECK(static_cast<const uint8_t *>(found[0].native().payload)[1] == 7);
}

static void ros_takes_values()
{
	using Request = demo::srv::Rename_Request;
	using Response = demo::srv::Rename_Response;
	const apus::RosNode node("values");
	const auto service = node.create_service<Request, Response>("rename").value();
	const auto client = node.create_client<Request, Response>("rename").value();
	std::thread server([&] {
		CHECK(service.serve([](const Request &r) { return Response{{r.name, "b"}}; }));
	});
	const auto message = apus::ros_message<demo::msg::Everything>();
	Response response;

	CHECK(client.call({"a"}, response, patience) && response.names.at(0) == "a");
	server.join();
	CHECK(message.words.at(1) == "c]" && message.pair[1] == -2 && message.default_ == -3);
	CHECK(Pair<demo::msg::Everything>(node.participant(), "All").carries(message));
}

int main()
{
	alarm(110);
	setenv("APUS_DOMAIN", "181", 1);
	setenv("APUS_INTERFACES", "lo", 1);
	const Participant participant;

	values_have_defaults_and_compare();
	each_member_reaches_the_wire(participant);
	a_reused_value_needs_no_memory_and_keeps_nothing(participant);
	what_does_not_fit_is_refused(participant);
	strings_of_each_length_follow_each_other(participant);
	wide_characters_and_mutable_unions_work(participant);
	a_fixed_layout_is_used_in_place(participant);
	a_built_value_has_zeros_as_padding(participant);
	conditions_and_services_take_values(participant);
	ros_takes_values();
	return 0;
}
