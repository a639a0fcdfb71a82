# Unit and property tests: a program for each folder, such as core_raft_tests for tests/core/raft and the folders below it. The
# suite (suite/) runs the tests of one file at a time, by the names of its test suites. All are built with mutants, so that a
# test can show that it fails without a protection. What a file has for itself is in a namespace of the file's name.
find_package(GTest CONFIG REQUIRED)
find_package(rapidcheck CONFIG REQUIRED)

# A test's own file is mostly templates of rapidcheck and GoogleTest, and costs more to compile than what it tests: it is not
# optimised, and spared the checks of pointers that the address sanitizer finds too.
add_compile_options(-O0)
# rapidcheck's templates use std::aligned_storage, which C++23 deprecates, and clang reports that even in a system header.
add_compile_options(-Wno-deprecated-declarations)
if(PATRONUS_SANITIZE MATCHES "undefined")
  add_compile_options(-fno-sanitize=null,alignment,vptr,object-size,pointer-overflow,return,nonnull-attribute,returns-nonnull-attribute)
endif()
if(PATRONUS_FUZZ)
  add_compile_options(-fno-sanitize-coverage=inline-8bit-counters,pc-table -Wno-unused-command-line-argument)
endif()

set(TEST_HEADERS ${STANDARD_HEADERS} <gtest/gtest.h> <rapidcheck.h> <rapidcheck/gtest.h>)
set(TEST_LIBRARIES GTest::gtest_main rapidcheck rapidcheck_gtest)
patronus_header_set(test_headers ${TEST_HEADERS} LIBRARIES ${TEST_LIBRARIES})
patronus_header_set(test_driver_headers ${TEST_HEADERS} io/programs/driver/driver.h LIBRARIES ${TEST_LIBRARIES} lib::picojson)

# patronus_tests(folder header-set libraries...). tests/ has the folders of core/, io/ and sim/.
function(patronus_tests FOLDER HEADERS)
  file(GLOB_RECURSE FILES CONFIGURE_DEPENDS ${FOLDER}/*_test.cpp)
  if(NOT FILES)
    message(FATAL_ERROR "there are no tests in tests/${FOLDER}")
  endif()
  string(REPLACE "/" "_" NAME ${FOLDER}_tests)
  add_executable(${NAME} ${FILES})
  target_link_libraries(${NAME} PRIVATE patronus_options patronus_sim_hooks ${ARGN} ${TEST_LIBRARIES})
  patronus_precompile(${HEADERS} ${NAME})
  add_dependencies(unit_tests ${NAME})
endfunction()

add_custom_target(unit_tests)

patronus_tests(core/base test_headers patronus_base)
patronus_tests(core/raft test_headers patronus_raft)
patronus_tests(core/wal test_headers patronus_core)
patronus_tests(core/state test_driver_headers patronus_snapshot patronus_contract)
patronus_tests(core/formats test_driver_headers patronus_driver lib::zstd)
target_compile_definitions(core_formats_tests PRIVATE PATRONUS_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
patronus_tests(core/snapshot test_driver_headers patronus_core)
# Some of them judge a node by its status, which io puts together.
patronus_tests(core/node test_driver_headers patronus_driver patronus_sim_scripts)
set(SERVED patronus_driver patronus_secrets patronus_sim_crypto patronus_sim_scripts)
patronus_tests(io/base test_headers patronus_io_base patronus_json)
patronus_tests(io/protocols test_headers patronus_grpc patronus_redis patronus_secrets patronus_tls patronus_websocket patronus_sim_crypto)
patronus_tests(io/storage test_driver_headers patronus_objects patronus_loop patronus_secrets)
set_source_files_properties(io/storage/archive/archive_fixtures_test.cpp
  PROPERTIES COMPILE_DEFINITIONS PATRONUS_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
patronus_tests(io/contract test_headers patronus_contract)
set_source_files_properties(io/contract/sizing_test.cpp PROPERTIES COMPILE_DEFINITIONS PATRONUS_DEPLOY="${PROJECT_SOURCE_DIR}/deploy")
patronus_tests(io/client test_headers patronus_client)
patronus_tests(io/node test_driver_headers ${SERVED})
patronus_tests(io/services test_driver_headers ${SERVED} patronus_backup patronus_recovery patronus_sim_authenticator patronus_sim_grpc)
set_source_files_properties(io/services/older_responses_test.cpp
  PROPERTIES COMPILE_DEFINITIONS PATRONUS_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")
patronus_tests(io/programs test_driver_headers ${SERVED} patronus_uv patronus_ctl)
patronus_tests(sim test_driver_headers patronus_simulation)

# For end-to-end tests of nodes whose state is wrong or whose pauses are shorter, for fixtures, and for the manual.
add_executable(faulty-node EXCLUDE_FROM_ALL tools/faulty_node.cpp tools/haste.cpp)
target_link_libraries(faulty-node PRIVATE patronus_options patronusd_main patronus_sim_hooks)
add_executable(hasty-ctl EXCLUDE_FROM_ALL tools/haste.cpp)
target_link_libraries(hasty-ctl PRIVATE patronus_options patronusctl_main patronus_sim_hooks)
add_dependencies(faulty-node hasty-ctl)
add_executable(forge-checkpoint EXCLUDE_FROM_ALL tools/forge_checkpoint.cpp)
target_link_libraries(forge-checkpoint PRIVATE patronus_options patronus_storage)
add_executable(write-encodings EXCLUDE_FROM_ALL tools/write_encodings.cpp)
target_link_libraries(write-encodings PRIVATE patronus_options patronus_driver)
add_executable(write-archive EXCLUDE_FROM_ALL tools/write_archive.cpp)
target_link_libraries(write-archive PRIVATE patronus_options patronus_objects patronus_secrets)
add_executable(write-logs EXCLUDE_FROM_ALL tools/write_logs.cpp)
target_link_libraries(write-logs PRIVATE patronus_options patronus_core patronus_sim_hooks lib::zstd ${TEST_LIBRARIES})
add_executable(write-reference EXCLUDE_FROM_ALL tools/write_reference.cpp)
target_link_libraries(write-reference PRIVATE patronus_options patronus_driver)

# Its test builds it against the installed library. This target tells the linter and editors how.
add_library(library_user OBJECT EXCLUDE_FROM_ALL e2e/keys/library_user.cpp)
target_include_directories(library_user PRIVATE ${PROJECT_SOURCE_DIR}/io/client/include)
