// The gateway's part that checks credentials. A token names a session. This node's state says whether the
// session is still valid and what its user may do, if the state is recent enough to tell.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/credentials.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/auth/tokens/token_cache.h"

namespace patronus {

class Node;

class Identifier {
 public:
  Identifier(const Node& node, auth::Crypto& crypto) : node_(node), crypto_(crypto) {}

  // As Gateway::identify().
  [[nodiscard]] Identification identify(const shown::Token& token, Now now, bool stale_will_do);
  [[nodiscard]] Identification identify(const shown::Sessions& sessions, Now now, bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::Password& password, Now now, bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::Certificate& certificate, Now now,
                                        bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::PersonalToken& personal, Now now,
                                        bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::RefreshToken& refresh, Now now, bool) const;
  [[nodiscard]] Identification identify(const shown::RecoveryToken& recovery, Now, bool) const;

 private:
  Result<const auth::Claims*, Identification> verified(std::string_view token, Now now);
  [[nodiscard]] Identification identify_user(std::string_view token, Now now);
  [[nodiscard]] Identification identify_program(std::string id, Now now, bool stale_will_do) const;
  // For a node that doesn't vouch. A leader confirms within a round trip how recent the state is.
  [[nodiscard]] Identification too_old(Now now) const;
  // Why a token is refused that this node's state doesn't know. A node whose state is old, for example
  // because it has just started, must not log the user out: the client is to ask another node.
  [[nodiscard]] Identification unknown(std::string reason, Now now) const;

  [[nodiscard]] bool needs_provider_login(const User& user, Now now) const;

  const Node& node_;
  // The provider's max_age_seconds, as of that revision of its settings.
  mutable Index provider_revision_;
  mutable int64_t provider_age_ms_ = 0;
  auth::Crypto& crypto_;
  auth::TokenCache cache_;
  std::string active_key_;  // when the cache was last checked against it
};

// Whether a token that hasn't expired can be signed with this key. False if the key was replaced so long ago
// that all its tokens have expired.
[[nodiscard]] bool may_still_verify(const SigningKey& key, int64_t wall_ms);

// True if the user's role needs a second factor, and the user has none. A provider has rules of its own.
[[nodiscard]] bool lacks_factor(const User& user, const Registry& registry);
// The same by this value of the setting.
[[nodiscard]] bool lacks_factor(const User& user, std::string_view roles);

}  // namespace patronus
