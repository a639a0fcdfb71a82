#include "core/state/version_one/shared_log.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/kv/key_rows.h"

namespace patronus {
namespace {

// What a change takes of the budget besides its bytes.
constexpr size_t kChangeOverheadBytes = 192;

// Drops the replaced value unless an earlier change in the log has it. Other replaced values are not stored,
// so a restarted node wouldn't know them.
void keep_logged_only(KeyChange& change, Index compacted) {
  if (change.before && change.before.view().mod_revision <= compacted) change.forget_replaced();
}

}  // namespace

size_t SharedLog::cost(const Logged& change) {
  const KeyView view = change.item.view();
  return kChangeOverheadBytes + change.ns.size() + view.key.size() + view.value.size() +
         view.content_type.size();
}

SharedLog::Logged SharedLog::logged(Position position, std::string_view ns, const KeyChange& change) {
  ByteBuffer scratch;
  const uint64_t content_hash = change.after ? hash_of(ns, change.after.view(), scratch) : 0;
  std::string fact;
  Writer out(fact);
  out.u64(position.revision.value);
  out.u32(position.number);
  out.boolean(static_cast<bool>(change.after));
  out.bytes(ns);
  out.raw(change.key());
  return {position, std::string(ns), change.after ? change.after : Item(KeyView{change.key()}),
          hash64(fact, content_hash)};
}

void SharedLog::add(std::string_view ns, KeyChange change, Compacted& compacted) {
  // This entry's first changes were already compacted, and the log holds an entry's changes either completely
  // or not at all.
  if (change.revision <= compacted.revision()) return;
  const bool continues = !log_.empty() && log_.back().position.revision == change.revision;
  const Position position{change.revision, continues ? log_.back().position.number + 1 : 0};
  changes_.touch(row_key_of(position), *this);
  const Logged& added = log_.emplace_back(logged(position, ns, change));
  hash_ += added.hash;
  bytes_ += cost(added);
  keep_logged_only(change, compacted.revision());
  by_namespace_[added.ns].push_back(std::move(change));
  while (bytes_ > CEILING(kChangeLogBytes, limits::kChangeLogBytesMax) ||
         log_.size() > limits::kChangeLogCountMax)
    compact(log_.front().position.revision, compacted);
}

void SharedLog::remove_oldest() {
  changes_.touch(row_key_of(log_.front().position), *this);
  hash_ -= log_.front().hash;
  PATRONUS_INVARIANT(bytes_ >= cost(log_.front()), "the bytes of each change are counted");
  bytes_ -= cost(log_.front());
  dropped_bytes_ += cost(log_.front());
  log_.pop_front();
}

void SharedLog::compact(Index to, Compacted& compacted) {
  compacted.raise(to);
  while (!log_.empty() && log_.front().position.revision <= to) {
    const auto own = by_namespace_.find(log_.front().ns);
    PATRONUS_INVARIANT(
        own != by_namespace_.end() && own->second.front().revision == log_.front().position.revision,
        "the lists by namespace have the same changes as the log");
    own->second.pop_front();
    if (own->second.empty()) by_namespace_.erase(own);
    remove_oldest();
  }
}

SharedLog::ByNamespace SharedLog::take(Index compacted) {
  while (!log_.empty()) remove_oldest();
  for (auto& [ns, all] : by_namespace_) {
    for (KeyChange& change : all) keep_logged_only(change, compacted);
  }
  return std::exchange(by_namespace_, {});
}

const std::deque<KeyChange>* SharedLog::of(std::string_view ns) const {
  const auto at = by_namespace_.find(ns);
  return at == by_namespace_.end() ? nullptr : &at->second;
}

std::string SharedLog::row_key_of(Position position) {
  return row_key(RowKind::kChange, position.revision.value) + row_name(position.number).substr(4);
}

SharedLog::Position SharedLog::position_of(std::string_view row_key) {
  Position position{Index{row_number(row_key.substr(0, 9)).value_or(0)}, 0};
  for (const char digit : row_key.substr(std::min<size_t>(row_key.size(), 9)))
    position.number = (position.number << 8) | static_cast<unsigned char>(digit);
  return position;
}

std::optional<RowValue> SharedLog::row(std::string_view key) const {
  const auto at = std::ranges::lower_bound(log_, position_of(key), {}, &Logged::position);
  if (at == log_.end() || at->position != position_of(key)) return std::nullopt;
  const KeyView view = at->item.view();
  RowValue value;
  Writer out(value.head);
  out.bytes(at->ns);
  out.bytes(view.key);
  out.boolean(view.version != 0);
  if (view.version == 0) return value;
  out.u64(view.create_revision.value);
  put_version(out, view);
  out.bytes(view.content_type);
  value.tail = view.own_value();
  return value;
}

// An empty key gives position 0, which is before all changes.
std::optional<std::string> SharedLog::key_after(std::string_view key) const {
  const auto next = std::ranges::upper_bound(log_, position_of(key), {}, &Logged::position);
  return next == log_.end() ? std::nullopt : std::optional(row_key_of(next->position));
}

std::optional<std::string> SharedLog::load_row(std::string_view key, std::string_view value,
                                               const Loading& how, Index compacted) {
  Reader in(value);
  const Position position = position_of(key);
  const std::string_view ns = in.bytes(limits::kNamespaceBytesMax);
  KeyView view{in.bytes(limits::kKeyBytesMax)};
  const bool is_put = in.boolean();
  if (is_put) {
    view.create_revision = Index{in.u64()};
    view.mod_revision = position.revision;
    get_version(in, view);
    view.content_type = in.bytes(limits::kContentTypeBytesMax);
    view.value = in.raw(in.remaining());
  }
  const bool sane = in.done() && key.size() == 13 && position.revision > compacted &&
                    position.revision <= how.applied && !namespace_fault(ns) && !view.key.empty() &&
                    is_put == (view.version != 0);
  if (!sane) return "a change of a key makes no sense";
  KeyChange change{position.revision, view.version == 1 ? Item() : Item(KeyView{view.key}),
                   is_put ? Item(view) : Item()};
  Logged loaded = logged(position, ns, change);
  hash_ += loaded.hash;
  if (!how.keeps_rows) return std::nullopt;
  bytes_ += cost(loaded);
  by_namespace_[loaded.ns].push_back(std::move(change));
  log_.push_back(std::move(loaded));
  return std::nullopt;
}

void SharedLog::finish_loading() {
  for (auto& [ns, all] : by_namespace_) {
    std::map<std::string, Item> latest;
    for (KeyChange& change : all) {
      const Item earlier = std::exchange(latest[std::string(change.key())], change.after);
      if (change.before && earlier) change.before = earlier;
    }
  }
}

}  // namespace patronus
