/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the middleware that RMW_IMPLEMENTATION names, through rclcpp and with default settings.
 *
 *	rmw_bench BYTES COUNT PAUSE_US	one-way latency between two processes, and the CPU time of each
 *	rmw_bench NODES			time until each of so many processes has heard all the others
 */
#include <rclcpp/rclcpp.hpp>
#include <std_msgs/msg/u_int8_multi_array.hpp>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <thread>

using Message = std_msgs::msg::UInt8MultiArray;
using namespace std::chrono_literals;

static constexpr long warm_up = 20;

static double now_us(clockid_t clock = CLOCK_MONOTONIC)
{
	timespec now;

	clock_gettime(clock, &now);
	return static_cast<double>(now.tv_sec) * 1e6 + static_cast<double>(now.tv_nsec) / 1e3;
}

static rclcpp::Node::SharedPtr start_node(unsigned patience_s = 60)
{
	alarm(patience_s);
	rclcpp::init(0, nullptr);
	return rclcpp::Node::make_shared("bench_" + std::to_string(getpid()));
}

static void send(size_t bytes, long count, long pause_us)
{
	const auto node = start_node();
	const auto publisher = node->create_publisher<Message>("data", 10);
	Message message;
	double cpu_us = 0;

	message.data.assign(std::max(bytes, sizeof(double)), 1);
	while (publisher->get_subscription_count() == 0)
		std::this_thread::sleep_for(10ms);
	/* The receiver ends the run, so a message that its history replaces does not matter. */
	for (long i = -warm_up; waitpid(-1, nullptr, WNOHANG) == 0; i++) {
		if (i == 0 || i == count)
			cpu_us = now_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_us;
		const double stamp = now_us();

		std::memcpy(message.data.data(), &stamp, sizeof(stamp));
		publisher->publish(message);
		std::this_thread::sleep_for(std::chrono::microseconds(pause_us));
	}
	printf("sender CPU %.1f us\n", cpu_us / static_cast<double>(count));
}

static void receive(long count)
{
	const auto node = start_node();
	std::vector<double> latencies;
	long i = -warm_up;
	double cpu_us = 0;
	const auto on_message = [&](const Message &message) {
		double stamp;

		std::memcpy(&stamp, message.data.data(), sizeof(stamp));
		if (i >= 0)
			latencies.push_back(now_us() - stamp);
		if (i == 0 || i == count)
			cpu_us = now_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_us;
		if (i++ == count)
			rclcpp::shutdown();
	};
	const auto subscription = node->create_subscription<Message>("data", 10, on_message);

	rclcpp::spin(node);
	std::sort(latencies.begin(), latencies.end());
	printf("median %.1f us, receiver CPU %.1f us, ", latencies.at(latencies.size() / 2),
	       cpu_us / static_cast<double>(count));
}

/* Closes `done` when it has the latched message of each node. */
static void greet(long count, int done)
{
	const auto node = start_node();
	const auto qos = rclcpp::QoS(count).transient_local();
	const auto publisher = node->create_publisher<Message>("hello", qos);
	const auto on_message = [&](const Message &) {
		if (--count == 0)
			close(done);
	};
	const auto subscription = node->create_subscription<Message>("hello", qos, on_message);

	publisher->publish(Message());
	rclcpp::spin(node);
}

static int start_nodes(long count)
{
	const double begun_us = now_us();
	std::vector<pid_t> children;
	int done[2];

	if (pipe(done) != 0)
		return 1;
	for (long i = 0; i < count; i++) {
		if (children.emplace_back(fork()) <= 0) {
			greet(count, done[1]);
			return 1;
		}
	}
	close(done[1]);
	const bool is_complete =
		read(done[0], &done[1], 1) == 0 && waitpid(-1, nullptr, WNOHANG) == 0;

	printf("%ld nodes %s after %.0f ms\n", count, is_complete ? "met" : "failed",
	       (now_us() - begun_us) / 1e3);
	for (const pid_t child : children)
		kill(child, SIGKILL);
	return !is_complete;
}

int main(int argc, char **argv)
{
	if (argc == 2)
		return start_nodes(std::stol(argv[1]));
	if (argc != 4) {
		fputs("usage: rmw_bench BYTES COUNT PAUSE_US | NODES\n", stderr);
		return 2;
	}
	if (fork() == 0)
		receive(std::stol(argv[2]));
	else
		send(std::stoul(argv[1]), std::stol(argv[2]), std::stol(argv[3]));
	rclcpp::shutdown();
}
