// Which namespaces a request to restore names, and whether the snapshot and the cluster allow that.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "core/state/operations.h"
#include "core/state/state_view.h"
#include "io/contract/backups/snapshots.h"
#include "io/node/operations/problem.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::api {

// Empty if the request restores everything. For an application, it contains only the first namespace.
Checked<RestoreSelection> selection_of(const contract::RestoreRequest& request);
// The namespaces that the application had in the snapshot. `are_counted` means that `content` has their key
// counts. Then a namespace that another application now owns is skipped if it is empty in the snapshot, and
// is an error otherwise.
Checked<RestoreSelection> selection_in(const contract::RestoreRequest& request,
                                       const SnapshotContent& content, bool are_counted,
                                       const StateView& store);

// True if the request restores an application in place that the cluster no longer has.
[[nodiscard]] bool application_returns(const contract::RestoreRequest& request,
                                       const SnapshotContent& content, const StateView& store);

// Refuses a name for which the snapshot has no keys, a copy that would be more open than its original, and an
// application that can't return whole.
[[nodiscard]] std::optional<Problem> check_selection(const contract::RestoreRequest& request,
                                                     const RestoreSelection& selection,
                                                     const SnapshotContent& content, const StateView& store);

// The writes that recreate the application from the snapshot, with `token` as its only token.
[[nodiscard]] std::deque<WriteOp> application_writes(const std::string& name, const SnapshotContent& content,
                                                     const StateView& store, NamedToken token);

}  // namespace patronus::api
