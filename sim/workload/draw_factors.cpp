// Requests about second factors, and logins with them. Most codes and challenges are sent more than once.
#include <string>

#include "io/base/json/base64.h"
#include "io/protocols/auth/one_time_codes.h"
#include "sim/model/accounts.h"
#include "sim/workload/authenticator.h"
#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

// Nothing expires in the model, and no login gets too old. A user's challenges stay below their limit.
bool may_draw_factors(const Draw& d) {
  const auto has_used_many = [](const auto& user) {
    return model::list_of(user.second.fields, "used").size() > 50;
  };
  return d.now_ms < 240'000 && std::ranges::none_of(d.state().users, has_used_many);
}

// The present step, or the one beside it if a node's clock is sure to take that too.
std::string draw_step(const Draw& d, bool is_later) {
  const int64_t wall_ms = d.model.wall_ms(d.now_ms) + (d.chance(700) ? (is_later ? 20'000 : -20'000) : 0);
  return std::to_string(wall_ms / auth::kTotpStepMs);
}

std::string code_at(const Draw& d, const std::string& challenge, const std::string& step) {
  return auth::totp_code(d.wallet->totp_keys.at(challenge), std::stoull(step));
}

// Mostly with a session that lasts; without one, the next step towards it.
Request as_somebody(Draw& d, Request request) {
  std::vector<model::Credential> sessions;
  for (const model::Credential& credential : d.credentials) {
    if (d.state().sessions.contains(credential.id) && credential.principal != d.model.founder())
      sessions.push_back(credential);
  }
  if (sessions.empty() || d.chance(100)) return sessions.empty() ? draw_login(d) : as_a_user(d, request);
  d.caller = d.pick_of(sessions);
  return request;
}

Request draw_offer(Draw& d) {
  Request request =
      as_somebody(d, {d.pick({"POST /api/v1/auth/totp/secret", "POST /api/v1/auth/passkeys/options"})});
  const auto user = d.state().users.find(d.caller ? d.caller->principal : "");
  if (user != d.state().users.end() && model::list_of(user->second.fields, "passkeys").size() > 3)
    request.action = "POST /api/v1/auth/totp/secret";
  return request;
}

Request draw_new_factor(Draw& d) {
  if (d.wallet->offers.empty()) return draw_offer(d);
  const Wallet::Offer offer = d.wallet->offers.back();
  if (d.chance(700)) d.wallet->offers.pop_back();
  d.caller = offer.caller;
  if (d.wallet->totp_keys.contains(offer.challenge)) {
    const std::string step = draw_step(d, false);
    return {"POST /api/v1/auth/totp",
            {{"_challenge", offer.challenge}, {"_step", step}},
            object({{"challenge", offer.challenge}, {"code", code_at(d, offer.challenge, step)}})};
  }
  const Authenticator key{json::base64url_encode("key " + std::to_string(d.serial))};
  return {"POST /api/v1/auth/passkeys",
          {{"_challenge", offer.challenge}, {"_passkey", key.id}},
          key.create(offer.challenge)};
}

// nullopt if the clients have nothing that the user could show.
std::optional<Request> draw_proof(Draw& d, const std::string& id, const Json& user) {
  Request request{"POST /api/v1/auth/login",
                  {},
                  object({{"email", user.get("email")}, {"password", model::text_of(user, "password")}})};
  const std::string totp = model::text_of(user, "totp");
  const auto codes = d.wallet->recovery_codes.find(model::number_of(user, "codes"));
  if (codes != d.wallet->recovery_codes.end() && d.chance(200)) {
    request.args = {{"_codes", std::to_string(codes->first)}};
    request.body = with(request.body, {{"code", d.pick_of(codes->second)}});
  } else if (!totp.empty() && (model::list_of(user, "passkeys").empty() || d.chance(400))) {
    request.args = {{"_totp", totp}, {"_step", draw_step(d, true)}};
    request.body = with(request.body, {{"code", code_at(d, totp, request.args.at("_step"))}});
  } else {
    if (d.wallet->challenge.empty() || d.chance(300)) return std::nullopt;
    const Authenticator key{d.pick_of(model::list_of(user, "passkeys")).to_str()};
    const Json use = key.use(d.wallet->challenge, id);
    request.args = {{"_user", id}, {"_passkey", key.id}, {"_challenge", d.wallet->challenge}};
    if (d.chance(500)) return Request{"POST /api/v1/auth/passkeys/login", request.args, use};
    request.body = with(request.body, {{"passkey", use}});
  }
  return request;
}

Request draw_factor_login(Draw& d) {
  std::vector<std::string> users;
  for (const auto& [id, user] : d.state().users) {
    const bool is_barred =
        model::flag_of(user.fields, "disabled") || model::number_of(user.fields, "invited") != 0;
    if (!is_barred && !model::factor_kinds(user.fields).empty()) users.push_back(id);
  }
  if (users.empty()) return draw_new_factor(d);
  d.caller = model::Credential();
  if (const auto again = std::exchange(d.wallet->last_login, std::nullopt); again && d.chance(600))
    return *again;
  const std::string id = d.pick_of(users);
  d.wallet->last_login = draw_proof(d, id, d.state().users.at(id).fields);
  return d.wallet->last_login.value_or(Request{"POST /api/v1/auth/passkeys/challenge"});
}

Request draw_factor_removal(Draw& d) {
  if (d.chance(200)) return {"DELETE /api/v1/users/{id}/factors", {{"id", draw_user_id(d)}}};
  Request request =
      as_somebody(d, {d.pick({"DELETE /api/v1/auth/totp", "POST /api/v1/auth/recovery-codes"})});
  const auto user = d.state().users.find(d.caller ? d.caller->principal : "");
  if (user != d.state().users.end() && request.action.ends_with("totp") &&
      model::text_of(user->second.fields, "totp").empty() && d.chance(800))
    return draw_new_factor(d);
  if (user == d.state().users.end() || model::list_of(user->second.fields, "passkeys").empty() ||
      d.chance(400))
    return request;
  return {"DELETE /api/v1/auth/passkeys/{id}",
          {{"id", d.pick_of(model::list_of(user->second.fields, "passkeys")).to_str()}}};
}

// Each new one counts as a failure of the address that all clients have.
Request draw_device_step(Draw& d) {
  if (d.profile.has_low(Ceiling::kStateBytes)) return draw_factor_login(d);
  if (d.state().devices.size() < 8 && (d.wallet->devices.empty() || d.chance(150))) {
    d.caller = model::Credential();
    return {"POST /api/v1/auth/devices"};
  }
  if (d.wallet->devices.empty()) return draw_factor_login(d);
  const Wallet::Device& device = d.wallet->devices.back();
  const std::map<std::string, std::string> args{{"_device", std::to_string(device.revision)}};
  if (d.state().devices.at(device.revision).empty() && d.chance(800))
    return as_somebody(d, {"POST /api/v1/auth/devices/confirm", args, object({{"code", device.code}})});
  d.caller = model::Credential();
  return {"POST /api/v1/auth/devices/login", args, object({{"secret", device.secret}})};
}

template <Request (*kDraw)(Draw&)>
Request if_possible(Draw& d) {
  return may_draw_factors(d) ? kDraw(d) : Request{"GET /api/v1/auth/me"};
}

constexpr Choice kFactorChoices[] = {{4, if_possible<draw_new_factor>},
                                     {8, if_possible<draw_factor_login>},
                                     {2, if_possible<draw_factor_removal>},
                                     {2, if_possible<draw_device_step>}};

}  // namespace

void Wallet::learn(const model::Call& call, const model::Json& body) {
  const std::string offered = model::text_of(body, "challenge");
  if (model::has(body, "rpId")) challenge = offered;
  if (model::has(body, "rp") || model::has(body, "uri")) offers.push_back({call.credential, offered});
  if (model::has(body, "uri")) totp_keys[offered] = totp_key(model::text_of(body, "secret"));
  if (!model::list_of(body, "recovery_codes").empty())
    recovery_codes[call.revision] = model::list_of(body, "recovery_codes");
  if (call.request.action == "POST /api/v1/auth/devices" && model::has(body, "secret"))
    devices.push_back({call.revision, model::text_of(body, "secret"), model::text_of(body, "code")});
}

std::span<const Choice> factor_choices() { return kFactorChoices; }

}  // namespace patronus::sim
