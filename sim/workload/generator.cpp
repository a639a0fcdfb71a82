#include "sim/workload/generator.h"

#include <algorithm>
#include <set>

#include "sim/checkers/worker_checker.h"
#include "sim/model/ownership.h"
#include "sim/model/redis.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kGeneratorTimeout = 6s;  // longer than a node takes to refuse a request
constexpr size_t kCredentialsKept = 12;

// Replaces one character, often the last.
std::string with_one_character_changed(Track& tape, std::string secret) {
  char& changed =
      tape.chance(300) ? secret.back() : secret[tape.choose(static_cast<uint32_t>(secret.size()))];
  changed = changed == 'A' ? 'Q' : 'A';
  return secret;
}

// How a request in an application's namespace is counted a second time; empty for other requests.
std::string kind_of_visit(const model::State& state, const model::Call& call) {
  const std::set<std::string> spaces = model::spaces_of(call.request);
  const std::string owner = spaces.empty() ? "" : model::owner_of(state, *spaces.begin());
  if (owner.empty()) return "";
  const auto token = state.tokens.find(call.credential.id);
  if (token == state.tokens.end() || model::application_of(state, token->second) != owner)
    return "another caller in an application";
  return std::string("an application by ") + (call.request.is_redis()  ? "Redis"
                                              : call.request.is_etcd() ? "etcd"
                                                                       : "HTTP");
}

model::Request draw_read_of_all(const Draw& draw, const std::string& space) {
  if (space.starts_with("redis") && draw.chance(500))
    return {model::redis_action({"KEYS", "*"}), {{"_namespace", space}}, {}, {{"KEYS", "*"}}};
  return {"GET /api/v1/state/{namespace}", {{"namespace", space}}};
}

}  // namespace

std::string redis_label(const std::string& token, const std::string& space, const model::Words& first) {
  const size_t key_at = first.size() > 3 && first[0] == "EVAL" ? 3 : 1;
  return token + " " + space + " " + (first.size() > key_at ? first[key_at] : "");
}

Generator::Client::Client(uint32_t index, const Profile& profile, Events& events, Tape& whole_tape,
                          Network& network)
    : name("generator " + std::to_string(index + 1)),
      tape(whole_tape.track("generator-" + std::to_string(index + 1))),
      any_node(tape, profile.nodes + profile.extras),
      exchange(kGeneratorHost + index, events, network) {}

Generator::Generator(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
                     model::Model& model)
    : profile_(profile),
      events_(events),
      trace_(trace),
      model_(model),
      pause_max_(profile.generator_pause_max) {
  for (uint32_t i = 0; i < kGeneratorClients; ++i)
    clients_.push_back(std::make_unique<Client>(i, profile, events, tape, network));
  // Each world leaves out some families of operations, so that the others meet more often.
  families_ = {account_choices()};
  for (const auto family : {account_choices(), key_choices(), lease_choices(), etcd_choices(),
                            redis_choices(), namespace_choices()})
    families_.insert(families_.end(), tape.track("generator").choose(3), family);
  if (tape.track("generator").chance(400)) families_.push_back(cluster_choices());
  if (tape.track("generator").chance(250)) families_.insert(families_.end(), 12, redis_choices());
  if (profile.tables) families_.insert(families_.end(), 3, table_choices());
  if (profile.small_quotas)
    families_.insert(families_.end(), {namespace_choices(), key_choices(), key_choices()});
  if (profile.fills_quota) families_.insert(families_.end(), 4, key_choices());
  // A login with a second factor needs many requests before it, so these worlds send them quickly. Its
  // codes need clocks that are right.
  if (!profile.time_may_be_corrected() && tape.track("generator").chance(700)) {
    families_.insert(families_.end(), families_.size(), factor_choices());
    pause_max_ = std::min<Duration>(pause_max_, 25ms);
  }
  // A read must arrive while a large request takes its steps.
  if (profile.has_low(Ceiling::kLongStepWork)) pause_max_ = std::min<Duration>(pause_max_, 25ms);
  // An application too needs many requests until its quota is full.
  if (tape.track("generator").chance(profile.small_quotas ? 400 : 150)) {
    families_.insert(families_.end(), 2 * families_.size(), application_choices());
    pause_max_ = std::min<Duration>(pause_max_, 15ms);
  }
}

int64_t Generator::now_ms() const { return (events_.now() - Instant{}) / 1ms; }

void Generator::start() {
  if (!profile_.generates || is_finishing_) return;
  running_ = kGeneratorClients;
  for (const auto& client : clients_) rest(*client);
}

void Generator::finish() {
  is_finishing_ = true;
  for (const auto& client : clients_) client->any_node.take_turns();
  for (const char* space : model::kSpaces)
    last_reads_.push_back({"GET /api/v1/state/{namespace}", {{"namespace", space}}});
  for (const char* path : {"users", "tokens", "groups"})
    last_reads_.push_back({std::string("GET /api/v1/") + path});
  for (const char* path : {"sites", "policies", "paths", "namespaces", "applications"})
    last_reads_.push_back({std::string("GET /api/v1/") + path, {{"consistency", "linearizable"}}});
}

void Generator::rest(Client& client) {
  events_.after(client.tape.pause(1ms, is_finishing_ ? 20ms : pause_max_), [this, &client] { act(client); });
}

const model::Credential* Generator::founder_session() const {
  const auto found = std::find_if(
      credentials_.begin(), credentials_.end(),
      [&](const model::Credential& candidate) { return candidate.principal == model_.founder(); });
  return found == credentials_.end() ? nullptr : &*found;
}

const model::Credential* Generator::token_for(const std::string& space) const {
  const auto found = std::ranges::find_if(credentials_, [&](const model::Credential& candidate) {
    return candidate.kind == model::Credential::Kind::kToken && space.starts_with(candidate.redis_space) &&
           model::permits(model::rights_of(model_.state(), candidate), "redis SET", space) &&
           model::number_of(model_.state().tokens.at(candidate.id).fields, "expires_ms") == 0;
  });
  return found == credentials_.end() ? nullptr : &*found;
}

// Settings, and keys that expire or fill the quota, would disturb the checks of a calm cluster.
std::optional<model::Request> Generator::closing_request() const {
  if (!last_reads_.empty()) return last_reads_.front();
  for (const char* setting : {"leader_zone", "failover"}) {
    if (model::has(model_.state().cluster_settings.back(), setting))
      return model::Request{"PATCH /api/v1/cluster/config", {}, model::object({{setting, model::Json()}})};
  }
  if (const model::Rows& applications = model_.state().applications; !applications.empty())
    return model::Request{"DELETE /api/v1/applications/{name}", {{"name", applications.begin()->first}}};
  for (const auto& [space, keys] : model_.state().spaces) {
    if (model_.state().settings.contains(space))
      return model::Request{"DELETE /api/v1/namespaces/{namespace}", {{"namespace", space}}};
    const model::List steps{model::object({{"op", "delete_prefix"}, {"key", ""}})};
    if (!keys.empty())
      return model::Request{
          "POST /api/v1/state/{namespace}/batch", {{"namespace", space}}, model::object({{"then", steps}})};
  }
  if (model_.state().leases.empty()) return std::nullopt;
  return model::Request{"DELETE /api/v1/leases/{id}",
                        {{"id", model::lease_text(model_.state().leases.begin()->first)}}};
}

void Generator::act(Client& client) {
  // The last client that runs sends the closing requests.
  if (is_finishing_ && (running_ > 1 || !closing_request())) {
    --running_;
    return;
  }
  if (founder_session() == nullptr) return send(client, draw_founder_login(), {});
  if (is_finishing_) return send(client, *closing_request(), *founder_session());
  if (const auto next = std::exchange(client.next, std::nullopt))
    return send(client, next->first, next->second);
  Draw draw{client.tape, profile_, model_, credentials_, now_ms(), ++serial_, links_, &wallet_};
  const model::Request request = draw_request(draw);
  const model::Credential caller = draw_caller(draw, request);
  send(client, model::as_sent_by(caller, request), caller);
}

model::Request Generator::draw_request(Draw& draw) const {
  if ((profile_.workers || profile_.caches) && token_for(kWorkerSpace) == nullptr && draw.chance(700))
    return draw_token(draw);
  // Other reads seldom meet the few keys and milliseconds in which a large request is half done.
  for (const char* space : model::kSpaces) {
    if (model_.halfway().contains(space) && draw.chance(500)) return draw_read_of_all(draw, space);
  }
  const model::Request request = draw_from(draw, draw.pick_of(families_));
  const auto may = [&](const model::Credential& candidate) { return model_.permits_now(request, candidate); };
  // Only tokens can use Redis.
  const bool lacks_token =
      request.is_redis() && !draw.caller && std::none_of(credentials_.begin(), credentials_.end(), may);
  return lacks_token && !draw.chance(300) ? draw_token(draw) : request;
}

model::Credential Generator::draw_caller(const Draw& draw, const model::Request& request) const {
  if (draw.caller) return *draw.caller;
  std::vector<model::Credential> permitted;
  std::copy_if(credentials_.begin(), credentials_.end(), std::back_inserter(permitted),
               [&](const model::Credential& candidate) { return model_.permits_now(request, candidate); });
  model::Credential caller = draw.pick_of(permitted.empty() || draw.chance(250) ? credentials_ : permitted);
  // A change of rights races with requests of the caller that it concerns.
  const auto changed =
      std::find_if(credentials_.rbegin(), credentials_.rend(), [&](const model::Credential& candidate) {
        return candidate.principal == changed_last_ || candidate.id == changed_last_;
      });
  if (changed != credentials_.rend() && draw.chance(200)) caller = *changed;
  if (draw.chance(10)) return {};
  caller.is_damaged = draw.chance(40);
  if (caller.is_damaged) caller.secret = with_one_character_changed(draw.tape, caller.secret);
  return caller;
}

void Generator::send(Client& client, const model::Request& request, const model::Credential& credential) {
  std::string label = "g-" + std::to_string(++serial_);
  if (request.is_redis() && model::may_be_logged(request)) {
    label = redis_label(credential.id, request.args.at("_namespace"), request.commands[0]);
    if (!model_.is_free(label)) return rest(client);
  }
  const std::shared_ptr<model::Call> call = model_.begin(label, request, credential, now_ms());
  const auto is_changed = [&](const model::Credential& candidate) {
    return candidate.principal == request.args.at("id") || candidate.id == request.args.at("id");
  };
  if (request.args.contains("id") && std::any_of(credentials_.begin(), credentials_.end(), is_changed))
    changed_last_ = request.args.at("id");
  const HostId node = client.any_node();
  if (trace_.keeps())
    trace_.line(
        events_.now(), client.name,
        "asks n" + std::to_string(node + 1) + ": " + describe(request) + " with " + describe(credential));
  // Most clients give up soon, so that a node that hangs doesn't hold them for the rest of the faults.
  const Duration timeout =
      is_finishing_ || client.tape.chance(150) ? kGeneratorTimeout : client.tape.pause(100ms, 600ms);
  if (request.is_etcd() && client.tape.chance(500)) return ask_by_grpc(client, node, timeout, call, label);
  const std::string bytes = encode_request(request, credential, label);
  if (!request.is_redis()) {
    return client.exchange.ask(node, bytes, timeout,
                               [this, &client, call](const std::optional<HttpAnswer>& response) {
                                 take_http(client, *call, response);
                               });
  }
  client.input.clear();
  const auto on_bytes = [&client, call](const std::string& more) {
    client.input += more;
    if (decode_redis(call->request, call->credential, client.input)) client.exchange.stop();
  };
  const auto on_end = [this, &client, call](const std::optional<HttpAnswer>&) {
    take(client, *call, decode_redis(call->request, call->credential, client.input).value_or(WireResult()));
  };
  client.exchange.follow(node, bytes, timeout, on_bytes, on_end, ListenPort::kRedis);
}

void Generator::ask_by_grpc(Client& client, HostId node, Duration timeout,
                            const std::shared_ptr<model::Call>& call, const std::string& label) {
  const auto rpc = std::make_shared<GrpcExchange>(call->request, call->credential, label,
                                                  client.tape.chance(200) ? 1'000 : INT32_MAX);
  const auto on_bytes = [&client, rpc](const std::string& bytes) {
    std::string reply = rpc->reply_to(bytes);
    if (rpc->call.status()) return client.exchange.stop();
    if (!reply.empty()) client.exchange.say(std::move(reply));
  };
  const auto on_end = [this, &client, call, rpc](const std::optional<HttpAnswer>&) {
    std::optional<HttpAnswer> response = rpc->call.take_answer();
    if (response && response->status == 200 && call->request.action.ends_with("/keepalive"))
      response->body = R"({"result":)" + response->body + "}";
    take_http(client, *call, response);
  };
  client.exchange.follow(node, rpc->client.take_output(), timeout, on_bytes, on_end, ListenPort::kEtcd);
}

void Generator::take_http(Client& client, model::Call& call, const std::optional<HttpAnswer>& response) {
  // After a correction of the cluster's time, a session's access token must be replaced. etcd's
  // errors don't say so.
  const bool is_outdated =
      response && call.credential.kind == model::Credential::Kind::kSession && !call.credential.is_damaged &&
      (call.request.is_etcd() ? response->status == 401 && profile_.time_may_be_corrected()
                              : must_refresh(profile_, *response));
  if (is_outdated)
    std::erase_if(credentials_,
                  [&](const model::Credential& candidate) { return candidate.id == call.credential.id; });
  take(client, call, response && !is_outdated ? decode_http(call.request, *response) : WireResult());
}

void Generator::take(Client& client, model::Call& call, const WireResult& result) {
  const bool has_response = result.kind == WireResult::Kind::kResponse;
  const std::string without = result.kind == WireResult::Kind::kNotDone ? "not done" : "unknown";
  trace_.fold(static_cast<uint64_t>(events_.now().ns), static_cast<uint64_t>(call.revision),
              static_cast<uint64_t>(result.response.status));
  if (trace_.keeps())
    trace_.line(events_.now(), client.name,
                "result: " + (has_response ? describe(result.response) : without));
  const std::string status = ": " + (has_response ? std::to_string(result.response.status) : without);
  ++responses_[call.request.action + status];
  if (const std::string visit = kind_of_visit(model_.state(), call); !visit.empty())
    ++responses_[visit + status];
  if (result.kind == WireResult::Kind::kNotDone) model::Model::check_not_done(call);
  if (has_response) {
    model_.check(call, result.response, now_ms());
    learn(client, call, result.response);
  }
  if (call.request.args.contains("Idempotency-Key") && client.tape.chance(has_response ? 300 : 800))
    client.next = {call.request, call.credential};
  rest(client);
}

void Generator::learn(Client& client, const model::Call& call, const model::Response& response) {
  using Kind = model::Credential::Kind;
  const model::Json& body = response.body;
  if (!last_reads_.empty() && last_reads_.front() == call.request) last_reads_.pop_front();
  if (model::has(body, "access_token")) {
    credentials_.push_back({Kind::kSession, model::text_of(body, "session_id"),
                            model::text_of(body.get("user"), "id"), "", model::text_of(body, "access_token"),
                            call.revision});
  }
  const auto keep_token = [&](const std::string& id, const model::Json& fields) {
    credentials_.push_back(
        {Kind::kToken, id, id, model::text_of(fields, "name"), model::text_of(body, "token"), call.revision});
    if (model::has(fields, "redis_namespace"))
      credentials_.back().redis_space = model::text_of(fields, "redis_namespace");
    if (model::has(fields, "etcd_namespace"))
      credentials_.back().etcd_space = model::text_of(fields, "etcd_namespace");
  };
  // The model refuses a personal token everywhere, like an API token that has ended.
  if (call.request.action.ends_with("tokens") && response.status == 201)
    keep_token(model::text_of(body, "id"), call.request.body);
  if (const std::string id = model::text_of(body, "token_id"); model_.state().tokens.contains(id))
    keep_token(id, model_.state().tokens.at(id).fields);
  if (model::has(body, "token") && model::has(body, "url"))
    links_.push_back({model::text_of(body, "token"), model::text_of(body.get("user"), "id"), call.revision});
  wallet_.learn(call, body);
  if (credentials_.size() > kCredentialsKept)
    credentials_.erase(credentials_.begin() + 1 + client.tape.choose(kCredentialsKept / 2));
  if (model::text_of(body, "cursor").empty()) return;
  model::Request next = call.request;
  const model::Json& last = model::list_of(body, "items").back();
  next.args["cursor"] = model::text_of(body, "cursor");
  if (model::has(last, "revision")) {
    next.args["_below"] = std::to_string(model::number_of(last, "revision"));
  } else {
    next.args["_after"] = model::text_of(last, model::has(last, "id")    ? "id"
                                               : model::has(last, "key") ? "key"
                                                                         : "name");
  }
  client.next = {next, call.credential};
}

}  // namespace patronus::sim
