#include "sim/workload/watcher.h"

#include <charconv>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Watcher::Watcher(uint32_t index, const Profile& profile, Events& events, Tape& tape, Network& network,
                 Trace& trace, model::Model& model, const Generator& generator)
    : profile_(profile),
      events_(events),
      tape_(tape.track("watcher-" + std::to_string(index + 1))),
      any_node_(tape_, profile.nodes + profile.extras),
      trace_(trace),
      model_(model),
      generator_(generator),
      exchange_(kWatcherHost + index, events, network) {}

int64_t Watcher::now_ms() const { return (events_.now() - Instant{}) / 1ms; }

void Watcher::start() {
  if (profile_.watches) rest();
}

void Watcher::stop() {
  is_stopped_ = true;
  exchange_.stop();
}

bool Watcher::is_current() const {
  return seen_ == 0 || model_.expected_events(*watch_, seen_, model_.revision()).empty();
}

void Watcher::rest() {
  events_.after(tape_.pause(1ms, 300ms), [this] {
    if (!is_stopped_) connect();
  });
}

void Watcher::connect() {
  if (generator_.credentials().empty()) return rest();
  Draw draw{tape_, profile_, model_, generator_.credentials()};
  if (!watch_ || (is_current() && tape_.chance(300))) {
    watch_ = draw_watch(draw);
    seen_ = tape_.chance(500) ? std::max<int64_t>(model_.revision() - draw.number(40), 0) : 0;
  }
  model::Request request = *watch_;
  const bool is_socket = request.args.contains("Upgrade");
  const std::string next = std::to_string(seen_ + 1);
  if (seen_ > 0 && request.is_etcd()) {
    const std::string start = std::to_string(model_.state().numbering("etcd").shown(seen_) + 1);
    request.body = model::object(
        {{"create_request", model::with(request.body.get("create_request"), {{"start_revision", start}})}});
  } else if (seen_ > 0 && (is_socket || (request.args.contains("namespace") && tape_.chance(500)))) {
    request.args["from_revision"] = next;
  } else if (seen_ > 0) {
    request.args["Last-Event-ID"] = std::to_string(seen_);
  }
  resumed_ += seen_ > 0 ? 1 : 0;
  // The first administrator gets the audit records too, and has the right to all watches.
  const model::Credential* caller =
      is_socket || !tape_.chance(500) ? generator_.founder_session() : &draw.pick_of(draw.credentials);
  if (caller == nullptr || model::as_sent_by(*caller, request) != request) return rest();
  call_ = model_.begin("", request, *caller, now_ms());
  input_.clear();
  body_.clear();
  events_since_.clear();
  is_open_ = false;
  const HostId node = any_node_();
  if (trace_.keeps())
    trace_.line(events_.now(), "watcher", "asks n" + std::to_string(node + 1) + ": " + describe(request));
  // A stream that stays silent about changes gives itself away with its progress event, after five seconds.
  const Duration time = tape_.chance(300) ? 7s : tape_.between(50ms, 2s);
  rpc_.reset();
  if (request.is_etcd() && tape_.chance(600))
    rpc_.emplace(request, *caller, "watch", tape_.chance(300) ? 300 : INT32_MAX);
  exchange_.follow(
      node, rpc_ ? rpc_->client.take_output() : encode_request(request, *caller, "watch"), time,
      [this](const std::string& bytes) { rpc_ ? take_grpc(bytes) : take(bytes); },
      [this](const std::optional<HttpAnswer>&) { rest(); }, rpc_ ? ListenPort::kEtcd : ListenPort::kHttp);
}

// The answer to a request for progress names a revision like any other message.
void Watcher::take_grpc(const std::string& bytes) {
  if (is_open_ && tape_.chance(300)) rpc_->call.send(R"({"progress_request":{}})", false);
  std::string reply = rpc_->reply_to(bytes);
  while (const std::optional<std::string> message = rpc_->call.take_message()) {
    if (!is_open_) open();
    const model::Json result = decode_json(*message, true);
    take_etcd_result(result);
    if (model::flag_of(result, "canceled")) return exchange_.stop();
  }
  if (const std::optional<HttpAnswer> end = rpc_->call.take_answer()) {
    input_ = end->body;
    return take_refusal(end->status);
  }
  if (!reply.empty()) exchange_.say(std::move(reply));
}

void Watcher::open() {
  model_.check_admission(*call_, 0, now_ms());
  is_open_ = true;
  if (tape_.chance(200)) read_slowly();
}

void Watcher::take(const std::string& bytes) {
  input_ += bytes;
  if (!is_open_) {
    const size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return;
    const auto status = static_cast<int>(number_after(input_, "HTTP/1.1 "));
    if (status != 200 && status != 101) return take_refusal(status);
    input_.erase(0, end + 4);
    open();
  }
  const bool is_socket = watch_->args.contains("Upgrade");
  while (is_socket ? take_frame()
                   : take_chunk() || (watch_->is_etcd() ? take_etcd_line() : take_server_sent_event())) {
  }
}

void Watcher::read_slowly() {
  exchange_.pause_reading(true);
  events_.after(tape_.between(0ms, 2s), [this, call = call_] {
    if (call == call_) exchange_.pause_reading(false);
  });
}

void Watcher::take_refusal(int status) {
  if (status == 410) {
    begin_again();
  } else if (status == 401 && profile_.time_may_be_corrected() &&
             call_->credential.kind == model::Credential::Kind::kSession) {
    seen_ = 0;  // the access token may be outdated for good
  } else if (status == 401 || status == 403) {
    model_.check_admission(*call_, status, now_ms());
  } else if (status != 503) {
    throw Violation("model", describe(call_->request) + " gets " + input_);
  }
  exchange_.stop();
}

// RFC 9112, section 7.1.
bool Watcher::take_chunk() {
  const size_t line = input_.find("\r\n");
  if (line == std::string::npos) return false;
  size_t size = 0;
  std::from_chars(input_.data(), input_.data() + line, size, 16);
  if (size == 0 || input_.size() < line + 2 + size + 2) return false;
  body_ += input_.substr(line + 2, size);
  input_.erase(0, line + 2 + size + 2);
  return true;
}

bool Watcher::take_server_sent_event() {
  const size_t end = body_.find("\n\n");
  if (end == std::string::npos) return false;
  const std::string event = body_.substr(0, end + 1);
  body_.erase(0, end + 2);
  const std::string type = text_between(event, "event: ", "\n");
  if (type == "compacted") begin_again();
  if (type == "put" || type == "delete")
    events_since_.push_back(
        model::with(decode_json(text_between(event, "\ndata: ", "\n"), false), {{"event", type}}));
  if (const uint64_t id = number_after(event, "\nid: "); id != 0) reach(static_cast<int64_t>(id));
  return true;
}

bool Watcher::take_etcd_line() {
  const size_t end = body_.find('\n');
  if (end == std::string::npos) return false;
  take_etcd_result(decode_json(body_.substr(0, end), true).get("result"));
  body_.erase(0, end + 1);
  return true;
}

void Watcher::take_etcd_result(const model::Json& result) {
  events_since_ = model::list_of(result, "events");
  if (model::flag_of(result, "canceled")) {
    begin_again();
  } else if (seen_ == 0 || !model::flag_of(result, "created")) {
    reach(model_.state().numbering("etcd").index_of(model::number_of(result.get("header"), "revision")));
  }
}

// RFC 6455, section 5.2. Servers don't mask, and this one sends no fragments.
bool Watcher::take_frame() {
  if (input_.size() < 2) return false;
  const auto byte = [&](size_t at) { return static_cast<unsigned char>(input_[at]); };
  const size_t begin = byte(1) < 126 ? 2 : byte(1) == 126 ? 4 : 10;
  if (input_.size() < begin) return false;
  size_t size = begin == 2 ? byte(1) : 0;
  for (size_t at = 2; at < begin; ++at) size = size << 8U | byte(at);
  if (input_.size() < begin + size) return false;
  const model::Json message =
      byte(0) == 0x81 ? decode_json(input_.substr(begin, size), false) : model::object();
  input_.erase(0, begin + size);
  const std::string type = model::text_of(message, "type");
  if (type == "reset") seen_ = 0;
  // What probes find, and who leads or belongs to the cluster, is not in the model.
  if (type == "audit" || type == "policy" ||
      (type == "site" && model::text_of(message.get("data"), "action") != "status"))
    events_since_.push_back(model::object({{"type", type}, {"data", message.get("data")}}));
  if (model::has(message, "revision")) reach(model::number_of(message, "revision"));
  return true;
}

void Watcher::reach(int64_t revision) {
  const model::List events = std::exchange(events_since_, {});
  const int64_t before = std::exchange(seen_, revision);
  received_ += events.size();
  if (before != 0) {
    model_.check_events(*watch_, events, before, revision);
    return model_.check_still_admitted(*call_, revision, now_ms());
  }
  if (revision < call_->began && !watch_->args.contains("Upgrade"))
    throw Violation("model", describe(*watch_) + " begins at revision " + std::to_string(revision) +
                                 ", before it was asked for");
}

void Watcher::begin_again() { model_.check_compacted(*watch_, std::exchange(seen_, 0)); }

}  // namespace patronus::sim
