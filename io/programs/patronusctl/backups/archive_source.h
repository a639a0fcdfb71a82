// An archive that patronusctl reads itself, with the credentials and the cluster secret of this machine. All
// functions throw Stop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "io/programs/patronusctl/client/verb.h"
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
// `--from` with `--cluster`.
[[nodiscard]] backup::Source read_source(const SourceGiven& given);

// `at` is a time or "latest".
[[nodiscard]] archive::Point read_point(const std::string& at, std::optional<uint64_t> revision);

class ArchiveSource {
 public:
  // Without a cluster in `source`, it takes `running` if the target has that one, or else the only one there.
  ArchiveSource(const backup::Source& source, std::string secret_file, const ClusterId& running = {});

  const ClusterId& cluster() const { return cluster_; }
  // False if the copies of the database reach this point and the archive doesn't. It needs no secret.
  [[nodiscard]] bool is_best_for(const archive::Point& point);
  // Both show their progress.
  [[nodiscard]] archive::Replayed replay_to(const std::string& file, const archive::Point& point);
  [[nodiscard]] archive::Verification verify();

 private:
  ClusterId find_cluster(const ClusterId& running);
  archive::Archive with_keys();

  backup::Target target_;
  std::string secret_file_;
  std::unique_ptr<backup::Objects> objects_;
  std::unique_ptr<archive::ReadAhead> read_ahead_;
  ClusterId cluster_;
};

}  // namespace patronus::ctl
