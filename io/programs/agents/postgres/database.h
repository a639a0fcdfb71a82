// A connection to PostgreSQL's primary. Every statement has a deadline, and every error is a Failure.
#pragma once

#include <libpq-fe.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace patronus::ctl::postgres {

struct SqlResult {
  std::vector<std::string> row;  // the first row, if any; NULL is an empty string
  uint64_t count = 0;            // of the rows that were changed or returned
};

class Database {
 public:
  // Connects to the first of the URL's hosts that accepts writes. `timeout` applies to each statement.
  Database(const std::string& url, Duration timeout);

  // Without parameters, `sql` may have several statements, which run as one transaction; the result is that
  // of the last. `timeout` applies if it is longer than the connection's. After a Failure the connection must
  // not be used again.
  SqlResult run(const std::string& sql, const std::vector<std::string>& parameters = {},
                Duration timeout = {});

  // "HOST:PORT/DATABASE", for messages.
  std::string place() const;

 private:
  using Deadline = std::chrono::steady_clock::time_point;

  // Sends what is buffered, and returns when the next result has arrived. Returns false if the connection is
  // lost.
  [[nodiscard]] bool await_result(Deadline deadline);

  std::unique_ptr<PGconn, void (*)(PGconn*)> connection_;
  Duration timeout_;
};

}  // namespace patronus::ctl::postgres
