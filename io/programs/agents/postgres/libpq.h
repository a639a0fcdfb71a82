// PostgreSQL's client library. It is loaded at its first use, so that all other commands work without it.
#pragma once

#include <libpq-fe.h>

namespace patronus::ctl::postgres {

struct Libpq {
  decltype(&PQconninfoParse) parse_options;
  decltype(&PQconninfoFree) free_options;
  decltype(&PQfreemem) free_memory;
  decltype(&PQconnectdbParams) connect;
  decltype(&PQfinish) finish;
  decltype(&PQstatus) status;
  decltype(&PQerrorMessage) error_message;
  decltype(&PQconnectionNeedsPassword) needs_password;
  decltype(&PQparameterStatus) parameter;
  decltype(&PQhost) host;
  decltype(&PQport) port;
  decltype(&PQdb) database;
  decltype(&PQsetNoticeProcessor) set_notice_processor;
  decltype(&PQsetnonblocking) set_nonblocking;
  decltype(&PQsocket) socket;
  decltype(&PQsendQuery) send_script;
  decltype(&PQsendQueryParams) send_statement;
  decltype(&PQflush) flush;
  decltype(&PQconsumeInput) consume_input;
  decltype(&PQisBusy) is_busy;
  decltype(&PQgetResult) next_result;
  decltype(&PQresultStatus) result_status;
  decltype(&PQresultErrorField) error_field;
  decltype(&PQresultErrorMessage) result_error;
  decltype(&PQcmdTuples) affected_rows;
  decltype(&PQntuples) row_count;
  decltype(&PQnfields) column_count;
  decltype(&PQgetvalue) value;
  decltype(&PQclear) clear;
};

// Throws Failure if the library isn't installed.
[[nodiscard]] const Libpq& libpq();

}  // namespace patronus::ctl::postgres
