// The replicated state as rows, and back.
#include <algorithm>
#include <tuple>
#include <type_traits>
#include <utility>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/state/kv/access_keys.h"
#include "core/state/store.h"

namespace patronus {
namespace {

template <typename Component>
using TablesOf = decltype(Component::tables(std::declval<Component&>()));

template <typename... Tables>
constexpr size_t count_with(RowKind kind, std::type_identity<std::tuple<Tables&...>>) {
  return (size_t{0} + ... + (Tables::kRows.has(kind) ? 1 : 0));
}

// How many of the component's tables have rows of this kind.
template <typename Component>
constexpr size_t tables_with(RowKind kind) {
  return count_with(kind, std::type_identity<TablesOf<Component>>{});
}

template <typename... Components>
consteval bool have_own_kinds(std::type_identity<std::tuple<Components...>>) {
  for (int kind = 0; kind <= UINT8_MAX; ++kind) {
    if ((tables_with<Components>(static_cast<RowKind>(kind)) + ...) > 1) return false;
  }
  return true;
}

}  // namespace

template <typename Self, typename Visit>
void Store::each_table_in(CopyTo to, Self& store, const Visit& visit) {
  const auto visit_it = [&](auto& table) {
    if (to == CopyTo::kCheckpoint || is_projected(table.kRows.first)) visit(table);
  };
  each_component(store, [&](auto& component) {
    std::apply([&](auto&... table) { (visit_it(table), ...); }, component.tables(component));
  });
}

template <typename Self, typename Visit>
void Store::each_table_in_order(CopyTo to, Self& store, const Visit& visit) {
  RowKind last{};
  each_table_in(to, store, [&](const auto& table) { last = std::max(last, table.kRows.first); });
  for (int kind = 0; kind <= static_cast<int>(last); ++kind) {
    each_table_in(to, store, [&](auto& table) {
      if (table.kRows.first == static_cast<RowKind>(kind)) visit(table);
    });
  }
}

void Store::for_each_row(const RowVisitor& visit) const {
  each_table_in_order(CopyTo::kCheckpoint, *this, [&](const auto& table) { for_each_row_of(table, visit); });
}

void Store::for_each_projected_row(const RowVisitor& visit) const {
  each_table_in_order(CopyTo::kDatabase, *this, [&](const auto& table) { for_each_row_of(table, visit); });
  if (version() >= protocol::kAccessInDatabase) for_each_row_of(AccessKeys(of<Keys>()), visit);
}

uint64_t Store::rows_touched() const {
  uint64_t touched = 0;
  each_table_in(CopyTo::kCheckpoint, *this, [&](const auto& table) { touched += table.changes().touched(); });
  return touched;
}

bool Store::begin_copy(CopyTo to, bool all) {
  if (to == CopyTo::kCheckpoint && std::exchange(has_other_keys_, false)) all = true;
  each_table_in(to, *this, [&](auto& table) { table.changes().feed(to).begin(all); });
  if (to == CopyTo::kDatabase && version() >= protocol::kAccessInDatabase) {
    std::optional<RowFeed>& feed = of<Keys>().access_feed();
    // The version may have risen since the last copy.
    const bool is_first = !feed;
    (is_first ? feed.emplace() : *feed).begin(all || is_first);
  }
  return all;
}

bool Store::take_rows(CopyTo to, RowBudget budget, std::vector<Row>& out) {
  const RowBudget whole = budget;
  bool more = to == CopyTo::kCheckpoint && retired_.take_rows(budget, out);
  const auto take = [&](RowFeed& feed, const auto& table) {
    feed.take(table, budget, out);
    more = more || feed.taking();
  };
  each_table_in_order(to, *this, [&](auto& table) { take(table.changes().feed(to), table); });
  if (std::optional<RowFeed>& feed = of<Keys>().access_feed(); feed && to == CopyTo::kDatabase)
    take(*feed, AccessKeys(of<Keys>()));
  meter().add((whole.rows - budget.rows) * limits::kCopiedRowWork);
  // The last piece for the database may be empty.
  return more || (to == CopyTo::kDatabase && budget.spent());
}

void Store::track_for_database(bool on) {
  each_table_in(CopyTo::kDatabase, *this, [&](auto& table) { table.changes().track_for_database(on); });
  if (!on) of<Keys>().access_feed().reset();
}

bool Store::has_changes_for_database() const {
  bool has = of<Keys>().has_access_changes();
  each_table_in(CopyTo::kDatabase, *this,
                [&](const auto& table) { has = has || table.changes().has_changes_for_database(); });
  return has;
}

std::optional<std::string> Store::load_row(std::string_view key, std::string_view value, bool keeps_rows) {
  static_assert(have_own_kinds(std::type_identity<Components>{}), "two tables have the same kind of rows");
  const auto kind = static_cast<RowKind>(key.front());
  std::optional<std::string> fault;
  bool is_known = false;
  each_component(*this, [&]<typename Component>(Component& component) {
    if (is_known || tables_with<Component>(kind) == 0) return;
    is_known = true;
    fault = component.load_row(key, value, Loading{applied(), keeps_rows});
  });
  if (!is_known) fault = "a row of a kind that this version does not know";
  return fault;
}

StoreLoader::StoreLoader(Base base, bool keeps_rows) : keeps_rows_(keeps_rows) {
  Store::each_component(store_, [&](auto& component) { component.load_base(base); });
  store_.base_ = std::move(base);
}

Result<> StoreLoader::add(std::string_view key, std::string_view value) {
  if (key.empty() || key.size() > limits::kRowKeyBytesMax)
    return Error::corrupt("a row's key has an impossible length");
  if (key <= last_key_) return Error::corrupt("rows are not in order");
  last_key_ = key;
  ++rows_;
  const std::optional<std::string> fault = store_.load_row(key, value, keeps_rows_);
  return fault ? Error::corrupt(*fault) : Result<>();
}

Result<> StoreLoader::check(std::optional<uint64_t> expected_hash) const {
  std::optional<std::string> fault;
  Store::each_component(store_, [&](const auto& component) {
    if (!fault) fault = component.fault();
  });
  if (!fault && expected_hash && store_.hash() != *expected_hash)
    fault = "the rows are not those of the state that was written";
  return fault ? Error::corrupt(*fault) : Result<>();
}

Result<Store> StoreLoader::finish(std::optional<uint64_t> expected_hash) && {
  TRY(check(expected_hash));
  store_.of<Keys>().finish_loading();
  store_.follow_version();
  if (std::optional<std::string> wrong = store_.of<ChangeLog>().finish_loading(store_.kv(), store_.version()))
    return Error::corrupt(std::move(*wrong));
  // What was just read is in no need of being written again.
  Store::each_table_in(CopyTo::kCheckpoint, store_, [](auto& table) { table.changes() = Changes{}; });
  return std::move(store_);
}

}  // namespace patronus
