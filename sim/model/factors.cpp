// Second factors, and logins that are confirmed in a browser (deploy/docs/reference/second-factors.md).
//
// A user's row has `totp`, which is the challenge that added the app, its last `step`, the ids of `passkeys`,
// those that are `doubted` since a reset, the revision of the recovery `codes`, and all that is `used`. A
// request says in `_totp`, `_step`, `_passkey`, `_challenge`, `_codes` and `_device` what its body shows.
#include <algorithm>
#include <span>
#include <string>

#include "sim/model/accounts.h"

namespace patronus::sim::model {
namespace {

constexpr int64_t kStepMs = 30'000;

bool is_listed(const Json& fields, const std::string& list, const std::string& item) {
  return std::ranges::count(list_of(fields, list), Json(item)) > 0;
}

// Returns false if it was used before. The user's revision stays.
bool use_once(Execution& run, const std::string& user, const std::string& what) {
  Json& fields = run.state.users.at(user).fields;
  if (is_listed(fields, "used", what)) return false;
  List used = list_of(fields, "used");
  used.emplace_back(what);
  fields = with(fields, {{"used", used}});
  return true;
}

bool is_code_too_old(const Execution& run) {
  return run.node_wall_ms / kStepMs > run.number_arg("_step") + 1;
}

// A login may fail if its user is changed while it is under way.
bool has_lost_race(const Execution& run, const std::string& user) {
  return run.is_entry && run.chosen_number == 0 && run.state.users.at(user).modified > run.began;
}

bool use_passkey(Execution& run, const std::string& user) {
  return is_listed(run.state.users.at(user).fields, "passkeys", run.arg("_passkey")) &&
         use_once(run, user, run.arg("_challenge"));
}

bool use_totp(Execution& run, const std::string& user) {
  Json& fields = run.state.users.at(user).fields;
  if (text_of(fields, "totp") != run.arg("_totp") || number_of(fields, "step") >= run.number_arg("_step") ||
      is_code_too_old(run))
    return false;
  fields = with(fields, {{"step", run.number_arg("_step")}});
  return true;
}

Json own_fields(const Execution& run) {
  if (!run.state.sessions.contains(run.credential.id)) refuse(401, "unauthorized");
  return run.state.users.at(run.credential.principal).fields;
}

void store_factors(Execution& run, const Json& fields, const char* action, const std::string& detail) {
  run.put_row(run.state.users, run.credential.principal,
              factor_kinds(fields).empty() ? with(fields, {{"codes", 0}}) : fields);
  run.audit(action, run.credential.principal, Json(detail));
}

Response new_codes() { return {201, object({{"recovery_codes", List(10, anything())}})}; }

Response add_factor(Execution& run, std::initializer_list<Field> factor, const std::string& detail) {
  const bool is_first = factor_kinds(own_fields(run)).empty();
  if (!use_once(run, run.credential.principal, run.arg("_challenge"))) refuse(409, "challenge_used");
  const Json fields = with(own_fields(run), factor);
  store_factors(run, is_first ? with(fields, {{"codes", run.revision}}) : fields, "factor.add", detail);
  if (!is_first) return {201, object({{"recovery_codes", List()}})};
  end_sessions(run, run.credential.principal, run.credential.id);
  return new_codes();
}

Response add_totp(Execution& run) {
  if (is_code_too_old(run)) refuse(422, "invalid_fields");
  return add_factor(run, {{"totp", run.arg("_challenge")}, {"step", run.number_arg("_step")}}, "totp");
}

Response add_passkey(Execution& run) {
  List passkeys = list_of(own_fields(run), "passkeys");
  passkeys.emplace_back(run.arg("_passkey"));
  return add_factor(run, {{"passkeys", passkeys}}, "passkey " + text_of(run.request.body, "name"));
}

Response remove_totp(Execution& run) {
  if (text_of(own_fields(run), "totp").empty()) refuse(404, "not_found");
  store_factors(run, with(own_fields(run), {{"totp", ""}}), "factor.remove", "totp");
  return {204};
}

Response remove_passkey(Execution& run) {
  List passkeys = list_of(own_fields(run), "passkeys");
  if (std::erase(passkeys, Json(run.arg("id"))) == 0) refuse(404, "not_found");
  store_factors(run, with(own_fields(run), {{"passkeys", passkeys}}), "factor.remove", "passkey");
  return {204};
}

Response replace_codes(Execution& run) {
  if (factor_kinds(own_fields(run)).empty()) refuse(404, "not_found");
  store_factors(run, with(own_fields(run), {{"codes", run.revision}}), "factor.add", "recovery codes");
  return new_codes();
}

Response remove_all_factors(Execution& run) {
  const std::string id = run.arg("id");
  if (!run.state.users.contains(id)) refuse(404, "not_found");
  run.put_row(run.state.users, id,
              with(run.state.users.at(id).fields, {{"totp", ""}, {"passkeys", List()}, {"codes", 0}}));
  end_logins(run, id);
  run.audit("user.update", id, beginning_with("factors removed"));
  return user_response(200, id);
}

Response log_in_by_passkey(Execution& run) {
  const std::string id = run.arg("_user");
  if (!run.state.users.contains(id)) refuse(401, "login_failed");
  const Json fields = run.state.users.at(id).fields;
  if (flag_of(fields, "disabled") || number_of(fields, "invited") != 0 || has_lost_race(run, id) ||
      is_listed(fields, "doubted", run.arg("_passkey")) || !use_passkey(run, id))
    refuse(401, "login_failed");
  return open_session(run, id);
}

Response with_anything(int status, std::initializer_list<const char*> names) {
  Json body = object();
  for (const char* name : names) body = with(body, {{name, anything()}});
  return {status, body};
}

Response begin_device_login(Execution& run) {
  run.state.devices[run.revision] = "";
  return with_anything(201, {"secret", "code", "url", "expires_in"});
}

Response confirm_device(Execution& run) {
  std::string& session = run.state.devices.at(run.number_arg("_device"));
  // Of two that confirm at once, the second fails even in the same session.
  if (!session.empty() && (run.is_entry || session != run.credential.id)) refuse(404, "not_found");
  session = run.credential.id;
  return with_anything(200, {"address", "user_agent"});
}

Response finish_device_login(Execution& run) {
  const std::string session = run.state.devices.at(run.number_arg("_device"));
  if (session.empty()) return {204};
  if (!run.state.sessions.contains(session)) refuse(401, "login_failed");
  const std::string user = run.state.sessions.at(session);
  if (has_lost_race(run, user) || !use_once(run, user, run.arg("_device"))) refuse(401, "login_failed");
  return open_session(run, user);
}

constexpr Operation kFactorOperations[] = {
    {"POST /api/v1/auth/totp/secret",
     [](Execution&) { return with_anything(200, {"challenge", "secret", "uri", "qr_code"}); }},
    {"POST /api/v1/auth/passkeys/options",
     [](Execution&) {
       return with_anything(200, {"challenge", "rp", "user", "pubKeyCredParams", "excludeCredentials",
                                  "authenticatorSelection"});
     }},
    {"POST /api/v1/auth/passkeys/challenge",
     [](Execution&) { return with_anything(200, {"challenge", "rpId"}); }},
    {"POST /api/v1/auth/totp", add_totp},
    {"POST /api/v1/auth/passkeys", add_passkey},
    {"DELETE /api/v1/auth/totp", remove_totp},
    {"DELETE /api/v1/auth/passkeys/{id}", remove_passkey},
    {"POST /api/v1/auth/recovery-codes", replace_codes},
    {"DELETE /api/v1/users/{id}/factors", remove_all_factors},
    {.action = "POST /api/v1/auth/passkeys/login", .run = log_in_by_passkey, .is_checked_again = false},
    {.action = "POST /api/v1/auth/devices", .run = begin_device_login, .is_checked_again = false},
    {.action = "POST /api/v1/auth/devices/confirm", .run = confirm_device, .is_checked_again = false},
    {.action = "POST /api/v1/auth/devices/login", .run = finish_device_login, .is_checked_again = false},
};

}  // namespace

List factor_kinds(const Json& user) {
  List kinds;
  if (!text_of(user, "totp").empty()) kinds.emplace_back("totp");
  if (!list_of(user, "passkeys").empty()) kinds.emplace_back("passkey");
  return kinds;
}

Json doubting_passkeys(const State& state, const Json& user) {
  return state.is_closed ? with(user, {{"doubted", list_of(user, "passkeys")}}) : user;
}

void use_second_factor(Execution& run, const std::string& user) {
  const Json fields = run.state.users.at(user).fields;
  const bool shows_one = has(run.request.body, "code") || has(run.request.body, "passkey");
  if (shows_one && has_lost_race(run, user)) refuse(401, "login_failed");
  if (factor_kinds(fields).empty()) return;
  const bool is_right = run.has_arg("_passkey") ? use_passkey(run, user)
                        : run.has_arg("_totp")
                            ? use_totp(run, user)
                            : shows_one && run.number_arg("_codes") == number_of(fields, "codes") &&
                                  use_once(run, user, text_of(run.request.body, "code"));
  if (!is_right) refuse(401, "login_failed");
  Json& stored = run.state.users.at(user).fields;
  List doubted = list_of(stored, "doubted");
  if (std::erase(doubted, Json(run.arg("_passkey"))) > 0) stored = with(stored, {{"doubted", doubted}});
}

std::span<const Operation> factor_operations() { return kFactorOperations; }

}  // namespace patronus::sim::model
