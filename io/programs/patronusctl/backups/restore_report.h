// What every restore of a lost cluster prints.
#pragma once

#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/storage/directory/restore.h"

namespace patronus::ctl {

struct WrittenFile {
  std::string path = {};
  std::string what = {};

  contract::Object table() { return {{"path", path}, {"what", what}}; }
};

// Of an application that was removed after the restored time.
struct IssuedToken {
  std::string app = {};
  std::string token = {};

  contract::Object table() { return {{"app", app}, {"token", token}}; }
};

struct RestoreReport {
  SnapshotSummary summary = {};
  std::vector<WrittenFile> files = {};
  std::string target = {};  // empty for a snapshot
  std::string lost_cluster_id = {};
  std::string cluster_id = {};
  std::string node = {};  // whose copy of the database was used
  Index revision = {};
  contract::Time at = {};
  Index state_revision = {};  // of the keys
  contract::Time keys_at = {};
  std::vector<std::string> revoked = {};
  std::vector<std::string> kept = {};  // revoked after the restored time, and working again
  std::vector<std::string> to_review = {};
  std::vector<IssuedToken> tokens = {};
  bool has_new_authority = false;

  contract::Object table();
  void print(Printer printer);
  // For people: the credentials that have changed, and what to do with the data directory.
  void print_credentials() const;
  void print_next_step(const std::string& directory) const;
};

}  // namespace patronus::ctl
