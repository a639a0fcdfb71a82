#pragma once

#include <openssl/err.h>

namespace patronus::auth {

// Removes errors that a refused input leaves in the thread's OpenSSL error queue. The TLS code reads that
// queue to find out how its own calls ended.
class QuietErrors {
 public:
  QuietErrors() { ERR_set_mark(); }
  ~QuietErrors() { ERR_pop_to_mark(); }
  QuietErrors(const QuietErrors&) = delete;
  QuietErrors& operator=(const QuietErrors&) = delete;
};

}  // namespace patronus::auth
