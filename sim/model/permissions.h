// Who may do what, as the manual states it. Nothing here is read from the tables of the production code, so a
// wrong row there differs from this table.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::sim::model {

enum class Rank : uint8_t { kNobody, kMember, kViewer, kOperator, kAdmin };

struct Rights {
  Rank rank = Rank::kNobody;              // kNobody: no valid credential
  bool is_token = false;                  // a token for programs, not a user's session
  std::set<std::string> namespaces = {};  // of a token; empty: not limited
  bool is_invalid = false;                // with kNobody: a credential was sent, but it is wrong or has ended
  std::set<std::string> private_spaces = {};
  std::map<std::string, Rank> grants = {};  // by namespace; kViewer reads, kOperator writes
  std::string etcd_space = "etcd";
  friend bool operator==(const Rights&, const Rights&) = default;
};

[[nodiscard]] Rank rank_of(std::string_view role);
// The role that counts for the keys and locks of a namespace.
[[nodiscard]] Rank rank_in(const Rights& rights, std::string_view space);

// `action` is a method and a route as in the manual, "PUT /api/v1/state/{namespace}/{key}", "POST
// /v3/kv/put", or a Redis command, "redis SET". `space` is the namespace that the request concerns, or empty.
// A request that names several namespaces needs the permission for each. Throws std::out_of_range for an
// action that isn't listed.
[[nodiscard]] bool permits(const Rights& rights, std::string_view action, std::string_view space);

// All actions that are listed.
[[nodiscard]] std::vector<std::string> actions();

}  // namespace patronus::sim::model
