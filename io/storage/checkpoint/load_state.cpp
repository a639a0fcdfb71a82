#include "io/storage/checkpoint/load_state.h"

#include <utility>

#include "core/base/result.h"

namespace patronus {
namespace {

constexpr uint64_t kLoadedBetweenProgress = 10'000;

StateFault fault_of(const Error& error) {
  if (error.kind == ErrorKind::kUnsupported)
    return {StateFault::Kind::kNewer, BootVerdict::kFits, error.message};
  const bool damaged = error.kind == ErrorKind::kCorrupt;
  return {damaged ? StateFault::Kind::kDamaged : StateFault::Kind::kUnreadable, BootVerdict::kFits,
          error.message};
}

Result<Store, StateFault> build(CheckpointStore& checkpoint_store, const CheckpointInfo& about,
                                const LoadProgress& progress) {
  StoreLoader loader(about.end.base);
  uint64_t percent_of_runs = 0;
  const auto note = [&](uint64_t passed, uint64_t all) { percent_of_runs = 100 * passed / all; };
  const auto add = [&](std::string_view key, std::string_view value) {
    if (loader.rows() % kLoadedBetweenProgress == 0)
      progress(loader.rows(), about.rows > 0 ? 100 * loader.rows() / about.rows : percent_of_runs);
    return loader.add(key, value);
  };
  if (const auto error = checkpoint_store.read(add, note).failure()) return fault_of(*error);
  Result<Store> built = std::move(loader).finish(about.end.state_hash);
  if (!built.ok()) {
    return StateFault{StateFault::Kind::kDamaged, BootVerdict::kFits,
                      "the checkpoint is corrupt: " + built.message()};
  }
  return std::move(*built);
}

}  // namespace

std::string checkpoint_path(const std::string& directory) { return directory + "/image.mdb"; }

Result<LoadedState, StateFault> load_state(LogDirectory& directory, size_t map_bytes,
                                           const LoadProgress& progress) {
  const std::string path = checkpoint_path(directory.path);
  if (const auto error = check_readable(path, map_bytes).failure()) return fault_of(*error);
  Result<CheckpointStore> opened = CheckpointStore::open(path, map_bytes);
  if (!opened.ok()) return fault_of(opened.error());
  auto& checkpoint_store = *opened;
  Result<std::optional<CheckpointInfo>> read = checkpoint_store.about();
  if (!read.ok()) return fault_of(read.error());
  const CheckpointInfo about = read->value_or(CheckpointInfo{});
  const CheckpointOrigin origin{about.incarnation, about.end.base, about.installed};
  Judgement judgement = judge_boot(directory.recovered, origin);
  if (judgement.verdict == BootVerdict::kLogLeftBehind) {
    if (const auto failed = restart_log(directory, about.end.base).failure())
      return StateFault{StateFault::Kind::kUnreadable, BootVerdict::kFits, failed->message};
    judgement = judge_boot(directory.recovered, origin);
  }
  if (judgement.verdict != BootVerdict::kFits) {
    return StateFault{StateFault::Kind::kMisfit, judgement.verdict, std::move(judgement.reason)};
  }
  if (const auto failed = load_entries(directory, about.end.base.index).failure())
    return StateFault{StateFault::Kind::kUnreadable, BootVerdict::kFits, failed->message};
  if (!about.end.base.index) return LoadedState{std::move(checkpoint_store), Store{}};
  Store store = TRY(build(checkpoint_store, about, progress));
  if (about.installed) {
    if (const auto error = checkpoint_store.settle().failure()) return fault_of(*error);
  }
  checkpoint_store.release_memory();
  return LoadedState{std::move(checkpoint_store), std::move(store)};
}

}  // namespace patronus
