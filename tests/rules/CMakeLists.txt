# SPDX-License-Identifier: Apache-2.0
# A project that finds an installed Apus with CMake; built by install.sh.
cmake_minimum_required(VERSION 4.4)
project(consumer C CXX)
find_package(apus 0.1 REQUIRED)
add_executable(consumer consumer.c)
target_link_libraries(consumer PRIVATE apus::apus)
# The IDL back-end is told of where it is installed.
get_target_property(library apus::apus IMPORTED_LOCATION)
get_filename_component(folder "${library}" DIRECTORY)
if(EXISTS "${folder}/libcycloneddsidlapus.so" AND NOT EXISTS "${apus_IDLC_PLUGIN}")
  message(FATAL_ERROR "apus_IDLC_PLUGIN is '${apus_IDLC_PLUGIN}'")
endif()
