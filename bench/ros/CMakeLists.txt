# SPDX-License-Identifier: Apache-2.0
# Needs an installed ROS 2; see rmw_bench.cc and robot_graph.cc.
cmake_minimum_required(VERSION 3.16)
project(rmw_bench C CXX)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
foreach(package rclcpp sensor_msgs std_msgs tf2_msgs)
  find_package(${package} REQUIRED)
endforeach()
add_executable(rmw_bench rmw_bench.cc)
target_link_libraries(rmw_bench rclcpp::rclcpp ${std_msgs_TARGETS})
add_executable(robot_graph robot_graph.cc)
target_link_libraries(robot_graph rclcpp::rclcpp ${sensor_msgs_TARGETS} ${tf2_msgs_TARGETS})
