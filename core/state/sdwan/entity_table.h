// What sites and policies have in common: people edit them, each has an id, a unique name and revisions, and
// each is a row of the state.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/protocol.h"
#include "core/state/result.h"
#include "core/state/row_table.h"
#include "core/state/sdwan/limits.h"

namespace patronus {

template <typename Fields>
struct Entity {
  std::string id;
  Fields fields;
  int64_t created_wall_ms = 0;
  Index create_revision;
  Index mod_revision;
  uint64_t version = 0;

  // Everything but the id, which is the row's key.
  void serialize(auto& ar) {
    ar(fields);
    ar(created_wall_ms);
    ar(create_revision);
    ar(mod_revision);
    ar(version);
    if constexpr (requires { fields.details; }) {
      ar.last_struct(fields.details);
    } else if (ar.has(protocol::kSiteRouting) && ar.continues(fields.needs_site_routing())) {
      fields.serialize_routing(ar);
      ar.check(fields.needs_site_routing());
    }
  }
  friend bool operator==(const Entity&, const Entity&) = default;
};

template <typename Fields, RowKind kKind>
class EntityTable : public RowTable<kKind, std::map<std::string, Entity<Fields>, std::less<>>> {
  using Base = RowTable<kKind, std::map<std::string, Entity<Fields>, std::less<>>>;

 public:
  using Row = Entity<Fields>;
  using Rows = std::map<std::string, Row, std::less<>>;
  using Base::find;

  // nullopt: the bytes are not such a row. `Fields` need a function fault_of().
  static std::optional<std::pair<std::string, Row>> decode(std::string_view key, std::string_view value) {
    std::optional<std::pair<std::string, Row>> decoded = Base::decode(key, value);
    if (!decoded) return std::nullopt;
    Row& row = decoded->second;
    row.id = decoded->first;
    const bool is_sane = !row.id.empty() && row.id.size() <= limits::kTableIdBytesMax && row.version > 0 &&
                         row.create_revision && row.create_revision <= row.mod_revision &&
                         !fault_of(row.fields);
    return is_sane ? std::move(decoded) : std::nullopt;
  }

  const Row* find_by_name(std::string_view name) const {
    const auto at = ids_.find(name);
    return at == ids_.end() ? nullptr : find(at->second);
  }
  bool is_taken(const std::string& name, const std::string& id) const {
    const auto at = ids_.find(name);
    return at != ids_.end() && at->second != id && !MUTANT(kIgnoreTakenName);
  }

  // Why an operation is refused, whatever the fields are; nullopt if it isn't.
  template <typename PutOp>
  std::optional<WriteResult> put_obstacle(const PutOp& op) const {
    if (!is_table_id(op.id)) return refused(Outcome::kRefused);
    const Row* found = find(op.id);
    if (op.create && found != nullptr) return refused(Outcome::kExists);
    return op.create ? std::nullopt : obstacle(op);
  }
  template <typename DeleteOp>
  std::optional<WriteResult> obstacle(const DeleteOp& op) const {
    const Row* found = find(op.id);
    if (found == nullptr) return refused(Outcome::kNotFound);
    if (!op.expected || *op.expected == found->mod_revision) return std::nullopt;
    // Returns the actual revisions, since they are not the expected ones.
    WriteResult stale = result_of(*found);
    stale.id.clear();
    stale.created = false;
    stale.outcome = Outcome::kPreconditionFailed;
    return stale;
  }
  static WriteResult result_of(const Row& row) {
    WriteResult result;
    result.id = row.id;
    result.record = {Blob(), {}, row.create_revision, row.mod_revision, row.version};
    result.created = row.version == 1;
    return result;
  }

  // Stores the fields with new revisions.
  void put(const std::string& id, Fields fields, Index at, int64_t wall_ms) {
    if (const Row* old = find(id)) ids_.erase(old->fields.name);
    ids_[fields.name] = id;
    Base::edit(id, [&](Row& row) {
      if (row.version == 0) {
        row.id = id;
        row.create_revision = at;
        row.created_wall_ms = wall_ms;
      }
      row.fields = std::move(fields);
      row.mod_revision = at;
      ++row.version;
    });
  }
  void erase(const std::string& id) {
    PATRONUS_INVARIANT(find(id) != nullptr, "a removed row exists");
    ids_.erase(find(id)->fields.name);
    Base::erase(id);
  }
  // After a restore, in which two rows may have swapped their names.
  void take_names(const EntityTable& other) { ids_ = other.ids_; }
  // False if the name is taken.
  [[nodiscard]] bool load(Row row) {
    const std::string id = row.id;
    if (!ids_.emplace(row.fields.name, id).second) return false;
    Base::put(id, std::move(row));
    return true;
  }

  // Such an id fits between the zeros of a row's key, and in the path of a URL.
  static bool is_table_id(std::string_view id) {
    return !id.empty() && id.size() <= limits::kTableIdBytesMax && is_alphanumeric(id, "-_");
  }

 private:
  std::map<std::string, std::string, std::less<>> ids_;  // by name
};

}  // namespace patronus
