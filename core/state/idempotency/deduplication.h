// A forwarded write may be in the log more than once: if the leader is lost on the way, its node sends it to
// the next one. Each node numbers its writes, and this class remembers which numbers were applied.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/state/command.h"
#include "core/state/component.h"

namespace patronus {

// How far a write's number may be above the lowest one for which its node waits.
[[nodiscard]] constexpr size_t window_of(protocol::Version version) {
  return version >= protocol::kWideWindows ? limits::kWideWindowWrites : limits::kWritesInFlightMax;
}

class Deduplication : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kWindow, RowKind::kWindow};

  enum class Verdict : uint8_t { kFirst, kRepeated, kRefused };

  // Records the write, and says whether it is new. It refuses writes outside their origin's window, and those
  // of an origin that has none. The window limits how much must be remembered.
  Verdict note(const Origin& origin, protocol::Version version);

  // Keeps a window for each of these, and deletes all others.
  void set_origins(const std::vector<Incarnation>& origins);

  uint64_t hash() const { return hash_; }

  // Rows: one for each window. It has the floor, a list of the applied ones among the next
  // limits::kWritesInFlightMax numbers, and a bit for each number beyond those.
  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);

 private:
  struct Window {
    uint64_t floor = 1;        // the origin waits for no write below this
    std::deque<bool> applied;  // for each number from the floor to the highest one that is applied
    uint64_t touched = 0;      // Changes::mark() when the row was touched last
  };

  void add(Incarnation origin, Window& window, uint64_t offset);
  // Forgets the lowest numbers, before the floor rises by as many.
  void forget(Incarnation origin, Window& window, uint64_t count);
  static RowValue encoded(const Window& window);
  void touch(Incarnation incarnation) { changes_.touch(row_key(RowKind::kWindow, incarnation.value), *this); }

  std::map<Incarnation, Window> windows_;
  uint64_t hash_ = 0;  // the sum of all facts above, so that it can be updated step by step
};

}  // namespace patronus
