#include "core/state/redis/overlay.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"

namespace patronus::redis {

std::string dump_value(const Value& value, int64_t clock_ms) {
  const KeyView entry = value.item.view();
  std::string bytes(1, static_cast<char>(entry.type));
  if (!entry.is_collection()) return bytes.append(entry.value);
  // Ids differ between an overlay and the state.
  CollectionHead head = CollectionHead::of(entry.head);
  head.id = 1;
  head.delay_fields(clock_ms);
  head.size = value.elements.size();  // as undump_value() sets it
  Writer out(bytes);
  out.bytes(head.encoded());
  value.elements.rows.for_each(0, SIZE_MAX, false, [&](const Tree::Entry& row) {
    out.bytes(row.key);
    out.bytes(row.value);
    return true;
  });
  return bytes;
}

std::optional<Value> undump_value(std::string_view bytes, KeyView key, uint64_t id, protocol::Version version,
                                  int64_t clock_ms) {
  Reader in(bytes);
  key.type = static_cast<ValueType>(in.u8());
  if (!in.ok() || key.type > kLastValueType) return std::nullopt;
  key.content_type = content_type_of(key.type);
  if (!key.is_collection()) {
    key.value = in.raw(in.remaining());
    return key.value.size() <= limits::kWideValueBytesMax ? std::optional(Value{Item(key)}) : std::nullopt;
  }
  CollectionHead head = CollectionHead::of(in.bytes(limits::kKiB));
  Collection elements;
  const size_t bytes_max =
      version >= protocol::kLargeElements ? kLargeElementBytesMax : limits::kElementBytesMax;
  while (in.remaining() > 0) {
    const Tree::Entry row{in.bytes(kElementNameBytesMax), in.bytes(bytes_max)};
    if (!in.ok() || row.key.empty() ||
        (!elements.empty() && elements.rows.at(elements.size() - 1).key >= row.key) ||
        !elements.add_row(key.type, row, version))
      return std::nullopt;
  }
  if (!head.suits(key.type, version) || (elements.empty() && !may_have_no_elements(key.type)))
    return std::nullopt;
  head.id = id;
  head.size = elements.size();
  head.bytes = elements.cost();
  head.delay_fields(-clock_ms);
  if (head.first_time_ms != 0) head.note_field_times(elements);
  const std::string encoded = head.encoded();
  key.head = encoded;
  return Value{Item(key), std::move(elements)};
}

Work work_to_undump(std::string_view bytes, protocol::Version version) {
  if (version < protocol::kLargeElements) return bytes.size();
  Work work = work_of_bytes(bytes.size());
  Reader in(bytes);
  if (static_cast<ValueType>(in.u8()) == ValueType::kBytes) return work;
  // The head, and then the name and the value of each element.
  while (in.remaining() > 0)
    work += std::min<Work>(sizeof(uint32_t) + in.bytes(SIZE_MAX).size(), limits::kRedisChangeWork);
  return work;
}

const Keys& Overlay::state() const {
  if (state_ == nullptr) throw NeedsState{};
  return *state_;
}

const Overlay::Latest& Overlay::index(std::string_view ns) const {
  const auto of_space = [&](std::string_view name) -> Latest& {
    const auto at = latest_.find(name);
    return at != latest_.end() ? at->second : latest_[std::string(name)];
  };
  while (indexed_.size() < steps_.size()) {
    const Change next = change(indexed_.size());
    Latest& space = of_space(next.ns);
    auto at = space.lower_bound(next.key);
    if (at == space.end() || at->first != next.key) at = space.emplace_hint(at, next.key, 0);
    indexed_.push_back({&space, at, at->second});
    at->second = indexed_.size();
  }
  return of_space(ns);
}

size_t Overlay::latest(std::string_view ns, std::string_view key, bool or_clearing) const {
  constexpr size_t kStepsWithoutIndex = 24;
  if (steps_.size() <= kStepsWithoutIndex) {
    for (size_t step = steps_.size(); step > 0; --step) {
      const Change earlier = change(step - 1);
      if ((earlier.key == key || (or_clearing && earlier.key.empty())) && earlier.ns == ns) return step;
    }
    return 0;
  }
  const Latest& all = index(ns);
  const auto at = all.find(key);
  const size_t cleared = or_clearing && !all.empty() && all.begin()->first.empty() ? all.begin()->second : 0;
  return std::max(cleared, at == all.end() ? 0 : at->second);
}

Value Overlay::find(std::string_view ns, std::string_view key) const {
  if (const size_t step = latest(ns, key, true); step > 0) {
    const Value& value = steps_[step - 1].value;
    return value && !is_over(value.item) ? value : Value();
  }
  const Space& space = state().space(ns);
  const Item* item = state_->find_item(space, key);
  if (item == nullptr || is_over(*item)) return {};
  const KeyView entry = item->view();
  if (!state_->is_visible(space, entry)) return {};
  return {*item,
          entry.is_collection() ? state_->elements().of(CollectionHead::id_of(entry.head)) : Collection()};
}

void Overlay::for_each(std::string_view ns, std::string_view first, const Visitor& visit) const {
  const Space& space = state().space(ns);
  const size_t cleared = latest(ns, {});
  auto stored = cleared > 0 && !passes_cleared_ ? space.items.end() : space.items.lower_bound(first);
  const Latest& all = index(ns);
  auto changed = all.lower_bound(first);
  for (bool goes_on = true; goes_on;) {
    const bool has_changed = changed != all.end();
    if (has_changed && (stored == space.items.end() || changed->first <= stored->key())) {
      if (stored != space.items.end() && changed->first == stored->key()) ++stored;
      const auto& [name, step] = *changed++;
      const Item& item = steps_[step - 1].value.item;
      if (step > cleared) goes_on = visit(item ? item.view() : KeyView{name}, item && !is_over(item));
    } else if (stored != space.items.end()) {
      const KeyView entry = stored->view();
      goes_on = visit(entry, cleared == 0 && !is_over(*stored) && state_->is_visible(space, entry));
      ++stored;
    } else {
      return;
    }
  }
}

size_t Overlay::count(std::string_view ns) const {
  const Space& space = state().space(ns);
  const size_t cleared = latest(ns, {});
  size_t count = cleared > 0 ? 0 : space.count();
  const Latest& all = index(ns);
  for (auto at = all.upper_bound(std::string_view()); at != all.end(); ++at) {
    if (at->second > cleared && steps_[at->second - 1].value) ++count;
    const Item* stored = cleared > 0 ? nullptr : state_->find_item(space, at->first);
    if (stored != nullptr && !space.is_cleared(stored->view())) --count;
  }
  return count;
}

void Overlay::put(std::string_view ns, std::string_view key, Value value) {
  PATRONUS_INVARIANT(!value || value.item.key() == key, "a value is stored under its own key");
  steps_.emplace_back(ns, key, std::move(value));
}

std::optional<Value> Overlay::take_replaced(size_t number) {
  const bool is_cleared = index(steps_[number].ns).contains(std::string_view());
  const size_t previous = indexed_[number].previous;
  PATRONUS_INVARIANT(previous <= number, "a change replaces an earlier change");
  if (previous == 0) return is_cleared ? std::optional(Value()) : std::nullopt;
  Step& earlier = steps_[previous - 1];
  if (earlier.value) earlier.erased = earlier.value.item.key();
  return std::exchange(earlier.value, {});
}

uint64_t Overlay::new_collection_id() {
  return last_id_ = std::max(last_id_ + 1, has_state() ? state_->elements().next_id() : 1);
}

void Overlay::roll_back(Mark to) {
  for (; indexed_.size() > to.steps; indexed_.pop_back()) {
    const auto [space, name, previous] = indexed_.back();
    PATRONUS_INVARIANT(name->second == indexed_.size(), "the index has the latest step of each key");
    name->second = previous;
    if (previous == 0) space->erase(name);
  }
  while (steps_.size() > to.steps) steps_.pop_back();
  news_.resize(to.news);
}

}  // namespace patronus::redis
