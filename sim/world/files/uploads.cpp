// A snapshot that an operator uploads to a node, in parts and with interruptions.
#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "io/storage/checkpoint/snapshot_files.h"
#include "sim/hooks/hooks.h"
#include "sim/world/files/content.h"
#include "sim/world/files/snapshots.h"

namespace patronus::sim {
namespace {

constexpr uint32_t kInterruptionsMax = 8;
constexpr const char* kOtherSnapshot = "1-0000000000000000";

}  // namespace

class SnapshotFiles::Upload {
 public:
  // Into a directory of its own, which has no snapshots yet.
  Upload(SnapshotFiles& files, const Kept& one)
      : files_(files), one_(one), directory_(files.directory_ + "-uploads") {
    std::filesystem::remove_all(directory_);
    std::filesystem::create_directory(directory_);
    restart();
  }

  void run() {
    while (at_ < one_.bytes.size()) {
      if (interruptions_ < kInterruptionsMax && files_.tape_.chance(400)) {
        ++interruptions_;
        interrupt(files_.tape_.choose(5));
      } else {
        go_on();
      }
    }
    const SnapshotAnswer again = send(one_.info.id, 0, "x");
    if (!again.at_end || again.found.empty()) fail("is not there after its last part", again);
    if (bytes_in(snapshot_path(directory_, one_.info.id)) != one_.bytes)
      fail("has other bytes than were sent", again);
  }

 private:
  void restart() {
    worker_.reset();
    worker_ = std::make_unique<SnapshotWorker>(transfer_paths(directory_), files_.bell_.rope());
  }

  SnapshotAnswer send(const std::string& id, uint64_t offset, std::string bytes) {
    SnapshotQuery query;
    query.task = SnapshotTask::kKeep;
    query.id = id;
    query.offset = offset;
    query.bytes = std::move(bytes);
    return files_.ask(*worker_, directory_, std::move(query));
  }

  void go_on() {
    const size_t left = one_.bytes.size() - at_;
    const size_t size = 1 + files_.tape_.choose(static_cast<uint32_t>(left));
    std::string part = one_.bytes.substr(at_, size);
    // The last eight bytes are a hash of the others, so damage there is noticed at once.
    const bool is_damaged =
        size == left && size >= 8 && interruptions_ <= kInterruptionsMax && files_.tape_.chance(500);
    if (is_damaged) {
      ++interruptions_;
      char& byte = part[size - 1 - files_.tape_.choose(8)];
      byte = static_cast<char>(byte ^ 1);
    }
    const SnapshotAnswer answer = send(one_.info.id, at_, std::move(part));
    if (is_damaged) {
      if (answer.damage.empty() || answer.at_end) fail("is damaged and not refused", answer);
      at_ = 0;
      return;
    }
    at_ += size;
    expect_next(answer, at_, false);
    const bool is_whole = size == left;
    if (answer.at_end != is_whole || answer.found.empty() == is_whole)
      fail("is whole too early or too late", answer);
  }

  void interrupt(uint32_t how) {
    if (how == 0) return restart();
    if (how == 1 || at_ == 0) {
      const uint64_t wrong = at_ + 1 + files_.tape_.choose(100);
      return expect_next(send(one_.info.id, wrong, "x"), at_, true);
    }
    if (how == 2) {
      if (send(kOtherSnapshot, 0, "x").failure.empty()) fail("is displaced by another one", {});
      return;
    }
    if (how == 3) {
      // The other files are deleted, and the upload starts from the beginning.
      const FullDisk no_room(incoming(one_.info.id));
      const SnapshotAnswer answer = send(one_.info.id, at_, "x");
      if (answer.failure.empty() || answer.at_end) fail("is kept on a full disk", answer);
      if (std::filesystem::exists(incoming(one_.info.id))) fail("takes room on a full disk", answer);
      at_ = 0;
      return;
    }
    // The upload has been idle for long, so another one may replace it.
    make_old(one_.info.id);
    const std::string obstacle = incoming(kOtherSnapshot);
    if (files_.tape_.chance(500)) {
      std::filesystem::create_directory(obstacle);
      if (send(kOtherSnapshot, 0, "x").failure.empty()) fail("is followed by one without a file", {});
      std::filesystem::remove(obstacle);
    } else {
      expect_next(send(kOtherSnapshot, 0, "x"), 1, false);
      make_old(kOtherSnapshot);
    }
    expect_next(send(one_.info.id, at_, "x"), 0, true);
    at_ = 0;
  }

  std::string incoming(const std::string& id) const {
    return snapshots_place(directory_) + "/" + id + ".incoming";
  }
  void make_old(const std::string& id) const {
    const std::array<timespec, 2> times{timespec{1, 0}, timespec{1, 0}};
    (void)::utimensat(AT_FDCWD, incoming(id).c_str(), times.data(), 0);
  }

  void expect_next(const SnapshotAnswer& answer, uint64_t offset, bool is_out_of_step) const {
    if (!(answer.failure + answer.damage).empty() || answer.wanted != offset ||
        answer.is_out_of_step != is_out_of_step)
      fail("should go on at byte " + std::to_string(offset), answer);
  }
  [[noreturn]] void fail(const std::string& what, const SnapshotAnswer& answer) const {
    throw Violation("files", "an uploaded snapshot " + what + ": byte " + std::to_string(answer.wanted) +
                                 " is wanted; " + answer.failure + answer.damage);
  }

  SnapshotFiles& files_;
  const Kept& one_;
  const std::string directory_;
  uint64_t at_ = 0;
  uint32_t interruptions_ = 0;
  std::unique_ptr<SnapshotWorker> worker_;
};

void SnapshotFiles::upload(const Kept& one) { Upload(*this, one).run(); }

}  // namespace patronus::sim
