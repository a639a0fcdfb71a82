// patronusctl backup: status of the off-site copies, and operations on them.
#include "io/programs/patronusctl/client/commands.h"

#include <chrono>
#include <thread>

#include "io/contract/backups/backups.h"
#include "io/contract/cluster/nodes.h"
#include "io/programs/patronusctl/backups/backup_local.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::ctl {
namespace {

using namespace std::chrono_literals;

constexpr auto kReportPollInterval = 300ms;
constexpr auto kVerifyPatience = 10min;

struct BackupGiven : LocalBackup {
  std::string node;  // empty: all nodes
  std::optional<std::string> database_here;
};

// In the list of states, for a node that tells none.
struct UnknownBackup {
  std::string node;
  std::string error;

  contract::Object table() { return {{"node", node}, {"error", error}}; }
};

using BackupAnswer = Answer<contract::BackupStatus>;

// The named node, or all nodes.
std::vector<contract::NodeView> nodes_of(Cluster& cluster, const std::string& only) {
  std::vector<contract::NodeView> nodes = call(cluster, to(contract::kListNodes))->nodes;
  std::erase_if(nodes, [&](const contract::NodeView& node) { return !only.empty() && node.id != only; });
  if (nodes.empty())
    throw Stop{kUsage, only.empty() ? "the cluster has no nodes" : "there is no node " + only};
  return nodes;
}

BackupAnswer backup_of(Cluster& cluster, const contract::NodeView& node) {
  return BackupAnswer(cluster.ask_about(node.id, node.address, to(contract::kGetBackupStatus)));
}

std::string fault_of(const HttpReply& reply) {
  return reply.status == 0 ? reply.error : shown(problem_of(reply).detail);
}

// Adds a row for each target of the node. False if something is wrong there.
bool add_rows(const std::string& node, const BackupAnswer& reply, Table& rows) {
  const std::string problem = reply.status == 200 ? reply->problem : fault_of(reply);
  bool is_well = reply.status == 200 && problem.empty();
  if (reply->targets.empty()) rows.push_back({node, "-", "-", "-", "-", "-", "-", shown(problem)});
  for (const contract::BackupTarget& target : reply->targets) {
    const std::string& fault = problem.empty() ? target.state_problem : problem;
    const auto& verified = target.verified;
    const std::string outcome = !verified      ? "never"
                                : verified->ok ? "ok, " + shown(verified->at)
                                               : "NOT OK: " + verified->detail;
    const bool is_behind = !target.lag_ms || *target.lag_ms > in_ms(limits::kBackupLagMax);
    is_well = is_well && fault.empty() && !is_behind && (!verified || verified->ok);
    rows.push_back({node, target.name, shown(target.generation), shown(target.position), shown(target.lag_ms),
                    shown(target.last_success), shown(target.state_revision),
                    fault.empty() ? "verified: " + outcome : fault});
  }
  return is_well;
}

int status(Cluster& cluster, const BackupGiven& given) {
  Table rows;
  bool is_well = true;
  contract::List<contract::Json> all;
  for (const contract::NodeView& node : nodes_of(cluster, given.node)) {
    const BackupAnswer reply = backup_of(cluster, node);
    if (reply.status == 401 || reply.status == 403) return explain(reply);
    is_well = add_rows(node.id, reply, rows) && is_well;
    all.items.push_back({reply.status == 200 ? json_of(reply).serialize()
                                             : contract::to_json(UnknownBackup{node.id, fault_of(reply)})});
  }
  if (cluster.format() == Format::kJson) {
    print_line(contract::to_json(all));
  } else {
    print_table({"NODE", "TARGET", "GENERATION", "POSITION", "LAG MS", "LAST SUCCESS", "STATE", ""}, rows);
  }
  return is_well ? kOk : kDegraded;
}

// Sends a request to one node and waits until its backup supervisor has completed it.
class Asking {
 public:
  enum class Task : uint8_t { kCopy, kVerify };

  Asking(Cluster& cluster, contract::NodeView node, Task task)
      : cluster_(cluster), node_(std::move(node)), copies_(task == Task::kCopy) {}

  const NodeId& node() const { return node_.id; }
  int ask() {
    const Question question = to(copies_ ? contract::kBackUpNow : contract::kVerifyBackup).repeatable();
    const Answer<contract::BackupRequest> asked(cluster_.ask_about(node_.id, node_.address, question));
    request_ = asked->request;
    return asked.status == 202 ? kOk : explain(asked);
  }
  // Call this after ask() has succeeded. For programs it prints the status that shows the result.
  int wait(std::chrono::nanoseconds patience) {
    const auto until = std::chrono::steady_clock::now() + patience;
    std::string problem;
    while (std::chrono::steady_clock::now() < until) {
      std::this_thread::sleep_for(kReportPollInterval);
      const BackupAnswer reply = backup_of(cluster_, node_);
      if (reply.status == 0 || reply.status == 503) continue;
      if (reply.status != 200) return explain(reply);
      body_ = *reply;
      if (!body_.problem.empty()) problem = ": " + body_.problem;
      if ((copies_ ? body_.now.request : body_.verify.request) < request_) continue;
      if (cluster_.format() == Format::kJson) print_line(json_of(reply).serialize());
      return kOk;
    }
    print_error("node " + node_.id + " has not done it yet" + problem);
    return kError;
  }
  const contract::BackupStatus& body() const { return body_; }

 private:
  Cluster& cluster_;
  contract::NodeView node_;
  bool copies_;
  uint64_t request_ = 0;
  contract::BackupStatus body_;
};

int back_up_now(Cluster& cluster, const BackupGiven& given) {
  int worst = kOk;
  // Send all requests first, so that the nodes work at the same time.
  std::vector<Asking> asked;
  for (const contract::NodeView& node : nodes_of(cluster, given.node)) {
    Asking asking(cluster, node, Asking::Task::kCopy);
    if (const int code = asking.ask(); code != kOk) {
      worst = code;
    } else {
      asked.push_back(std::move(asking));
    }
  }
  for (Asking& asking : asked) {
    if (const int code = asking.wait(limits::kBackupNowPatience + 5s); code != kOk) {
      worst = code;
      continue;
    }
    const contract::LastCopy& done = asking.body().now;
    const bool is_well = done.problem.empty();
    if (!is_well) worst = kError;
    if (cluster.format() != Format::kJson) {
      print_line(asking.node() + ": " +
                 (is_well ? "every target has all that was written before " + shown(done.covered)
                          : "NOT DONE: " + done.problem));
    }
  }
  return worst;
}

int verify(const Connection& connection, const BackupGiven& given) {
  if (given.database_here)
    return verify_here(connection.format,
                       {given.targets, *given.database_here, given.data_directory, given.litestream});
  Cluster cluster(connection);
  if (cluster.fault()) throw Stop{kUsage, *cluster.fault()};
  int worst = kOk;
  for (const contract::NodeView& node : nodes_of(cluster, given.node)) {
    Asking asking(cluster, node, Asking::Task::kVerify);
    int code = asking.ask();
    if (code == kOk) code = asking.wait(kVerifyPatience);
    if (code != kOk) {
      worst = code;
      continue;
    }
    for (const contract::BackupTarget& target : asking.body().targets) {
      const bool is_well = target.verified && target.verified->ok;
      if (!is_well) worst = kError;
      if (cluster.format() != Format::kJson)
        print_line(node.id + ", " + target.name + ": " + (is_well ? "ok, " : "NOT OK: ") +
                   (target.verified ? target.verified->detail : "-"));
    }
  }
  return worst;
}

}  // namespace

void add_backup_commands(const Verb& top) {
  auto& given = top.keep<BackupGiven>();
  const Verb backup = top.group("backup", "The copies off site that Litestream keeps.");
  backup.add(
      "status",
      "For each node and target: generation, position, how far behind. Exit code 3 if something is wrong.",
      {status, given}, {{"--node", given.node, "only this one"}});
  backup.add("now", "Waits until every target has all that was written by now.", {back_up_now, given},
             {{"--node", given.node, "only of this one"}});
  backup.add("verify",
             "Has each node restore its copies into a scratch place, check them, and "
             "compare them with what it has. With --db "
             "this is done here, beside one node.",
             {verify, given},
             {{"--node", given.node, "only of this one"},
              {"--db", given.database_here, "of the database at this path, here"},
              targets_option(given),
              litestream_option(given)});
  add_local_backup_commands(backup);
}

}  // namespace patronus::ctl
