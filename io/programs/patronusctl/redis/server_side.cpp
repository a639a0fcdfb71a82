#include "io/programs/patronusctl/redis/server_side.h"

#include <charconv>
#include <utility>

#include "core/base/result.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/redis/limits.h"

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
      : name_("Redis at " + url.address), connection_({name_, url.address, url.has_tls, tls, timeout}) {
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

  Result<> select(int64_t database) override {
    const std::string number = std::to_string(database);
    if (database != selected_) {
      const Reply reply = read_one({"SELECT", number});
      if (reply.is_error()) return Error::invalid(name_ + " refuses it: " + reply.text);
      selected_ = database;
    }
    const std::string info = read_one({"INFO", "keyspace"}).text;
    const size_t at = info.find("\ndb" + number + ":");
    has_expiring_fields_ =
        at != std::string::npos && number_after(info.substr(at, info.find('\r', at) - at), "subexpiry=") > 0;
    return {};
  }

  Replies read(const Commands& commands) override { return exchange(commands); }
  Replies write(const Commands& commands) override { return exchange(commands); }
  std::optional<std::string> refusal(std::string_view, size_t) const override { return std::nullopt; }
  int64_t ttl_ms_max() const override { return INT64_MAX; }
  bool has_stream_counters() const override { return major_version_ >= 7; }
  bool has_expiring_fields() const override { return has_expiring_fields_; }

 private:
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

  // Redis goes on reading while its replies wait.
  Replies exchange(const Commands& commands) {
    std::string bytes;
    for (const Command& command : commands) append_command(bytes, command);
    connection_.send(bytes);
    Replies replies;
    while (replies.size() < commands.size()) replies.push_back(reader_.next());
    return replies;
  }

  std::string name_;
  RawConnection connection_;
  ReplyReader reader_{[this](std::string& buffer) { connection_.receive(buffer); }};
  int64_t selected_ = 0;
  int64_t major_version_ = 0;
  bool has_expiring_fields_ = false;
};

}  // namespace

std::unique_ptr<Side> server_side(const RedisUrl& url, const TlsFiles& tls, Duration timeout) {
  return std::make_unique<ServerSide>(url, tls, timeout);
}

}  // namespace patronus::ctl::moving
