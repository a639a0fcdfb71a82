# Finds the libraries of the programs. Each becomes a target lib::NAME. One message names all that are missing.
#
# Only headers and library files are searched, so a library may come from the system or from any prefix in CMAKE_PREFIX_PATH.
set(MISSING_LIBRARIES "")

# patronus_library(name [HEADER file] [LIBRARY names...] [FOLDER where-they-may-be...] [ARCHIVES names...] PACKAGE debian-package)
# A program with the property PATRONUS_STATIC links the archives instead of the shared library.
function(patronus_library NAME)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "HEADER;PACKAGE" "FOLDER;LIBRARY;ARCHIVES")
  if(ARG_HEADER)
    find_path(${NAME}_INCLUDE_DIR ${ARG_HEADER} PATH_SUFFIXES ${ARG_FOLDER})
  endif()
  if(ARG_LIBRARY)
    find_library(${NAME}_LIBRARY NAMES ${ARG_LIBRARY} PATH_SUFFIXES ${ARG_FOLDER})
  endif()
  if((ARG_HEADER AND NOT ${NAME}_INCLUDE_DIR) OR (ARG_LIBRARY AND NOT ${NAME}_LIBRARY))
    set(MISSING_LIBRARIES ${MISSING_LIBRARIES} "${NAME} (Debian: ${ARG_PACKAGE})" PARENT_SCOPE)
    return()
  endif()
  add_library(lib::${NAME} INTERFACE IMPORTED GLOBAL)
  target_include_directories(lib::${NAME} INTERFACE ${${NAME}_INCLUDE_DIR})
  if(NOT ARG_LIBRARY)
    return()
  endif()
  set(LINKED ${${NAME}_LIBRARY})
  if(PATRONUS_ARCHIVES)
    find_library(${NAME}_ARCHIVE NAMES ${ARG_ARCHIVES} HINTS ${PATRONUS_ARCHIVES}/lib REQUIRED)
    set(LINKED $<IF:$<BOOL:$<TARGET_PROPERTY:PATRONUS_STATIC>>,${${NAME}_ARCHIVE},${LINKED}>)
  endif()
  target_link_libraries(lib::${NAME} INTERFACE ${LINKED})
endfunction()

find_package(Threads REQUIRED)
find_package(OpenSSL 3.0 QUIET)
if(NOT OpenSSL_FOUND)
  list(APPEND MISSING_LIBRARIES "OpenSSL 3 (Debian: libssl-dev)")
endif()
patronus_library(libuv HEADER uv.h LIBRARY uv ARCHIVES libuv_a.a libuv.a PACKAGE libuv1-dev)
patronus_library(lmdb HEADER lmdb.h LIBRARY lmdb ARCHIVES liblmdb.a PACKAGE liblmdb-dev)
patronus_library(sqlite HEADER sqlite3.h LIBRARY sqlite3 ARCHIVES libsqlite3.a PACKAGE libsqlite3-dev)
patronus_library(argon2 HEADER argon2.h LIBRARY argon2 ARCHIVES libargon2.a PACKAGE libargon2-dev)
patronus_library(wslay HEADER wslay/wslay.h LIBRARY wslay ARCHIVES libwslay.a PACKAGE libwslay-dev)
patronus_library(nghttp2 HEADER nghttp2/nghttp2.h LIBRARY nghttp2 ARCHIVES libnghttp2.a PACKAGE libnghttp2-dev)
patronus_library(protozero HEADER protozero/pbf_reader.hpp PACKAGE libprotozero-dev)
patronus_library(curl HEADER curl/curl.h LIBRARY curl ARCHIVES libcurl.a PACKAGE libcurl4-openssl-dev)
patronus_library(expat HEADER expat.h LIBRARY expat ARCHIVES libexpat.a PACKAGE libexpat1-dev)
patronus_library(minizip HEADER minizip/unzip.h LIBRARY minizip ARCHIVES libminizip.a PACKAGE libminizip-dev)
patronus_library(zlib HEADER zlib.h LIBRARY z ARCHIVES libz.a PACKAGE zlib1g-dev)
# Each part of Abseil needs only parts that follow it.
set(ABSEIL time time_zone strings strings_internal int128 throw_delegate raw_logging_internal)
foreach(PART ${ABSEIL})
  patronus_library(absl_${PART} HEADER absl/time/time.h LIBRARY absl_${PART} ARCHIVES libabsl_${PART}.a PACKAGE libabsl-dev)
endforeach()
list(TRANSFORM ABSEIL PREPEND lib::absl_)
if(TARGET lib::absl_time)
  target_compile_options(lib::absl_time INTERFACE -Wno-cpp)  # Debian 12's Abseil includes <ciso646>, which warns
endif()
patronus_library(zstd HEADER zstd.h LIBRARY zstd ARCHIVES libzstd.a PACKAGE libzstd-dev)
patronus_library(jemalloc HEADER jemalloc/jemalloc.h LIBRARY jemalloc ARCHIVES libjemalloc_pic.a PACKAGE libjemalloc-dev)
patronus_library(prometheus-cpp HEADER prometheus/text_serializer.h LIBRARY prometheus-cpp-core
  ARCHIVES libprometheus-cpp-core.a PACKAGE prometheus-cpp-dev)
patronus_library(utf8proc HEADER utf8proc.h LIBRARY utf8proc ARCHIVES libutf8proc.a PACKAGE libutf8proc-dev)
patronus_library(qrencode HEADER qrencode.h LIBRARY qrencode ARCHIVES libqrencode.a PACKAGE libqrencode-dev)
patronus_library(lua HEADER lua.hpp FOLDER lua5.1 lua-5.1 lua51 LIBRARY lua5.1-c++ lua++5.1 lua5.1 lua-5.1 lua51 lua
  ARCHIVES liblua5.1-c++.a PACKAGE liblua5.1-0-dev)
# Most systems have these two only as Lua's loadable modules.
patronus_library(lua-cjson FOLDER lua/5.1 LIBRARY lua5.1-cjson cjson.so ARCHIVES liblua5.1-cjson.a PACKAGE lua-cjson-dev)
patronus_library(lua-bitop FOLDER lua/5.1 LIBRARY lua5.1-bitop bit.so ARCHIVES liblua5.1-bitop.a PACKAGE lua-bitop-dev)
patronus_library(picojson HEADER picojson.h PACKAGE picojson-dev)
patronus_library(cli11 HEADER CLI/CLI.hpp PACKAGE libcli11-dev)
# Only its header: patronusctl loads the library when it exports to PostgreSQL.
patronus_library(libpq HEADER libpq-fe.h FOLDER postgresql PACKAGE libpq-dev)

# Lua must be built as C++, so that its errors run our destructors. The library's name doesn't tell.
if(TARGET lib::lua AND NOT CMAKE_CROSSCOMPILING AND NOT LUA_RUNS_DESTRUCTORS)
  include(CheckCXXSourceRuns)
  unset(LUA_RUNS_DESTRUCTORS CACHE)
  block()
    set(CMAKE_REQUIRED_LIBRARIES lib::lua)
    check_cxx_source_runs([[
      #include <lua.hpp>
      static_assert(LUA_VERSION_NUM == 501);
      int status = 1;
      struct Guard { ~Guard() { status = 0; } };
      int main() {
        lua_cpcall(luaL_newstate(), [](lua_State* lua) { Guard guard; return lua_error(lua); }, nullptr);
        return status;
      }]] LUA_RUNS_DESTRUCTORS)
  endblock()
  if(NOT LUA_RUNS_DESTRUCTORS)
    list(APPEND MISSING_LIBRARIES "Lua 5.1 built as C++, which ${lua_LIBRARY} is not (Debian: liblua5.1-0-dev)")
    unset(lua_LIBRARY CACHE)
    unset(lua_INCLUDE_DIR CACHE)
  endif()
endif()

# Debian 12 and Ubuntu 24.04 have llhttp only as C sources.
find_library(llhttp_LIBRARY llhttp)
find_path(llhttp_SOURCE_DIR llhttp.c PATH_SUFFIXES share/llhttp)
find_path(llhttp_SOURCE_INCLUDE_DIR llhttp.h PATH_SUFFIXES share/include/llhttp)
if(llhttp_LIBRARY OR NOT llhttp_SOURCE_DIR OR NOT llhttp_SOURCE_INCLUDE_DIR)
  patronus_library(llhttp HEADER llhttp.h LIBRARY llhttp ARCHIVES libllhttp.a PACKAGE "libllhttp-dev or node-llhttp")
else()
  add_library(llhttp STATIC ${llhttp_SOURCE_DIR}/api.c ${llhttp_SOURCE_DIR}/http.c ${llhttp_SOURCE_DIR}/llhttp.c)
  target_include_directories(llhttp SYSTEM PUBLIC ${llhttp_SOURCE_INCLUDE_DIR})
  target_compile_definitions(llhttp PUBLIC LLHTTP_STRICT_MODE=1)
  set_target_properties(llhttp PROPERTIES UNITY_BUILD OFF)
  add_library(lib::llhttp ALIAS llhttp)
endif()

# web/embed.cmake minifies the dashboard's files and its libraries for charts, the map and the manual.
find_file(chartjs_MODULE chart.mjs PATH_SUFFIXES share/javascript/chart.js lib/node_modules/chart.js/dist)
if(NOT chartjs_MODULE)
  list(APPEND MISSING_LIBRARIES "Chart.js 3, as share/javascript/chart.js/chart.mjs (Debian: libjs-chart.js)")
endif()
find_path(d3geo_NODE_PATH d3-geo/package.json PATH_SUFFIXES share/nodejs lib/node_modules)
if(NOT d3geo_NODE_PATH)
  list(APPEND MISSING_LIBRARIES "d3-geo, as share/nodejs/d3-geo (Debian: node-d3-geo)")
endif()
find_file(marked_SCRIPT marked.umd.js PATH_SUFFIXES share/javascript/marked lib/node_modules/marked/lib)
if(NOT marked_SCRIPT)
  list(APPEND MISSING_LIBRARIES "marked 4, as share/javascript/marked/marked.umd.js (Debian: libjs-marked)")
endif()
find_program(zopfli_PROGRAM zopfli)
find_program(esbuild_PROGRAM esbuild)
if(NOT esbuild_PROGRAM)
  list(APPEND MISSING_LIBRARIES "the program esbuild (Debian: esbuild)")
endif()

if(MISSING_LIBRARIES)
  list(JOIN MISSING_LIBRARIES "\n  " LINES)
  message(FATAL_ERROR "Patronus needs these libraries with their headers:\n  ${LINES}\n"
    "Install them, or name their prefix with -DCMAKE_PREFIX_PATH=DIR. With apt, deploy/deps.sh build installs them.")
endif()
target_link_libraries(lib::curl INTERFACE OpenSSL::SSL)
