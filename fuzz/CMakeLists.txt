# Built only with -DPATRONUS_FUZZ=ON. Each *_fuzz.cpp is one libFuzzer executable. The libraries tested are
# instrumented because the top directory compiles everything with fuzzer-no-link; only these link its main.
if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  message(FATAL_ERROR "PATRONUS_FUZZ needs clang++: libFuzzer comes with it")
endif()

file(GLOB FUZZ_SOURCES CONFIGURE_DEPENDS *_fuzz.cpp)
foreach(FUZZ_SOURCE ${FUZZ_SOURCES})
  get_filename_component(FUZZ_NAME ${FUZZ_SOURCE} NAME_WE)
  add_executable(${FUZZ_NAME} ${FUZZ_SOURCE})
  target_link_libraries(${FUZZ_NAME} PRIVATE patronus_options patronus_core)
  target_link_options(${FUZZ_NAME} PRIVATE -fsanitize=fuzzer)
endforeach()

target_link_libraries(json_fuzz PRIVATE patronus_json)
target_link_libraries(http_fuzz PRIVATE patronus_http patronus_json lib::llhttp)
target_link_libraries(peer_fuzz PRIVATE patronus_simulation)
target_link_libraries(probe_fuzz PRIVATE patronus_sdwan patronus_simulation)
target_link_libraries(snapshot_fuzz PRIVATE patronus_snapshot)
target_link_libraries(redis_fuzz PRIVATE patronus_driver)
target_link_libraries(jwt_fuzz PRIVATE patronus_simulation)
target_link_libraries(cookies_fuzz PRIVATE patronus_simulation)
target_link_libraries(tape_fuzz PRIVATE patronus_simulation)
target_link_libraries(frames_fuzz PRIVATE patronus_driver)
