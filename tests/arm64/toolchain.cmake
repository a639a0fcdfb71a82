# Builds for arm64 on another machine, with the libraries that libraries.sh has unpacked.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
get_filename_component(CMAKE_SYSROOT ${CMAKE_CURRENT_LIST_DIR}/../../build-arm64/libraries ABSOLUTE)
file(GLOB GCC ${CMAKE_SYSROOT}/opt/gcc/lib/gcc/*/16.*)
foreach(LANGUAGE C CXX)
  set(CMAKE_${LANGUAGE}_COMPILER_TARGET aarch64-linux-gnu)
  set(CMAKE_${LANGUAGE}_FLAGS_INIT --gcc-install-dir=${GCC})
endforeach()
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
# The sources of llhttp, Chart.js, d3-geo and marked are the same for all processors, and come from this machine.
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE BOTH)
