# Built only with -DPATRONUS_BENCH=ON; `make bench` does that and runs bench/cluster.py. The load generator also trains the node.
file(GLOB LOAD_SOURCES CONFIGURE_DEPENDS load/*.cpp)
add_executable(patronus-load ${LOAD_SOURCES})
target_link_libraries(patronus-load PRIVATE patronus_options lib::nghttp2)
set_target_properties(patronus-load PROPERTIES PATRONUS_UNPROFILED ON)
if(NOT PATRONUS_BENCH)
  return()
endif()
find_package(PkgConfig REQUIRED)

# The cost of a checkpoint store with a million keys.
add_executable(patronus-image parts/image.cpp)
target_link_libraries(patronus-image PRIVATE patronus_options patronus_heap patronus_core patronus_storage)

# A running state that is restored from a snapshot of a million keys: how long that holds up the loop.
add_executable(patronus-restore parts/restore.cpp)
target_link_libraries(patronus-restore PRIVATE patronus_options patronus_heap patronus_core)

add_executable(patronus-disk parts/disk.cpp)
target_link_libraries(patronus-disk PRIVATE patronus_options patronus_storage)

# Delays packets between nodes, for `make bench-scaling`.
pkg_check_modules(NFQUEUE IMPORTED_TARGET libnetfilter_queue)
if(NFQUEUE_FOUND)
  add_executable(patronus-delay parts/delay.cpp)
  target_link_libraries(patronus-delay PRIVATE patronus_options PkgConfig::NFQUEUE)
endif()

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/parts/core_bench.cpp)
  find_package(benchmark CONFIG REQUIRED)
  add_executable(core-bench parts/core_bench.cpp)
  target_link_libraries(core-bench PRIVATE patronus_options benchmark::benchmark patronus_core)
endif()

# Three nodes that only send and sync.
pkg_check_modules(URING REQUIRED IMPORTED_TARGET liburing)
add_executable(patronus-floor floor/log.cpp floor/main.cpp floor/node.cpp floor/requests.cpp)
target_link_libraries(patronus-floor PRIVATE patronus_options patronus_storage lib::cli11 PkgConfig::URING)

# Figure 16 of the Raft paper, in the simulator.
add_executable(patronus-figure16 parts/figure16.cpp parts/cdf_plot.cpp)
target_link_libraries(patronus-figure16 PRIVATE patronus_options lib::cli11 patronus_simulation Threads::Threads)
