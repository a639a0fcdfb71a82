#include "io/programs/patronusctl/redis/cluster_side.h"

#include <thread>
#include <utility>

#include "core/base/result.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/key_ops.h"
#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

std::string too_large_text(std::string_view what, size_t bytes, size_t bytes_max) {
  return std::string(what) + " has " + std::to_string(bytes) + " bytes, and the limit is " +
         std::to_string(bytes_max);
}

class ClusterSide : public Side {
 public:
  ClusterSide(Cluster& cluster, std::string application)
      : cluster_(cluster), application_(std::move(application)) {}

  std::vector<int64_t> databases() override {
    std::vector<int64_t> found;
    std::string closed;
    std::string count;
    append_command(count, {"DBSIZE"});
    for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
      if (!select(database).ok()) continue;
      const HttpReply reply = post(count, false);
      if (reply.status == 403 && database > 0) {
        closed += (closed.empty() ? "" : ", ") + ns_;
      } else if (replies_in(reply).front().number > 0) {
        found.push_back(database);
      }
    }
    if (!closed.empty() && !std::exchange(has_warned_, true))
      print_warning("you may not read these namespaces, so they are left out: " + closed);
    return found;
  }

  Result<> select(int64_t database) override {
    if (database >= limits::kRedisDatabases)
      return Error::invalid("an application has the databases 0 to " +
                            std::to_string(limits::kRedisDatabases - 1));
    ns_ = redis_database(application_, database);
    const std::optional<std::string> fault = namespace_fault(ns_);
    return fault ? Error::invalid(*fault) : Result<>();
  }

  Replies read(const Commands& commands) override { return exchange(commands, false); }
  Replies write(const Commands& commands) override { return exchange(commands, true); }

  std::optional<std::string> refusal(std::string_view key, size_t bytes) const override {
    if (bytes > limits::kRedisValueBytesMax)
      return too_large_text("the value", bytes, limits::kRedisValueBytesMax);
    return new_key_fault(key);
  }
  int64_t ttl_ms_max() const override { return limits::kKeyTtlSecondsMax * 1'000; }
  bool has_stream_counters() const override { return true; }
  bool has_expiring_fields() const override { return false; }

 private:
  // A write is repeated only if it is known to have done nothing.
  HttpReply post(std::string body, bool writes) {
    auto question = to(writes ? contract::kWriteByCommands : contract::kReadByCommands, ns_);
    if (body.size() > limits::kRedisCommandBytesMax) question.patience = limits::kMovePatience;
    question.body = std::move(body);
    question.content_type = "application/x-resp";
    question.is_safe_to_repeat = !writes;
    for (int attempt = 1;; ++attempt) {
      HttpReply reply = cluster_.ask(question);
      if (reply.status == 200) has_answered_ = true;
      const bool passes =
          reply.status == 0 || reply.status == 429 || (reply.status >= 502 && reply.status <= 504);
      if (!passes || !has_answered_ || attempt == limits::kMoveAttempts) return reply;
      // A load balancer's error has no code.
      const contract::Problem problem = problem_of(reply);
      const bool did_nothing =
          reply.status == 0 ? !reply.was_sent : !problem.code.empty() && !problem.maybe_applied;
      if (writes && !did_nothing) return reply;
      std::this_thread::sleep_for(limits::kMoveRetryPause);
    }
  }

  // At least one.
  static Replies replies_in(const HttpReply& reply) {
    if (reply.status == 404) throw Stop{kError, "the node is too old for this; upgrade the cluster first"};
    if (reply.status != 200) throw Stop{explain(reply), ""};
    ReplyReader reader([](std::string&) { throw Stop{kError, "the node's answer is incomplete"}; },
                       reply.body);
    Replies replies;
    do {
      replies.push_back(reader.next());
    } while (reader.has_bytes());
    return replies;
  }

  // A single command that is larger than an entry of the log.
  Reply run_large(std::string body, bool writes) {
    const size_t bytes = body.size();
    const auto refuse = [&](size_t bytes_max, const std::string& remedy = "") {
      return Reply{Reply::Kind::kError, too_large_text("a value or element", bytes, bytes_max) + remedy};
    };
    if (!writes) return refuse(limits::kWideValueBytesMax);
    if (bytes > limits::kHttpLongBodyBytesMax) return refuse(limits::kRedisValueBytesMax);
    if (!version_) version_ = status_of(cluster_)->cluster_version;
    // The status may not tell this user the version.
    if (version_.value_or(protocol::kNewest) < protocol::kLongWrites)
      return refuse(limits::kWideValueBytesMax, " until all nodes of the cluster are upgraded");
    const HttpReply reply = post(std::move(body), true);
    if (reply.status == 413) return {Reply::Kind::kError, problem_of(reply).detail};
    return std::move(replies_in(reply).front());
  }

  // A node may run only the first commands of a request.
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
  std::string ns_;
  std::optional<uint64_t> version_;  // of the cluster
  bool has_answered_ = false;
  bool has_warned_ = false;
};

}  // namespace

std::unique_ptr<Side> cluster_side(Cluster& cluster, std::string application) {
  return std::make_unique<ClusterSide>(cluster, std::move(application));
}

}  // namespace patronus::ctl::moving
