// A consistent view of a namespace, as of the start of a read. The read may span many turns of the event
// loop; values that later entries replace are read from the namespace's history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "core/base/result.h"
#include "core/state/history/keys_at.h"
#include "core/state/state_view.h"
#include "io/services/etcd/errors.h"
#include "io/services/etcd/range.h"

namespace patronus::etcd {

class ReadView {
 public:
  // `store` and `ns` must outlive the view.
  ReadView(const StateView& store, std::string_view ns);

  [[nodiscard]] Index revision() const { return revision_; }
  [[nodiscard]] WorkMeter& meter() const { return store_->meter(); }
  // Call it in the first turn if the read will continue in a later turn.
  void keep();

  // The keys in `part`, at the request's revision, or else at the view's revision.
  Result<KeysAt, Error> keys(const RangeRequest& request, const KeyRange& part) const;
  // True if `key` had expired when the read began, although no log entry had deleted it yet.
  [[nodiscard]] bool hides(const RangeRequest& request, const KeyView& key) const;
  // The number of `keys` that aren't hidden; nullopt if counting them requires a scan.
  [[nodiscard]] std::optional<size_t> count(const RangeRequest& request, const KeysAt& keys) const;

 private:
  const StateView* store_;
  std::string_view ns_;
  Index revision_;
  int64_t lease_ms_;
  bool may_hide_ = false;
  std::set<LeaseId> ended_;
};

}  // namespace patronus::etcd
