#include "sim/scenarios/language/client.h"

#include <algorithm>
#include <utility>

#include "core/state/command.h"
#include "sim/scenarios/language/runner.h"

namespace patronus::sim::language {

using namespace std::chrono_literals;

namespace {

constexpr std::string_view kKeysNamespace = "scenario";
constexpr Duration kResponseTimeout = 6s;  // longer than a node takes to answer 503

std::string path_of_key(const std::string& key) {
  return "/api/v1/state/" + std::string(kKeysNamespace) + "/" + key;
}

// A body is shown only if it is an error or a value: others hold tokens, or are long.
std::string describe_response(HostId node, const ScenarioClient::Response& response) {
  if (!response) return label_of(node) + " gives no response";
  std::string body = text_between(response->body, R"("detail":")", "\",\"");
  if (response->body.starts_with('"')) body = response->body;
  return label_of(node) + " responds " + std::to_string(response->status) + (body.empty() ? "" : " " + body);
}

}  // namespace

// In quotes, since the checkers take a value that begins with a digit for one of the background load.
std::string stored_text(const std::string& value) { return "\"" + value + "\""; }

std::optional<std::string> applied_value(const Host& host, const std::string& key) {
  const std::optional<KeyView> record = host.node().store().get(kKeysNamespace, key);
  if (!record) return std::nullopt;
  return std::string(record->value.substr(1, record->value.size() - 2));
}

bool has_logged(const Host& host, const std::string& key, const std::string& value) {
  const Log& log = host.node().raft().log();
  for (Index index = log.durable(); index > host.node().store().applied(); index = index.prev()) {
    if (log.at(index).kind != EntryKind::kCommand) continue;
    const std::optional<Command> command = decode_command(log.at(index).payload.view());
    const auto* put = command ? std::get_if<PutOp>(&command->op) : nullptr;
    if (put != nullptr && put->ns == kKeysNamespace && put->key == key &&
        put->value.view() == stored_text(value))
      return true;
  }
  return applied_value(host, key) == value;
}

std::string ScenarioClient::request_text(const std::string& method, const std::string& path,
                                         const std::string& body) const {
  return method + " " + path + " HTTP/1.1\r\nHost: sim\r\nAuthorization: Bearer " + token_ + "\r\n" +
         (body.starts_with('{') ? "Content-Type: application/json\r\n" : "") +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

ScenarioClient::Request ScenarioClient::send(const Host& host, const std::string& text) {
  runner_.tell("client", "sends " + text.substr(0, text.find(" HTTP/")) + " to " + label_of(host.id()));
  return {host.id(), std::make_unique<Talk>(exchange_, host.id(), text)};
}

void ScenarioClient::receive(const Request& request) {
  Response response;
  const auto has_ended = [&] {
    response = take_answer(request.connection->heard());
    return response || request.connection->has_ended();
  };
  runner_.run_until(has_ended, kResponseTimeout);
  runner_.tell("client", describe_response(request.node, response));
  responses_.emplace_back(request.node, std::move(response));
}

void ScenarioClient::ask_each(const Hosts& hosts, const std::string& text) {
  responses_.clear();
  for (const Host* host : hosts) receive(send(*host, text));
}

void ScenarioClient::ask(const Hosts& hosts, const std::string& method, const std::string& path,
                         const std::string& body) {
  ask_each(hosts, request_text(method, path, body));
}

void ScenarioClient::ask_key(const Hosts& hosts, const std::string& method, const std::string& key,
                             const std::string& body) {
  ask(hosts, method, path_of_key(key), body);
}

void ScenarioClient::begin_write(const Hosts& hosts, const std::string& key, const std::string& value) {
  for (const Host* host : hosts)
    begun_.push_back(send(*host, request_text("PUT", path_of_key(key), stored_text(value))));
}

void ScenarioClient::finish_writes() {
  if (begun_.empty()) runner_.fail("no write was begun");
  responses_.clear();
  for (const Request& request : std::exchange(begun_, {})) receive(request);
}

void ScenarioClient::log_in(const Hosts& hosts) {
  ask_each(hosts, login_request());
  const Response& response = responses_.back().second;
  if (is_success(response)) token_ = text_between(response->body, R"("access_token":")", "\"");
}

void ScenarioClient::create_admin(const Hosts& hosts) {
  const std::string body = R"({"email":")" + std::string(kSimEmail) + R"(","name":"Root","password":")" +
                           std::string(kSimPassword) + R"("})";
  ask_each(hosts, json_post("/api/v1/auth/init-admin",
                            "Authorization: Setup " + runner_.setup_token() + "\r\n", body));
}

void ScenarioClient::save_snapshot(const Hosts& hosts) {
  ask(hosts, "POST", "/api/v1/snapshots");
  if (!is_success(responses_.back().second)) return;
  snapshot_host_ = hosts.back();
  snapshot_ = text_between(responses_.back().second->body, R"("id":")", "\"");
}

void ScenarioClient::restore_snapshot() {
  if (snapshot_host_ == nullptr) runner_.fail("no snapshot was saved");
  const std::string path = "/api/v1/snapshots/restore";
  ask({snapshot_host_}, "POST", path,
      R"({"id":")" + snapshot_ + R"(","keep_sessions":true,"other_cluster":true})");
  const Duration limit = runner_.elapsed() + runner_.patience();
  while (is_success(responses_.back().second)) {
    const std::string body = responses_.back().second->body;
    const std::string state = text_between(body, R"("state":")", "\"");
    if (state == "done") return;
    if (state == "failed" || runner_.elapsed() > limit) runner_.fail("the restore is not done: " + body);
    runner_.pass(100ms);
    ask({snapshot_host_}, "GET", path);
  }
}

void ScenarioClient::expect(const std::function<bool(const Response&)>& fits, const std::string& hint) const {
  for (const auto& [node, response] : responses_) {
    if (!fits(response)) runner_.fail(describe_response(node, response) + hint);
  }
}

void ScenarioClient::expect_success() const {
  expect(is_success, "; a request must succeed unless the next line expects something of its response");
}

}  // namespace patronus::sim::language
