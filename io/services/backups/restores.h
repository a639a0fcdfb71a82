// Restores a snapshot that this node keeps into the running cluster: takes the request, checks the file, runs
// the restore (io/services/backups/restore_run.h) and reports its progress and result.
//
// One restore at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "io/contract/backups/snapshots.h"
#include "io/contract/cluster/report.h"
#include "io/node/operations/access.h"
#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/subjects.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/http/message.h"
#include "io/services/backups/restore_plan.h"
#include "io/services/backups/restore_run.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {
class Node;
}

namespace patronus::api {

class RestoreHandler final : public Job {
 public:
  // The latest report of each node.
  using Reports = std::function<std::map<NodeId, contract::NodeReport>(Now now)>;

  RestoreHandler(const Node& node, auth::Crypto& crypto, Reports reports)
      : node_(node), crypto_(crypto), reports_(std::move(reports)) {}

  // POST /snapshots/restore, by an administrator. Returns a refusal at once, or nullopt while the snapshot is
  // checked; take_answer() then has the answer.
  [[nodiscard]] std::optional<Problem> begin(const Call& call, Now now);
  // GET: the progress of the current restore, or the result of the last one, on any node.
  [[nodiscard]] http::Response show() const;

  std::optional<SnapshotQuery> next_query(uint64_t ticket, Now now) override;
  void refused_query(Now now) override;
  bool snapshot_answered(SnapshotAnswer& answer, Now now) override;
  std::optional<ClientWrite> next_write(RequestId request, Now now) override;
  bool answered(RequestId request, const WriteResult& result, Now now) override;
  std::optional<std::pair<RequestId, http::Response>> take_answer() override;
  std::optional<std::string> take_notice() override { return std::exchange(notice_, std::nullopt); }
  Instant deadline() const;

 private:
  struct Asked {
    RequestId request;
    Origin origin;
    Caller caller;
    contract::RestoreRequest wish;
  };
  // The last restore that this node ran, for later GET requests.
  struct Told {
    std::string id;
    contract::RestoreStatus status;
    Index as_of = {};           // what this node had applied when this was last updated
    std::string token_id = {};  // of the application that returns
  };

  std::optional<Problem> obstacle(Now now) const;
  void checked(const SnapshotAnswer& answer, Now now);
  std::optional<Problem> misfit(const SnapshotContent& content) const;
  std::optional<Problem> lack_of_memory(const SnapshotContent& content, Now now) const;
  bool is_own(const ClusterId& cluster) const;
  void advance_plan(Now now);
  void start(const SnapshotContent& content, const contract::RestorePlan& plan, Now now);
  void answer(http::Response&& response);
  void refuse(const Problem& problem) { answer(problem_response(problem, asked_->origin)); }
  void tell();

  const Node& node_;
  auth::Crypto& crypto_;
  Reports reports_;
  std::optional<Asked> asked_;             // set while its snapshot is checked and restored
  RestoreTarget target_;                   // as it was when the restore was asked for
  std::optional<RestorePlanner> planner_;  // between the check and the run
  std::optional<RestoreRun> run_;
  bool check_begun_ = false;
  int readings_ = 0;  // that have ended
  bool reading_begun_ = false;
  std::optional<uint64_t> ticket_;  // of the pending query
  Instant next_query_;
  std::map<uint64_t, uint64_t> writes_;  // the run's tickets, by request
  std::optional<std::pair<RequestId, http::Response>> answer_;
  std::optional<std::string> notice_;
  std::optional<Told> told_;
};

}  // namespace patronus::api
