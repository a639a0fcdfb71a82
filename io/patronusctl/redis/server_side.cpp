#include "io/patronusctl/redis/server_side.h"

#include <curl/curl.h>
#include <poll.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <utility>

#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

// The number that follows the first `label` in the text of INFO; 0 if there is none.
int64_t number_after(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  int64_t number = 0;
  if (at != std::string_view::npos)
    (void)std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

class ServerSide : public Side {
 public:
  ServerSide(const RedisUrl& url, const TlsFiles& tls, Duration timeout)
      : name_("Redis at " + url.address),
        timeout_ms_(static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count())) {
    connect(url, tls);
    log_in(url);
    // A hosted Redis may refuse INFO.
    const Replies info = exchange({{"INFO", "server"}, {"INFO", "cluster"}});
    major_version_ = number_after(info[0].text, "redis_version:");
    if (number_after(info[1].text, "cluster_enabled:") != 0)
      throw Stop{kError, name_ + " is a node of a Redis Cluster, which has only a part of the keys"};
  }

  std::vector<int64_t> databases() override {
    const Reply info = read_one({"INFO", "keyspace"});
    if (info.is_error())
      throw Stop{kError,
                 name_ + " doesn't list its databases; name one in the URL, such as /0: " + info.text};
    std::vector<int64_t> found;
    const std::string_view text = info.text;
    for (size_t at = text.find("\ndb"); at != std::string_view::npos; at = text.find("\ndb", at + 1))
      found.push_back(number_after(text.substr(at), "\ndb"));
    return found;
  }

  std::optional<std::string> select(int64_t database) override {
    const std::string number = std::to_string(database);
    if (database != selected_) {
      const Reply reply = read_one({"SELECT", number});
      if (reply.is_error()) return name_ + " refuses it: " + reply.text;
      selected_ = database;
    }
    const std::string info = read_one({"INFO", "keyspace"}).text;
    const size_t at = info.find("\ndb" + number + ":");
    has_expiring_fields_ =
        at != std::string::npos && number_after(info.substr(at, info.find('\r', at) - at), "subexpiry=") > 0;
    return std::nullopt;
  }

  Replies read(const Commands& commands) override { return exchange(commands); }
  Replies write(const Commands& commands) override { return exchange(commands); }
  std::optional<std::string> refusal(std::string_view, size_t) const override { return std::nullopt; }
  int64_t ttl_ms_max() const override { return INT64_MAX; }
  bool has_stream_counters() const override { return major_version_ >= 7; }
  bool has_expiring_fields() const override { return has_expiring_fields_; }

 private:
  // libcurl only connects, with TLS for "https".
  void connect(const RedisUrl& url, const TlsFiles& tls) {
    CURL* curl = curl_.get();
    if (curl == nullptr) throw Stop{kError, "libcurl can't be used"};
    curl_easy_setopt(curl, CURLOPT_URL, ((url.has_tls ? "https://" : "http://") + url.address).c_str());
    curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(curl, CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(timeout_ms_));
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, why_.data());
    if (!tls.ca.empty()) {
      curl_easy_setopt(curl, CURLOPT_CAINFO, tls.ca.c_str());
      curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
    }
    if (!tls.certificate.empty()) curl_easy_setopt(curl, CURLOPT_SSLCERT, tls.certificate.c_str());
    if (!tls.key.empty()) curl_easy_setopt(curl, CURLOPT_SSLKEY, tls.key.c_str());
    check(curl_easy_perform(curl));
    check(curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, &socket_));
  }

  void log_in(const RedisUrl& url) {
    if (!url.user.empty() || !url.password.empty()) {
      const Reply reply = read_one(url.user.empty() ? Command{"AUTH", url.password}
                                                    : Command{"AUTH", url.user, url.password});
      // The error's text may repeat the password.
      if (reply.is_error()) throw Stop{kNotAllowed, name_ + " refuses the user or password, or needs none"};
    }
    if (read_one({"PING"}).text.starts_with("NOAUTH"))
      throw Stop{kNotAllowed, name_ + " needs a password; give it in the URL, or in REDISCLI_AUTH"};
  }

  void check(CURLcode code) const {
    if (code == CURLE_OK) return;
    throw Stop{kError,
               name_ + " does not answer: " + (why_[0] != '\0' ? why_.data() : curl_easy_strerror(code))};
  }

  void await(short event) const {
    pollfd wanted{socket_, event, 0};
    const int ready = poll(&wanted, 1, timeout_ms_);
    if (ready == 0 || (ready < 0 && errno != EINTR))
      throw Stop{kError, name_ + " does not answer in time; --timeout gives it longer"};
  }

  void receive(std::string& buffer) {
    std::array<char, 16 * limits::kKiB> part{};
    size_t size = 0;
    CURLcode code = CURLE_OK;
    while ((code = curl_easy_recv(curl_.get(), part.data(), part.size(), &size)) == CURLE_AGAIN)
      await(POLLIN);
    check(code);
    if (size == 0) throw Stop{kError, name_ + " has closed the connection"};
    buffer.append(part.data(), size);
  }

  // Redis goes on reading while its replies wait.
  Replies exchange(const Commands& commands) {
    std::string bytes;
    for (const Command& command : commands) append_command(bytes, command);
    for (std::string_view rest = bytes; !rest.empty();) {
      size_t sent = 0;
      const CURLcode code = curl_easy_send(curl_.get(), rest.data(), rest.size(), &sent);
      code == CURLE_AGAIN ? await(POLLOUT) : check(code);
      rest.remove_prefix(sent);
    }
    Replies replies;
    while (replies.size() < commands.size()) replies.push_back(reader_.next());
    return replies;
  }

  std::string name_;
  int timeout_ms_;
  std::array<char, CURL_ERROR_SIZE> why_{};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl_{curl_easy_init(), curl_easy_cleanup};
  curl_socket_t socket_ = CURL_SOCKET_BAD;
  ReplyReader reader_{[this](std::string& buffer) { receive(buffer); }};
  int64_t selected_ = 0;
  int64_t major_version_ = 0;
  bool has_expiring_fields_ = false;
};

}  // namespace

std::unique_ptr<Side> server_side(const RedisUrl& url, const TlsFiles& tls, Duration timeout) {
  return std::make_unique<ServerSide>(url, tls, timeout);
}

}  // namespace patronus::ctl::moving
