# What several folders use: encodings, Unicode, small files, threads with a queue.
file(GLOB IO_BASE_SOURCES CONFIGURE_DEPENDS base/*.cpp)
add_library(patronus_io_base STATIC ${IO_BASE_SOURCES})
target_link_libraries(patronus_io_base PRIVATE patronus_options lib::utf8proc PUBLIC patronus_base Threads::Threads)

# HTTP/1.1 connections: takes bytes, uses no sockets.
file(GLOB HTTP_SOURCES CONFIGURE_DEPENDS http/*.cpp)
add_library(patronus_http STATIC ${HTTP_SOURCES})
target_link_libraries(patronus_http PRIVATE patronus_options lib::llhttp patronus_json PUBLIC patronus_core patronus_io_base)

# The Redis protocol: takes bytes, uses no sockets.
file(GLOB REDIS_SOURCES CONFIGURE_DEPENDS redis/protocol/*.cpp)
add_library(patronus_redis STATIC ${REDIS_SOURCES})
target_link_libraries(patronus_redis PRIVATE patronus_options PUBLIC patronus_base)

# gRPC connections and protobuf: takes bytes, uses no sockets.
file(GLOB GRPC_SOURCES CONFIGURE_DEPENDS grpc/*.cpp)
add_library(patronus_grpc STATIC ${GRPC_SOURCES})
target_link_libraries(patronus_grpc PRIVATE patronus_options lib::protozero PUBLIC lib::nghttp2 patronus_io_base)

# Runs Lua scripts: takes messages, uses no sockets or processes.
file(GLOB SCRIPTS_SOURCES CONFIGURE_DEPENDS scripts/*.cpp)
add_library(patronus_scripts STATIC ${SCRIPTS_SOURCES})
target_link_libraries(patronus_scripts PRIVATE patronus_options lib::lua-cjson lib::lua-bitop lib::lua OpenSSL::Crypto PUBLIC patronus_core)

# Strict JSON on picojson.
file(GLOB JSON_SOURCES CONFIGURE_DEPENDS json/*.cpp)
add_library(patronus_json STATIC ${JSON_SOURCES})
target_link_libraries(patronus_json PRIVATE patronus_options PUBLIC lib::picojson patronus_core)

# Authentication: tokens, cookies, limits, keys. The first library is shared with the simulator; the second has what
# only production uses: system randomness, OpenSSL, and the threads that hash passwords.
file(GLOB AUTH_SOURCES CONFIGURE_DEPENDS auth/*.cpp)
list(FILTER AUTH_SOURCES EXCLUDE REGEX "auth/(openssl_crypto|password|password_queue|password_workers)\\.cpp$")
add_library(patronus_auth STATIC ${AUTH_SOURCES})
target_link_libraries(patronus_auth PRIVATE patronus_options OpenSSL::Crypto
  PUBLIC patronus_core patronus_json patronus_http)
add_library(patronus_secrets STATIC auth/openssl_crypto.cpp auth/password.cpp auth/password_queue.cpp auth/password_workers.cpp)
target_link_libraries(patronus_secrets PRIVATE patronus_options OpenSSL::Crypto lib::argon2
  PUBLIC patronus_auth Threads::Threads)

# WebSockets after and including the handshake: takes bytes, uses no sockets.
file(GLOB WEBSOCKET_SOURCES CONFIGURE_DEPENDS websocket/*.cpp)
add_library(patronus_websocket STATIC ${WEBSOCKET_SOURCES})
target_link_libraries(patronus_websocket PRIVATE patronus_options OpenSSL::Crypto PUBLIC patronus_http lib::wslay)

# What is wrong with a cluster, and what helps.
file(GLOB FINDINGS_SOURCES CONFIGURE_DEPENDS findings/*.cpp)
add_library(patronus_findings STATIC ${FINDINGS_SOURCES})
target_link_libraries(patronus_findings PRIVATE patronus_options patronus_config PUBLIC patronus_json)

# Frames between nodes: takes bytes, uses no sockets.
add_library(patronus_peer STATIC peer/session.cpp)
target_link_libraries(patronus_peer PRIVATE patronus_options PUBLIC patronus_core)

# Probes of sites' lines: datagrams, engine, responder. No sockets.
file(GLOB SDWAN_SOURCES CONFIGURE_DEPENDS sdwan/*.cpp)
add_library(patronus_sdwan STATIC ${SDWAN_SOURCES})
target_link_libraries(patronus_sdwan PRIVATE patronus_options PUBLIC patronus_core patronus_auth patronus_json patronus_config)

# CSV as spreadsheets save it.
file(GLOB SHEETS_SOURCES CONFIGURE_DEPENDS sheets/*.cpp)
add_library(patronus_sheets STATIC ${SHEETS_SOURCES})
target_link_libraries(patronus_sheets PRIVATE patronus_options PUBLIC patronus_io_base patronus_json)

# A node's history: which measurements it has, and how they are thinned. No files.
file(GLOB HISTORY_SOURCES CONFIGURE_DEPENDS history/*.cpp)
add_library(patronus_history STATIC ${HISTORY_SOURCES})
target_link_libraries(patronus_history PRIVATE patronus_options PUBLIC patronus_core)

# Snapshot files: takes bytes, uses no files.
file(GLOB SNAPSHOT_SOURCES CONFIGURE_DEPENDS snapshot/*.cpp)
add_library(patronus_snapshot STATIC ${SNAPSHOT_SOURCES})
target_link_libraries(patronus_snapshot PRIVATE patronus_options PUBLIC patronus_core)

# TLS with OpenSSL: takes bytes, uses no sockets. Also creates and checks certificates.
file(GLOB TLS_SOURCES CONFIGURE_DEPENDS tls/*.cpp)
add_library(patronus_tls STATIC ${TLS_SOURCES})
target_link_libraries(patronus_tls PRIVATE patronus_options PUBLIC OpenSSL::SSL OpenSSL::Crypto patronus_core patronus_io_base)

# The dashboard's files, built into the program.
file(GLOB PAGES CONFIGURE_DEPENDS web/pages/*)
add_custom_command(OUTPUT embedded_pages.inc
  COMMAND ${CMAKE_COMMAND} -DPAGES=${CMAKE_CURRENT_SOURCE_DIR}/web/pages -DOUT=${CMAKE_CURRENT_BINARY_DIR}/embedded_pages.inc
    -DCHARTJS=${chartjs_MODULE} -DESBUILD=${esbuild_PROGRAM} -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed.cmake
  DEPENDS ${PAGES} ${chartjs_MODULE} web/embed.cmake VERBATIM)

# The memory allocator of programs in which a single slow step matters. Sanitizers have their own.
add_library(patronus_heap INTERFACE)
if(NOT PATRONUS_SANITIZE)
  target_sources(patronus_heap INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/heap.cpp)
  target_link_libraries(patronus_heap INTERFACE lib::jemalloc)
endif()

# What every program has: its version, and a reset of what a process inherits from its parent.
add_library(patronus_process STATIC process_state.cpp version.cpp)
target_compile_definitions(patronus_process PRIVATE PATRONUS_VERSION="${PROJECT_VERSION}")
target_link_libraries(patronus_process PRIVATE patronus_options)

# What the servers of all protocols share: callers, connections, streams, status and metrics.
file(GLOB GATEWAY_SOURCES CONFIGURE_DEPENDS clients/*.cpp gateway/*.cpp metrics/*.cpp status/*.cpp streams/*.cpp)
add_library(patronus_gateway STATIC ${GATEWAY_SOURCES})
target_link_libraries(patronus_gateway PRIVATE patronus_options lib::prometheus-cpp
  PUBLIC patronus_auth patronus_grpc patronus_sdwan patronus_websocket)

# The operations of the HTTP and etcd APIs, which are in one table, and the dashboard's files.
file(GLOB API_SOURCES CONFIGURE_DEPENDS api/*.cpp etcd/*.cpp oidc/*.cpp web/*.cpp)
add_library(patronus_api STATIC ${API_SOURCES} ${CMAKE_CURRENT_BINARY_DIR}/embedded_pages.inc)
target_include_directories(patronus_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(patronus_api PRIVATE patronus_options lib::qrencode
  PUBLIC patronus_gateway patronus_findings patronus_history patronus_offsite patronus_redis patronus_sheets patronus_snapshot)

file(GLOB REDIS_SERVER_SOURCES CONFIGURE_DEPENDS redis/*.cpp)
add_library(patronus_redis_server STATIC ${REDIS_SERVER_SOURCES})
target_link_libraries(patronus_redis_server PRIVATE patronus_options PUBLIC patronus_gateway patronus_redis)

# The driver with its servers and its links to other nodes, shared by production and the simulator.
file(GLOB DRIVER_SOURCES CONFIGURE_DEPENDS calls/*.cpp driver/*.cpp etcd/rpc/*.cpp http/server/*.cpp peer/*.cpp)
list(FILTER DRIVER_SOURCES EXCLUDE REGEX "peer/session\\.cpp$")
add_library(patronus_driver STATIC ${DRIVER_SOURCES})
target_link_libraries(patronus_driver PRIVATE patronus_options PUBLIC patronus_api patronus_peer patronus_redis_server)

file(GLOB CONFIG_SOURCES CONFIGURE_DEPENDS config/*.cpp)
add_library(patronus_config STATIC ${CONFIG_SOURCES})
target_link_libraries(patronus_config PRIVATE patronus_options PUBLIC patronus_core patronus_auth patronus_io_base)

file(GLOB STORAGE_SOURCES CONFIGURE_DEPENDS storage/*.cpp)
add_library(patronus_storage STATIC ${STORAGE_SOURCES})
target_link_libraries(patronus_storage PRIVATE patronus_options
  PUBLIC patronus_core patronus_snapshot patronus_history lib::lmdb lib::sqlite Threads::Threads patronus_io_base)

# The event loop with datagrams, name look-ups and watchdog; patronusctl uses it too.
add_library(patronus_loop STATIC uv/line_writer.cpp uv/loop.cpp uv/name_look_up.cpp uv/own_addresses.cpp uv/udp.cpp uv/watchdog.cpp)
target_link_libraries(patronus_loop PRIVATE patronus_options PUBLIC lib::libuv patronus_config patronus_sdwan)

# The settings and certificates of a node, which patronusctl checks too.
add_library(patronus_node_settings STATIC uv/certificates.cpp uv/node_settings.cpp uv/tls_node_issuer.cpp)
target_link_libraries(patronus_node_settings PRIVATE patronus_options PUBLIC patronus_loop patronus_config patronus_auth patronus_tls)

file(GLOB UV_SOURCES CONFIGURE_DEPENDS uv/*.cpp)
list(FILTER UV_SOURCES EXCLUDE REGEX
  "uv/(certificates|line_writer|loop|name_look_up|node_settings|own_addresses|tls_node_issuer|udp|watchdog)\\.cpp$")
add_library(patronus_uv STATIC ${UV_SOURCES})
target_link_libraries(patronus_uv PRIVATE patronus_options patronus_process patronus_scripts lib::curl
  PUBLIC patronus_loop patronus_node_settings patronus_secrets patronus_driver patronus_storage patronus_config patronus_tls)

# Off-site backup: the protocol between node and backup process; then the backup process and restore.
set(OFFSITE_SOURCES backup/child.cpp backup/mailbox.cpp backup/restore_at_start.cpp backup/target.cpp)
add_library(patronus_offsite STATIC ${OFFSITE_SOURCES})
target_link_libraries(patronus_offsite PRIVATE patronus_options PUBLIC patronus_core patronus_json patronus_config)
file(GLOB BACKUP_SOURCES CONFIGURE_DEPENDS backup/*.cpp)
list(FILTER BACKUP_SOURCES EXCLUDE REGEX "backup/(child|mailbox|restore_at_start|target)\\.cpp$")
add_library(patronus_backup STATIC ${BACKUP_SOURCES})
target_link_libraries(patronus_backup PRIVATE patronus_options lib::curl OpenSSL::Crypto
  PUBLIC lib::sqlite patronus_offsite patronus_config patronus_storage patronus_peer patronus_tls)

# patronusd --dev, and the list in which patronusctl finds such nodes.
file(GLOB DEV_SOURCES CONFIGURE_DEPENDS dev/*.cpp)
add_library(patronus_dev STATIC ${DEV_SOURCES})
target_link_libraries(patronus_dev PRIVATE patronus_options patronus_node_settings patronus_offsite patronus_secrets
  PUBLIC patronus_config patronus_storage)

# patronusctl without its main(), so that tests can use it.
file(GLOB CTL_SOURCES CONFIGURE_DEPENDS patronusctl/*.cpp patronusctl/base/*.cpp patronusctl/certificates/*.cpp
  patronusctl/etcd/*.cpp patronusctl/redis/*.cpp)
list(FILTER CTL_SOURCES EXCLUDE REGEX "patronusctl/main\\.cpp$")
file(GLOB CTL_POSTGRES_SOURCES CONFIGURE_DEPENDS patronusctl/postgres/*.cpp)
add_library(patronus_ctl STATIC ${CTL_SOURCES} ${CTL_POSTGRES_SOURCES})
target_link_libraries(patronus_ctl PRIVATE patronus_options patronus_process lib::curl lib::libpq ${CMAKE_DL_LIBS}
  PUBLIC lib::cli11 patronus_sheets patronus_tls patronus_json patronus_findings patronus_config patronus_secrets patronus_storage patronus_loop patronus_node_settings
  patronus_sdwan patronus_backup patronus_dev patronus_grpc)

# patronus_program(name main libraries...). With PATRONUS_ARCHIVES, the target NAME-static links the same objects to static/NAME.
function(patronus_program NAME MAIN)
  add_library(${NAME}_main OBJECT ${MAIN})
  target_link_libraries(${NAME}_main PRIVATE patronus_options lib::cli11 patronus_process ${ARGN})
  add_executable(${NAME})
  target_link_libraries(${NAME} PRIVATE ${NAME}_main)
  if(PATRONUS_ARCHIVES)
    add_executable(${NAME}-static EXCLUDE_FROM_ALL)
    target_link_libraries(${NAME}-static PRIVATE ${NAME}_main)
    set_target_properties(${NAME}-static PROPERTIES PATRONUS_STATIC ON OUTPUT_NAME ${NAME} RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/static)
  endif()
endfunction()
patronus_program(patronusd patronusd.cpp patronus_heap patronus_uv patronus_dev)
patronus_program(patronusctl patronusctl/main.cpp patronus_ctl)

patronus_header_set(driver_headers ${STANDARD_HEADERS} io/driver/driver.h io/api/body.h io/api/call.h io/json/writer.h LIBRARIES lib::picojson)
patronus_header_set(ctl_headers ${STANDARD_HEADERS} <CLI/CLI.hpp> io/patronusctl/commands.h io/patronusctl/verbs.h LIBRARIES lib::picojson lib::cli11)
patronus_precompile(standard_headers patronus_scripts patronus_io_base patronus_http patronus_redis patronus_grpc patronus_websocket patronus_json patronus_findings patronus_sheets
  patronus_auth patronus_secrets patronus_sdwan patronus_loop patronus_tls patronus_config patronus_node_settings patronus_offsite patronus_dev)
patronus_precompile(node_headers patronus_gateway patronus_redis_server patronus_history patronus_peer patronus_snapshot patronus_storage patronus_backup)
patronus_precompile(driver_headers patronus_api patronus_driver patronus_uv patronusd_main)
patronus_precompile(ctl_headers patronus_ctl patronusctl_main)
