// What all kinds of login end with: the entry that opens a session, and the response with its token and
// cookies.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/accounts/accounts.h"
#include "io/node/operations/call.h"
#include "io/protocols/auth/remote.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

// Who asks for a session.
struct Visitor {
  auth::Client client;
  std::string agent;
  std::string request_id;
  bool is_secure = false;
};
[[nodiscard]] Visitor visitor_of(const AccountService& node, const Call& call);

// Pages of other hosts, such as other applications, must not log a user in as somebody else. Nor may they end
// a user's session: browsers also add the refresh cookie to requests from pages in the same domain. Programs
// send neither header.
[[nodiscard]] std::optional<Problem> refuse_other_pages(const http::Request& request);
// The same, and an error if this node can't sign tokens.
[[nodiscard]] std::optional<Problem> refuse_login(AccountService& node, const http::Request& request);
// For changes of factors and confirmations: whoever finds an open browser must not be able to keep the
// account.
[[nodiscard]] std::optional<Problem> refuse_old_login(const AccountService& node, const Caller& caller,
                                                      Now now);
inline constexpr std::string_view kNeedsFreshLogin =
    "Returns 403 fresh_login_required unless the user logged in within the last ten minutes.";

[[nodiscard]] Problem session_ended();
// A 401. `why` is for the node's log; `user` may be null.
[[nodiscard]] Problem login_failed(AccountService& node, const Visitor& visitor, const User* user,
                                   const std::string& why, std::string detail);

// With the cluster's limits for sessions.
[[nodiscard]] OpenSessionOp session_for(AccountService& node, const Visitor& visitor, const User& user,
                                        LoginProof proof);
// `refusal` is the detail of the 401 if the log refuses it.
[[nodiscard]] Step open_session(AccountService& node, const Visitor& visitor, OpenSessionOp&& op,
                                std::string refusal);
// The answer to login and refresh.
[[nodiscard]] Step tokens_response(AccountService& node, const std::string& session_id, uint64_t generation,
                                   bool is_secure, Now now);
// Sets the cookies of a session; a life of zero deletes them. Without HTTPS they can't be secure.
void set_cookies(http::Response& response, bool is_secure, const std::string& session,
                 const std::string& refresh, Duration life);

// The ids of sessions of a provider's user have a mark of the session there, so that its end can be followed.
[[nodiscard]] std::string mark_of_provider_session(std::string_view sid);
[[nodiscard]] std::string mark_in(const std::string& session_id);
void set_mark(std::string& session_id, const std::string& mark);

}  // namespace patronus::api
