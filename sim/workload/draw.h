// How the generator draws requests. Few names and values make them meet often. A request has no expectation:
// what it must do is in the model alone.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/model/model.h"
#include "sim/workload/wallet.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// An invitation that a client was given. It may have ended.
struct Link {
  std::string token;
  std::string user;
  int64_t revision = 0;
};

struct Draw {
  Track& tape;
  const Profile& profile;
  const model::Model& model;
  const std::vector<model::Credential>& credentials;  // valid ones, and some that have ended
  int64_t now_ms = 0;
  uint64_t serial = 0;               // differs for each request
  std::span<const Link> links = {};  // the latest is the last
  Wallet* wallet = nullptr;
  // A request about the caller's own account sets this. Otherwise the generator draws the caller.
  std::optional<model::Credential> caller = {};

  const model::State& state() const { return model.state(); }
  bool chance(uint32_t permille) const { return tape.chance(permille); }
  int64_t number(uint32_t bound) const { return tape.choose(bound); }
  const auto& pick_of(const auto& all) const {
    return *std::next(std::begin(all), tape.choose(static_cast<uint32_t>(std::size(all))));
  }
  std::string pick(std::initializer_list<const char*> choices) const { return pick_of(choices); }
  // The id of an element of the map; sometimes, and if it is empty, one that doesn't exist.
  std::string id_in(const auto& map) const { return map.empty() || chance(50) ? "none" : pick_of(map).first; }

  std::string space() const;
  std::string key() const {
    static const std::array<std::string, 3> kOddKeys{"b\x01", std::string("b\xff\0", 3),
                                                     "a" + std::string(500, 'L')};
    return chance(80) ? pick_of(kOddKeys) : pick({"a", "ab", "b", "b/c", "\xc3\xa9"});
  }
  std::string prefix() const { return pick({"", "a", "b/", "x"}); }
  std::string value(bool may_be_binary = true) const;
  // Short enough to end during the run, or so long that a wrong unit shows.
  int64_t seconds() const { return chance(400) ? 1'000 + number(3) : 1 + number(3); }
  int64_t lease() const { return state().leases.empty() || chance(100) ? 7 : pick_of(state().leases).first; }
  // Mostly the revision itself, else one beside it.
  int64_t near(int64_t revision) const {
    return chance(300) ? std::max<int64_t>(revision + number(3) - 1, 1) : revision;
  }
  // A recent one, or one that is still to come.
  int64_t old_revision() const {
    return std::max<int64_t>(model.revision() + 5 - number(chance(500) ? 30 : 300), 1);
  }
  // Who ends a session by its id, or asks for grants, is judged by the role at two moments. So half of the
  // users keep theirs, and so do the tokens that they have created.
  bool has_fixed_role(const std::string& user_or_token) const;
  model::Key key_in(const std::string& space, const std::string& name) const;

  // These add optional parts to a request.
  model::Request paged(model::Request request) const;
  model::Request with_consistency(model::Request request) const;
  model::Request with_condition(model::Request request, const model::Rows& rows) const;
  // The first argument names the row.
  model::Request if_unchanged(model::Request request, const model::Rows& rows) const;
  model::Request idempotent(model::Request request) const;
};

struct Choice {
  uint32_t weight;
  model::Request (*draw)(Draw&);
};
std::span<const Choice> key_choices();
std::span<const Choice> lease_choices();
std::span<const Choice> etcd_choices();
std::span<const Choice> redis_choices();
std::span<const Choice> account_choices();
std::span<const Choice> factor_choices();
std::span<const Choice> table_choices();
std::span<const Choice> namespace_choices();
std::span<const Choice> cluster_choices();
std::span<const Choice> application_choices();
// One of them, by their weights.
model::Request draw_from(Draw& d, std::span<const Choice> choices);

model::Request draw_founder_login();
// With a password alone; or a new user.
model::Request draw_login(Draw& d);
// Never the first administrator.
std::string draw_user_id(const Draw& d);
// A request that a user makes about their own account; without a session for it, a login.
model::Request as_a_user(Draw& d, model::Request request, bool needs_fixed_role = false);
model::Request draw_token(Draw& draw);
// Of keys, by HTTP or like etcd, or of events.
model::Request draw_watch(Draw& draw);
// The range of an etcd request.
model::Json draw_etcd_range(const Draw& draw);

}  // namespace patronus::sim
