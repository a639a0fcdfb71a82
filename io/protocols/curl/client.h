// HTTP requests, mail and plain connections, with libcurl. Calls block. Redirects are never followed.
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace patronus::curl {

struct Tls {
  std::string authorities_file = {};
  std::string authorities_pem = {};
  // Also trust the system's CA directory; the two above replace only its CA bundle.
  bool trusts_system = true;
  bool trusts_anyone = false;
  std::string pinned_key = {};  // the public key that the server must have, even with trusts_anyone
  std::string certificate_file = {};
  std::string key_file = {};
  std::function<bool(SSL_CTX*)> set_up = {};  // returns false if there is no memory
};

enum class StartTls : uint8_t { kNever, kIfOffered, kRequired };

// With recipients, the request's body is a mail, and its URL names an smtp or smtps server.
struct Mail {
  std::string sender = {};
  std::vector<std::string> recipients = {};
  StartTls start_tls = StartTls::kRequired;
};

// A timeout of zero means no limit.
struct Request {
  std::string method = {};  // empty: GET, or POST with a body
  std::string url = {};
  std::vector<std::string> headers = {};  // "Name: value"; "Name:" leaves out one that libcurl adds
  std::string user_agent = {};
  std::optional<std::string_view> body = {};
  std::FILE* upload = nullptr;  // instead of a body
  uint64_t upload_bytes = 0;
  std::string aws_signature = {};  // if set, libcurl signs the request (CURLOPT_AWS_SIGV4) with aws_user
  std::string aws_user = {};
  std::string user = {};  // for Basic authentication, or the login at a mail server
  std::string password = {};
  Mail mail = {};
  std::optional<std::string> proxy = "";  // empty: none; nullopt: that of the environment
  bool refuses_link_local = false;        // checks each address before it connects (io/base/link_local.h)
  // Called for each new socket before it connects. It returns false if the socket must not be used.
  std::function<bool(int socket)> set_up_socket = {};
  std::string server_address = {};  // an IP address to use instead of looking up the URL's host
  Tls tls = {};

  Duration timeout{};
  Duration connect_timeout{};
  Duration dial_timeout{};  // like connect_timeout, but counted from the end of the DNS lookup
  Duration silence_max{};   // idle timeout, rounded down to whole seconds
  const std::atomic<bool>* is_cancelled = nullptr;
  bool abandons_look_up = false;  // a request that ends early doesn't wait for its DNS lookup
  bool keeps_dots = false;        // send "." and ".." in the path unchanged
  bool needs_new_connection = false;

  // If the status is from 200 to streamed_status_max, this gets the body as it arrives, instead of
  // Reply::body. It returns false to end the request.
  std::function<bool(std::string_view part)> on_part = {};
  int streamed_status_max = 200;
  size_t reply_bytes_max = 0;  // the size limit of Reply::body
};

enum class Failure : uint8_t {
  kNone,
  kNoLibrary,
  kUnreachable,
  kUnverified,  // the server's certificate can't be verified
  kBroken,      // the connection has ended early
  kTimedOut,
  kBodyRefused,  // by reply_bytes_max or on_part
  kGivenUp,      // by dial_timeout or is_cancelled
  kLinkLocal,    // by refuses_link_local
  kNoStartTls,
  kLoginDenied,  // by a mail server
  kForeign,      // set by a caller: the response isn't from the kind of server that it expects
  kOther,
};

struct Reply {
  // 0 if there was no complete response; `error` then has the reason.
  int status = 0;
  std::string error = {};
  bool was_sent = false;             // without a response: the server may have received the request
  bool was_streamed = false;         // Request::on_part was called
  bool certificate_expired = false;  // the request failed because the server's certificate has expired
  std::vector<std::pair<std::string, std::string>> headers = {};  // names in lower case
  std::string body = {};
  std::string redirect_url = {};
  Failure failure = Failure::kNone;
  int head_status = 0;     // the HTTP status, even if the response is incomplete
  int system_error = 0;    // errno of a connection that has failed; may be 0
  const char* cause = "";  // the kind of error; unlike `error`, it quotes neither the URL nor the server

  // The first value of this header, or empty. `name` must be lower case.
  std::string_view header(std::string_view name) const;
};

// Initialises libcurl once, and returns whether that has worked. The first Client calls it automatically.
bool start();

// The host to which libcurl would connect, without brackets; empty if the URL is invalid.
[[nodiscard]] std::string host_of(const std::string& url);

// Keeps connections open between requests.
class Client {
 public:
  Client();

  [[nodiscard]] Reply ask(const Request& request);
  // Sends several requests at once. When `is_enough` returns true for a reply, the others are cancelled and
  // count as unanswered.
  [[nodiscard]] std::vector<Reply> ask_all(const std::vector<Request>& requests,
                                           const std::function<bool(const Reply&)>& is_enough);

  // Requests that still run at this time end without a response; later ones fail at once. Another thread may
  // call this, to cancel a request.
  void end_by(std::chrono::steady_clock::time_point time);

 private:
  bool is_over() const { return std::chrono::steady_clock::now() >= end_.load(); }

  std::unique_ptr<void, void (*)(void*)> multi_;
  std::atomic<std::chrono::steady_clock::time_point> end_ = std::chrono::steady_clock::time_point::max();
};

class Transfer;

// A connection for another protocol than HTTP/1.1, with TLS if the URL begins with "https". The request's
// connect_timeout is also the idle timeout. receive() returns kBroken if the server has closed the
// connection.
class Stream {
 public:
  explicit Stream(Request request);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  [[nodiscard]] Failure connect();
  [[nodiscard]] Failure send(std::string_view bytes);
  // Appends at least one byte.
  [[nodiscard]] Failure receive(std::string& buffer);
  // The reason for kOther.
  [[nodiscard]] std::string error() const;

 private:
  [[nodiscard]] bool await(short event) const;

  Request request_;
  std::unique_ptr<Transfer> transfer_;
  int socket_ = -1;
};

}  // namespace patronus::curl
