// The targets that `patronusctl backup set` stores in the state, with their credentials.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/storage/archive/objects.h"

namespace patronus::api {

struct StoredTarget {
  backup::Target target;
  // nullopt if this node can't decrypt them. Empty credentials mean: use the machine's own.
  std::optional<backup::Credentials> credentials;
};

// A hash of the target's location (Target::place()).
[[nodiscard]] std::string id_of(const backup::Target& target);

// The list that results from the URLs of `backup set`, or with `keeps_others` from those of `backup add`. The
// stored targets come first, and keep the parameters that their new URLs omit.
Result<std::vector<backup::Target>> targets_after(const std::vector<backup::Target>& stored,
                                                  const std::vector<std::string>& urls, bool keeps_others);
// The longest retention that the cluster has recorded for the target's place; zero if it has never archived
// there.
[[nodiscard]] Duration recorded_retention(const StateView& state, const backup::Target& target);

// Targets that this release can't read are left out.
[[nodiscard]] std::vector<StoredTarget> stored_targets(const StateView& state, auth::Crypto& crypto);
// The value of the key kBackupKey. `change` is for the audit log.
[[nodiscard]] std::string targets_record(const std::vector<StoredTarget>& targets, const std::string& change,
                                         auth::Crypto& crypto);
// Returns the write that re-encrypts the credentials with the active cluster secret; nullopt if none is
// needed.
[[nodiscard]] std::optional<BatchOp> rewrapped_backup_credentials(const StateView& state,
                                                                  auth::ClusterSecrets& secrets);

}  // namespace patronus::api
