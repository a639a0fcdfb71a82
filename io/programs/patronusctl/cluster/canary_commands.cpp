#include "io/programs/patronusctl/cluster/canary_commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "io/base/json/writer.h"
#include "io/base/percent.h"
#include "io/base/values/duration.h"
#include "io/contract/findings/canary.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using findings::CanaryCheck;
using findings::Comparison;
using Clock = std::chrono::steady_clock;
using Reports = std::map<std::string, picojson::value>;

constexpr auto kLookInterval = std::chrono::milliseconds(100);
// States are compared once in each interval, and the result is reported a moment later.
constexpr Duration kComparisonPatience = 3 * limits::kComparisonInterval;
// For this long after a start, the others may still show the report of a node's former process.
constexpr auto kFormerReportTime = std::chrono::seconds(3);
// A load balancer may send a request to the very node that fails.
constexpr int kAttemptsPastCanary = 7;

struct CanaryGiven {
  std::string node;
  unsigned weight = 0;
  std::string duration = "30s";
  bool dry_run = false;
};

HttpReply ask_past_canary(Cluster& cluster, const Question& question) {
  HttpReply reply = cluster.ask(question);
  for (int attempt = 1; attempt < kAttemptsPastCanary && reply.status >= 500; ++attempt)
    reply = cluster.ask(question);
  return reply;
}

std::string path_of_node(const std::string& id) { return "/api/v1/cluster/nodes/" + percent_encoded(id); }

HttpReply put_weight(Cluster& cluster, const std::string& id, unsigned weight) {
  Question question = get(path_of_node(id) + "/weight");
  question.method = "PUT";
  question.body = "{\"weight\":" + std::to_string(weight) + "}";
  question.is_safe_to_repeat = true;
  return ask_past_canary(cluster, question);
}

int set_node_weight(Cluster& cluster, const CanaryGiven& given) {
  const HttpReply reply = put_weight(cluster, given.node, given.weight);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line("node " + given.node + " has the weight " + std::to_string(given.weight) +
               (given.weight == 0 ? ": within seconds, HAProxy sends its clients to the other nodes"
                                  : " of 100: HAProxy shares new clients by the nodes' weights"));
  }
  return kOk;
}

// Watches the nodes for a while.
class CanaryTrial {
 public:
  CanaryTrial(Cluster& cluster, std::string canary, const picojson::value& status)
      : cluster_(cluster),
        canary_(std::move(canary)),
        began_at_(exact_number(text_of(status, "commit_index"))) {
    for (const picojson::value& node : array_of(status, "nodes")) {
      if (is_true(node, "voter") || text_of(node, "id") == canary_)
        addresses_[text_of(node, "id")] = text_of(node, "address");
    }
  }

  std::vector<CanaryCheck> run(Duration duration) {
    const Clock::time_point settles = Clock::now() + kFormerReportTime;
    const Clock::time_point end = std::max(Clock::now() + duration, settles);
    for (const auto& [id, address] : addresses_) first_[id] = look_at(id).get("report");
    CanaryCheck state = check_state();
    while (state.result != Comparison::kWorse &&
           Clock::now() < (state.result == Comparison::kGood ? end : end + kComparisonPatience)) {
      if (Clock::now() < settles) follow_new_process();
      send_requests();
      std::this_thread::sleep_for(kLookInterval);
      state = check_state();
    }
    return with_traffic(std::move(state));
  }

 private:
  picojson::value look_at(const std::string& id) {
    const HttpReply reply = ask_past_canary(cluster_, get(path_of_node(id)));
    return reply.status == 200 ? json_of(reply) : picojson::value(picojson::object());
  }

  void follow_new_process() {
    const picojson::value report = look_at(canary_).get("report");
    if (text_of(report, "process") != text_of(first_.at(canary_), "process")) first_[canary_] = report;
  }

  // So that a cluster without clients can be judged too. Behind a load balancer, the nodes may be out of
  // reach.
  void send_requests() {
    for (auto& [id, address] : addresses_) {
      if (!address.empty() &&
          cluster_.ask_node(address, get("/api/v1/state/upgrade-check?limit=1")).status == 0)
        address.clear();
    }
  }

  CanaryCheck check_state() {
    const picojson::value node = look_at(canary_);
    const picojson::value& report = node.get("report");
    if (is_true(node, "diverged")) return {"state", Comparison::kWorse, "it differs from the majority's"};
    if (text_of(node, "healthy") == "false")
      return {"state", Comparison::kWorse, "the node is down or not heard"};
    const std::optional<int64_t> compared = exact_number(text_of(report, "compared_index"));
    if (!compared || compared < began_at_)
      return {"state", Comparison::kUnknown, "it was not compared with the others' in this time"};
    return {"state", Comparison::kGood, "it equals the majority's at revision " + std::to_string(*compared)};
  }

  std::vector<CanaryCheck> with_traffic(CanaryCheck state) {
    const picojson::value last = look_at(canary_).get("report");
    const std::optional<findings::Traffic> own = findings::traffic_between(first_.at(canary_), last);
    if (!own) {
      const bool has_restarted =
          text_of(first_.at(canary_), "process") != "-" && text_of(last, "process") != "-";
      return {{"errors", has_restarted ? Comparison::kWorse : Comparison::kUnknown,
               has_restarted ? "the node has restarted" : "the node has not reported its requests"},
              std::move(state)};
    }
    std::vector<findings::Traffic> others;
    for (const auto& [id, before] : first_) {
      const auto traffic =
          id == canary_ ? std::nullopt : findings::traffic_between(before, look_at(id).get("report"));
      if (traffic) others.push_back(*traffic);
    }
    return {findings::compare_errors(*own, others), findings::compare_latency(*own, others),
            std::move(state)};
  }

  Cluster& cluster_;
  std::string canary_;
  std::optional<int64_t> began_at_;               // the commit index
  std::map<std::string, std::string> addresses_;  // by id; empty if this program doesn't reach the node
  Reports first_;
};

std::string comparison_name(Comparison result) {
  constexpr std::array<const char*, 3> kNames{"good", "unknown", "worse"};
  return kNames.at(static_cast<size_t>(result));
}

void print_checks(const Cluster& cluster, const std::string& id, const std::vector<CanaryCheck>& checks,
                  Comparison overall, bool is_taken_out) {
  if (cluster.format() == Format::kJson) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("node", id).field("result", comparison_name(overall));
    out.field("weight_set_to_0", is_taken_out).begin_array("checks");
    for (const CanaryCheck& one : checks)
      out.begin_object()
          .field("name", one.name)
          .field("result", comparison_name(one.result))
          .field("text", one.text)
          .end();
    out.finish();
    return print_line(text);
  }
  Table rows;
  for (const CanaryCheck& one : checks) rows.push_back({one.name, comparison_name(one.result), one.text});
  print_table({"CHECK", "RESULT", "WHAT WAS SEEN"}, rows);
  if (overall == Comparison::kGood) return print_line("node " + id + " is as good as the others");
  if (overall == Comparison::kUnknown)
    return print_line("node " + id +
                      " can't be judged yet; give it more clients, or check for longer with --for");
  print_line("node " + id + " is worse than the others" + (is_taken_out ? ", so its weight is 0" : "") +
             ". Give it the former program again; then: patronusctl node weight " + id + " 100");
}

int check_canary(Cluster& cluster, const CanaryGiven& given) {
  const std::optional<Duration> duration = parse_duration(given.duration);
  if (!duration) {
    print_error("--for '" + given.duration + "' is not a duration; use for example 30s or 5m");
    return kUsage;
  }
  const HttpReply found = ask_past_canary(cluster, get(path_of_node(given.node)));
  if (found.status != 200) return explain(found);
  const picojson::value status = json_of(ask_past_canary(cluster, get("/api/v1/cluster/status")));
  if (!status.contains("nodes") || !is_true(status, "healthy")) {
    print_error("the cluster has no leader, so no node can be judged; see patronusctl doctor");
    return kNoQuorum;
  }
  std::fprintf(stderr, "watching the nodes for %s, and until their states were compared\n",
               spell_duration(*duration).c_str());
  const std::vector<CanaryCheck> checks = CanaryTrial(cluster, given.node, status).run(*duration);
  const Comparison overall = std::ranges::max(checks, {}, &CanaryCheck::result).result;
  const bool takes_out = overall == Comparison::kWorse && !given.dry_run && is_true(json_of(found), "voter");
  const HttpReply weighed = takes_out ? put_weight(cluster, given.node, 0) : HttpReply();
  print_checks(cluster, given.node, checks, overall, weighed.status == 200);
  flush_output();
  if (takes_out && weighed.status != 200) (void)explain(weighed);
  return overall == Comparison::kGood ? kOk : overall == Comparison::kWorse ? kDegraded : kError;
}

}  // namespace

void add_canary_commands(CLI::App& app, const Connection& connection, Run& run) {
  auto given = std::make_shared<CanaryGiven>();
  CLI::App* verb = app.get_subcommand("node")->add_subcommand(
      "weight", "Sets a voter's share of the clients, which HAProxy follows. All nodes begin with 100.");
  verb->add_option("NODE", given->node, "its id")->required();
  verb->add_option("WEIGHT", given->weight, "0 to 100")->required()->check(CLI::Range(0, 100));
  let_do(verb, connection, run, [given](Cluster& cluster) { return set_node_weight(cluster, *given); });
  verb =
      app.get_subcommand("upgrade")->add_subcommand("check",
                                                    "Compares a node's errors, latency and state with the "
                                                    "others'. If it is worse, its weight falls to 0, and the "
                                                    "exit code is 3. Exit code 1 if too little was seen.");
  verb->add_option("NODE", given->node, "its id")->required();
  verb->add_option("--for", given->duration, "how long to watch")->capture_default_str();
  verb->add_flag("--dry-run", given->dry_run, "leaves the weight as it is");
  let_do(verb, connection, run, [given](Cluster& cluster) { return check_canary(cluster, *given); });
}

}  // namespace patronus::ctl
