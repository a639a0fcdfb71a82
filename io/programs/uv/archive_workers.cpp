#include "io/programs/uv/archive_workers.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <system_error>
#include <utility>

#include "core/base/result.h"
#include "io/base/values/size.h"
#include "io/base/worker.h"
#include "io/programs/uv/memory_limit.h"
#include "io/storage/archive/read_ahead.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/file.h"

namespace patronus::uv {
namespace {

constexpr auto kCancelPoll = std::chrono::milliseconds(100);
constexpr auto kProgressInterval = std::chrono::milliseconds(250);
// Bulk jobs, such as base snapshots and replays, run at a lower CPU priority than the node.
constexpr int kBulkNiceness = 10;
// The disk space that the archive's temporary files leave free for the log and the checkpoints.
constexpr uint64_t kArchiveDiskReserve = 256 * limits::kMiB;

std::string base_copy_path(const std::string& directory) { return directory + "/snapshot.base"; }
std::string replay_path(const std::string& directory) { return snapshots_place(directory) + "/replayed"; }

Result<> read_exactly(const File& file, uint64_t offset, size_t count, std::string& bytes) {
  TRY(file.read_at(offset, count, bytes));
  return bytes.size() == count ? Result<>()
                               : Error::failed("can't read " + file.path() + ": unexpected end of file");
}

// Opens and unlinks the file, so that its space is freed with the BaseSource, even after a crash.
Result<archive::BaseSource> source_of(const std::string& path, const SnapshotMade& made) {
  if (!made.snapshot) return Error::failed(made.failure);
  Result<File> opened = File::open(path, O_RDWR);
  (void)remove_file(path);
  if (!opened.ok()) return opened.error();
  const std::shared_ptr<File> file(new File(std::move(*opened)), [](File* last) {
    last->close_in_steps();
    std::default_delete<File>()(last);
  });
  return archive::BaseSource{*made.snapshot, [file](uint64_t offset, size_t count, std::string& bytes) {
                               return read_exactly(*file, offset, count, bytes);
                             }};
}

}  // namespace

class ArchiveWorkers::NodeMachine final : public archive::Machine {
 public:
  NodeMachine(ArchiveWorkers& owner, uint64_t ticket, const std::atomic<bool>& stop,
              archive::ReadAhead& objects)
      : owner_(owner), ticket_(ticket), stop_(stop), objects_(objects) {}
  ~NodeMachine() override {
    (void)owner_.claim_memory(claim_, 0);
    if (snapshot_.is_open()) (void)remove_file(snapshot_.path());
  }
  NodeMachine(const NodeMachine&) = delete;
  NodeMachine& operator=(const NodeMachine&) = delete;

  Result<archive::BaseSource> copy_state() override {
    const std::string path = base_copy_path(owner_.directory_);
    std::error_code error;
    const uint64_t bytes = std::filesystem::file_size(checkpoint_path(owner_.directory_), error);
    if (!error && has_less_room(owner_.directory_, bytes + std::min(bytes, kArchiveDiskReserve)))
      return Error::no_room("not enough disk space in " + owner_.directory_ + " for a copy of the state (" +
                            rounded_size(bytes) + ")");
    auto promise = std::make_shared<std::promise<Result<archive::BaseSource>>>();
    auto copied = promise->get_future();
    owner_.checkpoints_.copy(
        path, [path, promise](const SnapshotMade& made) { promise->set_value(source_of(path, made)); });
    while (copied.wait_for(kCancelPoll) != std::future_status::ready) {
      if (stop_) return Error::cancelled("the operation was cancelled");
    }
    return copied.get();
  }

  Result<> write_snapshot(std::string_view bytes) override {
    if (stop_) return Error::cancelled("the operation was cancelled");
    if (!snapshot_.is_open()) {
      std::error_code ignored;
      std::filesystem::create_directory(snapshots_place(owner_.directory_), ignored);
      snapshot_ = TRY(File::open(replay_path(owner_.directory_), O_WRONLY | O_CREAT | O_TRUNC));
    }
    if (has_less_room(owner_.directory_, std::min(written_ + bytes.size(), kArchiveDiskReserve)))
      return Error::no_room("not enough disk space in " + owner_.directory_ + " for the snapshot");

    TRY(snapshot_.write_at(written_, bytes));
    written_ += bytes.size();
    return snapshot_.sync_data();
  }

  Result<> keep_snapshot(const Snapshot& snapshot) override {
    return patronus::keep_snapshot(owner_.directory_, snapshot_.path(), snapshot_id(snapshot),
                                   /*is_temporary=*/true);
  }

  archive::ReplayHooks replay_hooks() override {
    return {.progress =
                [this](const std::string& line) {
                  const auto now = std::chrono::steady_clock::now();
                  if (now < next_progress_) return;
                  next_progress_ = now + kProgressInterval;
                  owner_.publish({ticket_, archive::Progress{line}});
                },
            .has_memory =
                [this](uint64_t bytes) {
                  return bytes <= claim_ || (bytes <= free_memory() && owner_.claim_memory(claim_, bytes));
                }};
  }

  void expect(std::vector<std::string> names) override { objects_.expect(std::move(names)); }

 private:
  ArchiveWorkers& owner_;
  uint64_t ticket_;
  const std::atomic<bool>& stop_;
  archive::ReadAhead& objects_;
  File snapshot_;
  uint64_t written_ = 0;
  uint64_t claim_ = 0;  // bytes of memory that this job has reserved
  std::chrono::steady_clock::time_point next_progress_;
};

class ArchiveWorkers::Lane {
 public:
  explicit Lane(ArchiveWorkers& owner) : owner_(owner), worker_([] {}, [this] { run(); }) {}
  ~Lane() { cancel(); }
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  void submit(archive::Job&& job) {
    worker_.submit([&](Queue& queue) { queue.push_back(std::move(job)); });
  }
  void cancel() {
    worker_.locked([&](Queue& queue) {
      queue.clear();
      stop_ = true;
    });
  }

 private:
  using Queue = std::deque<archive::Job>;

  void run() {
    ::prctl(PR_SET_NAME, "archive");  // so that top and the benchmark show its share
    while (worker_.wait([](const Queue& queue) { return !queue.empty(); })) {
      const std::optional<archive::Job> job =
          worker_.locked([&](Queue& queue) -> std::optional<archive::Job> {
            if (queue.empty()) return std::nullopt;
            stop_ = false;
            return take_front(queue);
          });
      if (job) owner_.publish(execute(*job));
    }
  }

  archive::JobResult execute(const archive::Job& job) {
    // Log jobs aren't retried here, since the archiver retries them. They have their own lane, and keep the
    // normal priority because they are urgent.
    const bool is_of_log = std::holds_alternative<archive::Scan>(job.task) ||
                           std::holds_alternative<archive::Append>(job.task) ||
                           std::holds_alternative<archive::SetMarker>(job.task);
    if (!is_of_log) (void)::setpriority(PRIO_PROCESS, 0, kBulkNiceness);
    const backup::Access access{.credentials = job.credentials,
                                .stop = &stop_,
                                .repeats = !is_of_log && !std::holds_alternative<archive::Probe>(job.task),
                                .outlasts_outages = std::holds_alternative<archive::Replay>(job.task)};
    const bool is_known = objects_ && target_ == job.target && access_.repeats == access.repeats &&
                          access_.outlasts_outages == access.outlasts_outages &&
                          access_.credentials == job.credentials;
    if (!is_known) {
      target_ = job.target;
      access_ = access;
      objects_ = backup::open_objects(target_, access_);
    }
    if (!objects_)
      return {
          job.ticket,
          Error::denied("Google Cloud requires an HMAC key; provide one with patronusctl backup set TARGET")};
    archive::ReadAhead objects(*objects_, [&] { return backup::open_objects(job.target, access); });
    NodeMachine machine(owner_, job.ticket, stop_, objects);
    return archive::run(job, objects, machine);
  }

  ArchiveWorkers& owner_;
  std::atomic<bool> stop_ = false;
  // Used only by the lane's thread.
  backup::Target target_;
  backup::Access access_;
  std::unique_ptr<backup::Objects> objects_;
  Worker<Queue> worker_;  // last, since its thread uses all other members
};

ArchiveWorkers::ArchiveWorkers(std::string directory, CheckpointWriter& checkpoints,
                               std::function<void()> notify)
    : directory_(std::move(directory)), checkpoints_(checkpoints), notify_(std::move(notify)) {
  // Remove the temporary files of an earlier process.
  for (const std::string& path :
       {base_copy_path(directory_), base_copy_path(directory_) + ".new", replay_path(directory_)})
    (void)remove_file(path);
}

// Cancel all lanes before waiting for the first thread.
ArchiveWorkers::~ArchiveWorkers() {
  for (const auto& [number, lane] : lanes_) lane->cancel();
}

void ArchiveWorkers::submit(archive::Job&& job) {
  std::unique_ptr<Lane>& lane = lanes_[job.lane];
  if (!lane) lane = std::make_unique<Lane>(*this);
  lane->submit(std::move(job));
}

void ArchiveWorkers::cancel(uint32_t lane) {
  if (const auto found = lanes_.find(lane); found != lanes_.end()) found->second->cancel();
}

uint64_t ArchiveWorkers::offer_memory(uint64_t bytes_max) {
  const std::scoped_lock lock(mutex_);
  claimed_max_ = bytes_max;
  return claimed_;
}

bool ArchiveWorkers::claim_memory(uint64_t& claim, uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  if (bytes > claim && claimed_ - claim + bytes > claimed_max_) return false;
  claimed_ = claimed_ - std::exchange(claim, bytes) + bytes;
  return true;
}

void ArchiveWorkers::publish(archive::JobResult&& result) {
  {
    const std::scoped_lock lock(mutex_);
    results_.push_back(std::move(result));
  }
  notify_();
}

std::optional<archive::JobResult> ArchiveWorkers::take_result() {
  const std::scoped_lock lock(mutex_);
  return take_front(results_);
}

}  // namespace patronus::uv
