// Stores the current login in $XDG_STATE_HOME/patronusctl/session.json, which only its owner can read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/contract/schema.h"

namespace patronus::ctl {

struct StoredSession {
  BODY();
  // Where the session was started; by default the token is sent only there.
  std::vector<std::string> FIELD(endpoints, contract::at_most(16));
  std::string FIELD(ca);
  std::string FIELD(email);
  std::string FIELD(session_id);
  std::string FIELD(access_token);
  std::string FIELD(refresh_token);
  int64_t FIELD(expires_at);  // when the access token expires, in Unix seconds
};

// Empty if neither XDG_STATE_HOME nor HOME is set.
[[nodiscard]] std::string session_path();
// Nullopt if there is none or the file is invalid.
[[nodiscard]] std::optional<StoredSession> load_session();
Result<> store_session(const StoredSession& session);
void forget_session();

}  // namespace patronus::ctl
