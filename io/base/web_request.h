// An HTTP request or a mail that a node sends to another server, and the response.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace patronus {

struct WebRequest {
  std::string url;
  std::vector<std::string> headers = {};  // "Name: value"
  std::string form = {};                  // the body; if not empty, the request is a POST
  std::string authorities = {};           // the only CAs to trust, in PEM; empty: the system's CAs
  std::string proxy = {};                 // empty: use the environment's proxy settings
  Duration patience{};
  uint64_t ticket = 0;  // identifies the request; copied to WebAnswer::ticket
  // Notifications have their own queue and threads, and never go to a link-local address. Their responses
  // have no body, and their error messages reveal no part of the URL.
  bool is_notification = false;
  bool is_direct = false;  // a notification that ignores the environment's proxy
  std::string user = {};   // for authenticating a notification
  std::string password = {};
  // With recipients, `form` is a mail for the smtp or smtps server at `url`.
  std::string sender = {};
  std::vector<std::string> recipients = {};
};

// Redirects are not followed.
struct WebAnswer {
  uint64_t ticket = 0;
  int status = 0;  // 0: no response arrived
  std::string body = {};
  std::string location = {};
  std::string error = {};  // why no response arrived
};

}  // namespace patronus
