# libpatronus, which users link: with -DPATRONUS_CLIENT_ONLY=ON, or as part of another project. It is a shared library that exports
# only patronus::Client, so none of its symbols can meet a program's own. Patronus's programs use the same sources (../CMakeLists.txt).
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
find_package(absl REQUIRED)
find_package(CURL 7.85 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Threads REQUIRED)
find_path(picojson_INCLUDE_DIR picojson.h REQUIRED)
find_path(utf8proc_INCLUDE_DIR utf8proc.h REQUIRED)
find_library(utf8proc_LIBRARY utf8proc REQUIRED)

file(GLOB SOURCES CONFIGURE_DEPENDS *.cpp)
foreach(NAME core/base/assert core/base/network core/base/result core/base/text core/base/types io/base/json/base64 io/base/json/fields io/base/json/json
    io/base/json/members io/base/json/utf8 io/base/json/validator io/base/json/writer io/base/link_local io/base/percent io/base/socket_address
    io/base/text io/base/time_text io/base/values/address io/base/values/url io/contract/cluster/cluster_status io/contract/codec
    io/contract/fields io/protocols/curl/client)
  list(APPEND SOURCES ${PROJECT_SOURCE_DIR}/${NAME}.cpp)
endforeach()
add_library(patronus SHARED ${SOURCES})
add_library(patronus::client ALIAS patronus)
# Until 1.0, each release has an ABI of its own.
set_target_properties(patronus PROPERTIES EXPORT_NAME client VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
  UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_compile_features(patronus INTERFACE cxx_std_20)
target_compile_options(patronus PRIVATE -fno-strict-aliasing -fno-semantic-interposition -ffunction-sections -fdata-sections -Wno-cpp)
target_include_directories(patronus PRIVATE ${PROJECT_SOURCE_DIR}
  INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_include_directories(patronus SYSTEM PRIVATE ${picojson_INCLUDE_DIR} ${utf8proc_INCLUDE_DIR})
target_link_libraries(patronus PRIVATE absl::strings absl::time CURL::libcurl OpenSSL::SSL Threads::Threads ${utf8proc_LIBRARY})
file(CONFIGURE OUTPUT exports.map CONTENT [[{ global: extern "C++" { patronus::Client::*; }; local: *; };]])
target_link_options(patronus PRIVATE LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map,--gc-sections,--no-undefined)

install(TARGETS patronus EXPORT patronus)
install(DIRECTORY include/ TYPE INCLUDE)
install(EXPORT patronus NAMESPACE patronus:: FILE patronus-config.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/patronus)
write_basic_package_version_file(patronus-config-version.cmake COMPATIBILITY SameMinorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/patronus-config-version.cmake DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/patronus)
# Relative to the file, so that `cmake --install --prefix` may choose the place.
file(RELATIVE_PATH HEADERS ${CMAKE_INSTALL_FULL_LIBDIR} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
file(CONFIGURE OUTPUT patronus.pc @ONLY CONTENT [[
libdir=${pcfiledir}/..

Name: patronus
Description: The C++ client of Patronus
Version: @PROJECT_VERSION@
Cflags: -I${libdir}/@HEADERS@
Libs: -L${libdir} -lpatronus
]])
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/patronus.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
