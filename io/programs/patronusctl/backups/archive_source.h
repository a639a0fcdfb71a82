// An archive that patronusctl reads itself, with the credentials and the cluster secret of this machine. All
// functions throw Stop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/programs/patronusctl/client/verb.h"
#include "io/services/recovery/access_rows.h"
#include "io/services/recovery/lineage.h"
#include "io/storage/archive/read_ahead.h"
#include "io/storage/archive/replay.h"

namespace patronus::ctl {

struct SourceGiven {
  std::string from;
  std::string cluster;
  std::string secret_file;
};
[[nodiscard]] Option cluster_option(SourceGiven& given);
[[nodiscard]] Option secret_file_option(SourceGiven& given);
[[nodiscard]] ClusterId read_cluster_id(const std::string& text);
// `--from` with `--cluster`.
[[nodiscard]] backup::Source read_source(const SourceGiven& given);

// `at` is a time or "latest".
[[nodiscard]] archive::Point read_point(const std::string& at, std::optional<uint64_t> revision);

// What is empty comes from this machine.
struct SourceAccess {
  std::string secret_file = {};
  recovery::Secrets secrets = {};
  backup::Credentials credentials = {};
};

struct ReplayedState : archive::Replayed {
  recovery::AccessRows access;
};

class ArchiveSource {
 public:
  // Without a cluster in `source`, it takes `running` if the target has that one, or else the only one there.
  ArchiveSource(const backup::Source& source, SourceAccess access, const ClusterId& running = {});

  const backup::Target& target() const { return target_; }
  const ClusterId& cluster() const { return cluster_; }
  void choose(const ClusterId& cluster) { cluster_ = cluster; }
  Result<std::optional<recovery::Generation>> generation();
  // This cluster, and all that may descend from it.
  Result<std::vector<recovery::Generation>> generations();

  // False if the copies of the database reach this point and the archive doesn't. It needs no secret.
  [[nodiscard]] bool is_best_for(const archive::Point& point);
  // These show their progress.
  [[nodiscard]] ReplayedState replay_to(const std::string& file, const archive::Point& point);
  // As far as the archive can be read.
  Result<ReplayedState> replay_to_end();
  [[nodiscard]] archive::Verification verify();

  // For a restore that takes the state as it was: warns of clusters that were restored from this one, and of
  // what was revoked later.
  void warn_of_later_changes(const ReplayedState& state);

 private:
  ClusterId find_cluster(const ClusterId& running);
  const recovery::Secrets& secrets();
  archive::Archive with_keys();
  Result<ReplayedState> replay(const archive::Point& point,
                               const std::function<Result<>(std::string_view)>& write);

  backup::Target target_;
  SourceAccess access_;
  std::unique_ptr<backup::Objects> objects_;
  std::unique_ptr<archive::ReadAhead> read_ahead_;
  ClusterId cluster_;
};

}  // namespace patronus::ctl
