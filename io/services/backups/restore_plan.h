// Works out what a restore into the running cluster changes. The command line and the dashboard only show
// this plan.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/state_view.h"
#include "io/contract/backups/snapshots.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::api {

class RestorePlanner {
 public:
  RestorePlanner(contract::RestoreRequest request, RestoreSelection selection, SnapshotContent content,
                 bool is_own_cluster)
      : request_(std::move(request)),
        selection_(std::move(selection)),
        content_(std::move(content)),
        plan_{.same_cluster = is_own_cluster, .later_writes = 0} {}

  // Checks a limited number of the present keys for writes that the restore discards. Returns true once all
  // are checked.
  [[nodiscard]] bool scan(const Keys& keys);
  // Call it once.
  [[nodiscard]] contract::RestorePlan finish(const StateView& store, int64_t now_ms);
  [[nodiscard]] const SnapshotContent& content() const { return content_; }

 private:
  void note_write(const std::string& ns, std::string_view key, Index revision, bool is_copy = false);
  void add_notes(const StateView& store);

  contract::RestoreRequest request_;
  RestoreSelection selection_;
  SnapshotContent content_;
  contract::RestorePlan plan_;
  std::string next_namespace_;
  std::string next_key_;
};

}  // namespace patronus::api
