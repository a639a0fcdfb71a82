// The global compaction floor: a namespace without a history of its own has no known changes up to this
// revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/state/component.h"

namespace patronus {

class Compacted : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kCompacted, RowKind::kCompacted};

  Index revision() const { return revision_; }
  void raise(Index to) {
    if (std::exchange(touched_, changes_.mark()) != changes_.mark())
      changes_.touch(row_key(RowKind::kCompacted), *this);
    revision_ = std::max(revision_, to);
  }
  uint64_t hash() const { return revision_ ? hash64(row_key(RowKind::kCompacted, revision_.value)) : 0; }

  std::optional<RowValue> row(std::string_view /*key*/) const {
    return revision_ ? std::optional(row_value(revision_)) : std::nullopt;
  }
  std::optional<std::string> key_after(std::string_view key) const {
    return revision_ && key.empty() ? std::optional(row_key(RowKind::kCompacted)) : std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how) {
    revision_ = deserialized<Index>(value).value_or(Index{});
    if (key.size() == 1 && revision_ && revision_ <= how.applied) return std::nullopt;
    return "the revision of compacted changes makes no sense";
  }

 private:
  Index revision_;
  uint64_t touched_ = 0;  // Changes::mark() when the row was touched last
};

}  // namespace patronus
