// patronusctl setup --restore: makes the data and the certificates of a lost cluster's successor. It throws
// Stop.
#pragma once

#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/protocols/tls/issue.h"
#include "io/services/recovery/kit.h"

namespace patronus::ctl {

struct RestoreWish {
  std::string from;  // a kit, or a target's URL
  std::string at = "latest";
  std::string cluster;
  std::string target;
  std::string secret_file;
  bool keeps_credentials = false;
  bool replaces_credentials = false;
};

void add_restore_options(const Verb& setup, RestoreWish& wish);

struct WrittenFile {
  std::string path = {};
  std::string what = {};

  contract::Object table() { return {{"path", path}, {"what", what}}; }
};

struct RestoreReport {
  std::vector<WrittenFile> files = {};
  std::string target = {};
  std::string lost_cluster_id = {};
  std::string cluster_id = {};
  Index revision = {};
  contract::Time at = {};
  uint64_t keys = 0;
  uint64_t users = 0;
  std::vector<std::string> revoked = {};
  std::vector<std::string> kept = {};  // revoked after the restored time, and working again
  std::vector<std::string> to_review = {};
  bool has_new_authority = false;
  std::vector<std::string> next_steps = {};

  contract::Object table();
  void print(Format format);
};

// For a URL, a kit that has only this target and the secrets of this machine.
[[nodiscard]] recovery::Kit kit_for(const RestoreWish& wish);

// Writes the data directory, and a new authority into the directory `authority` if it needs one. Returns the
// node's other files, with a certificate for `request`.
[[nodiscard]] NodeFiles restore_cluster(const recovery::Kit& kit, const RestoreWish& wish,
                                        const NodePlace& place, const std::string& authority,
                                        const tls::Request& request, RestoreReport& report);

}  // namespace patronus::ctl
