# SPDX-License-Identifier: Apache-2.0
# The rmw plug-in, for colcon (docs/guides/ros.md). tests/ros/rmw builds core/ without ROS.
# It keeps to the CMake policies and the C++ standard that the packages of ROS 2 are written for.
cmake_minimum_required(VERSION 3.16)
project(rmw_apus C CXX)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

foreach(package ament_cmake apus rcutils rmw rmw_dds_common rosidl_runtime_c
    rosidl_typesupport_introspection_c rosidl_typesupport_introspection_cpp Threads tracetools)
  find_package(${package} REQUIRED)
endforeach()

add_library(rmw_apus SHARED
  core/context.cc core/decode.cc core/encode.cc core/endpoint.cc core/graph.cc
  core/layout.cc core/service.cc core/topic.cc core/types.cc core/wait.cc
  src/event.cc src/graph.cc src/init.cc src/message.cc src/publisher.cc src/qos.cc src/service.cc
  src/subscription.cc src/wait.cc)
target_compile_features(rmw_apus PRIVATE cxx_std_17)
target_compile_options(rmw_apus PRIVATE -Wall -Wextra)
target_include_directories(rmw_apus PRIVATE .)
target_link_libraries(rmw_apus
  PUBLIC rmw::rmw
  PRIVATE apus::apus rcutils::rcutils rmw_dds_common::rmw_dds_common_library
    rosidl_runtime_c::rosidl_runtime_c
    rosidl_typesupport_introspection_c::rosidl_typesupport_introspection_c
    rosidl_typesupport_introspection_cpp::rosidl_typesupport_introspection_cpp Threads::Threads
    tracetools::tracetools)

math(EXPR rmw_number "${rmw_VERSION_MAJOR} * 1000000 + ${rmw_VERSION_MINOR} * 1000 + ${rmw_VERSION_PATCH}")
target_compile_definitions(rmw_apus PRIVATE RMW_APUS_RMW_VERSION=${rmw_number})
if(tracetools_VERSION VERSION_GREATER_EQUAL 8.0)
  target_compile_definitions(rmw_apus PRIVATE RMW_APUS_TRACES_TIME)
endif()
if(tracetools_VERSION VERSION_GREATER_EQUAL 8.5)
  target_compile_definitions(rmw_apus PRIVATE RMW_APUS_TRACES_SERVICES)
endif()

# ROS unloads the plug-in at exit, when the threads of a context may still run its code.
target_link_options(rmw_apus PRIVATE -Wl,-z,nodelete)
set_target_properties(rmw_apus PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
configure_rmw_library(rmw_apus)

register_rmw_implementation(
  "c:rosidl_typesupport_c:rosidl_typesupport_introspection_c"
  "cpp:rosidl_typesupport_cpp:rosidl_typesupport_introspection_cpp")

install(TARGETS rmw_apus EXPORT rmw_apus LIBRARY DESTINATION lib)
ament_export_targets(rmw_apus HAS_LIBRARY_TARGET)
ament_export_libraries(rmw_apus)
ament_export_dependencies(rmw)
ament_package()
