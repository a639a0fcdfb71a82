// Prepares the data of a lost cluster for the cluster that continues it.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/directory/data_directory.h"

namespace patronus {

// Takes all entries for committed, as a cluster does that continues from them.
Result<> apply_all(const std::vector<Entry>& entries, Store& store);

// Clients may have seen revisions of the lost cluster that this node doesn't have. So if the node forces a
// new cluster, its whole log is applied, and its revisions continue kRevisionsSkipped above the last one:
// watches can't resume, and no If-Match holds for other content. Does nothing to data that is prepared
// already, or if the node doesn't force a new cluster. The state takes effect at once or not at all, also in
// a power failure. If the disk has no space for it, the node stays in the lost cluster: the note that tells
// it to force a new one is removed. The error is one line for the operator.
Result<> skip_revisions(OpenedData& data);

}  // namespace patronus
