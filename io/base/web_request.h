// A request of a node to another server, and its answer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace patronus {

struct WebRequest {
  std::string url;
  std::vector<std::string> headers = {};  // "Name: value"
  std::string form = {};                  // with it the request is a POST
  std::string authorities = {};           // the only ones to trust, in PEM; empty: those of the system
  std::string proxy = {};                 // empty: as the environment says
  Duration patience{};
  uint64_t ticket = 0;  // returned with the answer
  // Notifications have a queue and threads of their own, and never go to a link-local address. Their answers
  // have no body, and their errors name nothing of the URL.
  bool is_notification = false;
  bool is_direct = false;  // a notification that ignores the environment's proxy
  std::string user = {};   // of a notification's login
  std::string password = {};
  // With recipients, `form` is a mail for the smtp or smtps server at `url`.
  std::string sender = {};
  std::vector<std::string> recipients = {};
};

// Redirects are not followed.
struct WebAnswer {
  uint64_t ticket = 0;
  int status = 0;  // 0: there is no answer
  std::string body = {};
  std::string location = {};
  std::string error = {};  // why there is none
};

}  // namespace patronus
