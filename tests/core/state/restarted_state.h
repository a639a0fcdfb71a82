// A replicated state with a clock that the test sets. It can restart from the rows that incremental
// checkpoints wrote, so a change that doesn't mark its row, or an index that isn't rebuilt, fails a test.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/state/store.h"
#include "tests/mutant_guard.h"

namespace patronus::test {

// Fails a test or a property. It is much faster than RC_ASSERT, and fails_with() can catch it.
inline void require(bool holds, const char* what) {
  if (!holds) throw std::runtime_error(what);
}

// True if one of the random histories violates a requirement while the mutant is active.
inline bool fails_with(std::string_view mutant, void (*run_history)(uint64_t seed)) {
  const MutantGuard guard(mutant);
  try {
    for (uint64_t seed = 0; seed < 500; ++seed) run_history(seed);
  } catch (const std::runtime_error&) {
    return true;
  }
  return false;
}

struct Dice : Random {
  using Random::Random;
  bool percent(uint64_t chance) { return below(100) < chance; }
  // Whole seconds, or a millisecond less, so that entries come just before and just at an expiry.
  int64_t pause_ms(uint64_t seconds_max) {
    const auto ms = static_cast<int64_t>(1'000 * below(seconds_max + 1));
    return ms > 0 && percent(30) ? ms - 1 : ms;
  }
};

class RestartedState {
 public:
  static inline const Member kWriter{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter};

  RestartedState() {
    copy_all_to_database();
    configure({kWriter});
  }

  Applied apply(EntryKind kind, std::string payload) {
    Applied applied = store.apply({store.applied().next(), Term{1}, kind, now, Blob(std::move(payload))});
    if (restarts_after_each_entry) restart();
    return applied;
  }
  void configure(std::vector<Member> members, const ClusterId& cluster = {{1, 2}}) {
    apply(EntryKind::kConfiguration, encode_configuration({cluster, std::move(members)}));
  }
  WriteResult write(WriteOp op, std::optional<Authority> authority = {},
                    std::optional<IdempotencyKey> key = {}) {
    return apply(std::move(op), std::move(authority), std::move(key)).result;
  }
  Applied apply(WriteOp op, std::optional<Authority> authority = {}, std::optional<IdempotencyKey> key = {}) {
    ++sequence_;
    const Origin origin{kWriter.incarnation, sequence_, sequence_};
    const Command command{origin, std::move(key), std::move(op), std::move(authority), "request"};
    Applied applied = apply(EntryKind::kCommand, encode_command(command));
    require(applied.origin == origin, "the command is decoded");
    require(applied.result.revision != store.applied() || applied.x_request_id == "request",
            "a command that is executed names its request");
    return applied;
  }
  void pass(int64_t ms) {
    now.lease_ms += ms;
    now.wall_ms += ms;
  }

  void restart() {
    Rows projected;
    store.for_each_projected_row(
        [&](std::string_view key, const RowValue& value) { projected.emplace(key, value.text()); });
    copy(CopyTo::kDatabase, false, database_);
    require(database_ == projected, "the changed rows keep the dashboard's database current");

    copy(CopyTo::kCheckpoint, false, checkpoint_);
    StoreLoader loader(store.base());
    for (const auto& [key, value] : checkpoint_) require(loader.add(key, value).ok(), "a row is loaded");
    Result<Store> loaded = std::move(loader).finish(store.hash());
    require(loaded.ok(), "the changed rows keep the checkpoint current");
    auto& after = *loaded;
    require(after.bytes() == store.bytes() && after.next_expiry() == store.next_expiry() &&
                after.change_log().bytes() == store.change_log().bytes() &&
                after.change_log().of("n").compacted() == store.change_log().of("n").compacted() &&
                after.keys() == store.keys(),
            "a restart keeps the sizes and the next expiry");
    store = std::move(after);
    copy_all_to_database();
  }

  Store store;
  Stamp now{1'000, 1'700'000'000'000};
  bool restarts_after_each_entry = false;

 private:
  using Rows = std::map<std::string, std::string>;

  void copy(CopyTo to, bool all, Rows& target) {
    if (store.begin_copy(to, all)) target.clear();
    std::vector<Row> rows;
    while (store.take_rows(to, {100, 100'000}, rows)) continue;
    for (const Row& row : rows) {
      if (row.value) {
        target[row.key] = row.value->text();
      } else {
        target.erase(row.key);
      }
    }
  }
  void copy_all_to_database() {
    store.track_for_database(true);
    database_.clear();
    copy(CopyTo::kDatabase, true, database_);
  }

  uint64_t sequence_ = 0;
  Rows checkpoint_;
  Rows database_;
};

// Runs a test twice: without restarts, and with a restart after each entry.
class WithAndWithoutRestarts : public testing::TestWithParam<bool>, public RestartedState {
 protected:
  WithAndWithoutRestarts() { restarts_after_each_entry = GetParam(); }
};

}  // namespace patronus::test
