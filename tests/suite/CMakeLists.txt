# The whole suite as one ctest run over the builds that `make test` makes: unit tests with sanitizers, the
# simulator, its mutants, and end to end with the Release binary.
cmake_minimum_required(VERSION 3.25)
project(patronus_suite LANGUAGES NONE)
enable_testing()
get_filename_component(ROOT ${CMAKE_CURRENT_SOURCE_DIR}/../.. ABSOLUTE)
set(PROGRAMS build CACHE STRING "The directory with the patronusd of end-to-end tests")

# A test of the suite for each file of unit tests: those of its test suites.
file(GLOB_RECURSE FILES CONFIGURE_DEPENDS ${ROOT}/tests/*_test.cpp)
foreach(FILE ${FILES})
  get_filename_component(NAME ${FILE} NAME_WE)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${FILE})
  if(NAME MATCHES "^(transfer_world|election_trial)_test$")
    add_test(NAME unit/${NAME} COMMAND ${ROOT}/build-mutants/${NAME})
    continue()
  endif()
  file(STRINGS ${FILE} DECLARED REGEX "^(TEST|TEST_F|TEST_P|RC_GTEST_PROP|INSTANTIATE_TEST_SUITE_P)\\([A-Za-z0-9]+,")
  set(FILTER "")
  foreach(TEST ${DECLARED})
    string(REGEX REPLACE "^INSTANTIATE_TEST_SUITE_P\\(([A-Za-z0-9]+),.*" "\\1/*" PATTERN ${TEST})
    string(REGEX REPLACE "^[A-Z_]+\\(([A-Za-z0-9]+),.*" "\\1.*" PATTERN ${PATTERN})
    list(APPEND FILTER ${PATTERN})
  endforeach()
  list(REMOVE_DUPLICATES FILTER)
  list(JOIN FILTER ":" FILTER)
  if(FILTER STREQUAL "")
    message(FATAL_ERROR "no test was found in ${FILE}")
  endif()
  set(PROGRAM unit_tests)
  if(FILE MATCHES "/tests/core/(base|raft)/")
    set(PROGRAM raft_tests)
  endif()
  add_test(NAME unit/${NAME} COMMAND ${ROOT}/build-asan/${PROGRAM} --gtest_filter=${FILTER})
endforeach()
# Opening a checkpoint store forks a process that checks it, since a damaged one may crash its reader. With the address sanitizer a fork takes
# longest of all; so many fewer cases here, and all of them in the full suite.
set_tests_properties(unit/checkpoint_store_test PROPERTIES ENVIRONMENT "RC_PARAMS=max_success=25" COST 60)
add_test(NAME unit/full_checkpoint_store_test COMMAND ${ROOT}/build-asan/unit_tests --gtest_filter=CheckpointProperty.*)
set_tests_properties(unit/full_checkpoint_store_test PROPERTIES LABELS full)
add_test(NAME unit/tsan_database_writer_test COMMAND ${ROOT}/build-tsan/database_writer_test)
add_test(NAME unit/tsan_log_writer_test COMMAND ${ROOT}/build-tsan/log_writer_test --gtest_filter=-*AFailedSync*)
add_test(NAME unit/tsan_checkpoint_writer_test COMMAND ${ROOT}/build-tsan/checkpoint_writer_test)
add_test(NAME unit/tsan_transfer_files_test COMMAND ${ROOT}/build-tsan/transfer_files_test --gtest_filter=*Worker*)
add_test(NAME unit/tsan_password_workers_test COMMAND ${ROOT}/build-tsan/password_workers_test)

# A filter that matches no test must not pass.
get_property(UNIT DIRECTORY PROPERTY TESTS)
set_tests_properties(${UNIT} PROPERTIES FAIL_REGULAR_EXPRESSION "0 tests from 0 test suites ran")

find_program(PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
add_test(NAME core/purity COMMAND ${PYTHON} ${ROOT}/tests/core/purity_test.py)
add_test(NAME promises COMMAND ${PYTHON} ${ROOT}/tests/promises_test.py)
add_test(NAME docs COMMAND ${PYTHON} ${ROOT}/tests/docs_test.py)
# An unknown name in a script would only be noticed once its line runs.
find_program(PYFLAKES pyflakes3 REQUIRED)
add_test(NAME scripts COMMAND ${PYFLAKES} ${ROOT}/tests ${ROOT}/bench ${ROOT}/deploy)
add_test(NAME core/stripped COMMAND ${PYTHON} ${ROOT}/tests/core/stripped_test.py ${ROOT}/build-mutants/patronus-sim ${ROOT}/build/patronusd)

add_test(NAME deploy/units COMMAND ${ROOT}/tests/deploy/units_test.sh)
add_test(NAME deploy/full_package COMMAND ${ROOT}/tests/deploy/package_test.sh)
set_tests_properties(deploy/full_package PROPERTIES LABELS full)

add_test(NAME sim/swarm COMMAND ${ROOT}/build-mutants/patronus-sim --seeds 1..300 --jobs 1)
add_test(NAME sim/long COMMAND ${ROOT}/build-mutants/patronus-sim --long --seeds 1..8 --jobs 1)
add_test(NAME sim/asan COMMAND ${ROOT}/build-asan/patronus-sim --seeds 100001..100004 --jobs 1)
add_test(NAME sim/mutants COMMAND ${PYTHON} ${ROOT}/tests/sim/mutants_test.py ${ROOT}/build-mutants/patronus-sim 3)

add_test(NAME sim/minimise COMMAND ${PYTHON} ${ROOT}/tests/sim/minimise_test.py ${ROOT}/build-mutants/patronus-sim)
# Their work is bounded, but they only compute: on a busy machine that takes long.
set_tests_properties(sim/swarm sim/asan sim/minimise PROPERTIES TIMEOUT 1500)

# End to end: real processes and sockets. They do not share ports, but time with each other.
file(GLOB E2E RELATIVE ${ROOT}/tests/e2e ${ROOT}/tests/e2e/test_*.py)
foreach(FILE ${E2E})
  string(REGEX REPLACE "^test_(.*)\\.py$" "\\1" NAME ${FILE})
  # All of a lost cluster twice, with most of the time spent on waiting: in pieces, below.
  if(NAME STREQUAL litestream)
    continue()
  endif()
  add_test(NAME e2e/${NAME} COMMAND ${PYTHON} ${ROOT}/tests/e2e/${FILE})
  set_tests_properties(e2e/${NAME} PROPERTIES ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd")
endforeach()
# A browser needs much processor time.
set_tests_properties(e2e/pages e2e/pages_forms e2e/pages_keyboard PROPERTIES TIMEOUT 1500)
# Those that take longest begin first, or the others would have ended long before them.
set_tests_properties(e2e/haproxy PROPERTIES COST 150)
set_tests_properties(e2e/kubernetes PROPERTIES COST 200 TIMEOUT 1500 SKIP_REGULAR_EXPRESSION "NOT RUN: ")
set_tests_properties(e2e/rebuild e2e/sdwan e2e/database e2e/state_transfer e2e/haproxy_names e2e/alerts e2e/pages
  PROPERTIES COST 90)
# It compares times that two programs have measured.
set_tests_properties(e2e/pages_drill PROPERTIES RUN_SERIAL TRUE)
# A node that stops first checks the passwords of the attackers' last logins. Beside other tests that can take ten seconds.
set_tests_properties(e2e/attack PROPERTIES RUN_SERIAL TRUE)
# They keep both processors busy by themselves, and no request may fail: they run alone.
set_tests_properties(e2e/failover_drills e2e/haproxy_under_load e2e/haproxy_names_under_load PROPERTIES RUN_SERIAL TRUE COST 250 TIMEOUT 1200)
foreach(PIECE from_files from_s3 told pace)
  add_test(NAME e2e/litestream_${PIECE} COMMAND ${PYTHON} ${ROOT}/tests/e2e/test_litestream.py -k ${PIECE})
  set_tests_properties(e2e/litestream_${PIECE} PROPERTIES ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd" COST 100)
endforeach()
set_tests_properties(e2e/litestream_told PROPERTIES LABELS full)
add_test(NAME e2e/litestream_for_compose COMMAND ${PYTHON} ${ROOT}/tests/e2e/test_litestream.py -k for_compose)
set_tests_properties(e2e/litestream_for_compose PROPERTIES ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd")
add_test(NAME e2e/tsan_failover COMMAND ${PYTHON} ${ROOT}/tests/e2e/test_failover.py)
set_tests_properties(e2e/tsan_failover PROPERTIES
  ENVIRONMENT "PATRONUSD=${ROOT}/build-tsan/patronusd;PATRONUS_E2E_PATIENCE=5;TSAN_OPTIONS=halt_on_error=1" LABELS full)
add_test(NAME e2e/tsan_tls COMMAND ${PYTHON} ${ROOT}/tests/e2e/test_tls.py)
set_tests_properties(e2e/tsan_tls PROPERTIES
  ENVIRONMENT "PATRONUSD=${ROOT}/build-tsan/patronusd;PATRONUSCTL=${ROOT}/build/patronusctl;PATRONUS_E2E_PATIENCE=5;TSAN_OPTIONS=halt_on_error=1" LABELS full)
add_test(NAME e2e/full_azure COMMAND ${PYTHON} ${ROOT}/tests/e2e/full_azure.py)
set_tests_properties(e2e/full_azure PROPERTIES LABELS full ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd")
add_test(NAME e2e/full_patroni COMMAND ${PYTHON} ${ROOT}/tests/e2e/full_patroni.py)
set_tests_properties(e2e/full_patroni PROPERTIES LABELS full ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd")
# Builds the image, and so compiles everything once more.
add_test(NAME e2e/full_containers COMMAND ${PYTHON} ${ROOT}/tests/e2e/full_containers.py)
set_tests_properties(e2e/full_containers PROPERTIES LABELS full ENVIRONMENT "PATRONUSD=${ROOT}/${PROGRAMS}/patronusd")
add_test(NAME sim/full_swarm COMMAND ${ROOT}/build-swarm/bolt/patronus-sim --seeds 1..50000 --jobs 2)
set_tests_properties(sim/full_swarm PROPERTIES LABELS full)
