#include "io/programs/agents/postgres/database.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string_view>

#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/libpq.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl::postgres {
namespace {

// libpq writes a line for each host, and indents its advice.
std::string on_one_line(std::string_view message) {
  std::string line;
  while (!message.empty()) {
    const std::string_view part = message.substr(0, message.find('\n'));
    message.remove_prefix(std::min(part.size() + 1, message.size()));
    if (!part.empty() && part.front() != '\t') line.append(line.empty() ? "" : "; ").append(part);
  }
  return line;
}

PGconn* connect_to_primary(const std::string& url) {
  // Settings in the URL override the keywords before "dbname".
  const std::array<const char*, 6> names{"connect_timeout",           "target_session_attrs",
                                         "fallback_application_name", "dbname",
                                         "client_encoding",           nullptr};
  const std::array<const char*, 6> values{"5", "read-write", "patronusctl", url.c_str(), "UTF8", nullptr};
  return libpq().connect(names.data(), values.data(), 1);
}

Failure failure_to_connect(const PGconn* connection) {
  const std::string message = on_one_line(libpq().error_message(connection));
  if (libpq().needs_password(connection) != 0) {
    return Failure::lasting(
        "PostgreSQL requires a password; set PGPASSWORD, or put it in ~/.pgpass or the URL", kNotAllowed);
  }
  // Connection errors have no SQLSTATE, so match the English message. In another locale, this error counts as
  // temporary.
  if (message.contains("authentication failed"))
    return Failure::lasting("PostgreSQL rejected the login: " + message, kNotAllowed);
  return Failure::passing("can't connect to PostgreSQL: " + message);
}

Failure failure_of_statement(const PGresult* result, const std::string& location) {
  const Libpq& pq = libpq();
  const char* code = pq.error_field(result, PG_DIAG_SQLSTATE);
  const char* text = pq.error_field(result, PG_DIAG_MESSAGE_PRIMARY);
  const std::string message =
      "PostgreSQL at " + location + ": " + (text != nullptr ? text : on_one_line(pq.result_error(result)));
  const std::string_view state = code != nullptr ? code : "";
  if (state == "42501") {  // insufficient_privilege
    return Failure::lasting(
        message + "; the user must own the schema and its tables, or be allowed to create them", kNotAllowed);
  }
  if (state == "55P03")  // lock_not_available
    return Failure::passing(message + "; another session holds a lock on an exported table or row");
  if (state == "42P01" || state == "42703")  // undefined_table, undefined_column
    return Failure::passing(message + "; run DROP SCHEMA … CASCADE to have the export recreate all tables");
  return Failure::passing(message);
}

SqlResult content_of(PGresult* result) {
  const Libpq& pq = libpq();
  SqlResult content;
  content.count = std::strtoull(pq.affected_rows(result), nullptr, 10);
  for (int column = 0; pq.row_count(result) > 0 && column < pq.column_count(result); ++column)
    content.row.emplace_back(pq.value(result, 0, column));
  return content;
}

}  // namespace

Database::Database(const std::string& url, Duration timeout)
    : connection_(connect_to_primary(url), libpq().finish), timeout_(timeout) {
  const Libpq& pq = libpq();
  if (pq.status(connection_.get()) != CONNECTION_OK || pq.set_nonblocking(connection_.get(), 1) != 0)
    throw failure_to_connect(connection_.get());
  pq.set_notice_processor(connection_.get(), [](void*, const char*) {}, nullptr);
  const char* reported = pq.parameter(connection_.get(), "server_encoding");
  const std::string encoding = reported != nullptr ? reported : "UTF8";
  if (encoding != "UTF8" && encoding != "SQL_ASCII") {
    throw Failure::lasting("database " + place() + " uses encoding " + encoding +
                               ", which can't represent all names; use a UTF8 database",
                           kError);
  }
}

std::string Database::place() const {
  const Libpq& pq = libpq();
  return std::string(pq.host(connection_.get())) + ":" + pq.port(connection_.get()) + "/" +
         pq.database(connection_.get());
}

SqlResult Database::run(const std::string& sql, const std::vector<std::string>& parameters,
                        Duration timeout) {
  const Libpq& pq = libpq();
  PGconn* connection = connection_.get();
  const Deadline deadline = std::chrono::steady_clock::now() + std::max(timeout_, timeout);
  std::vector<const char*> values;
  values.reserve(parameters.size());
  for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
  const int is_sent = values.empty()
                          ? pq.send_script(connection, sql.c_str())
                          : pq.send_statement(connection, sql.c_str(), static_cast<int>(values.size()),
                                              nullptr, values.data(), nullptr, nullptr, 0);
  SqlResult last;
  while (is_sent == 1 && await_result(deadline)) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> result(pq.next_result(connection), pq.clear);
    if (!result) return last;
    const ExecStatusType status = pq.result_status(result.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK)
      throw failure_of_statement(result.get(), place());
    last = content_of(result.get());
  }
  throw Failure::passing("lost the connection to PostgreSQL at " + place() + ": " +
                         on_one_line(pq.error_message(connection)));
}

bool Database::await_result(Deadline deadline) {
  const Libpq& pq = libpq();
  PGconn* connection = connection_.get();
  while (true) {
    const int unsent = pq.flush(connection);
    if (unsent < 0) return false;
    if (unsent == 0 && pq.is_busy(connection) == 0) return true;
    if (pq.status(connection) != CONNECTION_OK) return false;
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd socket{pq.socket(connection), static_cast<short>(unsent == 0 ? POLLIN : POLLIN | POLLOUT), 0};
    if (::poll(&socket, 1, static_cast<int>(std::max<int64_t>(left.count(), 0))) == 0)
      throw Failure::passing("timed out waiting for PostgreSQL at " + place() + " (see --timeout)");
    if (pq.consume_input(connection) == 0) return false;
  }
}

}  // namespace patronus::ctl::postgres
