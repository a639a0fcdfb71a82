// The caller, and sessions: one's own, and for administrators those of any user.
#include <utility>

#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"
#include "io/services/accounts/tokens.h"

namespace patronus::api {
namespace {

const Object kMe{"",
                 {{"user", optional(object(kUser))},
                  {"session", optional(object(kSession))},
                  {"token", optional(object(kToken)), "Of a program, instead of the others."}}};

Step get_me(AccountService& node, Call& call, Now now) {
  if (call.caller->is_program()) return own_token(node, *call.caller);
  const Accounts& accounts = node.state.accounts();
  const std::string& session = call.caller->session;
  std::string body;
  json::Writer out(body);
  put_user(out.begin_object().key("user"), *accounts.user(call.caller->user), node.state.registry());
  put_session(out.key("session"), *accounts.session(session), session, node.cluster_stamp(now));
  out.finish();
  return json_response(200, std::move(body));
}

Step list_sessions(AccountService& node, Call& call, Now now) {
  return sessions_response(node.state.accounts().sessions_of(call.caller->user), call.caller->session,
                           node.cluster_stamp(now));
}

Step end_other_sessions(AccountService& node, Call& call, Now) {
  const Caller& caller = *call.caller;
  const std::string* others = call.request.param("others");
  if (others == nullptr || *others != "1") {
    return Problem::bad_request("bad_parameter", "ends all other sessions: DELETE …/sessions?others=1");
  }
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  const auto& by = std::get<AccountWriter>(writer);
  // The user has no other session, so there is nothing to write.
  if (!by.idempotency && node.state.accounts().sessions_of(caller.user).size() <= 1) return ended_response(0);
  return by.write(EndSessionsOp{caller.user, "", caller.session}, UserRole::kViewer,
                  [](const WriteResult& result, Now) -> Step {
                    if (result.outcome != Outcome::kOk) return account_problem(result);
                    return ended_response(result.number);
                  });
}

Step end_session(AccountService& node, Call& call, Now) {
  const Caller& caller = *call.caller;
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  // An administrator may end anyone's session.
  const std::string owner = caller.role == UserRole::kAdmin ? std::string() : caller.user;
  return std::get<AccountWriter>(writer).write(
      EndSessionsOp{owner, call.request.segments[4], ""}, caller.role,
      [](const WriteResult& result, Now) -> Step {
        return result.outcome == Outcome::kOk ? Step(no_content()) : account_problem(result);
      });
}

Step list_sessions_of_user(AccountService& node, Call& call, Now now) {
  const Accounts& accounts = node.state.accounts();
  const std::string& id = call.request.segments[3];
  if (accounts.user(id) == nullptr) return no_such_user();
  return sessions_response(accounts.sessions_of(id), call.caller->session, node.cluster_stamp(now));
}

Step end_sessions_of_user(AccountService& node, Call& call, Now) {
  const User* user = node.state.accounts().user(call.request.segments[3]);
  if (user == nullptr) return no_such_user();
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  return std::get<AccountWriter>(writer).write(EndSessionsOp{user->id, "", call.caller->session},
                                               UserRole::kAdmin, [](const WriteResult& result, Now) -> Step {
                                                 if (result.outcome != Outcome::kOk)
                                                   return account_problem(result);
                                                 return ended_response(result.number);
                                               });
}

const Object kSessions{"", {{"items", list_of(kSession)}}};

const Operation kSessionOperations[] = {
    {.path = "/api/v1/auth/me",
     .id = "me",
     .summary = "The caller",
     .need = Need::kMember,
     .programs = Programs::kAll,
     .precedes_factor = true,
     .results = {{200, "The user and the session, or the token of a program.", object(kMe)}},
     .handler = get_me},
    {.path = "/api/v1/auth/sessions",
     .id = "sessions",
     .summary = "The caller's sessions",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The sessions.", object(kSessions)}},
     .handler = list_sessions},
    {.method = http::Method::kDelete,
     .path = "/api/v1/auth/sessions",
     .id = "endOtherSessions",
     .summary = "Ends the caller's other sessions",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .query = {{"others", one_of("1"), "Must be given.", true}},
     .headers = {kIdempotencyKey},
     .results = {{200, "How many sessions ended.", object(kEndedSessions)}},
     .handler = end_other_sessions},
    {.method = http::Method::kDelete,
     .path = "/api/v1/auth/sessions/{id}",
     .id = "endSession",
     .summary = "Ends a session of the caller; administrators may end any session",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{204, "Ended."}},
     .errors = {404},
     .handler = end_session},
    {.path = "/api/v1/users/{id}/sessions",
     .id = "userSessions",
     .summary = "A user's sessions",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The sessions.", object(kSessions)}},
     .errors = {404},
     .handler = list_sessions_of_user},
    {.method = http::Method::kDelete,
     .path = "/api/v1/users/{id}/sessions",
     .id = "endUserSessions",
     .summary = "Ends a user's sessions, except that of this request",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "How many sessions ended.", object(kEndedSessions)}},
     .errors = {404},
     .handler = end_sessions_of_user},
};

}  // namespace

std::span<const Operation> session_operations() { return kSessionOperations; }

}  // namespace patronus::api
