#include "sim/checkers/twin.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "core/base/result.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr uint32_t kEntriesEach = 40;

std::string difference(const Store& lasting, const Store& built) {
  for (const auto& [one, other, what] : {
           std::tuple<uint64_t, uint64_t, const char*>{lasting.bytes(), built.bytes(), "bytes"},
           {lasting.keys(), built.keys(), "keys"},
           {lasting.accounts().user_count(), built.accounts().user_count(), "users"},
           {lasting.accounts().session_count(), built.accounts().session_count(), "sessions"},
           {lasting.tables().endpoint_count(), built.tables().endpoint_count(), "endpoints"},
           {lasting.history().total, built.history().total, "changes of leader"},
       }) {
    if (one != other) return std::to_string(one) + " " + what + ", not " + std::to_string(other);
  }
  const auto& paths = lasting.tables().paths();
  const auto& others = built.tables().paths();
  const bool same_paths =
      std::equal(paths.begin(), paths.end(), others.begin(), others.end(),
                 [](const auto& a, const auto& b) { return !(a.first < b.first) && !(b.first < a.first); });
  if (!same_paths) return "other paths";
  return lasting.hash() == built.hash() ? "" : "another hash";
}

}  // namespace

void Twin::build(const Store& lasting) {
  StoreLoader loader(lasting.base());
  Result<> done;
  lasting.for_each_row([&](std::string_view key, const RowValue& value) {
    if (done.ok()) done = loader.add(key, value.text());
  });
  if (!done.ok())
    throw Violation("rows", "no state can be built from the rows of this one: " + done.message());
  Result<Store> built = std::move(loader).finish(lasting.hash());
  if (!built.ok())
    throw Violation("rows", "no state can be built from the rows of this one: " + built.message());
  store_.emplace(std::move(*built));
  store_->set_response_limits(responses_);
  entries_left_ = kEntriesEach;
}

void Twin::follow(const Entry& entry, const Store& lasting, const Applied& applied) {
  if (store_) {
    const Applied again = store_->apply(entry);
    if (encode_result(again.result) != encode_result(applied.result) ||
        again.result.units != applied.result.units) {
      throw Violation("rows", "a state that was built from its rows does something else with entry " +
                                  std::to_string(entry.index.value));
    }
    if (const std::string other = difference(lasting, *store_); !other.empty()) {
      throw Violation("rows", "a state that was built from its rows is another one after entry " +
                                  std::to_string(entry.index.value) + ": " + other);
    }
  }
  if (entries_left_ > 0) --entries_left_;
  if (entries_left_ == 0 && lasting.long_writes().empty()) build(lasting);
}

}  // namespace patronus::sim
