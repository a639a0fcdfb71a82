// Fetches files of a generation, and lays chosen ones out as a target in a local directory. So Litestream
// restores exactly these, whatever their times are.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/offsite/litestream.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

class StagedFiles {
 public:
  // `what` must outlive it.
  StagedFiles(const Shipped& what, std::string generation);
  ~StagedFiles();  // deletes the files
  StagedFiles(const StagedFiles&) = delete;
  StagedFiles& operator=(const StagedFiles&) = delete;

  // Replaces what is laid out by these files. Each is fetched only once.
  Result<> lay_out(const std::vector<std::string>& names);
  // Where Litestream finds them.
  [[nodiscard]] Shipped place() const;

 private:
  Result<> fetch(const std::vector<std::string>& names);

  const Shipped& what_;
  std::string generation_;
  std::string directory_;
  std::vector<std::unique_ptr<Objects>> connections_;
  std::set<std::string> fetched_;
};

}  // namespace patronus::backup
