// The last steps of every kind of login: the log entry that opens a session, and the response with the access
// token and cookies.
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

// The client that is logging in.
struct Visitor {
  auth::Client client;
  std::string agent;
  std::string request_id;
  bool is_secure = false;
};
[[nodiscard]] Visitor visitor_of(const AccountService& node, const Call& call);

// Refuses cross-origin browser requests. A page on another host must not log a user in as somebody else, or
// log a user out; browsers also send the refresh cookie for other hosts in the same domain. Requests with
// neither Origin nor Sec-Fetch-Site come from programs, and pass.
[[nodiscard]] std::optional<Problem> refuse_other_pages(const http::Request& request);
// Like refuse_other_pages(), but also fails if this node can't sign tokens.
[[nodiscard]] std::optional<Problem> refuse_login(AccountService& node, const http::Request& request);
// Requires a recent login for sensitive actions, such as changing a second factor. Otherwise someone who
// finds an unattended browser could take over the account.
[[nodiscard]] std::optional<Problem> refuse_old_login(const AccountService& node, const Caller& caller,
                                                      Now now);
inline constexpr std::string_view kNeedsFreshLogin =
    "Returns 403 fresh_login_required unless the user logged in within the last ten minutes.";

[[nodiscard]] Problem session_ended();
// Logs the failure with the reason `why`, and returns a 401 with `detail`. `user` may be null.
[[nodiscard]] Problem login_failed(AccountService& node, const Visitor& visitor, const User* user,
                                   const std::string& why, std::string detail);

// Builds the operation that opens a session, with the cluster's idle timeout and maximum lifetime.
[[nodiscard]] OpenSessionOp session_for(AccountService& node, const Visitor& visitor, const User& user,
                                        LoginProof proof);
// Submits `op` and responds with the tokens. If the state machine rejects `op`, responds with a 401 whose
// detail is `refusal`.
[[nodiscard]] Step open_session(AccountService& node, const Visitor& visitor, OpenSessionOp&& op,
                                std::string refusal);
// The response to a login or a refresh: an access token and the session's cookies.
[[nodiscard]] Step tokens_response(AccountService& node, const std::string& session_id, uint64_t generation,
                                   bool is_secure, Now now);
// Sets the cookies of a session; a lifetime of zero deletes them. `is_secure` is true for HTTPS, and adds the
// Secure attribute.
void set_cookies(http::Response& response, bool is_secure, const std::string& session,
                 const std::string& refresh, Duration lifetime);

// A mark is a short hash of the identity provider's session id (`sid`). It is embedded in our session id, so
// that a logout at the provider can find our sessions.
[[nodiscard]] std::string mark_of_provider_session(std::string_view sid);
[[nodiscard]] std::string mark_in(const std::string& session_id);
void set_mark(std::string& session_id, const std::string& mark);

}  // namespace patronus::api
