# The libraries of each layer (README.md), from the bottom up. A layer has several where the simulator, a fuzzer or patronusctl needs
# only a part of it.

# patronus_library(name patterns... [WITHOUT regex] [PRIVATE libraries...] [PUBLIC libraries...]) builds patronus_NAME.
function(patronus_library NAME)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" WITHOUT "PRIVATE;PUBLIC")
  list(TRANSFORM ARG_UNPARSED_ARGUMENTS APPEND .cpp)
  file(GLOB SOURCES CONFIGURE_DEPENDS ${ARG_UNPARSED_ARGUMENTS})
  if(ARG_WITHOUT)
    list(FILTER SOURCES EXCLUDE REGEX "/(${ARG_WITHOUT})\\.cpp$")
  endif()
  add_library(patronus_${NAME} STATIC ${SOURCES})
  target_link_libraries(patronus_${NAME} PRIVATE patronus_options ${ARG_PRIVATE} PUBLIC ${ARG_PUBLIC})
endfunction()

# ---- base
patronus_library(io_base base/* base/values/* WITHOUT "heap|process_state|version" PRIVATE lib::utf8proc ${ABSEIL} PUBLIC patronus_base Threads::Threads)
patronus_library(json base/json/* PRIVATE lib::utf8proc ${ABSEIL} PUBLIC lib::picojson patronus_core)

# What every program has: its version, and a reset of what a process inherits from its parent.
patronus_library(process base/process_state base/version)
target_compile_definitions(patronus_process PRIVATE PATRONUS_VERSION="${PROJECT_VERSION}")

# The memory allocator of programs in which a single slow step matters. Sanitizers have their own.
add_library(patronus_heap INTERFACE)
if(NOT PATRONUS_SANITIZE)
  target_sources(patronus_heap INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/base/heap.cpp)
  target_link_libraries(patronus_heap INTERFACE lib::jemalloc)
endif()

# ---- protocols
patronus_library(http protocols/http/* PRIVATE lib::llhttp patronus_json PUBLIC patronus_core patronus_io_base)
patronus_library(curl protocols/curl/* PRIVATE lib::curl PUBLIC OpenSSL::Crypto patronus_io_base)
patronus_library(redis protocols/resp/* PUBLIC patronus_base)
patronus_library(grpc protocols/grpc/* PRIVATE lib::protozero PUBLIC lib::nghttp2 patronus_io_base)
patronus_library(websocket protocols/websocket/* PRIVATE OpenSSL::Crypto PUBLIC patronus_http lib::wslay)
patronus_library(sheets protocols/sheets/* PUBLIC patronus_io_base patronus_json)
patronus_library(xlsx protocols/sheets/xlsx/* PRIVATE lib::expat lib::minizip lib::zlib PUBLIC patronus_sheets)
patronus_library(tls protocols/tls/* PRIVATE patronus_json PUBLIC OpenSSL::SSL OpenSSL::Crypto patronus_core patronus_io_base)

# The first is shared with the simulator. The second has what only production uses: system randomness, and threads that hash passwords.
patronus_library(auth protocols/auth/* protocols/auth/*/* protocols/oidc/* protocols/sdwan/*
  WITHOUT "openssl_crypto|password|password_queue|password_workers"
  PRIVATE OpenSSL::Crypto PUBLIC patronus_core patronus_json patronus_http)
patronus_library(secrets protocols/auth/openssl_crypto protocols/auth/passwords/password protocols/auth/passwords/password_queue
  protocols/auth/passwords/password_workers PRIVATE OpenSSL::Crypto lib::argon2 PUBLIC patronus_auth Threads::Threads)

# ---- storage
patronus_library(history storage/history/* WITHOUT "history_file|history_worker" PUBLIC patronus_core)
patronus_library(snapshot storage/snapshot/* PUBLIC patronus_core)
patronus_library(storage storage/* storage/checkpoint/* storage/database/* storage/directory/* storage/history/history_* storage/log/*
  storage/sdwan/* storage/transfer/* PUBLIC patronus_snapshot patronus_history patronus_io_base lib::lmdb lib::sqlite)
# The names of off-site targets, which nodes know too; then the objects there.
patronus_library(targets storage/archive/target PUBLIC patronus_io_base)
# The archive's format and its tasks do no I/O, so the simulator has them too.
set(ARCHIVE archive changes coverage inspection log_reader merging names replay sealing tasks time_search upkeep)
list(JOIN ARCHIVE "|" ARCHIVE_FILES)
list(TRANSFORM ARCHIVE PREPEND storage/archive/)
patronus_library(archive ${ARCHIVE} PRIVATE lib::zstd OpenSSL::Crypto PUBLIC patronus_auth patronus_snapshot patronus_targets)
patronus_library(objects storage/archive/* WITHOUT "target|${ARCHIVE_FILES}"
  PRIVATE lib::expat OpenSSL::Crypto PUBLIC patronus_archive patronus_curl patronus_storage)

# ---- contract
# With the SD-WAN's probes, which nodes and agents share too.
patronus_library(contract contract/* contract/*/* services/sdwan/probes/*
  PUBLIC patronus_auth patronus_json patronus_io_base patronus_sheets)

# ---- client
patronus_library(client client/* PRIVATE OpenSSL::SSL PUBLIC patronus_contract patronus_curl)

# ---- node
patronus_library(scripts node/scripts/* PRIVATE lib::lua-cjson lib::lua-bitop lib::lua OpenSSL::Crypto patronus_redis PUBLIC patronus_core)
# A confined process can't write a profile, so the compiler would take this code for unused and make it small rather than fast.
if(NOT PATRONUS_PROFILE STREQUAL RECORD)
  set_target_properties(patronus_scripts PROPERTIES PATRONUS_UNPROFILED ON)
endif()
patronus_library(peer node/peers/session PUBLIC patronus_core)
patronus_library(io_node node/*/* WITHOUT "scripts/[a-z_]+|peers/session"
  PRIVATE lib::prometheus-cpp PUBLIC patronus_contract patronus_grpc patronus_history patronus_peer patronus_snapshot patronus_websocket)

# ---- services
# The dashboard's files and the manual, built into the program.
set(WEB ${CMAKE_CURRENT_SOURCE_DIR}/services/web)
set(MANUAL ${PROJECT_SOURCE_DIR}/deploy/docs)
file(GLOB_RECURSE PAGES CONFIGURE_DEPENDS ${WEB}/pages/* ${MANUAL}/*.md)
add_custom_command(OUTPUT embedded_pages.inc
  COMMAND ${CMAKE_COMMAND} -DPAGES=${WEB}/pages -DOUT=${CMAKE_CURRENT_BINARY_DIR}/embedded_pages.inc
    -DMANUAL=${MANUAL} -DMARKED=${marked_SCRIPT} -DCHARTJS=${chartjs_MODULE} -DNODE_PATH=${d3geo_NODE_PATH} -DESBUILD=${esbuild_PROGRAM}
    -DZOPFLI=$<$<BOOL:${PATRONUS_ZOPFLI}>:${zopfli_PROGRAM}> -P ${WEB}/embed.cmake
  DEPENDS ${PAGES} ${chartjs_MODULE} ${marked_SCRIPT} ${d3geo_NODE_PATH}/d3-geo/package.json ${WEB}/embed.cmake VERBATIM)
add_custom_target(embedded_pages DEPENDS embedded_pages.inc)

# The services that applications call with each request, and duties of each turn of the event loop; then the other services.
set(EACH_TURN backups/duties cluster/duties cluster/status/node_status notifications/notifier sdwan/site_agent sdwan/site_plans services)
list(JOIN EACH_TURN "|" EACH_TURN_FILES)
list(TRANSFORM EACH_TURN PREPEND services/)
patronus_library(hot_services services/keys/* services/etcd/* services/etcd/rpc/* ${EACH_TURN} PUBLIC patronus_services)
# The records of services that a restore reads and changes without a node.
set(RECORDS applications/login_rules applications/rule_changes authority/stored_authority backups/archive_targets
  cluster/records/acme_options cluster/records/balancer_names cluster/records/balancer_records
  cluster/records/join_records notifications/records settings/wrapped_secrets)
list(JOIN RECORDS "|" RECORD_FILES)
list(TRANSFORM RECORDS PREPEND services/)
patronus_library(records ${RECORDS} PUBLIC patronus_contract patronus_targets)
patronus_library(services services/* services/*/* services/cluster/*/*
  WITHOUT "(etcd|keys|recovery|redis)/[a-z_]+|${EACH_TURN_FILES}|${RECORD_FILES}"
  PRIVATE lib::prometheus-cpp lib::qrencode
  PUBLIC patronus_hot_services patronus_archive patronus_io_node patronus_records patronus_offsite patronus_redis patronus_xlsx)
# The two libraries call each other.
set_target_properties(patronus_services PROPERTIES LINK_INTERFACE_MULTIPLICITY 4)
target_sources(patronus_services PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded_pages.inc)
target_include_directories(patronus_services PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
patronus_library(redis_server services/redis/* PUBLIC patronus_io_node patronus_redis)

# Off-site backup: the protocol between node and backup process; then the backup process and restore.
set(OFFSITE services/backups/offsite)
patronus_library(offsite ${OFFSITE}/mailbox ${OFFSITE}/restore_at_start
  PRIVATE patronus_storage PUBLIC patronus_contract patronus_targets)
patronus_library(backup ${OFFSITE}/* WITHOUT "mailbox|restore_at_start"
  PRIVATE OpenSSL::Crypto PUBLIC patronus_objects patronus_offsite patronus_peer patronus_tls)
# Recovery kits, and what a restore does about credentials.
patronus_library(recovery services/recovery/* PUBLIC patronus_objects patronus_records patronus_secrets)

# ---- programs
patronus_library(driver programs/driver/* PUBLIC patronus_redis_server patronus_services)

# patronusctl uses the event loop too, and checks the settings and certificates of a node.
patronus_library(loop programs/uv/line_writer programs/uv/loop programs/uv/net/name_look_up programs/uv/net/own_addresses
  programs/sdwan/udp programs/uv/watchdog PUBLIC lib::libuv patronus_contract)
patronus_library(node_settings programs/uv/certificates programs/uv/memory_limit programs/uv/node_settings
  programs/uv/tls_node_issuer programs/uv/trust_files PRIVATE patronus_storage PUBLIC patronus_loop patronus_tls)
patronus_library(uv programs/uv/* programs/uv/*/* programs/sdwan/prober
  WITHOUT "certificates|line_writer|loop|memory_limit|name_look_up|node_settings|own_addresses|tls_node_issuer|trust_files|watchdog"
  PRIVATE patronus_process patronus_scripts patronus_curl patronus_objects PUBLIC patronus_node_settings patronus_secrets patronus_driver patronus_storage)
patronus_library(dev programs/dev/*
  PRIVATE patronus_curl patronus_node_settings patronus_offsite patronus_secrets PUBLIC patronus_contract patronus_storage)

# patronusctl without its main(), so that tests can use it.
patronus_library(ctl programs/patronusctl/* programs/patronusctl/*/* programs/patronusctl/*/*/* programs/agents/*/* programs/sdwan/*/*
  WITHOUT main
  PRIVATE patronus_process patronus_curl patronus_redis lib::libpq ${CMAKE_DL_LIBS}
  PUBLIC lib::cli11 patronus_backup patronus_client patronus_dev patronus_grpc patronus_node_settings patronus_recovery patronus_sheets)

# patronus_program(name main libraries...). With PATRONUS_ARCHIVES, the target NAME-static links the same objects to static/NAME.
function(patronus_program NAME MAIN)
  add_library(${NAME}_main OBJECT ${MAIN})
  target_link_libraries(${NAME}_main PRIVATE patronus_options lib::cli11 patronus_process ${ARGN})
  add_executable(${NAME})
  target_link_libraries(${NAME} PRIVATE ${NAME}_main)
  set_target_properties(${NAME} PROPERTIES INSTALL_RPATH $ORIGIN/../lib/patronus)  # for the component runtime (deploy/CMakeLists.txt)
  if(PATRONUS_ARCHIVES)
    add_executable(${NAME}-static EXCLUDE_FROM_ALL)
    target_link_libraries(${NAME}-static PRIVATE ${NAME}_main)
    target_link_options(${NAME}-static PRIVATE -static-libstdc++)
    set_target_properties(${NAME}-static PROPERTIES PATRONUS_STATIC ON OUTPUT_NAME ${NAME} RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/static)
  endif()
endfunction()
patronus_program(patronusd programs/patronusd.cpp patronus_heap patronus_uv patronus_dev)
patronus_program(patronusctl programs/patronusctl/main.cpp patronus_ctl)

# Without core/node/node.h, so that a change there compiles few of the services again.
set(SERVICE_HEADERS ${STANDARD_HEADERS} io/node/operations/view.h io/node/operations/body.h io/node/operations/call.h io/base/json/writer.h)
patronus_header_set(service_headers ${SERVICE_HEADERS} LIBRARIES lib::picojson)
patronus_header_set(cold_service_headers ${SERVICE_HEADERS} LIBRARIES lib::picojson)
patronus_header_set(cold_ctl_headers ${STANDARD_HEADERS} <CLI/CLI.hpp> io/programs/patronusctl/client/commands.h io/programs/patronusctl/client/verbs.h LIBRARIES lib::picojson lib::cli11)

patronus_precompile(standard_headers patronus_scripts patronus_io_base patronus_http patronus_redis patronus_grpc patronus_websocket patronus_json patronus_sheets
  patronus_auth patronus_secrets patronus_loop patronus_tls patronus_curl patronus_targets patronus_xlsx)
patronus_precompile(node_headers patronus_archive patronus_contract patronus_history patronus_peer patronus_snapshot patronus_storage)
patronus_precompile(service_headers patronus_io_node patronus_hot_services patronus_redis_server patronus_driver patronus_uv)
patronus_prefer(patronus_io_base patronus_json patronus_http patronus_auth patronus_storage patronus_archive patronus_contract patronus_scripts
  patronus_peer patronus_io_node patronus_hot_services patronus_redis_server patronus_driver patronus_uv)

patronus_precompile(cold_service_headers patronus_services patronus_backup patronus_dev patronus_node_settings patronus_objects patronus_offsite
  patronus_records patronus_recovery patronusd_main)
patronus_precompile(cold_standard_headers patronus_client)
patronus_precompile(cold_ctl_headers patronus_ctl patronusctl_main)

# The commands of patronusctl are a quarter of all code, and mostly wait for nodes. For production they are compiled once, for size.
if(PATRONUS_PROFILE AND PATRONUS_PCH)
  foreach(TARGET cold_ctl_headers patronus_ctl patronusctl_main)
    set_target_properties(${TARGET} PROPERTIES PATRONUS_UNPROFILED ON)
    target_compile_options(${TARGET} PRIVATE -Os -fno-lto)
  endforeach()
endif()
