// patronusctl node recover: forces a new cluster when a majority is lost for good.
#include "io/programs/patronusctl/client/commands.h"

#include <chrono>
#include <thread>

#include "io/contract/cluster/admin.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/recovery_token.h"

namespace patronus::ctl {
namespace {

using namespace std::chrono_literals;

constexpr auto kLeadPatience = 60s;

struct RecoverGiven {
  std::string secret_file;
  std::string node;
  bool skips_unreachable = false;
};

// A node that still answers.
struct Survivor : contract::Remains {
  std::string endpoint;
  contract::Json answer;

  std::pair<Term, Index> end() const { return {last_term, last_index}; }
};

struct SurvivorList {
  BODY();
  std::vector<contract::Json> FIELD(survivors);
  NodeId FIELD(best);
};

auto with_recovery_token(auto request, const std::string& token) {
  request.without_token().headers.push_back("Authorization: Recovery " + token);
  return request;
}

// Asks a single endpoint. Prints an error if it doesn't answer. Counts it in `empty` if it has no data.
std::optional<Survivor> look_at(const Connection& connection, const std::string& endpoint,
                                auth::Crypto& crypto, int& code, size_t& empty) {
  Connection alone = connection;
  alone.endpoints = {endpoint};
  Cluster node(alone);
  const auto known = attempt(node, to(contract::kGetStatus).without_token());
  if (known.status != 200) {
    print_error(known.status == 0 ? known.error : endpoint + " did not respond like a Patronus node");
    return std::nullopt;
  }
  if (known->cluster_id.empty()) {
    print_warning(endpoint + " has an empty data directory; it will join once there is a leader");
    ++empty;
    return std::nullopt;
  }
  const auto reply = attempt(
      node, with_recovery_token(to(contract::kGetRemains), auth::recovery_token(known->cluster_id, crypto)));
  if (reply.status == 200) return Survivor{*reply, endpoint, {json_of(reply).serialize()}};
  code = explain(reply);
  return std::nullopt;
}

void print_survivors(const std::vector<Survivor>& survivors) {
  Table rows;
  for (const Survivor& one : survivors) {
    rows.push_back({one.node, one.endpoint, shown(one.last_term), shown(one.last_index),
                    shown(one.committed_index), one.voter ? "voter" : "non-voter", shown(one.silence_ms),
                    one.lost ? "lost" : "has a leader"});
  }
  print_table({"NODE", "ENDPOINT", "LAST TERM", "LAST ENTRY", "KNOWN COMMITTED", "MEMBERSHIP",
               "LAST LEADER CONTACT (MS)", "MAJORITY"},
              rows);
}

void print_json_of(const std::vector<Survivor>& survivors, const Survivor& best) {
  SurvivorList list{{}, best.node};
  for (const Survivor& one : survivors) list.survivors.push_back(one.answer);
  print_line(contract::to_json(list));
}

void print_loss(const Survivor& best) {
  const uint64_t end = best.last_index.value;
  const uint64_t committed = best.committed_index.value;
  if (best.contradicted) {
    print_line("node " + best.node + " has entries up to " + std::to_string(end) +
               " that the other nodes have lost");
    print_line(
        "data loss: everything the other nodes have written since; they keep a copy in aside-1 in their data "
        "directories");
    return;
  }
  print_line("node " + best.node + " has the most recent log: entries up to " + std::to_string(end) +
             " in term " + shown(best.last_term));
  if (committed > end) {
    print_line("data loss: at least " + std::to_string(committed - end) +
               " entries that were acknowledged to clients, and any later writes");
  } else {
    print_line(
        "possible data loss: any writes that the lost nodes acknowledged after that entry; the surviving "
        "nodes have no record of them");
  }
}

// Standard output has only JSON if that is wanted.
void tell(const Connection& connection, const std::string& line) {
  connection.printer.is_json() ? print_warning(line) : print_line(line);
}

int begin(const Connection& connection, const Survivor& best, auth::Crypto& crypto) {
  Connection alone = connection;
  alone.endpoints = {best.endpoint};
  Cluster node(alone);
  const std::string token =
      auth::founding_token(best.cluster_id, best.node, best.last_term.value, best.last_index.value, crypto);
  call(node, with_recovery_token(to(contract::kForceNewCluster), token)
                 .with({best.cluster_id, best.last_term, best.last_index}));
  const auto until = std::chrono::steady_clock::now() + kLeadPatience;
  while (std::chrono::steady_clock::now() < until) {
    const auto now = attempt(node, to(contract::kGetStatus).without_token());
    if (now->cluster_id != best.cluster_id && now->healthy) {
      tell(connection, "node " + now->leader + " is now the leader of cluster " + now->cluster_id +
                           ", recovered from cluster " + best.cluster_id);
      tell(connection, best.contradicted
                           ? "nodes with conflicting logs will move their data aside and rejoin automatically"
                           : "all other nodes, whether surviving or lost, still belong to the abandoned "
                             "cluster and will stop when they detect the new one; to rejoin them, move their "
                             "data directories aside and restart them");
      return kOk;
    }
    std::this_thread::sleep_for(200ms);
  }
  throw Stop{kError,
             "node " + best.node +
                 " was instructed to start a new cluster but has not become leader yet; check its log. Do "
                 "not recover from another node until this is resolved, or you may end up with two clusters"};
}

int recover(const Connection& connection, const RecoverGiven& given) {
  auth::OpensslCrypto crypto(read_cluster_secret(given.secret_file));
  Cluster cluster(connection);
  or_stop(cluster.usable(), "", kUsage);
  std::vector<Survivor> survivors;
  int code = kError;
  size_t empty = 0;
  for (const std::string& endpoint : cluster.endpoints()) {
    if (std::optional<Survivor> one = look_at(connection, endpoint, crypto, code, empty))
      survivors.push_back(std::move(*one));
  }
  if (survivors.empty())
    throw Stop{code, std::string(empty == 0 ? "no node responded" : "no node with data responded") +
                         "; specify each surviving node with --endpoint"};
  const auto wanted = [&](const Survivor& one) {
    return given.node.empty() ? one.voter : one.node == given.node;
  };
  const Survivor* best = nullptr;
  bool is_lost = true;
  bool is_one_cluster = true;
  for (const Survivor& one : survivors) {
    is_lost = is_lost && one.lost;
    is_one_cluster = is_one_cluster && one.cluster_id == survivors.front().cluster_id;
    if (wanted(one) && (best == nullptr || one.end() > best->end())) best = &one;
  }
  if (best == nullptr)
    throw Stop{kUsage,
               given.node.empty()
                   ? "none of these nodes is a voter; to recover from one anyway, specify it with --node"
                   : "node " + given.node + " is not among the nodes that responded"};
  if (connection.printer.is_json()) {
    print_json_of(survivors, *best);
  } else {
    print_survivors(survivors);
    print_loss(*best);
  }
  if (!is_one_cluster)
    throw Stop{
        kConflict,
        "these nodes belong to different clusters; use --endpoint to specify only nodes of the lost cluster"};
  // The others have a leader, but the operator prefers this node's log to theirs.
  const bool is_chosen = !given.node.empty() && best->contradicted;
  if (!is_lost && !is_chosen)
    throw Stop{kConflict, "the cluster may still have a quorum: a leader is active or was seen moments ago"};
  if (!connection.yes) {
    tell(connection,
         "nothing was changed; with --yes, node " + best->node +
             " starts a new cluster and all other nodes are abandoned. Make sure they are not running");
    return kOk;
  }
  if (given.node.empty() && !given.skips_unreachable &&
      survivors.size() + empty < connection.endpoints.size())
    throw Stop{kError,
               "some of the specified nodes did not respond and may have newer data; try again, skip the "
               "lost nodes (--skip-unreachable), or choose the node to recover from with --node"};
  return begin(connection, *best, crypto);
}

}  // namespace

void add_recover_command(const Verb& top) {
  auto& given = top.keep<RecoverGiven>();
  top.group("node").add(
      "recover",
      "Recover a cluster that has permanently lost a majority of its nodes. Specify every surviving node "
      "with --endpoint to see how much data each has. With --yes, start a new cluster from the most "
      "up-to-date node.",
      {recover, given},
      {{"--cluster-secret-file", given.secret_file,
        "cluster secret file created by patronusctl tls init [PATRONUS_CLUSTER_SECRET, or the local node's "
        "secret]"},
       {"--node", given.node, "start the new cluster from this node instead"},
       {"--skip-unreachable", given.skips_unreachable, "continue without the nodes that don't respond"}});
}

}  // namespace patronus::ctl
