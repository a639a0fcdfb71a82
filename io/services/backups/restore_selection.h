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

// Empty if the request is for everything. Of an application it has only the first namespace.
Checked<RestoreSelection> selection_of(const contract::RestoreRequest& request);
// The namespaces that the application had in the snapshot. If their keys `are_counted`, it leaves out the
// empty ones that another application has now, and refuses the others.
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

// The writes that create the snapshot's application again, with one new token of this id.
[[nodiscard]] std::deque<WriteOp> application_writes(const std::string& name, const SnapshotContent& content,
                                                     const StateView& store, NamedToken token);

}  // namespace patronus::api
