# The list of all tests. run.py runs them by their labels:
#   level:test, level:ci, level:full   the first command that runs the test: make test, .ci/run or make test-full
#   phase:computes, phase:waits        whether it keeps a processor busy, or mostly waits for real processes
#   make:TARGET                        what make must build for it
#   needs:REASON                       why it is left to make test-full; suite_test.py knows the reasons that count
cmake_minimum_required(VERSION 3.25)
project(patronus_suite LANGUAGES NONE)
enable_testing()
get_filename_component(ROOT ${CMAKE_CURRENT_SOURCE_DIR}/../.. ABSOLUTE)
find_program(PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH REQUIRED)
set(RUN_E2E ${PYTHON} ${ROOT}/tests/e2e/run.py)
set(DEV ${ROOT}/build-dev)
set(SIM ${DEV}/patronus-sim)
set(RELEASE ${ROOT}/build-release)
set(NODE ${DEV}/patronusd)
set(RELEASE_NODE ${ROOT}/build-optimised/patronusd)
if(DEFINED ENV{PATRONUSD})
  set(NODE $ENV{PATRONUSD})
  set(RELEASE_NODE $ENV{PATRONUSD})
endif()

# suite_test(phase name command... [MAKE targets...] [ENV NAME=VALUE...]) adds a test to the current LEVEL.
function(suite_test PHASE NAME)
  cmake_parse_arguments(PARSE_ARGV 2 ARG "" "" "MAKE;ENV")
  add_test(NAME ${NAME} COMMAND ${ARG_UNPARSED_ARGUMENTS})
  list(TRANSFORM ARG_MAKE PREPEND make:)
  set_property(TEST ${NAME} PROPERTY LABELS ${LEVEL} phase:${PHASE} make:build-tests ${ARG_MAKE})
  set_property(TEST ${NAME} PROPERTY ENVIRONMENT PATRONUSD=${NODE} PATRONUSCTL=${DEV}/patronusctl ${ARG_ENV})
  # A filter that matches no unit test must not pass.
  set_tests_properties(${NAME} PROPERTIES SKIP_RETURN_CODE 77 FAIL_REGULAR_EXPRESSION "0 tests from 0 test suites ran")
endfunction()

function(e2e_test NAME FILE)
  file(GLOB SCRIPT ${ROOT}/tests/e2e/*/${FILE})
  suite_test(waits ${NAME} ${RUN_E2E} ${SCRIPT} ${ARGN})
endfunction()

# unit_tests(prefix build-directory options...) adds a test for each file, with the test suites of that file.
function(unit_tests PREFIX BUILD)
  file(GLOB_RECURSE FILES RELATIVE ${ROOT}/tests ${ROOT}/tests/*_test.cpp)
  foreach(FILE ${FILES})
    get_filename_component(NAME ${FILE} NAME_WE)
    file(STRINGS ${ROOT}/tests/${FILE} DECLARED REGEX "^(TEST|TEST_F|TEST_P|RC_GTEST_PROP|INSTANTIATE_TEST_SUITE_P)\\([A-Za-z0-9]+,")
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
    string(REGEX MATCH "^sim|^[a-z]+/[a-z]+" FOLDER ${FILE})
    string(REPLACE "/" "_" PROGRAM ${FOLDER}_tests)
    # One test and two files gather statistics from hundreds of worlds. The simulator itself runs worlds with the sanitizers.
    if(PREFIX STREQUAL asan)
      string(APPEND FILTER -Generator.GetsASuccessForEveryOperationOfTheModel)
    endif()
    if(NOT "${PREFIX}/${NAME}" MATCHES "^asan/(transfer_world|election_trial)_test$")
      suite_test(computes ${PREFIX}/${NAME} ${BUILD}/${PROGRAM} --gtest_filter=${FILTER} ${ARGN})
    endif()
  endforeach()
endfunction()

# ---- make test
set(LEVEL level:test)
unit_tests(unit ${DEV})

suite_test(computes core/purity ${PYTHON} ${ROOT}/tests/core/purity_test.py)
suite_test(computes io/layers ${PYTHON} ${ROOT}/tests/io/layers_test.py)
suite_test(computes core/hooks ${PYTHON} ${ROOT}/tests/core/stripped_test.py --development ${DEV}/patronusd ${DEV}/patronusctl)
suite_test(computes promises ${PYTHON} ${ROOT}/tests/promises_test.py)
suite_test(computes docs ${PYTHON} ${ROOT}/tests/docs_test.py)
suite_test(computes docs/reference ${DEV}/write-reference ${ROOT}/deploy/docs/reference --check)
suite_test(computes docs/commands ${PYTHON} ${ROOT}/tests/tools/write_commands.py ${DEV} ${ROOT}/deploy/docs/reference --check)
suite_test(computes work_cases ${PYTHON} ${ROOT}/tests/work_cases_test.py)
suite_test(computes lint ${PYTHON} ${ROOT}/tests/lint/lint_test.py)
suite_test(computes suite ${PYTHON} ${ROOT}/tests/suite/suite_test.py)
# An unknown name in a script would only be noticed once its line runs.
find_program(PYFLAKES pyflakes3 REQUIRED)
suite_test(computes scripts ${PYFLAKES} ${ROOT}/tests ${ROOT}/bench ${ROOT}/deploy)
suite_test(computes deploy/units ${ROOT}/tests/deploy/units_test.sh ${DEV})
suite_test(computes deploy/build ${PYTHON} ${ROOT}/tests/deploy/build_test.py)
suite_test(computes deploy/manifests ${PYTHON} ${ROOT}/deploy/helm/render.py --check)

suite_test(computes sim/swarm ${SIM} --seeds 1..200 --jobs 1)
suite_test(computes sim/scenarios ${PYTHON} ${ROOT}/tests/sim/scenarios_test.py ${SIM})
suite_test(computes sim/unknown_trial ${SIM} --seeds 1..2 --trial "no such trial")
set_tests_properties(sim/unknown_trial PROPERTIES WILL_FAIL ON)

# An end-to-end test of each feature in the README, in the order of its list.
set(FEATURES
  local dev failover login_survives
  state_api batch idempotency watch
  app_commands namespaces
  locks lock_run
  sessions tokens
  company_login applications
  pages
  live_settings canary replicas
  sdwan site_agent site_files
  haproxy monitoring service compose
  redis redis_programs etcd etcdctl
  archive
  patronusctl doctor example)
foreach(NAME ${FEATURES} fixtures surface manual_site)
  e2e_test(e2e/${NAME} test_${NAME}.py)
endforeach()
e2e_test(e2e/litestream test_litestream.py -k from_files -k for_compose)
block()
  # Debian 12's kubectl is too old for the manifests, so a machine without another one takes conda-forge's.
  find_program(KUBECTL kubectl NO_CACHE)
  if(NOT KUBECTL)
    message(NOTICE "There is no kubectl, so the Kubernetes manifests are left to make test-full.")
    set(LEVEL level:full needs:conda-forge)
  endif()
  e2e_test(e2e/kubernetes test_kubernetes.py)
  e2e_test(e2e/kubernetes_replicas test_kubernetes_replicas.py)
endblock()

# ---- .ci/run
set(LEVEL level:ci)
# The sanitizers make a case of a property many times slower. make test and the soaks run 100 cases of each.
unit_tests(asan ${ROOT}/build-asan MAKE build-asan)
set_property(TEST asan/checkpoint_store_test asan/database_test asan/projector_test asan/rows_test
  asan/application_state_test asan/partial_restore_test asan/prepared_restore_test asan/staging_test
  APPEND PROPERTY ENVIRONMENT "RC_PARAMS=max_success=25")
suite_test(computes sim/asan ${ROOT}/build-asan/patronus-sim --seeds 100001..100004 --jobs 1 MAKE build-asan)
suite_test(computes sim/minimise ${PYTHON} ${ROOT}/tests/sim/minimise_test.py ${SIM})
suite_test(computes sim/minimise_interrupted ${PYTHON} ${ROOT}/tests/sim/minimise_test.py ${SIM} interrupted)
suite_test(computes sim/mutants_sample ${PYTHON} ${ROOT}/tests/sim/mutants_test.py ${SIM} 16)

# These cases mostly wait, so they run side by side.
foreach(PIECE from_s3 told pace backup_now in_parts)
  e2e_test(e2e/litestream_${PIECE} test_litestream.py -k ${PIECE})
endforeach()
e2e_test(e2e/redis_libraries test_redis_libraries.py -k test_node -k test_stores)
e2e_test(e2e/redis_flows test_redis_libraries.py -k flows)
e2e_test(e2e/package test_package.py MAKE test-package)
foreach(NAME procedures three_machines clouds earlier_manual enrolment)
  e2e_test(e2e/${NAME} test_${NAME}.py MAKE test-package)
endforeach()
# Every other file, so a new one needs no line here.
file(GLOB FILES ${ROOT}/tests/e2e/*/test_*.py)
list(TRANSFORM FILES REPLACE ".*/" "")
foreach(FILE ${FILES})
  string(REGEX REPLACE "^test_|\\.py$" "" NAME ${FILE})
  if(NOT TEST e2e/${NAME})
    e2e_test(e2e/${NAME} ${FILE})
  endif()
endforeach()

# ---- make test-full
macro(only_in_full REASON)
  set(LEVEL level:full needs:${REASON})
endmacro()
set(FOR_PRODUCTION MAKE build-optimised ENV PATRONUSD=${RELEASE_NODE} PATRONUSCTL=${RELEASE}/patronusctl)

only_in_full(packages)
e2e_test(install/tarball full_install.py -k tarball MAKE dist)
e2e_test(install/debian_package full_install.py -k debian_package MAKE package)
suite_test(computes install/plain_cmake ${RUN_E2E} ${ROOT}/tests/e2e/deploy/full_install.py -k plain_cmake)
suite_test(computes install/without_unity ${ROOT}/tests/deploy/without_unity_test.sh)
suite_test(waits deploy/full_package ${ROOT}/tests/deploy/package_test.sh MAKE package)
# The package's programs have full optimisation, and no test hooks.
foreach(NAME ${FEATURES} fixtures hostile tls redis_scripts restore snapshot state_transfer postgres)
  e2e_test(release/${NAME} test_${NAME}.py ${FOR_PRODUCTION})
endforeach()

only_in_full(containers)
suite_test(computes install/newer_debian ${RUN_E2E} ${ROOT}/tests/e2e/deploy/full_install.py -k newer_debian)
suite_test(computes e2e/full_containers ${RUN_E2E} ${ROOT}/tests/e2e/deploy/full_containers.py)

only_in_full(thread-sanitizer)
suite_test(computes tsan/storage ${ROOT}/build-tsan/io_storage_tests
  --gtest_filter=DatabaseLockTest.*:DatabaseWriterTest.*:LogWriterTest.*:CheckpointWriter.*:CheckpointUpkeep.*:*Worker*-*AFailedSync* MAKE build-tsan)
suite_test(computes tsan/password_workers ${ROOT}/build-tsan/io_protocols_tests --gtest_filter=PasswordWorkers.* MAKE build-tsan)
set(WITH_TSAN MAKE build-tsan ENV PATRONUSD=${ROOT}/build-tsan/patronusd TSAN_OPTIONS=halt_on_error=1)
e2e_test(tsan/failover test_failover.py ${WITH_TSAN})
e2e_test(tsan/tls test_tls.py ${WITH_TSAN})
e2e_test(tsan/company_login test_company_login.py -k set_up ${WITH_TSAN})

only_in_full(arm64)
set(EMULATED ${ROOT}/tests/arm64/emulated.sh)
set(ARM64 ${ROOT}/build-arm64)
foreach(FOLDER base raft wal state formats snapshot node)
  suite_test(computes arm64/core_${FOLDER} ${EMULATED} ${ARM64}/core_${FOLDER}_tests MAKE build-arm64 ENV RC_PARAMS=max_success=10)
endforeach()
suite_test(waits arm64/fixtures ${EMULATED} ${RUN_E2E} ${ROOT}/tests/e2e/releases/test_fixtures.py
  MAKE build-arm64 ENV PATRONUSD=${ARM64}/patronusd PATRONUSCTL=${ARM64}/patronusctl)
suite_test(waits arm64/mixed ${EMULATED} ${RUN_E2E} ${ROOT}/tests/e2e/releases/full_arm64.py MAKE build-arm64)

only_in_full(earlier-releases)
e2e_test(e2e/full_upgrade full_upgrade.py MAKE build-releases ${FOR_PRODUCTION})
e2e_test(e2e/full_pages_upgrade full_pages_upgrade.py MAKE build-releases)

only_in_full(conda-forge)
foreach(NAME archive autoscaler django etcd_kubernetes etcd_programs etcd_seaweedfs etcd_traefik helm helm_chart minio providers redis_consumers redis_programs traefik)
  e2e_test(e2e/full_${NAME} full_${NAME}.py)
endforeach()
e2e_test(e2e/full_kubernetes full_kubernetes.py MAKE build-releases)

only_in_full(all-mutants)
suite_test(computes sim/mutants ${PYTHON} ${ROOT}/tests/sim/mutants_test.py ${SIM})

# A soak repeats a test of a lower level with much more input.
only_in_full(soak)
suite_test(computes sim/full_swarm ${SIM} --seeds 201..2000 --jobs 2)
suite_test(computes sim/long ${SIM} --long --seeds 1..8 --jobs 1)
suite_test(computes asan/full_storage ${ROOT}/build-asan/io_storage_tests --gtest_filter=CheckpointProperty.*:DatabaseProperty.* MAKE build-asan)
suite_test(computes asan/full_projector ${ROOT}/build-asan/core_node_tests --gtest_filter=Projector.* MAKE build-asan)
suite_test(computes asan/full_rows ${ROOT}/build-asan/core_state_tests --gtest_filter=Rows.* MAKE build-asan)
suite_test(computes asan/full_keys ${ROOT}/build-asan/core_state_tests
  --gtest_filter=ApplicationBudgets.*:PartialRestore.*:PreparedRestore.*:Staging.* MAKE build-asan)
suite_test(computes lint/all_files make -C ${ROOT} lint)
e2e_test(e2e/full_failover_drills test_failover_drills.py ${FOR_PRODUCTION} DRILL_REQUESTS=10000)
e2e_test(e2e/full_site_routing test_site_routing.py ${FOR_PRODUCTION} WAIT_FOR_HOLD_TIME=1)
e2e_test(e2e/full_redis_differential test_redis_differential.py ${FOR_PRODUCTION} REDIS_COMMANDS=50000 REDIS_SEED=2)
e2e_test(e2e/full_etcd_differential test_etcd_differential.py ${FOR_PRODUCTION} ETCD_REQUESTS=20000 ETCD_SEED=2)
e2e_test(e2e/full_soak test_soak.py ${FOR_PRODUCTION} SOAK_SECONDS=300)

only_in_full(fuzzing)
file(GLOB FILES RELATIVE ${ROOT}/fuzz ${ROOT}/fuzz/*_fuzz.cpp)
foreach(FILE ${FILES})
  string(REPLACE _fuzz.cpp "" NAME ${FILE})
  suite_test(computes fuzz/${NAME} ${ROOT}/fuzz/run.sh 10 ${NAME} MAKE build-fuzz)
endforeach()

# ---- How tests share the machine
set_tests_properties(sim/scenarios sim/mutants sim/mutants_sample sim/full_swarm PROPERTIES PROCESSORS 2)
set_tests_properties(install/plain_cmake install/without_unity install/newer_debian e2e/full_containers lint/all_files
  PROPERTIES RUN_SERIAL ON TIMEOUT 5400)
set_tests_properties(e2e/full_etcd_kubernetes PROPERTIES RUN_SERIAL ON)
# ApacheBench makes up to a hundred TLS handshakes at once. With a small part of a processor, HAProxy can't finish its own handshakes
# with the nodes within the second that it allows them, and takes the nodes for dead.
set_tests_properties(e2e/failover_drills e2e/full_failover_drills e2e/haproxy_under_load e2e/haproxy_names_under_load
  PROPERTIES RUN_SERIAL ON)
# The 5,000 scripts of one transaction must end within the default time limit, which a small part of a processor doesn't allow.
set_tests_properties(e2e/redis_flows PROPERTIES RUN_SERIAL ON)
# Each service of a machine is a session, and the kernel gives each session as much processor time as all other tests together.
set(WITH_MACHINES e2e/procedures e2e/three_machines e2e/clouds e2e/earlier_manual e2e/enrolment)
set_tests_properties(${WITH_MACHINES} PROPERTIES RESOURCE_LOCK machines PROCESSORS 2 COST 2000)
# etcdctl check perf sends at a fixed rate, from many connections.
set_tests_properties(e2e/etcd_clients PROPERTIES PROCESSORS 3)
# Development nodes take the first free ports, and the local cluster has fixed ones among them.
set_tests_properties(e2e/dev e2e/site_files e2e/spreadsheet e2e/local release/dev release/site_files release/local install/tarball
  install/debian_package e2e/pages_commands PROPERTIES RESOURCE_LOCK default_ports)
# Those that take longest begin first, or the others would have ended long before them.
set_tests_properties(sim/swarm unit/model_test sim/minimise sim/asan e2e/pages e2e/litestream e2e/local e2e/company_login e2e/alerts
  e2e/azure e2e/litestream_from_s3 e2e/litestream_told e2e/postgres_failover e2e/patroni_beside_etcd
  e2e/full_kubernetes e2e/full_helm e2e/full_autoscaler e2e/full_failover_drills PROPERTIES COST 1000)
