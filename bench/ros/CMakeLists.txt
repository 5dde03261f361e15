# SPDX-License-Identifier: Apache-2.0
# Needs an installed ROS 2; see rmw_bench.cc.
cmake_minimum_required(VERSION 3.16)
project(rmw_bench C CXX)
find_package(rclcpp REQUIRED)
find_package(std_msgs REQUIRED)
add_executable(rmw_bench rmw_bench.cc)
target_link_libraries(rmw_bench rclcpp::rclcpp ${std_msgs_TARGETS})
