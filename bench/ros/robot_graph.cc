/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures a graph like a robot's: 20 processes with one rclcpp node each, and 100 reliable topics.
 * All nodes read /tf, and each of two cameras has three subscribers. The middleware has default settings.
 *
 *	robot_graph MIDDLEWARE SECONDS
 *
 * Prints one JSON object: the CPU time of all nodes in percent of one core, the latency from publish()
 * to the callback, and the deliveries that are missing.
 */
#include <rclcpp/rclcpp.hpp>
#include <sensor_msgs/msg/image.hpp>
#include <sensor_msgs/msg/imu.hpp>
#include <sensor_msgs/msg/joint_state.hpp>
#include <sensor_msgs/msg/laser_scan.hpp>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <tf2_msgs/msg/tf_message.hpp>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <numeric>
#include <random>
#include <thread>

using namespace sensor_msgs::msg;
using namespace std::chrono_literals;
using geometry_msgs::msg::TransformStamped;
using tf2_msgs::msg::TFMessage;

namespace
{

constexpr int node_count = 20, seconds_max = 600;
constexpr int64_t second_ns = 1000000000;

struct Delivery {
	float latency_us;
	bool is_image;
};

/* All processes share the board. Its atomics pair with nothing: the parent reads the results after waitpid(). */
struct Board {
	std::atomic<int> ready_nodes;
	std::atomic<int64_t> begin_ns, end_ns, expected, delivered;
	Delivery deliveries[seconds_max * 10000];

	bool counts(int64_t sent_ns) const
	{
		return sent_ns >= begin_ns && sent_ns < end_ns;
	}
} * board;

int64_t now_ns(clockid_t clock = CLOCK_MONOTONIC)
{
	timespec now{};

	clock_gettime(clock, &now);
	return now.tv_sec * second_ns + now.tv_nsec;
}

template <class Message> auto &stamp_of(Message &message)
{
	if constexpr (std::is_same_v<const Message, const TFMessage>)
		return message.transforms.at(0).header.stamp;
	else
		return message.header.stamp;
}

template <class Message> void on_message(std::shared_ptr<const Message> message)
{
	const int64_t sent_ns = rclcpp::Time(stamp_of(*message)).nanoseconds();

	if (board->counts(sent_ns))
		board->deliveries[board->delivered++ % std::size(board->deliveries)] = {
			static_cast<float>(now_ns() - sent_ns) / 1e3F,
			std::is_same_v<Message, Image>};
}

/* Each node goes through the whole graph, and creates its own endpoints. */
class Part : public rclcpp::Node
{
      public:
	explicit Part(int idx) : Node("part_" + std::to_string(idx)), idx_(idx)
	{
		const auto pose = TransformStamped().set__child_frame_id("left_wheel_link");
		std::vector<int> all(node_count);
		JointState joints;
		Image image;

		std::iota(all.begin(), all.end(), 0);
		joints.name.assign(12, "shoulder_pitch_joint");
		joints.position = joints.velocity = joints.effort = std::vector<double>(12);
		image.data.resize(size_t{640} * 480 * 3);
		add("tf", TFMessage().set__transforms(std::vector(8, pose)), 50, {2, 3}, all, 100);
		add("front/image", image, 30, {0}, {4, 5, 6});
		add("rear/image", image, 30, {1}, {7, 8, 9});
		add_many(2, Imu(), 200);
		add_many(4, joints, 100);
		add_many(4, LaserScan().set__ranges(std::vector<float>(1080)), 20);
		add_many(47, pose, 10);
		add_many(40, pose, 1);
	}

	/* The timers start at fixed phases, so that each run has the same collisions. */
	void start()
	{
		for (const auto &[publisher, subscribers] : publishers_)
			while (publisher->get_subscription_count() < subscribers)
				std::this_thread::sleep_for(50ms);
		board->ready_nodes++;
		while (!board->begin_ns)
			std::this_thread::sleep_for(50ms);
		for (const auto &[phase_ns, timer] : timers_) {
			std::this_thread::sleep_for(
				1ns * (board->begin_ns - second_ns + phase_ns - now_ns()));
			timer->reset();
		}
	}

      private:
	template <class Message>
	void add(const std::string &topic, const Message &message, int hertz,
		 const std::vector<int> &from, const std::vector<int> &to, size_t depth = 10)
	{
		if (std::count(to.begin(), to.end(), idx_))
			subscriptions_.push_back(
				create_subscription<Message>(topic, depth, on_message<Message>));
		for (const int sender : from) {
			const auto phase_ns = static_cast<int64_t>(random_() % (second_ns / 5));

			if (sender != idx_)
				continue;
			const auto publisher = create_publisher<Message>(topic, depth);
			const auto publish = [publisher, own = message,
					      count = to.size()]() mutable {
				const int64_t sent_ns = now_ns();

				stamp_of(own) = rclcpp::Time(sent_ns);
				publisher->publish(own);
				if (board->counts(sent_ns))
					board->expected += static_cast<int64_t>(count);
			};

			publishers_.emplace_back(publisher, to.size());
			timers_.emplace(phase_ns,
					create_wall_timer(1ns * (second_ns / hertz),
							  std::function<void()>(publish)));
		}
	}

	/* Topics with two subscribers each, spread over the nodes. */
	template <class Message> void add_many(int count, const Message &message, int hertz)
	{
		for (int i = 0; i < count; i++, topic_count_++) {
			const int from = 10 + topic_count_, step = 3 + topic_count_ / node_count;

			add("topic_" + std::to_string(topic_count_), message, hertz,
			    {from % node_count},
			    {(from + step) % node_count, (from + 2 * step) % node_count});
		}
	}

	const int idx_;
	int topic_count_ = 0;
	std::mt19937 random_;
	std::vector<rclcpp::SubscriptionBase::SharedPtr> subscriptions_;
	std::vector<std::pair<rclcpp::PublisherBase::SharedPtr, size_t>> publishers_;
	std::multimap<int64_t, rclcpp::TimerBase::SharedPtr> timers_;
};

pid_t start_node(int idx)
{
	const pid_t child = fork();

	if (child < 0)
		throw std::system_error(errno, std::generic_category(), "fork");
	if (child > 0)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	rclcpp::init(0, nullptr);
	const auto part = std::make_shared<Part>(idx);

	part->start();
	rclcpp::spin(part);
	_exit(0);
}

int64_t cpu_ns_at(int64_t when_ns, const std::vector<pid_t> &nodes)
{
	int64_t sum_ns = 0;
	clockid_t clock;

	std::this_thread::sleep_for(1ns * (when_ns - now_ns()));
	for (const pid_t node : nodes)
		if (clock_getcpuclockid(node, &clock) == 0)
			sum_ns += now_ns(clock);
	return sum_ns;
}

void print_latency(const char *prefix, bool only_images)
{
	std::vector<float> sorted;

	for (int64_t i = 0; i < board->delivered; i++)
		if (board->deliveries[i].is_image || !only_images)
			sorted.push_back(board->deliveries[i].latency_us);
	std::sort(sorted.begin(), sorted.end());
	for (const size_t percent : {50, 99})
		printf("\"%sp%zu_us\": %.1f, ", prefix, percent,
		       sorted.at(sorted.size() * percent / 100));
}

bool have_met()
{
	const int64_t limit_ns = now_ns() + 60 * second_ns;

	while (board->ready_nodes < node_count && now_ns() < limit_ns &&
	       waitpid(-1, nullptr, WNOHANG) == 0)
		std::this_thread::sleep_for(20ms);
	return board->ready_nodes == node_count;
}

int fail(const char *text, int code = 1)
{
	fprintf(stderr, "%s\n", text);
	return code;
}

} // namespace

int main(int argc, char **argv)
{
	const long seconds = argc == 3 ? std::strtol(argv[2], nullptr, 10) : 0;
	std::vector<pid_t> nodes;

	if (seconds < 1 || seconds > seconds_max)
		return fail("usage: robot_graph MIDDLEWARE SECONDS (1 to 600)", 2);
	/* rcl loads the middleware before main() begins. */
	if (const char *loaded = getenv("RMW_IMPLEMENTATION");
	    !loaded || std::string(loaded) != argv[1]) {
		setenv("RMW_IMPLEMENTATION", argv[1], 1);
		return execv("/proc/self/exe", argv);
	}
	board = static_cast<Board *>(mmap(nullptr, sizeof(Board), PROT_READ | PROT_WRITE,
					  MAP_SHARED | MAP_ANONYMOUS, -1, 0));
	if (board == MAP_FAILED)
		return fail("no memory for the results");
	for (int i = 0; i < node_count; i++)
		nodes.push_back(start_node(i));
	if (!have_met())
		return fail("the nodes did not all match");
	board->begin_ns = now_ns() + 12 * second_ns / 10;
	board->end_ns = board->begin_ns + seconds * second_ns;
	const int64_t before_ns = cpu_ns_at(board->begin_ns, nodes);
	const int64_t cpu_ns = cpu_ns_at(board->end_ns, nodes) - before_ns;

	std::this_thread::sleep_for(200ms);
	if (waitpid(-1, nullptr, WNOHANG) != 0)
		return fail("a node has ended early");
	for (const pid_t node : nodes)
		kill(node, SIGKILL);
	for (const pid_t node : nodes)
		waitpid(node, nullptr, 0);
	printf("{\"middleware\": \"%s\", \"cpu_percent\": %.1f, ", argv[1],
	       100.0 * static_cast<double>(cpu_ns) / static_cast<double>(seconds * second_ns));
	print_latency("", false);
	print_latency("image_", true);
	printf("\"delivered\": %ld, \"lost\": %ld}\n", board->delivered.load(),
	       board->expected - board->delivered);
}
