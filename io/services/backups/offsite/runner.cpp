#include "io/services/backups/offsite/runner.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <iomanip>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/haste.h"
#include "io/base/time_text.h"
#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/litestream.h"
#include "io/services/backups/offsite/litestream_config.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

using namespace std::chrono_literals;

constexpr int64_t kCalmMs = 60'000;        // after this run time, the restart delay is reset
constexpr int64_t kRetryMs = 60'000;       // after a failed verification
constexpr int64_t kClockJitterMs = 5'000;  // a wall clock may be adjusted back by less
constexpr auto kHurriedTurn = 200ms;       // while a `backup now` request is pending
constexpr auto kFlushPatience = 10s;
constexpr auto kStuckPatience = 2s;

// The line with JSON; the program may have printed other lines too.
std::string json_line(const std::string& output) {
  const size_t at = output.starts_with('{') ? 0 : output.rfind("\n{");
  if (at == std::string::npos) return "";
  const size_t begin = output[at] == '\n' ? at + 1 : at;
  return output.substr(begin, output.find('\n', begin) - begin);
}

// Replaces the file atomically but doesn't sync it, since the node's log would have to wait for that. After a
// crash it is written again within a second.
void write_loosely(const std::string& path, const std::string& content) {
  const std::string unfinished = path + ".new";
  Result<File> opened = File::open(unfinished, O_WRONLY | O_CREAT | O_TRUNC);
  if (opened.ok() && opened->write_at(0, content).ok()) (void)std::rename(unfinished.c_str(), path.c_str());
}

}  // namespace

Runner::Runner(RunOptions options) : options_(std::move(options)), mailbox_(mailbox_of(options_.database)) {
  for (const Target& target : options_.targets) {
    TargetReport one;
    one.name = target.name;
    one.url = target.url();
    report_.targets.push_back(std::move(one));
  }
}

Result<> Runner::run(const volatile std::sig_atomic_t& stop) {
  TRY(make_mailbox());
  // Don't repeat requests that a former supervisor completed, and keep its verification results.
  const auto before =
      read_if_there(report_path(mailbox_), limits::kBackupReportBytesMax).value_or(std::nullopt);
  if (const std::optional<Report> known = before ? decode_report(*before) : std::nullopt) {
    seen_ = {known->now_done, known->verify_done};
    report_.now_done = known->now_done;
    report_.now_ms = known->now_ms;
    report_.now_fault = known->now_fault;
    report_.verify_done = known->verify_done;
    report_.verified = known->verified;
    report_.cluster = known->cluster;
  }
  now_ms_ = wall_now_ms();
  verify_at_ms_ = now_ms_ + in_ms(options_.verify_interval);
  for (const VerifyReport& one : report_.verified)
    verify_at_ms_ = std::min(verify_at_ms_, one.at_ms + in_ms(options_.verify_interval));
  auto next = std::chrono::steady_clock::now();
  while (stop == 0) {
    if (std::chrono::steady_clock::now() < next) {
      std::this_thread::sleep_for(50ms);
      continue;
    }
    next = std::chrono::steady_clock::now();
    turn();
    next += urgent_ ? kHurriedTurn : limits::kBackupReportInterval;
  }
  if (litestream_) litestream_->end(kFlushPatience);
  return {};
}

// In this directory, commands leave requests, and the runner its report. Only the owner can access it. It is
// created again if somebody deletes it with the rest of the node's disk.
Result<> Runner::make_mailbox() const {
  std::error_code error;
  const bool is_new = std::filesystem::create_directories(mailbox_, error);
  if (error) return Error::failed("can't create " + mailbox_ + ": " + error.message());
  if (is_new) std::filesystem::permissions(mailbox_, std::filesystem::perms::owner_all, error);
  return {};
}

// If the wall clock is set back, times in the future would delay everything. They are set to now.
void Runner::follow_clock() {
  const int64_t now = wall_now_ms();
  const bool was_set_back = now < now_ms_ - kClockJitterMs;
  now_ms_ = now;
  if (!was_set_back) return;
  shipping_ = Shipping();
  reached_ms_ = 0;
  for (int64_t* at : {&started_ms_, &moved_ms_, &start_at_ms_, &backlog_at_ms_}) *at = std::min(*at, now);
  verify_at_ms_ = std::min(verify_at_ms_, now + in_ms(options_.verify_interval));
  for (TargetReport& target : report_.targets) target.covered_ms = std::min(target.covered_ms, now);
  if (!urgent_) return;
  urgent_->read_ms = now;
  urgent_->written_ms.reset();
}

void Runner::turn() {
  follow_clock();
  (void)make_mailbox();
  look_at_database();
  keep_litestream();
  look_at_litestream();
  read_requests();
  pursue_urgent();
  keep_verifying();
  report();
}

void Runner::look_at_database() {
  struct stat about{};
  if (::stat(options_.database.c_str(), &about) != 0) {
    file_.reset();
    fault_ = "waiting for the node to create " + options_.database;
    return;
  }
  file_ = FileId{about.st_dev, about.st_ino};
  Result<DatabaseView> opened = DatabaseView::open(options_.database, false);
  if (!opened.ok()) {
    fault_ = opened.message();
    return;
  }
  Result<DatabaseMeta> read = opened->meta();
  if (!read.ok()) {
    // A node writes the table `meta` only once it belongs to a cluster.
    fault_ = cluster_ ? read.message() : "waiting for the node to join a cluster";
    return;
  }
  const auto& meta = *read;
  fault_.clear();
  cluster_ = meta.cluster;
  node_ = meta.node;
  applied_ = meta.applied.value;
}

// Litestream keeps its file open and ships to one path. So it is restarted if the database's file or the
// cluster changes.
void Runner::keep_litestream() {
  const bool is_right = file_ && cluster_ && shipped_file_ == file_ && shipped_cluster_ == cluster_;
  if (litestream_ && !is_right) {
    litestream_->end(kFlushPatience);
    litestream_.reset();
    restart_delay_ms_ = 0;
    start_at_ms_ = now_ms_;
  }
  if (litestream_) {
    if (const std::optional<int> code = litestream_->poll()) {
      if (now_ms_ - started_ms_ > kCalmMs) restart_delay_ms_ = 0;
      restart_delay_ms_ =
          std::clamp<int64_t>(2 * restart_delay_ms_, 1'000, in_ms(limits::kBackupRestartDelayMax));
      start_at_ms_ = now_ms_ + restart_delay_ms_;
      litestream_fault_ = "Litestream exited with code " + std::to_string(*code);
      litestream_.reset();
    } else if (now_ms_ - started_ms_ > in_ms(5s)) {
      litestream_fault_.clear();
    }
  }
  if (!litestream_ && file_ && cluster_ && fault_.empty() && now_ms_ >= start_at_ms_) start_litestream();
}

// As Litestream names it in its metrics.
std::string Runner::absolute_database() const {
  std::error_code error;
  return std::filesystem::absolute(options_.database, error).lexically_normal().string();
}

void Runner::start_litestream() {
  if (const auto failed = check_litestream(options_.litestream).failure()) {
    if (litestream_fault_ != failed->message) std::fprintf(stderr, "%s\n", failed->message.c_str());
    litestream_fault_ = failed->message;
    start_at_ms_ = now_ms_ + in_ms(limits::kBackupRestartDelayMax);
    return;
  }
  LitestreamConfig config;
  config.database = absolute_database();
  config.path = node_path(*cluster_, node_);
  config.metrics_addr = options_.metrics_addr;
  config.targets = options_.targets;
  config.ends_early = stuck_patience_ms_ >= in_ms(limits::kBackupStuckMax);
  if (const auto failed = replace_file(mailbox_, "litestream.yml", render(config)).failure()) {
    litestream_fault_ = failed->message;
    return;
  }
  Result<Child> started = Child::start(
      {options_.litestream, "replicate", "-config", mailbox_ + "/litestream.yml", "-no-expand-env"},
      {.output_bytes_max = 0});
  if (!started.ok()) {
    litestream_fault_ = started.message();
    return;
  }
  litestream_.emplace(std::move(*started));
  shipped_file_ = file_;
  shipped_cluster_ = cluster_;
  started_ms_ = now_ms_;
  shipping_ = Shipping();
  reached_ms_ = 0;
  stuck_patience_ms_ = std::max(stuck_patience_ms_, in_ms(hastened(limits::kBackupStuckMin)));
}

void Runner::look_at_litestream() {
  report_.runs = litestream_.has_value();
  if (!litestream_) return;
  if (const auto text = options_.get("http://" + options_.metrics_addr + "/metrics")) {
    // Litestream keeps running if the address is taken, and the positions there say nothing about this node.
    const std::string label = (std::ostringstream() << "{db=" << std::quoted(absolute_database())).str();
    if (text->contains("{db=") && !text->contains(label)) {
      litestream_fault_ = "another Litestream is listening on " + options_.metrics_addr +
                          "; set PATRONUS_BACKUP_METRICS_ADDR to a free address";
    } else {
      const std::string generation = generation_of(options_.database);
      shipping_.saw(now_ms_, generation, shadow_end(options_.database, generation),
                    parse_litestream_metrics(*text));
    }
  }
  replace_stuck_litestream();
  limit_backlog();
}

// While a target is away, what it lacks would fill the disk in the end, and the node's log needs that. With a
// new generation, every target gets the whole database again; only moments in between can't be restored.
void Runner::limit_backlog() {
  if (!litestream_ || now_ms_ < backlog_at_ms_) return;
  backlog_at_ms_ = now_ms_ + in_ms(limits::kBackupBacklogPeriod);
  const bool is_tight = has_less_room(options_.database, limits::kBackupFreeBytesMin);
  if (backlog_bytes(options_.database) <=
      (is_tight ? limits::kBackupBacklogBytesTight : limits::kBackupBacklogBytesMax))
    return;
  litestream_->end(kStuckPatience);
  litestream_.reset();
  drop_backlog(options_.database);
  litestream_fault_ = "a target was unreachable for too long; copying the whole database again to save space";
  start_at_ms_ = now_ms_ + in_ms(limits::kBackupRestartDelayMax);
}

// If a target refuses a file before it has read any of it, Litestream 0.3.13 waits forever, even when the
// target is back. A new process continues where the old one was. But the delay can also be a large snapshot
// that is being sent, so the timeout doubles each time.
void Runner::replace_stuck_litestream() {
  const int64_t covered = covered_by_all();
  if (covered > reached_ms_) {
    reached_ms_ = covered;
    moved_ms_ = now_ms_;
    stuck_patience_ms_ = in_ms(hastened(limits::kBackupStuckMin));
    return;
  }
  if (now_ms_ - std::max(moved_ms_, started_ms_) < stuck_patience_ms_) return;
  stuck_patience_ms_ = std::min(2 * stuck_patience_ms_, in_ms(limits::kBackupStuckMax));
  // A stuck Litestream doesn't react to SIGTERM either, so don't wait long.
  litestream_->end(kStuckPatience);
  litestream_.reset();
  litestream_fault_ = "uploads to a target have stalled; restarted Litestream";
  start_at_ms_ = now_ms_;
}

// Every target has what was in the database at this time.
int64_t Runner::covered_by_all() const {
  int64_t covered = now_ms_;
  for (const Target& target : options_.targets)
    covered = std::min(covered, shipping_.covered_ms(target.name));
  return covered;
}

void Runner::read_requests() {
  const auto text =
      read_if_there(requests_path(mailbox_), limits::kBackupReportBytesMax).value_or(std::nullopt);
  const std::optional<Requests> requests = text ? decode_requests(*text) : std::nullopt;
  if (!requests) return;
  if (requests->now > seen_.now) {
    seen_.now = requests->now;
    urgent_ = UrgentCopy{requests->now_revision, requests->now_asked_ms, now_ms_, std::nullopt};
  }
  if (requests->verify > seen_.verify) {
    seen_.verify = requests->verify;
    // A running verification may have started too early for this request, so another one follows it.
    verify_at_ms_ = now_ms_;
  }
}

void Runner::pursue_urgent() {
  if (!urgent_) return;
  if (!urgent_->written_ms && applied_ >= urgent_->revision) urgent_->written_ms = now_ms_;
  if (urgent_->written_ms && covered_by_all() >= *urgent_->written_ms) {
    report_.now_ms = urgent_->asked_ms;
    end_urgent("");
  } else if (now_ms_ - urgent_->read_ms > in_ms(limits::kBackupNowPatience)) {
    end_urgent(urgent_->written_ms ? "not all targets have received the latest database writes"
                                   : "the node has not written its latest entries to its database");
  }
}

void Runner::end_urgent(std::string fault) {
  report_.now_done = seen_.now;
  report_.now_fault = std::move(fault);
  urgent_.reset();
}

void Runner::keep_verifying() {
  if (verifier_) {
    if (!verifier_->poll()) return;
    take_verified(verifier_->output());
    verifier_.reset();
    return;
  }
  const bool is_wanted = report_.verify_done < seen_.verify || options_.verify_interval.count() > 0;
  if (!is_wanted || !cluster_ || !file_ || now_ms_ < verify_at_ms_) return;
  verify_at_ms_ = now_ms_ + std::max(in_ms(options_.verify_interval), kRetryMs);
  Result<Child> started =
      Child::start({options_.self, "-o", "json", "backup", "verify", "--db", options_.database, "--targets",
                    joined_urls(options_.targets), "--litestream", options_.litestream});
  if (started.ok()) verifier_.emplace(std::move(*started));
  verify_answers_ = seen_.verify;
}

void Runner::take_verified(const std::string& output) {
  std::optional<std::vector<VerifyReport>> verified = decode_verified(json_line(output));
  if (!verified) {
    verified.emplace();
    for (const Target& target : options_.targets) {
      VerifyReport failed;
      failed.target = target.name;
      failed.at_ms = now_ms_;
      failed.detail = "verification did not complete: " + output.substr(0, 300);
      verified->push_back(std::move(failed));
    }
  }
  report_.verified = std::move(*verified);
  report_.verify_done = verify_answers_;
}

void Runner::report() {
  report_.node = node_;
  if (cluster_) report_.cluster = cluster_->hex();
  report_.at_ms = now_ms_;
  report_.detail = !fault_.empty() ? fault_ : litestream_fault_;
  report_.shadow = shipping_.shadow();
  for (TargetReport& target : report_.targets) {
    target.generation = shipping_.generation();
    target.replica = shipping_.position(target.name);
    // Keep the old value while Litestream restarts.
    target.covered_ms = std::max(target.covered_ms, shipping_.covered_ms(target.name));
  }
  write_loosely(report_path(mailbox_), encode(report_));
}

}  // namespace patronus::backup
