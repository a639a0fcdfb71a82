#include "core/state/state_view.h"

#include <algorithm>

namespace patronus {

Outcome StateView::check(const Authority& authority, const Stamp& stamp) const {
  return authority.session.empty() ? check_token(authority, stamp) : accounts().check(authority, stamp);
}

Outcome StateView::check_token(const Authority& authority, const Stamp& stamp) const {
  const ApiToken* token = api_token(authority.user);
  if (token == nullptr || !is_usable(*token, stamp)) return Outcome::kUnauthorized;
  return includes(token->role, authority.role) ? Outcome::kOk : Outcome::kForbidden;
}

std::optional<Principal> StateView::principal(std::string_view id, bool is_program) const {
  if (!is_program) {
    const User* user = accounts().user(id);
    return user == nullptr ? std::nullopt : std::optional(Principal{user->id, user->role});
  }
  const auto token = registry().tokens().find(id);
  if (token == registry().tokens().end()) return std::nullopt;
  return Principal{token->first, token->second.role, &token->second};
}

ListPage StateView::list(const ListQuery& query) const {
  const ListRange bounds(query);
  return KeysAt(kv(), query.ns, bounds.range()).list(query);
}

size_t StateView::bytes() const {
  size_t bytes = kv().namespace_bytes(version());
  each_component(*this, [&](const auto& component) { bytes += component.quota_bytes(); });
  return bytes + (version() < protocol::kReservedQuota ? of<AuditLog>().bytes() : 0);
}

void StateView::for_each_named_row(const NamedRowVisitor& visit) const {
  each_bundled(components_, [&](const auto& component) { component.for_each_named_row(visit); });
}

size_t StateView::bundled_rows(RowKind kind) const {
  size_t rows = 0;
  each_bundled(components_, [&](const auto& component) {
    std::apply([&](const auto&... table) { ((rows += table.kRows.has(kind) ? table.size() : 0), ...); },
               component.tables(component));
  });
  return rows;
}

std::vector<std::string> StateView::derived_key_inputs() const {
  std::vector<std::string> inputs;
  each_bundled(components_, [&](const auto& component) { component.add_derived_key_inputs(inputs); });
  return inputs;
}

std::optional<NextExpiry> StateView::next_expiry() const {
  NextExpiry next{limits::kStampMax, 0};
  each_component(*this, [&](const auto& component) {
    if constexpr (requires { component.next_expiry(); }) {
      const std::optional<NextExpiry> own = component.next_expiry();
      if (own) next = {std::min(next.lease_ms, own->lease_ms), next.count + own->count};
    }
  });
  return next.count == 0 ? std::nullopt : std::optional(next);
}

std::string principal_name(const StateView& state, std::string_view id) {
  if (const User* user = state.accounts().user(id)) return user->email;
  const ApiToken* token = state.api_token(id);
  return token != nullptr ? token->name : "";
}

}  // namespace patronus
