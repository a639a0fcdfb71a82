#include "io/programs/patronusctl/migration/redis/server_side.h"

#include <chrono>
#include <thread>
#include <utility>

#include "core/base/result.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/migration/redis/info_text.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

// A connection that never reconnects, so a restart of the server always ends the command.
class ServerConnection {
 public:
  ServerConnection(const RawConnection::Options& options, const RedisUrl& url) : connection_(options) {
    if (!url.user.empty() || !url.password.empty()) {
      const Reply reply =
          run(url.user.empty() ? Command{"AUTH", url.password} : Command{"AUTH", url.user, url.password});
      // The error's text may repeat the password.
      if (reply.is_error())
        throw Stop{kNotAllowed,
                   options.name + " rejected the username or password, or does not require authentication"};
    }
    if (run({"PING"}).text.starts_with("NOAUTH"))
      throw Stop{kNotAllowed, options.name + " requires a password; set it in the URL or in REDISCLI_AUTH"};
  }
  ServerConnection(const ServerConnection&) = delete;
  ServerConnection& operator=(const ServerConnection&) = delete;
  ~ServerConnection() = default;

  // Pipelines the commands. This can't deadlock, because Redis keeps reading while its replies are buffered.
  Replies exchange(const Commands& commands) {
    std::string bytes;
    for (const Command& command : commands) append_command(bytes, command);
    connection_.send(bytes);
    Replies replies;
    while (replies.size() < commands.size()) replies.push_back(next());
    return replies;
  }
  Reply run(const Command& command) { return std::move(exchange({command}).front()); }
  Reply next() { return reader_.next(); }

 private:
  RawConnection connection_;
  ReplyReader reader_{[this](std::string& buffer) { connection_.receive(buffer); }};
};

// Uses client tracking. Unlike keyspace notifications, it needs no change of the server's settings, ends with
// its connection, and reports FLUSHALL.
class TrackingFeed : public ChangeFeed {
 public:
  TrackingFeed(Side& side, const RawConnection::Options& options, const RedisUrl& url)
      : side_(side), subscriber_(options, url) {
    const std::string id = std::to_string(subscriber_.run({"CLIENT", "ID"}).number);
    // In one request, so that no invalidation is sent before the subscription.
    for (const Reply& reply : subscriber_.exchange(
             {{"CLIENT", "TRACKING", "ON", "REDIRECT", id, "BCAST"}, {"SUBSCRIBE", kChannel}})) {
      if (!reply.is_error()) continue;
      throw Stop{reply.text.starts_with("NOPERM") ? kNotAllowed : kError,
                 "--follow requires CLIENT TRACKING (Redis 6 or later) and the channel " +
                     std::string(kChannel) + ", but " + side_.name() + " returned: " + reply.text};
    }
    swaps_ = check_server();
  }

  std::vector<ChangedKey> poll() override {
    // Redis sends invalidations at the end of a turn of its event loop. This round trip ends the turn, so the
    // reply to PING follows the invalidations of all earlier writes.
    const int64_t swaps = check_server();
    if (swaps > std::exchange(swaps_, swaps)) throw Stop{kError, "databases were swapped in " + side_.name()};
    std::vector<ChangedKey> changed;
    for (Reply reply = subscriber_.run({"PING"}); reply.at(0).text != "pong"; reply = subscriber_.next()) {
      if (reply.at(0).text != "message")
        throw Stop{kError, side_.name() + " sent an unexpected reply to PING: " + reply.text};
      if (reply.at(2).is_null()) throw Stop{kError, side_.name() + " was flushed"};
      for (const Reply& key : reply.at(2).items) changed.push_back({std::nullopt, key.text});
    }
    return changed;
  }

 private:
  static constexpr const char* kChannel = "__redis__:invalidate";

  // Returns how often SWAPDB was called, which sends no invalidation.
  int64_t check_server() {
    const Replies info = side_.read({{"INFO", "replication"}, {"INFO", "commandstats"}});
    for (const Reply& reply : info) {
      if (reply.is_error())
        throw Stop{kNotAllowed, "--follow requires INFO, but " + side_.name() + " returned: " + reply.text};
    }
    if (info_line(info[0].text, "role:") == "slave")
      throw Stop{kError,
                 side_.name() + " is a replica; --follow requires the primary, which receives all writes"};
    return number_after(info[1].text, "cmdstat_swapdb:calls=");
  }

  Side& side_;
  ServerConnection subscriber_;
  int64_t swaps_ = 0;
};

class ServerSide : public Side {
 public:
  ServerSide(const RedisUrl& url, const TlsFiles& tls, Duration timeout)
      : url_(url),
        options_{"Redis at " + url.address, url.address, url.has_tls, tls, timeout},
        connection_(options_, url) {
    // A hosted Redis may refuse INFO.
    const Replies info = connection_.exchange({{"INFO", "server"}, {"INFO", "cluster"}});
    major_version_ = number_after(info[0].text, "redis_version:");
    if (number_after(info[1].text, "cluster_enabled:") != 0)
      throw Stop{kError, options_.name + " is a Redis Cluster node and holds only a subset of the keys"};
  }

  std::string name() const override { return options_.name; }

  // A replica reports a silently broken link as up for a minute. But a primary sends a PING through the link
  // every ten seconds, which advances the offset.
  Result<> await_current() override {
    const std::optional<int64_t> first = TRY(replica_offset());
    if (!first) return {};
    print_error(name() + " is a replica; waiting until it hears from its primary");
    const auto until = std::chrono::steady_clock::now() + options_.timeout;
    while (std::chrono::steady_clock::now() < until) {
      std::this_thread::sleep_for(limits::kMoveReplicaPoll);
      const std::optional<int64_t> offset = TRY(replica_offset());
      if (offset != first) return {};
    }
    return outdated("has not heard from its primary within --timeout");
  }

  Result<> check_current() override {
    TRY(replica_offset());
    return {};
  }

  Result<> check_writable() override {
    if (info_line(read_one({"INFO", "replication"}).text, "role:") != "slave") return {};
    return Error::failed(name() + " is a replica; export to its primary");
  }

  Result<std::vector<int64_t>> databases() override {
    const Reply info = read_one({"INFO", "keyspace"});
    if (info.is_error())
      return Error::invalid(name() +
                            " did not list its databases; specify one in the URL, such as /0: " + info.text);
    std::vector<int64_t> found;
    for (const std::string& line : info_lines(info.text, "db")) found.push_back(number_after(line, ""));
    return found;
  }

  bool can_read(int64_t database) override { return select(database).ok(); }

  Result<> select(int64_t database) override {
    if (database == selected_) return {};
    const Reply reply = read_one({"SELECT", std::to_string(database)});
    if (reply.is_error()) return Error::invalid(name() + " rejected SELECT: " + reply.text);
    selected_ = database;
    return {};
  }

  Replies read(const Commands& commands) override { return connection_.exchange(commands); }
  Replies write(const Commands& commands) override { return connection_.exchange(commands); }
  std::unique_ptr<ChangeFeed> changes(std::optional<int64_t>) override {
    return std::make_unique<TrackingFeed>(*this, options_, url_);
  }
  std::optional<std::string> refusal(std::string_view, size_t) const override { return std::nullopt; }
  int64_t ttl_ms_max() const override { return INT64_MAX; }
  bool has_stream_counters() const override { return major_version_ >= 7; }

 private:
  [[nodiscard]] Error outdated(const std::string& cause) const {
    return Error::failed(name() + " is a replica that " + cause +
                         ", so its keys may be outdated; copy from the primary, or if the primary is lost, "
                         "promote the replica with REPLICAOF NO ONE");
  }

  // nullopt for a primary. Fails if the server is loading its data, or if its link is down.
  Result<std::optional<int64_t>> replica_offset() {
    const Replies replies = read({{"INFO", "replication"}, {"INFO", "persistence"}});
    if (info_line(replies[1].text, "loading:") == "1")
      return Error::failed(name() + " is still loading its data; try again when it replies to PING");
    const std::string& info = replies[0].text;
    // A hosted Redis may refuse INFO. HELLO needs no permission, but doesn't show the link.
    const std::string role =
        replies[0].is_error() ? read_one({"HELLO", "2"}).field("role").text : info_line(info, "role:");
    if (role == "master") return std::optional<int64_t>();
    if (role != "slave")
      return Error::failed("cannot confirm that " + name() +
                           " is up to date; copy from a primary, as a user who may run INFO");
    if (info_line(info, "master_link_status:") != "up") return outdated("is disconnected from its primary");
    return std::optional(number_after(info, "slave_repl_offset:"));
  }

  RedisUrl url_;
  RawConnection::Options options_;
  ServerConnection connection_;
  int64_t selected_ = 0;
  int64_t major_version_ = 0;
};

}  // namespace

std::unique_ptr<Side> server_side(const RedisUrl& url, const TlsFiles& tls, Duration timeout) {
  return std::make_unique<ServerSide>(url, tls, timeout);
}

}  // namespace patronus::ctl::moving
