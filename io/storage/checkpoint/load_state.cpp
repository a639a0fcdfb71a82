#include "io/storage/checkpoint/load_state.h"

#include <utility>

namespace patronus {
namespace {

constexpr uint64_t kLoadedBetweenProgress = 10'000;

StateFault fault_of(const CheckpointError& error) {
  if (error.fault == CheckpointFault::kNewer)
    return {StateFault::Kind::kNewer, BootVerdict::kFits, error.text};
  const bool damaged = error.fault == CheckpointFault::kDamaged;
  return {damaged ? StateFault::Kind::kDamaged : StateFault::Kind::kUnreadable, BootVerdict::kFits,
          error.text};
}

std::variant<Store, StateFault> build(CheckpointStore& checkpoint_store, const CheckpointInfo& about,
                                      const LoadProgress& progress) {
  StoreLoader loader(about.end.base);
  uint64_t percent_of_runs = 0;
  const auto note = [&](uint64_t passed, uint64_t all) { percent_of_runs = 100 * passed / all; };
  const auto add = [&](std::string_view key, std::string_view value) {
    if (loader.rows() % kLoadedBetweenProgress == 0)
      progress(loader.rows(), about.rows > 0 ? 100 * loader.rows() / about.rows : percent_of_runs);
    return loader.add(key, value);
  };
  if (const std::optional<CheckpointError> error = checkpoint_store.read(add, note)) return fault_of(*error);
  std::variant<Store, std::string> built = std::move(loader).finish(about.end.state_hash);
  if (const auto* reason = std::get_if<std::string>(&built)) {
    return StateFault{StateFault::Kind::kDamaged, BootVerdict::kFits,
                      "the checkpoint is damaged: " + *reason};
  }
  return std::move(std::get<Store>(built));
}

}  // namespace

std::string checkpoint_path(const std::string& directory) { return directory + "/image.mdb"; }

std::variant<LoadedState, StateFault> load_state(LogDirectory& directory, size_t map_bytes,
                                                 const LoadProgress& progress) {
  const std::string path = checkpoint_path(directory.path);
  if (const std::optional<CheckpointError> error = check_readable(path, map_bytes)) return fault_of(*error);
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, map_bytes);
  if (const auto* error = std::get_if<CheckpointError>(&opened)) return fault_of(*error);
  auto& checkpoint_store = std::get<CheckpointStore>(opened);
  std::variant<std::optional<CheckpointInfo>, CheckpointError> read = checkpoint_store.about();
  if (const auto* error = std::get_if<CheckpointError>(&read)) return fault_of(*error);
  const CheckpointInfo about = std::get<std::optional<CheckpointInfo>>(read).value_or(CheckpointInfo{});
  const CheckpointOrigin origin{about.incarnation, about.end.base, about.installed};
  Judgement judgement = judge_boot(directory.recovered, origin);
  if (judgement.verdict == BootVerdict::kLogLeftBehind) {
    if (auto failed = restart_log(directory, about.end.base))
      return StateFault{StateFault::Kind::kUnreadable, BootVerdict::kFits, std::move(*failed)};
    judgement = judge_boot(directory.recovered, origin);
  }
  if (judgement.verdict != BootVerdict::kFits) {
    return StateFault{StateFault::Kind::kMisfit, judgement.verdict, std::move(judgement.reason)};
  }
  if (auto failed = load_entries(directory, about.end.base.index))
    return StateFault{StateFault::Kind::kUnreadable, BootVerdict::kFits, std::move(*failed)};
  if (!about.end.base.index) return LoadedState{std::move(checkpoint_store), Store{}};
  std::variant<Store, StateFault> built = build(checkpoint_store, about, progress);
  if (auto* fault = std::get_if<StateFault>(&built)) return std::move(*fault);
  if (about.installed) {
    if (const std::optional<CheckpointError> error = checkpoint_store.settle(about)) return fault_of(*error);
  }
  checkpoint_store.release_memory();
  return LoadedState{std::move(checkpoint_store), std::move(std::get<Store>(built))};
}

}  // namespace patronus
