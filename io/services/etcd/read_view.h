// A namespace as it was when a read began. The read may take many turns of the event loop: the namespace's
// history has what later entries replace.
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
  // Both must outlive it.
  ReadView(const StateView& store, std::string_view ns);

  [[nodiscard]] Index revision() const { return revision_; }
  [[nodiscard]] WorkMeter& meter() const { return store_->meter(); }
  // Call it in the first turn, if the read goes on in another one.
  void keep();

  // A part of the request's keys, at the revision that it names or else at this one.
  Result<KeysAt, Error> keys(const RangeRequest& request, const KeyRange& part) const;
  // True for one of these that had expired, although no entry had removed it yet.
  [[nodiscard]] bool hides(const RangeRequest& request, const KeyView& key) const;
  // How many of them aren't hidden; nullopt if that takes a pass over them.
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
