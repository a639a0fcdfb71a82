// Limits for one HTTP connection, in bytes, requests and time.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/time.h"

namespace patronus::http {

struct Limits {
  size_t target_bytes_max = 8192;
  size_t header_bytes_max = 16384;  // all header lines with their line ends; the same for trailers
  size_t header_count_max = 100;
  size_t body_bytes_max = 1572864;
  size_t judged_body_bytes_max = 0;          // what the judge of a body may allow, if it is more than that
  size_t pipeline_max = 16;                  // requests whose responses aren't in the output yet
  size_t output_high_water_bytes = 1048576;  // if more output is unwritten, no new request begins
  size_t paused_input_bytes_max = 1048576;   // input kept while no request begins; more closes the connection
  // From the request's first byte (for the first request: from accepting the connection) to the end of the
  // headers.
  Duration header_timeout = std::chrono::seconds(10);
  Duration body_timeout = std::chrono::seconds(30);   // from the end of the headers to the end of the body
  Duration idle_timeout = std::chrono::seconds(75);   // between requests
  Duration write_timeout = std::chrono::seconds(30);  // with output pending and nothing written
};

}  // namespace patronus::http
