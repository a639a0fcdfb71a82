#include "io/programs/patronusctl/migration/redis/cluster_side.h"

#include <functional>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "core/base/result.h"
#include "core/base/text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/collections/long_string.h"
#include "core/state/kv/key_ops.h"
#include "io/contract/keys/keys.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

std::string too_large_text(std::string_view what, size_t bytes, size_t bytes_max) {
  return std::string(what) + " is " + std::to_string(bytes) + " bytes, but the limit is " +
         std::to_string(bytes_max);
}

// Reads the histories of the namespaces.
class HistoryFeed : public ChangeFeed {
 public:
  // Runs commands that read, at database 0.
  using Read = std::function<Replies(const Commands&)>;

  HistoryFeed(Read read, std::string application, std::optional<int64_t> only_database)
      : read_(std::move(read)), application_(std::move(application)) {
    for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
      if (only_database.value_or(database) != database) continue;
      const Reply reply = read_({{"CHANGES", std::to_string(database)}}).front();
      if (reply.text.starts_with("NOPERM")) continue;
      if (reply.is_error()) throw Stop{kError, gap_text(database, reply.text)};
      revisions_[database] = reply.at(0).number;
    }
  }

  std::vector<ChangedKey> poll() override {
    std::vector<ChangedKey> changed;
    for (bool has_more = true; std::exchange(has_more, false);) {
      Commands commands;
      for (const auto& [database, revision] : revisions_)
        commands.push_back({"CHANGES", std::to_string(database), std::to_string(revision)});
      const Replies replies = read_(commands);
      auto reply = replies.begin();
      for (auto& [database, revision] : revisions_) {
        if (reply->is_error()) throw Stop{kError, gap_text(database, reply->text)};
        revision = reply->at(0).number;
        has_more = has_more || reply->at(1).number != 0;
        for (const Reply& key : reply->at(2).items) changed.push_back({database, key.text});
        ++reply;
      }
    }
    return changed;
  }

 private:
  [[nodiscard]] std::string gap_text(int64_t database, const std::string& error) const {
    const std::string ns = redis_database(application_, database);
    if (!error.starts_with("COMPACTED")) return "cannot read changes in namespace " + ns + ": " + error;
    return "namespace " + ns +
           " was cleared or restored, or its history is too short for the write rate (increase it with "
           "patronusctl namespace set " +
           ns + " --history SIZE)";
  }

  Read read_;
  std::string application_;
  std::map<int64_t, int64_t> revisions_;  // by database: the last revision that poll() has returned
};

class ClusterSide : public Side {
 public:
  ClusterSide(Cluster& cluster, std::string application, bool is_source)
      : cluster_(cluster), application_(std::move(application)), is_source_(is_source), ns_(application_) {}

  std::string name() const override { return "namespace " + application_; }

  Result<std::vector<int64_t>> databases() override {
    std::vector<int64_t> found;
    std::vector<std::string> closed;
    std::string count;
    append_command(count, {"DBSIZE"});
    for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
      if (!select(database).ok()) continue;
      const HttpReply reply = post(count, false);
      if (reply.status == 403 && (database > 0 || !is_source_)) {
        if (closed_.insert(database).second) closed.push_back(ns_);
      } else if (replies_in(reply).front().number > 0) {
        found.push_back(database);
      }
    }
    if (!closed.empty() && is_source_)
      throw Stop{kNotAllowed, "the export could be incomplete, because you may not read these namespaces: " +
                                  join(closed) +
                                  "; to export a single database, specify it in the URL, such as /0"};
    return found;
  }

  bool can_read(int64_t database) override { return !closed_.contains(database) && select(database).ok(); }

  Result<> select(int64_t database) override {
    if (database >= limits::kRedisDatabases)
      return Error::invalid("applications are limited to databases 0 to " +
                            std::to_string(limits::kRedisDatabases - 1));
    ns_ = redis_database(application_, database);
    const std::optional<std::string> fault = namespace_fault(ns_);
    return fault ? Error::invalid(*fault) : Result<>();
  }

  Replies read(const Commands& commands) override { return exchange(commands, false); }
  Replies write(const Commands& commands) override { return exchange(commands, true); }

  std::unique_ptr<ChangeFeed> changes(std::optional<int64_t> database) override {
    const std::string ns = redis_database(application_, database.value_or(0));
    if (attempt(cluster_, to(contract::kGetNamespace, ns)).result.settings.history_bytes == 0U) {
      throw Stop{kError, "--follow requires history for namespace " + ns +
                             "; enable it with patronusctl namespace set " + ns + " --history 16MiB"};
    }
    const auto read_first_database = [this](const Commands& commands) {
      std::string selected = std::exchange(ns_, application_);
      Replies replies = read(commands);
      ns_ = std::move(selected);
      return replies;
    };
    return std::make_unique<HistoryFeed>(read_first_database, application_, database);
  }

  std::optional<std::string> refusal(std::string_view key, size_t bytes) const override {
    constexpr size_t kStringBytesMax = kBitOffsetsMax / 8;  // that SETBIT can make
    if (bytes > kStringBytesMax) return too_large_text("the value", bytes, kStringBytesMax);
    return new_key_fault(key);
  }
  int64_t ttl_ms_max() const override { return limits::kKeyTtlSecondsMax * 1'000; }
  bool has_stream_counters() const override { return true; }

 private:
  // A write is repeated only if it is known to have done nothing.
  HttpReply post(std::string body, bool writes) {
    auto request = to(writes ? contract::kWriteByCommands : contract::kReadByCommands, ns_);
    if (body.size() > limits::kRedisCommandBytesMax) request.patience = limits::kMoveTimeout;
    request.body = std::move(body);
    request.content_type = "application/x-resp";
    request.is_safe_to_repeat = !writes;
    for (int attempt = 1;; ++attempt) {
      HttpReply reply = cluster_.ask(request);
      if (reply.status == 200) has_responded_ = true;
      const bool passes =
          reply.status == 0 || reply.status == 429 || (reply.status >= 502 && reply.status <= 504);
      if (!passes || !has_responded_ || attempt == limits::kMoveAttempts) return reply;
      // A load balancer's error has no code.
      const contract::Problem problem = problem_of(reply);
      const bool did_nothing =
          reply.status == 0 ? !reply.was_sent : !problem.code.empty() && !problem.maybe_applied;
      if (writes && !did_nothing) {
        const std::string cause = reply.status == 0 ? reply.error : problem.detail;
        throw UncertainWrite{{problem.maybe_applied ? kNoQuorum : kError,
                              cause.empty() ? "HTTP status " + std::to_string(reply.status) : cause}};
      }
      std::this_thread::sleep_for(limits::kMoveRetryPause);
    }
  }

  // Parses the Redis replies in an HTTP response. Returns at least one reply.
  static Replies replies_in(const HttpReply& reply) {
    // Callers send some commands to either side, such as INFO, which the HTTP API doesn't serve.
    if (reply.status == 422 && problem_of(reply).code == "invalid_command")
      return {{Reply::Kind::kError, "ERR " + problem_of(reply).detail}};
    if (reply.status != 200) throw Stop{explain(reply), ""};
    ReplyReader reader([](std::string&) { throw Stop{kError, "incomplete response from the node"}; },
                       reply.body);
    Replies replies;
    do {
      replies.push_back(reader.next());
    } while (reader.has_bytes());
    return replies;
  }

  // Runs a single command that is larger than a Raft log entry.
  Reply run_large(std::string body, bool writes) {
    const size_t bytes = body.size();
    const auto refuse = [&](size_t bytes_max) {
      return Reply{Reply::Kind::kError, too_large_text("a value or element", bytes, bytes_max)};
    };
    if (!writes) return refuse(limits::kWideValueBytesMax);
    if (bytes > limits::kHttpLongBodyBytesMax) return refuse(limits::kRedisValueBytesMax);
    const HttpReply reply = post(std::move(body), true);
    if (reply.status == 413) return {Reply::Kind::kError, problem_of(reply).detail};
    return std::move(replies_in(reply).front());
  }

  // Sends the commands in batches. A node may run only the first commands of a batch; the rest are sent
  // again.
  Replies exchange(const Commands& commands, bool writes) {
    Replies replies;
    while (replies.size() < commands.size()) {
      std::string body;
      size_t count = 0;
      for (; count < limits::kRedisUnitsMax && replies.size() + count < commands.size(); ++count) {
        const size_t before = body.size();
        append_command(body, commands[replies.size() + count]);
        if (count == 0 || body.size() <= limits::kRedisCommandBytesMax) continue;
        body.resize(before);
        break;
      }
      if (body.size() > limits::kRedisCommandBytesMax) {
        replies.push_back(run_large(std::move(body), writes));
        continue;
      }
      for (Reply& reply : replies_in(post(std::move(body), writes))) replies.push_back(std::move(reply));
    }
    return replies;
  }

  Cluster& cluster_;
  std::string application_;
  bool is_source_;
  std::string ns_;
  std::set<int64_t> closed_;  // databases that the user may not read
  bool has_responded_ = false;
};

}  // namespace

std::unique_ptr<Side> cluster_side(Cluster& cluster, std::string application, bool is_source) {
  return std::make_unique<ClusterSide>(cluster, std::move(application), is_source);
}

}  // namespace patronus::ctl::moving
