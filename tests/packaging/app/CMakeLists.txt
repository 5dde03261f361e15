# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
project(app CXX)
find_package(apus 0.1 REQUIRED)
add_executable(app app.cpp)
set_property(TARGET app PROPERTY CXX_STANDARD 14) # apus_add_types() raises it
apus_add_types(app CPP FILES idl/area.idl idl/geometry/point.idl idl/limits.idl)
target_link_libraries(app PRIVATE ${LIBRARY})
