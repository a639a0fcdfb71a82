// What every restore of a lost cluster prints.
#pragma once

#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/storage/directory/restore.h"

namespace patronus::ctl {

struct WrittenFile {
  BODY();
  std::string FIELD(path);
  std::string FIELD(what);
};

// The new token of an application that was removed after the restore point, and that the restore brings back.
struct IssuedToken {
  BODY();
  std::string FIELD(app);
  std::string FIELD(token);
};

struct RestoreReport {
  BODY();
  SnapshotSummary summary = {};
  std::vector<WrittenFile> FIELD(files);
  std::string FIELD(target);  // empty for a snapshot
  std::string FIELD(lost_cluster_id);
  std::string FIELD(cluster_id);
  std::string FIELD(node);  // the node whose database copy was restored, if any
  Index FIELD(revision);
  contract::Time FIELD(at);
  Index FIELD(state_revision, contract::kOrNull);  // of the keys
  contract::Time FIELD(keys_at, contract::kOrNull);
  ROW("keys", summary.keys);
  ROW("users", summary.users);
  ROW("sites", summary.sites);
  ROW("policies", summary.policies);
  std::vector<std::string> FIELD(revoked);
  std::vector<std::string> FIELD(kept);  // revoked after the restored time, and working again
  std::vector<std::string> FIELD(to_review);
  std::vector<IssuedToken> FIELD(tokens);
  bool FIELD(has_new_authority);
  void print(Printer printer);
  // These print text output: which credentials have changed, and how to start a node on the data directory.
  void print_credentials() const;
  void print_next_step(const std::string& directory) const;
};

}  // namespace patronus::ctl
