// The backup supervisor (patronusctl backup run). It runs Litestream for a node's database, verifies the
// copies from time to time, and reports to the node (mailbox.h), which writes its archive to the same
// targets.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "io/base/child.h"
#include "io/services/backups/offsite/mailbox.h"
#include "io/services/backups/offsite/shipping.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {

struct RunOptions {
  std::string database;  // PATRONUS_DB_PATH of the node
  std::vector<Target> targets;
  std::string litestream = "litestream";
  std::string self;            // path of this program, to run parts of it as child processes
  std::string metrics_addr;    // host:port on which Litestream serves its metrics
  Duration verify_interval{};  // 0: only on request
  // Sends a GET request to this machine and returns the body within two seconds; nullopt if there is no
  // response.
  std::function<std::optional<std::string>(const std::string& url)> get;
};

class Runner {
 public:
  explicit Runner(RunOptions options);

  // Runs until `stop` is set. Then it ends Litestream, which first ships what is left. An error is fatal.
  Result<> run(const volatile std::sig_atomic_t& stop);

 private:
  // A `backup now` request, until every target has the database.
  struct UrgentCopy {
    uint64_t revision = 0;  // index that the targets must contain
    int64_t asked_ms = 0;
    int64_t read_ms = 0;                // when the supervisor read the request
    std::optional<int64_t> written_ms;  // when the database contained that index
  };
  // Identifies the file at the database's path.
  struct FileId {
    uint64_t device = 0;
    uint64_t inode = 0;

    friend bool operator==(const FileId&, const FileId&) = default;
  };

  Result<> make_mailbox() const;
  void follow_clock();
  void turn();
  void look_at_database();
  void keep_litestream();
  std::string absolute_database() const;
  void start_litestream();
  void look_at_litestream();
  void replace_stuck_litestream();
  void limit_backlog();
  void read_requests();
  void pursue_urgent();
  void end_urgent(std::string fault);
  void keep_verifying();
  void take_verified(const std::string& output);
  void report();
  // The time up to which every target has everything; 0 if unknown.
  int64_t covered_by_all() const;

  RunOptions options_;
  std::string mailbox_;
  int64_t now_ms_ = 0;

  std::optional<FileId> file_;
  std::optional<ClusterId> cluster_;
  NodeId node_;
  uint64_t applied_ = 0;  // index of the database
  std::string fault_;     // an error, or what the supervisor waits for

  std::optional<Child> litestream_;
  // The file that Litestream has open, and the cluster whose path it ships to.
  std::optional<FileId> shipped_file_;
  std::optional<ClusterId> shipped_cluster_;
  int64_t started_ms_ = 0;
  int64_t start_at_ms_ = 0;
  int64_t backlog_at_ms_ = 0;  // when the size of its backlog is looked at next
  int64_t restart_delay_ms_ = 0;
  std::string litestream_fault_;
  int64_t reached_ms_ = 0;  // covered_by_all() when it last increased, and when that was
  int64_t moved_ms_ = 0;
  int64_t stuck_patience_ms_ = 0;
  Shipping shipping_;

  Requests seen_;
  std::optional<UrgentCopy> urgent_;
  std::optional<Child> verifier_;
  int64_t verify_at_ms_ = 0;
  uint64_t verify_answers_ = 0;  // the last request for a verification before the current one started
  Report report_;
};

}  // namespace patronus::backup
