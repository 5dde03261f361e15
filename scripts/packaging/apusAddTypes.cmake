# SPDX-License-Identifier: Apache-2.0
# apus_add_types(<target> [CPP | ACCESSORS] FILES <file>... [INCLUDE_DIRS <directory>...] [OPTIONS <idlc option>...])
#
# Generates the C types of IDL files and compiles them into a target of the current directory. The
# target and its users include "X.h" for X.idl. A file is generated again when a file that it
# includes changes. List an included file under FILES too if it declares types.
# CPP also generates "X.hpp", with C++ types that own their data, and asks for C++17 or later.
# ACCESSORS does the same, with x() and x(value) in place of public members.
#
# A file may also be a .msg, .srv or .action file of ROS 2. The types that it uses come with it, from
# INCLUDE_DIRS or AMENT_PREFIX_PATH. The header of PKG/msg/X.msg is "PKG/msg/X.h", or "X.h" for short.
#
# A cross-build runs the apus-idlc on the PATH, or the one that the variable APUS_IDLC names.

# Generated code is C. enable_language() does not work inside a function, so this is a macro.
macro(apus_add_types)
  if(NOT CMAKE_C_COMPILER_LOADED)
    enable_language(C)
  endif()
  _apus_add_types(${ARGV})
endmacro()

if(CMAKE_VERSION VERSION_LESS 3.20)
  function(_apus_add_types)
    message(FATAL_ERROR "apus_add_types: tracking includes needs CMake 3.20 or later")
  endfunction()
  return()
endif()

cmake_policy(PUSH)
cmake_policy(VERSION 3.20)
function(_apus_add_types target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "CPP;ACCESSORS" "" "FILES;INCLUDE_DIRS;OPTIONS")
  if(NOT TARGET "${target}" OR NOT arg_FILES OR arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "usage: apus_add_types(<target> [CPP | ACCESSORS] FILES <file>... [INCLUDE_DIRS ...] [OPTIONS ...])")
  endif()
  if(CMAKE_CROSSCOMPILING)
    find_program(APUS_IDLC apus-idlc PATHS ENV PATH NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH
      DOC "The build machine's apus-idlc")
  endif()
  get_property(compiler GLOBAL PROPERTY APUS_IDLC)
  if(APUS_IDLC)
    set(compiler "${APUS_IDLC}")
  endif()
  execute_process(COMMAND "${compiler}" --help RESULT_VARIABLE failure OUTPUT_QUIET ERROR_QUIET)
  if(NOT failure EQUAL 0)
    message(FATAL_ERROR "apus_add_types: ${compiler} is missing, or does not run on this machine. Install Apus for "
      "this machine, and put its apus-idlc on the PATH or name it with -DAPUS_IDLC=.")
  endif()
  if(arg_ACCESSORS)
    list(APPEND arg_OPTIONS --accessors)
  endif()
  if(arg_CPP OR "--accessors" IN_LIST arg_OPTIONS)
    list(APPEND arg_OPTIONS --cpp)
  endif()
  if("--cpp" IN_LIST arg_OPTIONS AND CMAKE_CXX_COMPILER_LOADED)
    target_compile_features(${target} PUBLIC cxx_std_17)
  elseif("--cpp" IN_LIST arg_OPTIONS)
    set_property(TARGET ${target} APPEND PROPERTY INTERFACE_COMPILE_FEATURES cxx_std_17)
  endif()
  # The generated tree mirrors the absolute paths, so relative includes hold there too.
  set(mirror "${CMAKE_CURRENT_BINARY_DIR}/apus_types/${target}")
  foreach(directory IN LISTS arg_INCLUDE_DIRS)
    get_filename_component(directory "${directory}" ABSOLUTE)
    list(APPEND arg_OPTIONS -I "${directory}")
    target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${mirror}${directory}>")
  endforeach()
  foreach(file IN LISTS arg_FILES)
    get_filename_component(file "${file}" ABSOLUTE)
    get_filename_component(directory "${file}" DIRECTORY)
    get_filename_component(name "${file}" NAME_WLE)
    set(stem "${mirror}${directory}/${name}")
    set(outputs "${stem}.c" "${stem}.h")
    if("--cpp" IN_LIST arg_OPTIONS)
      list(APPEND outputs "${stem}.hpp")
    endif()
    add_custom_command(OUTPUT ${outputs}
      COMMAND "${CMAKE_COMMAND}" -E make_directory "${mirror}${directory}"
      COMMAND "${compiler}" ${arg_OPTIONS} --output "${stem}.c" --depfile "${stem}.d" "${file}"
      DEPENDS "${file}" "${compiler}" DEPFILE "${stem}.d"
      COMMENT "Generating the types of ${name}" VERBATIM)
    target_sources(${target} PRIVATE ${outputs})
    target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${mirror}${directory}>")
    if(file MATCHES "\\.(msg|srv|action)$")
      string(REGEX REPLACE "/${CMAKE_MATCH_1}/[^/]+$" "/${CMAKE_MATCH_1}" folder "${directory}")
      get_filename_component(packages "${folder}/../.." ABSOLUTE)
      target_include_directories(${target} PUBLIC "$<BUILD_INTERFACE:${mirror}${packages}>")
    endif()
  endforeach()
endfunction()
cmake_policy(POP)
