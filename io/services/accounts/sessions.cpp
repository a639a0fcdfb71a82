// The caller, and sessions: one's own, and for administrators those of any user.
#include <utility>

#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"
#include "io/services/accounts/tokens.h"

namespace patronus::api {
namespace {

Step get_me(AccountService& node, Call& call, Now now) {
  if (call.caller->is_program()) return own_token(node, *call.caller);
  const Accounts& accounts = node.state.accounts();
  const std::string& session = call.caller->session;
  return respond_with(
      contract::Me{.user = user_body(*accounts.user(call.caller->user), node.state),
                   .session = session_body(*accounts.session(session), session, node.cluster_stamp(now))});
}

Step list_sessions(AccountService& node, Call& call, Now now) {
  return sessions_response(node.state.accounts().sessions_of(call.caller->user), call.caller->session,
                           node.cluster_stamp(now));
}

Step end_other_sessions(AccountService& node, Call& call, Now) {
  const Caller& caller = *call.caller;
  const std::string* others = call.request.param("others");
  if (others == nullptr || *others != "1") {
    return Problem::bad_request("bad_parameter",
                                "to revoke all other sessions, use DELETE …/sessions?others=1");
  }
  AccountWriter by{call.caller};
  if (auto wrong = by.read_key(node, call)) return std::move(*wrong);
  // The user has no other session, so there is nothing to write.
  if (!by.idempotency && node.state.accounts().sessions_of(caller.user).size() <= 1)
    return respond_with(contract::EndedSessions{0});
  return by.write(EndSessionsOp{caller.user, "", caller.session}, UserRole::kViewer, ended_result);
}

Step end_session(AccountService& node, Call& call, Now) {
  const Caller& caller = *call.caller;
  AccountWriter by{call.caller};
  if (auto wrong = by.read_key(node, call)) return std::move(*wrong);
  // An administrator may end anyone's session.
  const std::string owner = caller.role == UserRole::kAdmin ? std::string() : caller.user;
  return by.write(EndSessionsOp{owner, call.request.path_param("id"), ""}, caller.role, empty_result);
}

Step list_sessions_of_user(AccountService& node, Call& call, Now now) {
  const Accounts& accounts = node.state.accounts();
  const std::string& id = call.request.path_param("id");
  if (accounts.user(id) == nullptr) return no_such_user();
  return sessions_response(accounts.sessions_of(id), call.caller->session, node.cluster_stamp(now));
}

Step end_sessions_of_user(AccountService& node, Call& call, Now) {
  const User* user = node.state.accounts().user(call.request.path_param("id"));
  if (user == nullptr) return no_such_user();
  AccountWriter by{call.caller};
  if (auto wrong = by.read_key(node, call)) return std::move(*wrong);
  return by.write(EndSessionsOp{user->id, "", call.caller->session}, UserRole::kAdmin, ended_result);
}

const Operation kSessionOperations[] = {
    {.route = contract::kGetMe,
     .id = "me",
     .summary = "Get the caller's identity",
     .need = Need::kMember,
     .programs = Programs::kAll,
     .since = protocol::kOldest,
     .precedes_factor = true,
     .results = {{200, "The user and session, or the API token."}},
     .handler = get_me},
    {.route = contract::kListSessions,
     .id = "sessions",
     .summary = "List the caller's sessions",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The sessions."}},
     .handler = list_sessions},
    {.route = contract::kEndOtherSessions,
     .id = "endOtherSessions",
     .summary = "Revoke the caller's other sessions",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .query = {{"others", one_of("1"), "Required.", true}},
     .headers = {kIdempotencyKey},
     .results = {{200, "The number of sessions revoked."}},
     .handler = end_other_sessions},
    {.route = contract::kEndSession,
     .id = "endSession",
     .summary = "Revoke one of the caller's sessions; administrators can revoke any session",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .headers = {kIdempotencyKey},
     .results = {{204, "Revoked."}},
     .errors = {404},
     .handler = end_session},
    {.route = contract::kListUserSessions,
     .id = "userSessions",
     .summary = "List a user's sessions",
     .results = {{200, "The sessions."}},
     .errors = {404},
     .handler = list_sessions_of_user},
    {.route = contract::kEndUserSessions,
     .id = "endUserSessions",
     .summary = "Revoke a user's sessions, except the current session",
     .headers = {kIdempotencyKey},
     .results = {{200, "The number of sessions revoked."}},
     .errors = {404},
     .handler = end_sessions_of_user},
};

}  // namespace

std::span<const Operation> session_operations() { return kSessionOperations; }

}  // namespace patronus::api
