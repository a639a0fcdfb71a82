#include "sim/workload/wire.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <iterator>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/json/json.h"
#include "io/base/percent.h"
#include "sim/model/state.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

using model::Json;

// Replaces the texts that are base64 on the wire.
void recode_bytes(Json& json, bool is_etcd, const std::function<std::string(const std::string&)>& recode,
                  const std::string& name = {}) {
  const bool is_bytes =
      is_etcd ? name == "key" || name == "keys" || name == "value" || name == "range_end" || name == "name"
              : name.ends_with("_base64");
  if (json.is<std::string>() && is_bytes) json = Json(recode(json.get<std::string>()));
  if (json.is<model::List>()) {
    for (Json& item : json.get<model::List>()) recode_bytes(item, is_etcd, recode, name);
  }
  if (!json.is<picojson::object>()) return;
  // Of an etcd header, the model knows only the revision.
  if (name == "header")
    std::erase_if(json.get<picojson::object>(), [](const auto& field) { return field.first != "revision"; });
  // The model has every key in `key`. On the wire, one that isn't UTF-8 is in `key_base64`.
  auto& fields = json.get<picojson::object>();
  const bool was_coded = fields.contains("key_base64");
  const auto rename_key = [&](const char* from, const char* to) {
    if (is_etcd || !model::text_of(json, from).contains('\xff')) return;
    fields[to] = fields.at(from);
    fields.erase(from);
  };
  rename_key("key", "key_base64");
  for (auto& [field, value] : fields) recode_bytes(value, is_etcd, recode, field);
  if (was_coded) rename_key("key_base64", "key");
}

Json coded_body(const model::Request& request) {
  Json body = request.body;
  recode_bytes(body, request.is_etcd(), json::base64_encode);
  return body;
}

std::string encode_http(const model::Request& request, const model::Credential& credential,
                        const std::string& label) {
  std::string target = request.action;
  std::string query;
  std::string headers = "Host: sim\r\nX-Request-Id: " + label + "\r\n";
  for (const auto& [name, value] : request.args) {
    if (const size_t at = target.find("{" + name + "}"); at != std::string::npos) {
      target.replace(at, name.size() + 2, percent_encoded(value));
    } else if (std::isupper(static_cast<unsigned char>(name[0])) != 0) {
      headers += name + ": " + value + "\r\n";
    } else if (name[0] != '_') {
      query += (query.empty() ? "?" : "&") + name + "=" + percent_encoded(value);
    }
  }
  if (!credential.secret.empty()) headers += "Authorization: Bearer " + credential.secret + "\r\n";
  const Json body = coded_body(request);
  if (body.is<picojson::object>()) headers += "Content-Type: application/json\r\n";
  const std::string text = body.is<picojson::object>() ? body.serialize()
                           : body.is<std::string>()    ? body.to_str()
                                                       : "";
  if (!request.action.starts_with("GET"))
    headers += "Content-Length: " + std::to_string(text.size()) + "\r\n";
  return target + query + " HTTP/1.1\r\n" + headers + "\r\n" + text;
}

// Everything that a Redis client sends on a new connection.
std::vector<model::Words> redis_pipeline(const model::Request& request, const model::Credential& credential) {
  std::vector<model::Words> pipeline;
  if (!credential.secret.empty())
    pipeline.push_back({"AUTH", credential.name.empty() ? "default" : credential.name, credential.secret});
  if (request.args.at("_namespace").ends_with("-1")) pipeline.push_back({"SELECT", "1"});
  const bool is_transaction = request.action == "redis EXEC";
  if (is_transaction) pipeline.push_back({"MULTI"});
  pipeline.insert(pipeline.end(), request.commands.begin(), request.commands.end());
  if (is_transaction) pipeline.push_back({"EXEC"});
  return pipeline;
}

// For the figures of an application.
bool names_keys_of(const Json& body, const std::string& space) {
  const auto names_one = [&](const Json& item) {
    return model::text_of(item, "namespace") == space &&
           (!model::text_of(item, "key").empty() || !model::list_of(item, "arguments").empty());
  };
  return std::ranges::any_of(body.get<picojson::object>(), [&](const auto& field) {
    return std::ranges::any_of(model::list_of(body, field.first), names_one);
  });
}

WireResult decode_etcd_error(int status, const Json& body) {
  const std::string message = model::text_of(body, "message");
  if (model::number_of(body, "code") == 14)
    return {message == "etcdserver: no leader" ? WireResult::Kind::kNotDone : WireResult::Kind::kUnknown};
  if (message == "etcdserver: mvcc: database space exceeded") return {WireResult::Kind::kResponse, {507}};
  return {WireResult::Kind::kResponse,
          {status, model::object({{"code", body.get("code")}, {"message", message}})}};
}

}  // namespace

GrpcExchange::GrpcExchange(const model::Request& request, const model::Credential& credential,
                           const std::string& label, uint32_t window)
    : client("sim", false, window),
      call(client, request.action.substr(request.action.find('/')),
           {{"token", credential.secret}, {"x-request-id", label}}) {
  call.send(coded_body(request).serialize(), request.action != "POST /v3/watch");
}

std::string GrpcExchange::reply_to(std::string_view bytes) {
  if (!client.feed(bytes)) throw Violation("model", "a node sends malformed HTTP/2");
  return client.take_output();
}

std::optional<Json> take_redis_reply(std::string_view& input) {
  const size_t end = input.find("\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const std::string line(input.substr(0, end));
  input.remove_prefix(end + 2);
  const int64_t number = model::whole_number(std::string_view(line).substr(1)).value_or(0);
  if (line == "$-1" || line == "*-1") return Json();
  if (line[0] == ':') return Json(number);
  if (line[0] == '$') {
    const auto size = static_cast<size_t>(number);
    if (input.size() < size + 2) return std::nullopt;
    Json text("$" + std::string(input.substr(0, size)));
    input.remove_prefix(size + 2);
    return text;
  }
  if (line[0] != '*') return Json(line);
  model::List items;
  while (std::ssize(items) < number) {
    std::optional<Json> item = take_redis_reply(input);
    if (!item) return std::nullopt;
    items.push_back(std::move(*item));
  }
  return Json(items);
}

bool is_abandoned_script(std::string_view reply) {
  return reply.starts_with("-ERR the process that ran the script") ||
         reply.starts_with("-ERR the script was ended");
}

std::string encode_request(const model::Request& request, const model::Credential& credential,
                           const std::string& label) {
  return request.is_redis() ? encode_redis(redis_pipeline(request, credential))
                            : encode_http(request, credential, label);
}

std::string encode_redis(const std::vector<model::Words>& commands) {
  std::string bytes;
  for (const model::Words& args : commands) {
    bytes += "*" + std::to_string(args.size()) + "\r\n";
    for (const std::string& word : args) bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  return bytes;
}

Json decode_json(const std::string& text, bool is_etcd) {
  auto parsed = json::parse(text);
  if (!parsed.ok()) throw Violation("model", "a node sends malformed JSON: " + text);
  recode_bytes(*parsed, is_etcd,
               [](const std::string& coded) { return json::base64_decode(coded).value_or("(not base64)"); });
  return *std::move(parsed);
}

WireResult decode_http(const model::Request& request, const HttpAnswer& response) {
  using enum WireResult::Kind;
  const int status = response.status;
  if (status == 401 || status == 403) return {kResponse, {status}};
  const auto etag = static_cast<int64_t>(number_after(response.headers, "ETag: \""));
  if (status == 200 && request.action == "GET /api/v1/state/{namespace}/{key}" &&
      !request.args.contains("meta") && !response.headers.contains("X-Patronus-Type")) {
    const std::string type = text_between(response.headers, "Content-Type: ", "\r\n");
    return {kResponse, {status, model::object({{"content_type", type}, {"value", response.body}}), etag}};
  }
  Json body = response.body.empty() ? Json() : decode_json(response.body, request.is_etcd());
  // Other clients have namespaces too.
  if (status == 200 && request.action == "GET /api/v1/namespaces") {
    std::erase_if(body.get("items").get<model::List>(), [](const Json& item) {
      return std::ranges::count(model::kSpaces, model::text_of(item, "name")) == 0;
    });
  }
  if (status == 200 && request.args.contains("_examined"))
    body = model::object({{"names_keys", names_keys_of(body, request.args.at("_examined"))}});
  if (status < 400) return {kResponse, {status, body, etag}};
  if (request.is_etcd()) return decode_etcd_error(status, body);
  if (model::text_of(body, "code") == "quota_exceeded") return {kResponse, {status}};
  if (status > 500 || status == 429) return {model::flag_of(body, "maybe_applied") ? kUnknown : kNotDone};
  return {kResponse, {status, model::object({{"code", model::text_of(body, "code")}}), etag}};
}

// The first of these errors in a pipeline is the cause of all later ones.
std::optional<WireResult> decode_redis(const model::Request& request, const model::Credential& credential,
                                       std::string_view input) {
  using enum WireResult::Kind;
  model::List replies;
  for (size_t left = redis_pipeline(request, credential).size(); left > 0; --left) {
    std::optional<Json> reply = take_redis_reply(input);
    if (!reply) return std::nullopt;
    replies.push_back(std::move(*reply));
  }
  // A transaction's commands are refused one by one.
  model::List all = replies;
  if (request.action == "redis EXEC" && replies.back().is<model::List>())
    std::ranges::copy(replies.back().get<model::List>(), std::back_inserter(all));
  for (const Json& reply : all) {
    const std::string text = reply.to_str();
    if (text.starts_with("-NOAUTH") || text.starts_with("-WRONGPASS")) return WireResult{kResponse, {401}};
    if (text.starts_with("-NOPERM")) return WireResult{kResponse, {403}};
    if (text.starts_with("-OOM command")) return WireResult{kResponse, {507}};
    if (text.starts_with("-CLUSTERDOWN") || text.starts_with("-LOADING") || text.starts_with("-TRYAGAIN") ||
        text.starts_with("-OOM the log"))
      return WireResult{kNotDone};
    if (is_abandoned_script(text)) return WireResult{kNotDone};
    if (text.starts_with("-UNCERTAIN")) return WireResult{kUnknown};
  }
  return WireResult{kResponse, {200, replies.back()}};
}

}  // namespace patronus::sim
