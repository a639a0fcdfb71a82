#include "sim/world/archive_target.h"

#include <algorithm>
#include <utility>

#include "core/base/result.h"

namespace patronus::sim {

using namespace std::chrono_literals;

// What one job sees of the target.
class ArchiveTarget::Connection final : public backup::Objects {
 public:
  Connection(ArchiveTarget& target, HostId host)
      : target_(target), is_away_(target.is_away(host)), now_(target.events_.now()) {}

  Result<backup::Listing> list(const std::string& folder) override {
    TRY(pass());
    return target_.objects_.list_some(folder, [&](const std::string& name) {
      return target_.listed_from_.at(name) <= target_.events_.now();
    });
  }

  Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) override {
    TRY(pass());
    const auto own = std::ranges::find(operations_.rbegin(), operations_.rend(), name, &Operation::name);
    if (own != operations_.rend()) return own->bytes;
    return target_.objects_.read(name, bytes_max);
  }

  Result<> write(const std::string& name, std::string_view bytes) override {
    std::string stored(bytes);
    const bool is_merged = name.contains("merged.");
    if (is_merged && !target_.is_healed_ && target_.tape_.chance(target_.profile_.damage_permille)) {
      stored.back() = static_cast<char>(~stored.back());
      ++target_.counts_["archive merged segment damaged"];
    }
    return change(name, std::move(stored));
  }
  Result<> remove(const std::string& name) override { return change(name, std::nullopt); }

  Instant now() const { return now_; }
  std::vector<Operation>& operations() { return operations_; }

 private:
  // Lets the time of one operation pass, and decides whether the operation fails.
  Result<> pass() {
    const ArchiveProfile& profile = target_.profile_;
    Track& tape = target_.tape_;
    now_ = now_ + tape.between(50us, target_.is_healed_ ? 1ms : profile.latency_max);
    if (is_away_) return Error::invalid("the target is away");
    if (target_.is_healed_ || !tape.chance(profile.failure_permille)) return {};
    ++target_.counts_["archive operation failed"];
    return Error::invalid("the request has failed");
  }

  // A request that has failed for its sender may take effect all the same, also much later.
  Result<> change(const std::string& name, std::optional<std::string> bytes) {
    const Instant begins = now_;
    Result<> done = pass();
    if (!done.ok() && (is_away_ || !target_.tape_.chance(500))) return done;
    const Duration late = !done.ok() && target_.tape_.chance(500) ? target_.tape_.between(0ms, 1s) : 0ms;
    operations_.push_back({begins, now_ + late, name, std::move(bytes)});
    return done;
  }

  ArchiveTarget& target_;
  bool is_away_;
  Instant now_;
  std::vector<Operation> operations_;
};

ArchiveTarget::ArchiveTarget(const ArchiveProfile& profile, Events& events, Tape& tape, Observer observer)
    : profile_(profile), events_(events), tape_(tape.track("archive")), observer_(std::move(observer)) {}

bool ArchiveTarget::is_away(HostId host) {
  if (is_healed_) return false;
  const Instant now = events_.now();
  if (now < std::max(away_until_[host], away_for_all_until_)) return true;
  if (!tape_.chance(profile_.outage_permille)) return false;
  const bool is_for_all = tape_.chance(300);
  (is_for_all ? away_for_all_until_ : away_until_[host]) = now + tape_.between(100ms, 4s);
  ++counts_[is_for_all ? "archive away" : "archive away for one node"];
  return true;
}

ArchiveTarget::Finished ArchiveTarget::run(HostId host, const archive::Job& job, archive::Machine& machine,
                                           const std::function<bool()>& lives) {
  Connection connection(*this, host);
  archive::JobResult result = archive::run(job, connection, machine);
  observer_(job, connection.operations());
  const char* kind = std::holds_alternative<archive::Merge>(job.task)   ? "step of a merge"
                     : std::holds_alternative<archive::Prune>(job.task) ? "step of a pruning"
                                                                        : "operation";
  for (Operation& operation : connection.operations()) {
    const Instant begins = operation.begins;
    events_.at(begins, [this, lives, kind, moved = std::move(operation)] {
      if (lives()) return events_.at(moved.takes_effect, [this, moved] { take(moved); });
      ++counts_[std::string("archive ") + kind + " left out by a crash"];
    });
  }
  // After the last operation has taken effect.
  return {std::move(result), connection.now() + 1us};
}

void ArchiveTarget::take(const Operation& operation) {
  ++counts_[operation.bytes ? "archive object stored" : "archive object removed"];
  if (!operation.bytes) {
    objects_.all.erase(operation.name);
    listed_from_.erase(operation.name);
    return;
  }
  objects_.all[operation.name] = *operation.bytes;
  const Duration delay = is_healed_ ? 0ms : tape_.between(0ms, profile_.list_delay_max);
  listed_from_.try_emplace(operation.name, events_.now() + delay);
}

void ArchiveTarget::report(std::map<std::string, uint64_t>& counts) const {
  for (const auto& [what, count] : counts_) counts[what] += count;
}

}  // namespace patronus::sim
