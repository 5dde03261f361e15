# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.16)
project(app CXX)
find_package(apus 0.1 REQUIRED)
add_executable(app app.cpp)
target_compile_features(app PRIVATE cxx_std_17)
apus_add_types(app CPP FILES idl/area.idl idl/geometry/point.idl idl/limits.idl)
target_link_libraries(app PRIVATE ${LIBRARY})
