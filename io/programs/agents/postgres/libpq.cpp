#include "io/programs/agents/postgres/libpq.h"

#include <dlfcn.h>

#include <string>

#include "io/programs/agents/postgres/failure.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl::postgres {
namespace {

[[noreturn]] void fail_to_load() {
  const std::string cause = ::dlerror();  // NOLINT(concurrency-mt-unsafe): glibc has a text for each thread
  throw Failure::lasting(
      "the PostgreSQL client library is required; on Debian, run apt-get install libpq5 (" + cause + ")",
      kError);
}

Libpq load_libpq() {
  void* library = ::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) fail_to_load();
  const auto find = [library]<typename Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (function == nullptr) fail_to_load();
  };
  Libpq pq{};
  find(pq.parse_options, "PQconninfoParse");
  find(pq.free_options, "PQconninfoFree");
  find(pq.free_memory, "PQfreemem");
  find(pq.connect, "PQconnectdbParams");
  find(pq.finish, "PQfinish");
  find(pq.status, "PQstatus");
  find(pq.error_message, "PQerrorMessage");
  find(pq.needs_password, "PQconnectionNeedsPassword");
  find(pq.parameter, "PQparameterStatus");
  find(pq.host, "PQhost");
  find(pq.port, "PQport");
  find(pq.database, "PQdb");
  find(pq.set_notice_processor, "PQsetNoticeProcessor");
  find(pq.set_nonblocking, "PQsetnonblocking");
  find(pq.socket, "PQsocket");
  find(pq.send_script, "PQsendQuery");
  find(pq.send_statement, "PQsendQueryParams");
  find(pq.flush, "PQflush");
  find(pq.consume_input, "PQconsumeInput");
  find(pq.is_busy, "PQisBusy");
  find(pq.next_result, "PQgetResult");
  find(pq.result_status, "PQresultStatus");
  find(pq.error_field, "PQresultErrorField");
  find(pq.result_error, "PQresultErrorMessage");
  find(pq.affected_rows, "PQcmdTuples");
  find(pq.row_count, "PQntuples");
  find(pq.column_count, "PQnfields");
  find(pq.value, "PQgetvalue");
  find(pq.clear, "PQclear");
  return pq;
}

}  // namespace

const Libpq& libpq() {
  static const Libpq kLoaded = load_libpq();
  return kLoaded;
}

}  // namespace patronus::ctl::postgres
