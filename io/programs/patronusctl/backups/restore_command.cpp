#include "io/programs/patronusctl/backups/restore_command.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <thread>
#include <utility>

#include "io/base/json/writer.h"
#include "io/contract/backups/snapshots.h"
#include "io/contract/cluster/nodes.h"
#include "io/programs/patronusctl/base/counted.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/storage/directory/restore.h"
#include "io/storage/file.h"
#include "io/storage/snapshot/limits.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::ctl {
namespace {

using namespace std::chrono_literals;

constexpr auto kPollInterval = 300ms;
constexpr auto kSilencePatience = 30s;
constexpr int kPartTriesMax = 40;

class Restoring {
 public:
  Restoring(Cluster& cluster, const RestoreIntoCluster& given) : cluster_(cluster), given_(given) {}

  int run() {
    check_selection();
    const protocol::Version version = require_supported_version(cluster_);
    id_ = given_.file.empty() ? given_.snapshot_id : read_file(version);
    print_stake(cluster_, "before");
    // The first node that answers is used for everything, since the snapshot is uploaded there.
    node_ = given_.node;
    if (node_.empty()) node_ = call(cluster_, to(contract::kListSnapshots)).header("x-patronus-node");
    address_ = call(cluster_, to(contract::kGetNode, node_))->address;
    const Answer<contract::List<contract::KeptSnapshot>> kept(successful(ask(to(contract::kListSnapshots))));
    const bool is_there =
        given_.file.empty() || std::ranges::count(kept->items, id_, &contract::KeptSnapshot::id) > 0;
    // Only a node can tell what a selection means, and whether it is allowed.
    if (given_.dry_run && !is_there && !given_.selection.is_given()) {
      tell_without_node();
      return kOk;
    }
    if (!is_there) bring();
    look_ahead();
    if (given_.dry_run) return kOk;
    if (!given_.yes && ::isatty(STDIN_FILENO) == 0)
      throw Stop{kUsage, "cannot prompt for confirmation without a terminal; add --yes to restore"};
    if (!given_.yes && !person_agrees("restore")) return kUsage;
    const HttpReply begun = ask(post(false));
    if (begun.status != 202) return explain(begun);
    return wait();
  }

 private:
  HttpReply ask(const Question& question) { return cluster_.ask_about(node_, address_, question); }
  bool for_people() const { return cluster_.format() != Format::kJson; }

  // Before a large file is read and uploaded.
  void check_selection() {
    const SelectionGiven& selection = given_.selection;
    if (selection.as && !selection.app && selection.namespaces.size() != 1)
      throw Stop{kUsage, "--as requires exactly one --namespace, or --app"};
  }

  // Returns the snapshot's id.
  std::string read_file(protocol::Version cluster_version) {
    const SnapshotSummary summary = or_stop(check_snapshot(given_.file));
    content_.snapshot = summary.snapshot;
    if (!given_.selection.is_given()) content_ = or_stop(restorable_content(given_.file, {cluster_version}));
    return snapshot_id(content_.snapshot);
  }

  Question post(bool dry_run) const {
    contract::RestoreRequest request{id_, given_.keep_sessions, dry_run, given_.other_cluster};
    if (!given_.selection.namespaces.empty()) request.namespaces = given_.selection.namespaces;
    request.app = given_.selection.app;
    request.as = given_.selection.as;
    Question question = to(contract::kBeginRestore).with(request);
    if (!request.dry_run) question.response = &contract::table_of<contract::RestoreStatus>();
    question.is_safe_to_repeat = dry_run;
    question.patience = kSnapshotAnswer;
    return question;
  }

  // The node knows more than the file: which leases live.
  void tell_left_out(const contract::RestoreStatus& answer = {}) const {
    if (!answer.left_out_text.empty()) return print_line(answer.left_out_text);
    if (content_.left_out.all() > 0) print_line(content_.left_out.text());
    if (content_.leased > 0 && !answer.keys_left_out)
      print_line(
          "leased keys are restored only if their lease is still active; leased keys in the snapshot: " +
          std::to_string(content_.leased));
  }

  void tell_without_node() const {
    if (!for_people()) {
      std::string text;
      json::Writer out(text);
      out.begin_object().field("id", id_).field("dry_run", true).field("cluster_id", content_.cluster.hex());
      out.field("revision", content_.snapshot.index.value).field("keys", content_.keys);
      out.field("sites", content_.sites).field("policies", content_.policies);
      out.field("keys_left_out", content_.left_out.all()).finish();
      return print_line(text);
    }
    print_line("would upload snapshot " + id_ + " to node " + node_ + " and restore " +
               counted(content_.keys, "key") + " from revision " +
               std::to_string(content_.snapshot.index.value) + " (sites: " + std::to_string(content_.sites) +
               ", policies: " + std::to_string(content_.policies) +
               "); all other keys, sites and policies would be deleted");
    print_line(given_.keep_sessions ? "sessions would be kept"
                                    : "all sessions except yours would be revoked");
    tell_left_out();
  }

  // Uploads the file in parts. The node says which offset it needs next, since it may have a part already.
  void bring() {
    const File file = or_stop(File::open(given_.file, O_RDONLY));
    const uint64_t all = content_.snapshot.bytes;
    uint64_t at = 0;
    int tries = 0;
    while (true) {
      std::string part(std::min<uint64_t>(limits::kSnapshotPartBytes, all - std::min(at, all)), '\0');
      const ssize_t n = ::pread(file.fd(), part.data(), part.size(), static_cast<off_t>(at));
      if (n <= 0)
        throw Stop{kError, n < 0 ? file_error("read", given_.file).message
                                 : given_.file + " changed while it was being read"};
      part.resize(static_cast<size_t>(n));
      Question question = to(contract::kUploadSnapshot, id_).query("offset", std::to_string(at)).repeatable();
      question.content_type = "application/octet-stream";
      question.body = std::move(part);
      const HttpReply reply = ask(question);
      if (reply.status == 201) return;
      const std::string wanted(reply.header("x-patronus-snapshot-offset"));
      const bool is_told = (reply.status == 202 || reply.status == 409) && !wanted.empty();
      const bool may_try_again = reply.status == 0 || reply.status == 503;
      if (!is_told && (!may_try_again || ++tries == kPartTriesMax)) throw Stop{explain(reply)};
      if (is_told) {
        const uint64_t next = std::strtoull(wanted.c_str(), nullptr, 10);
        if (next > at) tries = 0;
        if (next <= at && ++tries == kPartTriesMax) throw Stop{explain(reply)};
        at = next;
      } else {
        std::this_thread::sleep_for(500ms);
      }
      tell("uploaded " + std::to_string(at) + " of " + std::to_string(all) + " bytes to node " + node_);
    }
  }

  // Shows what the restore would change.
  void look_ahead() {
    const HttpReply reply = ask(post(true));
    if (reply.status != 200) throw Stop{explain(reply)};
    const auto body = contract::from_json<contract::RestorePlan>(reply.body);
    if (body.returning_sites > 0) {
      print_warning("deleted sites will be restored, and their probe keys will be valid again: " +
                    shown(body.returning_site_names) +
                    (body.returning_sites > body.returning_site_names.size() ? " and others" : "") +
                    "; to replace a key, update its site with the next key_generation");
    }
    if (!for_people()) {
      if (given_.dry_run) print_line(reply.body);
      return;
    }
    print_line("snapshot " + id_ + " of cluster " + body.cluster_id + ", taken at " + shown(body.taken_at) +
               (body.same_cluster ? "" : " (from a different cluster)"));
    body.namespaces ? tell_selection(body) : tell_everything(body);
    // A status has the same fields for this.
    tell_left_out(contract::from_json<contract::RestoreStatus>(reply.body));
  }

  void tell_selection(const contract::RestorePlan& body) const {
    print_line((given_.dry_run ? "would" : "will") +
               std::string(" replace the keys in these namespaces with those from revision ") +
               shown(body.revision) + ", atomically on every node, discarding their current contents");
    Table rows;
    bool has_copy = false;
    for (const contract::ReplacedNamespace& one : *body.namespaces) {
      if (one.keys + one.keys_now > 0) rows.push_back({one.as, shown(one.keys_now), one.ns, shown(one.keys)});
      has_copy = has_copy || one.as != one.ns;
    }
    print_table({"NAMESPACE", "CURRENT KEYS", "FROM", "RESTORED KEYS"}, rows);
    if (const size_t empty = body.namespaces->size() - rows.size(); empty > 0)
      print_line("the application has " + counted(empty, "other empty namespace") +
                 ", which will remain empty");
    print_line(has_copy ? "a copy without settings inherits the settings and grants of its original, and "
                          "never allows broader access"
                        : "namespaces without settings inherit the settings and grants from the snapshot");
    print_line("other namespaces, sites, policies and sessions are not affected");
  }

  void tell_everything(const contract::RestorePlan& body) const {
    print_line((given_.dry_run ? "would replace" : "will replace") + std::string(" the cluster's ") +
               counted(body.keys_now, "key") + " with " + counted(body.keys, "key") + " from revision " +
               shown(body.revision) + ", atomically on every node, discarding all later writes");
    print_line("sites: " + shown(body.sites_now) + " now, " + shown(body.sites) +
               " after the restore; policies: " + shown(body.policies_now) + " now, " + shown(body.policies) +
               " after the restore");
    print_line(counted(body.sessions_end, "session") + (given_.dry_run ? " would" : " will") +
               " be revoked; users, passwords, roles, signing keys and nodes are not affected");
    print_line("namespaces without settings inherit the settings and grants from the snapshot");
  }

  int wait() {
    auto heard = std::chrono::steady_clock::now();
    while (true) {
      std::this_thread::sleep_for(kPollInterval);
      HttpReply reply = ask(to(contract::kGetRestore));
      // The node may have failed. Other nodes know whether the restore is complete.
      if (reply.status == 0 || reply.status == 503) {
        const HttpReply elsewhere = cluster_.ask(to(contract::kGetRestore));
        if (elsewhere.status == 200) reply = elsewhere;
      }
      const auto body = contract::from_json<contract::RestoreStatus>(reply.body);
      const auto now = std::chrono::steady_clock::now();
      const bool is_of_it = reply.status == 200 && body.id == id_;
      const std::string state = is_of_it ? body.state : "unknown";
      if (reply.status == 401 || reply.status == 403) return explain(reply);
      if (state == "done") return report(reply, body);
      if (state == "failed") {
        if (!for_people()) print_line(reply.body);
        throw Stop{kError, "the restore failed and the cluster is unchanged: " + shown(body.error)};
      }
      const bool goes_on = is_of_it && body.driven_here.value_or(false);
      if (goes_on) {
        heard = now;
        tell(state + ": " + shown(body.rows_done) + " of " + shown(body.rows_total) + " rows");
      } else if (now - heard > kSilencePatience)
        throw Stop{kError, "node " + node_ +
                               " stopped responding during the restore; unless the restore had already "
                               "completed, the staged data is discarded and the cluster is unchanged. Check "
                               "GET /api/v1/snapshots/restore on another node"};
    }
  }

  int report(const HttpReply& reply, const contract::RestoreStatus& body) {
    if (!for_people()) return ctl::tell(cluster_, reply, "");
    const bool is_whole = !given_.selection.is_given();
    print_line("restored at revision " + shown(body.revision) + ": " + shown(body.keys_put) +
               (is_whole ? " keys, sites and policies written, " : " keys written, ") +
               shown(body.keys_deleted) + " deleted, " + shown(body.keys_unchanged) + " unchanged" +
               (is_whole ? "; sessions revoked: " + shown(body.sessions_ended) : ""));
    tell_left_out(body);
    print_stake(cluster_, "after");
    return kOk;
  }

  void tell(const std::string& line) {
    if (timer_.is_due()) print_warning(line);
  }

  Cluster& cluster_;
  const RestoreIntoCluster& given_;
  SnapshotContent content_;
  std::string id_;
  std::string node_;
  std::string address_;
  ProgressTimer timer_;
};

}  // namespace

void add_selection_options(const Verb& verb, SelectionGiven& given) {
  verb.with(
      {Option("--namespace", given.namespaces, "restore only the keys in this namespace; may be repeated")
           .repeated()
           .needs("--into-cluster"),
       Option("--app", given.app,
              "restore only this application's keys: its 16 Redis databases and its etcd namespace")
           .needs("--into-cluster")
           .excludes("--namespace"),
       Option("--as", given.as,
              "restore the namespace or application under this name, leaving the original unchanged")
           .needs("--into-cluster")});
}

int restore_into_cluster(Cluster& cluster, const RestoreIntoCluster& given) {
  return Restoring(cluster, given).run();
}

}  // namespace patronus::ctl
