cmake_minimum_required(VERSION 4.4)
project(patronus VERSION 0.5.0 LANGUAGES C CXX)

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no modules, and CMake would leave each scanned file out of the unity build.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# The binaries land directly in the build directory: build/patronusd, build/patronus-sim.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

set(PATRONUS_SANITIZE "" CACHE STRING "Sanitizers to build with, for example address,undefined or thread")
set(PATRONUS_FUZZ OFF CACHE STRING "Build the libFuzzer targets (needs clang): ON, or COUNTERS for a build that tests use too")
option(PATRONUS_BENCH "Build the benchmarks" OFF)
option(PATRONUS_TESTS "Build the unit tests" OFF)
option(PATRONUS_WERROR "Treat warnings as errors, for development" OFF)
option(PATRONUS_PCH "Precompile headers" OFF)
option(PATRONUS_UNITY "Compile several files of a library at a time, which is three times faster when all must be compiled" ON)
set(PATRONUS_UNITY_FILES 10 CACHE STRING "How many files PATRONUS_UNITY compiles at a time")
option(PATRONUS_SHARED_CACHE "Share ccache's results with other checkouts (needs clang and Ninja)" OFF)
option(PATRONUS_HOT_CODE_ONLY "Optimise only the core, storage and the request path, for a shorter build (needs PATRONUS_PCH)" OFF)
option(PATRONUS_ZOPFLI "Compress the dashboard with zopfli, if it is there" ON)
option(PATRONUS_FAST_LINKER "Link with mold or lld, if there is one" OFF)
set(PATRONUS_ARCHIVES "" CACHE PATH "The prefix of static libraries that the system lacks; adds the programs of make dist")
set(PATRONUS_PROFILE "" CACHE STRING "RECORD for programs that record a profile, or the profile to optimise by (needs clang)")
option(PATRONUS_MUTANTS "Compile the hooks that tests and the simulator set; never for production" OFF)

include(CheckCXXSourceCompiles)
check_cxx_source_compiles([[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}]] HAS_STANDARD_LIBRARY)
if(NOT HAS_STANDARD_LIBRARY OR (CMAKE_CXX_COMPILER_ID MATCHES Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  unset(HAS_STANDARD_LIBRARY CACHE)
  message(FATAL_ERROR "Patronus needs g++ 16 or later, or clang 22 or later with the standard library of that g++, but the compiler is "
    "${CMAKE_CXX_COMPILER} ${CMAKE_CXX_COMPILER_VERSION}. See deploy/docs/reference/installation.md#compilers.")
endif()

option(PATRONUS_CLIENT_ONLY "Build and install only the C++ library; another project that includes this one always gets that" OFF)
if(PATRONUS_CLIENT_ONLY OR NOT PROJECT_IS_TOP_LEVEL)
  add_subdirectory(io/client)
  return()
endif()

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  # The sloppiness is what ccache's manual asks for with precompiled headers. In depend mode, a miss costs no run of the preprocessor.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros)
  if(PATRONUS_SHARED_CACHE AND CMAKE_CXX_COMPILER_ID MATCHES Clang AND CMAKE_GENERATOR STREQUAL Ninja)
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/deploy/cached_clang.sh ${CMAKE_SOURCE_DIR})
  else()
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  endif()
  if(PATRONUS_PCH)
    add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fpch-preprocess>
      "$<$<COMPILE_LANG_AND_ID:CXX,Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  endif()
endif()

if(PATRONUS_FAST_LINKER)
  include(CheckLinkerFlag)
  foreach(LINKER mold lld)
    check_linker_flag(CXX -fuse-ld=${LINKER} HAS_LINKER_${LINKER})
    if(HAS_LINKER_${LINKER})
      add_link_options(-fuse-ld=${LINKER})
      break()
    endif()
  endforeach()
endif()

# Warnings are for our own code; headers of libraries are included as SYSTEM.
add_library(patronus_options INTERFACE)
target_compile_options(patronus_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor
  -Woverloaded-virtual -fno-strict-aliasing $<$<BOOL:${PATRONUS_WERROR}>:-Werror>)
target_include_directories(patronus_options INTERFACE ${CMAKE_SOURCE_DIR})
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ reports false positives inside the standard library's own string and variant code when it inlines.
  target_compile_options(patronus_options INTERFACE
    -Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow -Wno-array-bounds -Wno-stringop-overread)
  # In a unity build it takes each source for a header, whose types must not use an unnamed namespace.
  target_compile_options(patronus_options INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
  target_link_options(patronus_options INTERFACE -Wno-stringop-overflow -Wno-stringop-overread)
else()
  # The dashboard is in long literals, and TRY uses __COUNTER__. Captures of constants that clang could do without, g++ needs.
  target_compile_options(patronus_options INTERFACE -Wno-overlength-strings -Wno-c2y-extensions -Wno-unused-lambda-capture)
endif()
if(PATRONUS_SANITIZE)
  add_compile_options(-fsanitize=${PATRONUS_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all -g1)
  add_link_options(-fsanitize=${PATRONUS_SANITIZE})
  if(PATRONUS_SANITIZE MATCHES undefined AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
    add_compile_options(-fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/tests/unsanitized.txt -D_GLIBCXX_ASSERTIONS)
  endif()
endif()
if(PATRONUS_MUTANTS)
  add_compile_definitions(PATRONUS_MUTANTS)
endif()
if(PATRONUS_FUZZ STREQUAL COUNTERS)
  # libFuzzer's tracing of comparisons would slow down the tests.
  add_compile_options(-fsanitize-coverage=inline-8bit-counters,pc-table -fsanitize-coverage-ignorelist=${CMAKE_SOURCE_DIR}/fuzz/uncounted.txt)
elseif(PATRONUS_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# The node has no hot loop but much warm code, which each wake-up fetches again. A profile lets the compiler keep that code together.
# Targets with the property PATRONUS_UNPROFILED neither record a profile nor use one.
if(PATRONUS_PROFILE)
  if(PATRONUS_PROFILE STREQUAL RECORD)
    set(PROFILE_OPTIONS "-fprofile-generate -mllvm -vp-counters-per-site=4 -mllvm -inline-threshold=0 -mllvm -inlinehint-threshold=0")
    add_link_options($<$<NOT:$<BOOL:$<TARGET_PROPERTY:PATRONUS_UNPROFILED>>>:-fprofile-generate>)
  else()
    # Another profile has another name, so its users are compiled again.
    file(SHA1 ${PATRONUS_PROFILE} DIGEST)
    file(COPY_FILE ${PATRONUS_PROFILE} ${CMAKE_BINARY_DIR}/${DIGEST}.profdata ONLY_IF_DIFFERENT)
    set(PROFILE_OPTIONS "'-fprofile-use=${CMAKE_BINARY_DIR}/${DIGEST}.profdata' -Wno-backend-plugin")
  endif()
  # A profile knows a local function by its file. Without this, that name would include the build's directory.
  string(APPEND PROFILE_OPTIONS " -mllvm -static-func-full-module-prefix=false")
  add_compile_options("$<$<NOT:$<BOOL:$<TARGET_PROPERTY:PATRONUS_UNPROFILED>>>:SHELL:${PROFILE_OPTIONS}>")
endif()

if(PATRONUS_HOT_CODE_ONLY)
  # Most of the optimiser's time goes into inlined copies. Inlining only small functions saves about a third of it.
  add_compile_options("$<$<COMPILE_LANG_AND_ID:CXX,Clang>:SHELL:-mllvm -inline-threshold=30 -mllvm -inlinehint-threshold=60>")
endif()

# patronus_prefer(libraries...): of the copies of a template, mold keeps the first on its command line. So a hot library is named before
# everything else in each program that uses it, or it would call the unoptimised copies of cold code and of tests.
function(patronus_prefer)
  if(PATRONUS_HOT_CODE_ONLY AND HAS_LINKER_mold)
    foreach(TARGET ${ARGN})
      target_link_options(${TARGET} INTERFACE $<TARGET_FILE:${TARGET}>)
    endforeach()
  endif()
endfunction()

# patronus_header_set(name headers... [LIBRARIES libraries...]): headers that are compiled once, for patronus_precompile(). The users of a
# set whose name begins with cold_ are cold code, which PATRONUS_HOT_CODE_ONLY doesn't optimise.
function(patronus_header_set NAME)
  if(NOT PATRONUS_PCH)
    return()
  endif()
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" LIBRARIES)
  list(TRANSFORM ARG_UNPARSED_ARGUMENTS REPLACE "^[^<].*" [["\0"]])
  file(CONFIGURE OUTPUT ${NAME}.cpp CONTENT "")
  add_library(${NAME} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${NAME}.cpp)
  target_link_libraries(${NAME} PRIVATE patronus_options ${ARG_LIBRARIES})
  target_precompile_headers(${NAME} PRIVATE ${ARG_UNPARSED_ARGUMENTS})
  set_target_properties(${NAME} PROPERTIES UNITY_BUILD OFF)
  if(PATRONUS_HOT_CODE_ONLY AND NAME MATCHES "^cold_")
    target_compile_options(${NAME} PRIVATE -O0)
  endif()
endfunction()

# patronus_precompile(header-set targets...). g++ instantiates a precompiled header's templates again for each file, so that
# only the standard library's headers save time there.
function(patronus_precompile SET)
  if(NOT PATRONUS_PCH)
    return()
  endif()
  if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND SET MATCHES "^(cold_)?(node|service|ctl|simulation)_")
    set(SET ${CMAKE_MATCH_1}standard_headers)
  endif()
  # If all code has the same options, one set serves both kinds.
  if(NOT PATRONUS_HOT_CODE_ONLY AND SET MATCHES "^cold_((standard|service)_headers)")
    set(SET ${CMAKE_MATCH_1})
  endif()
  foreach(TARGET ${ARGN})
    target_precompile_headers(${TARGET} REUSE_FROM ${SET})
    if(SET MATCHES "^cold_" AND PATRONUS_HOT_CODE_ONLY)
      target_compile_options(${TARGET} PRIVATE -O0)
    endif()
  endforeach()
endfunction()

set(STANDARD_HEADERS <algorithm> <array> <charconv> <chrono> <cstdint> <deque> <filesystem> <functional> <map> <memory> <optional> <set>
  <span> <string> <string_view> <utility> <variant> <vector>)
patronus_header_set(standard_headers ${STANDARD_HEADERS})
patronus_header_set(cold_standard_headers ${STANDARD_HEADERS})

# An installed program finds libraries of another prefix where the build has found them.
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)
include(io/libraries.cmake)

# Names in unnamed namespaces are therefore unique within a library.
set(CMAKE_UNITY_BUILD ${PATRONUS_UNITY})
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${PATRONUS_UNITY_FILES})
add_subdirectory(core)
add_subdirectory(io)
add_subdirectory(sim EXCLUDE_FROM_ALL)
if(PATRONUS_TESTS)
  add_subdirectory(tests)
endif()
set(CMAKE_UNITY_BUILD OFF)
add_subdirectory(deploy)
if(PATRONUS_FUZZ)
  add_subdirectory(fuzz)
endif()
if(PATRONUS_BENCH OR PATRONUS_PROFILE STREQUAL RECORD)
  add_subdirectory(bench)
endif()
