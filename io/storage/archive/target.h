// Where backups go: PATRONUS_BACKUP_TARGETS, URLs separated by commas or blanks.
//
//   file:///var/backups/patronus
//   s3://bucket/prefix?region=eu-central-1
//   s3://bucket/prefix?endpoint=http://127.0.0.1:9000&force-path-style=true
//   abs://account@container/prefix?endpoint=http://127.0.0.1:10000/account
//   gcs://bucket/prefix?endpoint=http://127.0.0.1:9000
//
// Each also takes name=, retention=, snapshot-interval= and sync-interval=. Secrets are never part of it:
// Litestream, and what Patronus writes beside it, take them from the environment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/base/types.h"

namespace patronus::backup {

enum class TargetKind : uint8_t { kFile, kS3, kAzure, kGcs };

struct Target {
  // Unique among the targets. The default is the kind, with a number from the second one on.
  std::string name;
  TargetKind kind = TargetKind::kFile;
  std::string bucket;   // for Azure the container
  std::string account;  // Azure only
  // Absolute for a file target. Else a prefix without slashes at its ends; may be empty.
  std::string path;
  std::string endpoint;
  std::string region;
  std::optional<bool> force_path_style;  // by default, if there is an endpoint
  Duration retention{};
  Duration snapshot_interval{};
  Duration sync_interval{};

  // The URL, without parameters that have their default value.
  std::string url() const;

  // The same for all URLs that lead to the same objects.
  std::string place() const;

  friend bool operator==(const Target&, const Target&) = default;
};

// The name in URLs and in Litestream's configuration: file, s3, abs, gcs.
[[nodiscard]] std::string_view word_of(TargetKind kind);

// Parses one URL. The error is one line with the reason and a remedy.
Result<Target> parse_target(std::string_view url);
// Parses a list of 1 to limits::kBackupTargetsMax URLs.
Result<std::vector<Target>> parse_targets(std::string_view text);

// The value of a parameter as it was typed; nullopt if the URL doesn't have it.
[[nodiscard]] std::optional<std::string> parameter_in(std::string_view url, std::string_view key);

// Their URLs, as parse_targets() reads them.
[[nodiscard]] std::string joined_urls(const std::vector<Target>& targets);

// Appends `more` to the target's path.
[[nodiscard]] std::string path_below(const Target& target, std::string_view more);

// The path of a node's backups: <cluster id>/<node id>.
[[nodiscard]] std::string node_path(const ClusterId& cluster, const NodeId& node);

// Parses 32 hexadecimal digits.
[[nodiscard]] std::optional<ClusterId> parse_cluster_id(std::string_view text);

// Where to restore from: <target> or <target>/<cluster id>. The cluster id isn't part of target.path.
struct Source {
  Target target;
  std::optional<ClusterId> cluster;

  friend bool operator==(const Source&, const Source&) = default;
};
Result<Source> parse_source(std::string_view url);

}  // namespace patronus::backup
