/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the classes of `apus-idlc --accessors` have the OMG's C++11 form, and cost nothing.
 * Method: as in test_values.cc. A filter reads the serialised sample.
 */
#include "Everything.hpp"
#include "Rename.hpp"
#include "tests/cpp/check.hpp"
#include "values.hpp"

#include <apus/apus.hpp>

#include <sstream>
#include <unistd.h>

using namespace std::chrono_literals;
using shop::Order;
using shop::Point;

/* A struct of numbers keeps the C layout, so it is loaned and read in place. */
static_assert(!apus::detail::is_converted<Point> && !apus::detail::is_converted<shop::Solid>);
static_assert(std::is_trivially_copyable_v<shop::Solid> && std::is_base_of_v<Point, shop::Solid>);
static_assert(std::is_same_v<decltype(std::declval<const Point &>().x()), int32_t>);
static_assert(std::is_same_v<decltype(std::declval<Point &>().x()), int32_t &>);
static_assert(std::is_same_v<decltype(std::declval<const Note &>().text()), const std::string &>);
static_assert(!std::is_convertible_v<std::string, Note> && demo::msg::Everything::HALF == 0.5);

static constexpr auto patience = 30s;

static Order full_order()
{
	const shop::Line line("longer than any short string", {{1, 2}, {3, 4}});
	Order order;

	order.symbol("12345678");
	order.side(shop::Side::SELL);
	order.grades()[1][0] = shop::Grade::SELL;
	order.greeting(L"a\u20ac");
	order.tags({"", "abcd"});
	order.flags() = {true, false, true};
	order.lines().assign(5, line);
	order.code("ok");
	order.letter('x');
	order.extra(line);
	order.shared(std::make_shared<shop::Line>(line));
	order.tucked({{1.5, 2}, 3});
	order.payment().line(line);
	order.amounts().emplace_back().point({7, 8});
	return order;
}

static void values_have_defaults_compare_and_print()
{
	const Order order;
	std::ostringstream out;

	CHECK(order.side() == shop::Side::BUY && order.terms() == 129 && order.class_() == "none");
	CHECK(order == Order() && full_order() == full_order() && full_order() != order);
	CHECK(shop::Solid({1, 2}, 3) != shop::Solid({1, 4}, 3));
	out << shop::Solid({1, 2}, 0.5);
	CHECK(out.str() == "[id: 1, x: 2, z: 0.5]");
}

static void a_setter_moves()
{
	std::vector<Point> points(100);
	const Point *const first = points.data();
	shop::Line line;

	line.points(std::move(points));
	CHECK(line.points().data() == first);
}

static void each_member_reaches_the_wire(const apus::Participant &participant)
{
	const apus::Writer<Order> writer(participant, "Wire", apus::Qos().keep_all());
	const apus::Reader<Order> reader(
		participant, "Wire", apus::Qos().reliable().keep_all(),
		apus::Filter(
			"side = %0 AND tags[1] = 'abcd' AND flags[2] = TRUE AND code = 'ok' AND "
			"lines[4].points[1].x = 4 AND tucked.o = 2 AND tucked.p = 3 AND "
			"letter = 'x' AND amounts[0].point.x = 8",
			shop::Side::SELL));
	const Order full = full_order();
	Order value;
	apus_sample_info info;
	const auto carries = [&] {
		return writer.write(full) && reader.wait(patience) &&
		       reader.take_next(value, info) && value == full;
	};

	CHECK(writer.wait_matched(1, patience) && writer.write({}) && carries());
	const unsigned long before = allocations;

	CHECK(carries() && allocations == before);
}

static void a_loan_is_filled_by_setters(const apus::Participant &participant)
{
	const apus::Writer<Point> writer(participant, "Loan", {}, {/* loans */ 1});
	const apus::Reader<Point> reader(participant, "Loan", apus::Qos().reliable());
	auto loan = writer.loan();

	CHECK(writer.wait_matched(1, patience) && loan);
	loan->id(5);
	loan->x() = 6;
	CHECK(loan.write() && reader.wait(patience));
	const auto taken = reader.take();

	CHECK(taken.size() == 1 && taken[0]->x() == 6);
}

int main()
{
	alarm(110);
	const apus::Participant participant(
		{{"domain", "181"}, {"interfaces", "lo"}, {"domain.tag", "accessors"}});

	values_have_defaults_compare_and_print();
	a_setter_moves();
	each_member_reaches_the_wire(participant);
	a_loan_is_filled_by_setters(participant);
	return 0;
}
