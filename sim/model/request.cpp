#include "sim/model/request.h"

namespace patronus::sim::model {

Request as_sent_by(const Credential& credential, Request request) {
  if (request.is_etcd() && credential.etcd_space != "etcd")
    request.args["_namespace"] = credential.etcd_space;
  if (!request.is_redis()) return request;
  std::string& space = request.args.at("_namespace");
  space = credential.redis_space + (space.ends_with("-1") ? "-1" : "");
  return request;
}

std::string describe(const Request& request) {
  std::string text = request.action;
  for (const auto& [name, value] : request.args) text += " " + name + "=" + shown(Json(value));
  if (!request.body.is<picojson::null>()) text += " " + shown(request.body);
  for (const Words& args : request.commands) {
    text += ";";
    for (const std::string& word : args) text += " " + shown(Json(word));
  }
  return text;
}

std::string describe(const Credential& credential) {
  if (credential.kind == Credential::Kind::kNone) return "no credential";
  const bool is_token = credential.kind == Credential::Kind::kToken;
  return std::string(credential.is_damaged ? "the damaged " : "the ") +
         (is_token ? "token " + credential.id
                   : "session " + credential.id + " of user " + credential.principal);
}

std::string describe(const Response& response) {
  return std::to_string(response.status) +
         (response.body.is<picojson::null>() ? "" : " " + shown(response.body)) +
         (response.etag == 0 ? "" : " with the ETag " + std::to_string(response.etag));
}

}  // namespace patronus::sim::model
