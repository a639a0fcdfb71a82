// A replicated state without nodes. Trials write to it in the log's encoding, let as much time pass as they
// like, and restart it from what a checkpoint has. So every rule can be tried at its exact limit, and what is
// stored is compared field by field. This takes no simulated time, and faults of the world can't disturb it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "core/state/store.h"
#include "sim/faults/rare_turns.h"

namespace patronus::sim {

// All fields of what the state stores. If one is added, this doesn't compile until it is here.
inline auto stored_fields(const patronus::User& one) {
  const auto& [id, email, name, role, disabled, password, version, created_ms, created, changed] = one;
  return std::tie(id, email, name, role, disabled, password, version, created_ms, created, changed);
}
inline auto stored_fields(const patronus::Session& one) {
  const auto& [id, user, generation, began, created, ends_wall, idle, seen, seen_wall, address, agent, ends] =
      one;
  return std::tie(id, user, generation, began, created, ends_wall, idle, seen, seen_wall, address, agent,
                  ends);
}
inline auto stored_fields(const SigningKey& one) {
  const auto& [id, open, wrapped, created, retired] = one;
  return std::tie(id, open, wrapped, created, retired);
}
inline auto stored_fields(const Restoration& one) {
  const auto& [begun, by, since, began, stepped, stage, first, next, rows, hash, revision, ended, counts] =
      one;
  return std::tie(begun, by, since, began, stepped, stage, first, next, rows, hash, revision, ended, counts);
}
inline auto stored_fields(const KeyChange& one) {
  const auto& [revision, number, ns, key, record, hash] = one;
  return std::tie(revision, number, ns, key, record, hash);
}

class LoneState {
 public:
  // It begins with three members, whose data directories are 1 to 3, and with open tables.
  explicit LoneState(const Ceilings& low = {}, const ResponseLimits& responses = {});

  const Store& store() const { return store_; }
  // The time of the last entry, or of the next one after pass().
  const Stamp& now() const { return now_; }
  void pass(int64_t ms) {
    now_.lease_ms += ms;
    now_.wall_ms += ms;
  }
  void set_wall_back(int64_t ms) { now_.wall_ms -= ms; }
  // How long the keyed write that was refused last must wait.
  int64_t response_wait_ms() { return store_.response_wait_ms(); }

  // Applies the next entry. It must contain the same command once it is encoded and decoded.
  WriteResult write(const WriteOp& op) { return write({{}, {}, op}); }
  // The origin is filled in.
  WriteResult write(Command command);
  Applied add(EntryKind kind, std::string payload);

  // Starts again from the rows that checkpoints wrote. Everything that can be asked must be as before, also
  // in the dashboard's database.
  void restart();

 private:
  void begin_checkpoint();
  void take_rows(RowBudget budget);
  void begin_copy(bool all);
  void copy_rows(RowBudget budget);
  void write_all();

  const Ceilings low_;
  const LowCeilings lowered_{low_};
  const ResponseLimits responses_;
  Store store_;
  Stamp now_{1'000, 1'700'000'000'000};
  uint64_t sequence_ = 0;
  uint32_t checkpoints_ = 0;
  using Rows = std::map<std::string, std::string>;
  Rows rows_;                       // in the checkpoint store
  Rows copied_;                     // in the dashboard's database
  std::optional<Rows> checkpoint_;  // what the checkpoint under way must have in the end
  std::optional<Rows> copy_;        // and the copy
};

}  // namespace patronus::sim
