// A state of version 2 with short ways to set up namespaces, users and tokens.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/store.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test {

class Tenants : public WithAndWithoutRestarts {
 protected:
  using Who = std::optional<Authority>;
  using Texts = std::vector<std::string>;

  Tenants() { write(RaiseVersionOp{2}); }

  void put_system(std::string_view ns, const std::string& key, std::string value) {
    const BatchStep step{StepKind::kPut, key, Blob(std::move(value)), ""};
    ASSERT_EQ(write(BatchOp{std::string(ns), {}, {step}, {}}).outcome, Outcome::kOk);
  }
  void set(const std::string& ns, const NamespaceSettings& settings) {
    put_system(kSettingsNamespace, ns, serialized(settings));
  }
  // Their writes claim the role that a node asks for keys.
  Authority user(const std::string& id, UserRole role) {
    write(AccountOp{CreateUserOp{id, id + "@example.org", id, role, "password", false}});
    write(AccountOp{OpenSessionOp{"of-" + id, id, 1, 9'000'000, 9'000'000, "", ""}});
    return {"of-" + id, id, UserRole::kOperator};
  }
  Authority token(const std::string& id, UserRole role, Texts namespaces = {}, std::string redis = "") {
    put_system(kApiTokenNamespace, id,
               encode(ApiToken{id, role, std::move(namespaces), 0, 0, "", std::move(redis)}));
    return {"", id, UserRole::kOperator};
  }

  Outcome put(const std::string& ns, const std::string& key, size_t bytes = 1, int64_t ttl_ms = 0,
              Who who = {}) {
    return write(PutOp{ns, key, Blob(std::string(bytes, 'v')), "", {}, ttl_ms}, std::move(who)).outcome;
  }
  // Writes keys "0" and so on in one entry.
  void fill(const std::string& ns, size_t count, int64_t ttl_ms = 0) {
    EditOp op{ns, {}};
    const EditLife life = ttl_ms == 0 ? EditLife::kEndless : EditLife::kLimited;
    for (size_t i = 0; i < count; ++i)
      op.edits.push_back({EditKind::kSet, std::to_string(i), Blob("v"), 0, EditIf::kAlways, life, ttl_ms});
    ASSERT_EQ(write(op).edits.back().outcome, EditOutcome::kDone);
  }
  // What a leader proposes while something is due. Returns how many entries that takes.
  size_t tidy() {
    size_t entries = 0;
    for (; store.next_expiry() && store.next_expiry()->lease_ms <= now.lease_ms && entries < 100; ++entries)
      write(AccountOp{ExpireSessionsOp{}});
    return entries;
  }
  [[nodiscard]] Texts keys_in(const std::string& ns, Index revision = {}) const {
    Texts names;
    store.keys_at(ns, {"", kNoEnd}, revision).value().for_each(SIZE_MAX, [&](const KeyView& view) {
      names.emplace_back(view.key);
      return true;
    });
    return names;
  }
  // As "a" for a put and "-a" for a deletion.
  [[nodiscard]] Texts changes_in(const std::string& ns, Index after) const {
    const ChangeList changes = store.change_log().of(ns);
    if (after < changes.compacted()) return {"compacted"};
    Texts texts;
    for (auto at = changes.after(after); at != changes.end(); ++at)
      texts.push_back((at->after ? "" : "-") + std::string(at->key()));
    return texts;
  }
};

}  // namespace patronus::test
