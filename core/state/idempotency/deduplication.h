// A forwarded write may be in the log more than once: if the leader is lost on the way, its node sends it to
// the next one. Each node numbers its writes, and this class remembers which numbers were applied.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/state/command.h"
#include "core/state/component.h"

namespace patronus {

class Deduplication : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kWindow, RowKind::kWindow};

  enum class Verdict : uint8_t { kFirst, kRepeated, kRefused };

  // Records the write, and says whether it is new. It refuses writes outside their origin's window, and those
  // of an origin that has none. The window limits how much must be remembered.
  Verdict note(const Origin& origin);

  // Keeps a window for each of these, and deletes all others.
  void set_origins(const std::vector<Incarnation>& origins);

  uint64_t hash() const { return hash_; }

  // Rows: one for each window.
  std::optional<RowValue> row(std::string_view key) const;
  std::optional<std::string> key_after(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);

 private:
  struct Window {
    uint64_t floor = 1;          // the origin waits for no write below this
    std::set<uint64_t> applied;  // at or above the floor
    uint64_t touched = 0;        // Changes::mark() when the row was touched last
  };

  static RowValue encoded(const Window& window);
  void touch(Incarnation incarnation) { changes_.touch(row_key(RowKind::kWindow, incarnation.value), *this); }

  std::map<Incarnation, Window> windows_;
  uint64_t hash_ = 0;  // the sum of all facts above, so that it can be updated step by step
};

}  // namespace patronus
