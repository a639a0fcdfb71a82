// An HTTP server on top of a cluster of one node, with an administrator who is logged in. Requests get their
// answer at once: the node applies writes, and passwords are "hashed" by a prefix.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/base/json/json.h"
#include "io/node/http/http_server.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/services/cluster/status/node_status.h"
#include "io/services/services.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::test {

struct ApiAnswer {
  int status = 0;
  std::string head;
  std::string body;

  // The header's value; empty if there is none.
  [[nodiscard]] std::string header(const std::string& name) const {
    const size_t at = head.find("\r\n" + name + ": ");
    if (at == std::string::npos) return {};
    const size_t begin = at + name.size() + 4;
    return head.substr(begin, head.find("\r\n", begin) - begin);
  }
  // The body as JSON; null if it is something else.
  [[nodiscard]] picojson::value json() const {
    const auto parsed = json::parse(body, {.bytes_max = 1 << 20, .depth_max = 40, .members_max = 100'000});
    const auto* value = parsed.if_ok();
    return value == nullptr ? picojson::value() : *value;
  }
  // A text in the body, such as a Problem's "code".
  [[nodiscard]] std::string text(const std::string& name) const {
    const picojson::value value = json();
    return value.is<picojson::object>() && value.contains(name) ? value.get(name).to_str() : std::string();
  }
  // The status, and a problem's code: "200", "404 key_not_found".
  [[nodiscard]] std::string outcome() const {
    return std::to_string(status) + (status >= 400 ? " " + text("code") : "");
  }
};

// For comparisons with ApiAnswer::json(), in which the order of members doesn't count.
inline picojson::value parsed_json(const std::string& text) { return *json::parse(text); }

class ApiNode : private Dispatcher::Listener, private Gateway::Core {
 public:
  static constexpr int64_t kHourMs = 3'600'000;
  const std::string kSnapshot = snapshot_id({Index{7}, 1, 0});

  explicit ApiNode(api::ServiceOptions options = {}, bool has_admin = true,
                   protocol::Version version = protocol::kNewest, const ClientLimits& clients = {},
                   std::vector<Entry> entries = {})
      : node(std::move(entries), version),
        services_(named(std::move(options)), *node, gateway_, crypto, ports_, *this, metrics_),
        table_(clients, ports_, metrics_) {
    table_.trust(services_.settings.values().trusted_proxies);
    services_.cluster.activity = &activity_;
    ports_.ask_history = [this](history::Query&& query) {
      tasks_.emplace_back([this, answer = history::Answer{std::move(query), past}] {
        dispatcher_.history_answered(answer, node.now());
      });
    };
    ports_.ask_web = [this](WebRequest&& request) {
      tasks_.emplace_back([this, request = std::move(request)] {
        WebAnswer answer = web ? web(request) : WebAnswer{.error = "there is no network"};
        answer.ticket = request.ticket;
        dispatcher_.fetched(answer, node.now());
      });
    };
    ports_.ask_archive = [this](archive::Job&& job) {
      tasks_.emplace_back([this, job = std::move(job)] {
        services_.backups.archiver.take(archive_target(job));
        follow_archive();
        node.pass(std::chrono::milliseconds(20));  // a request looks for the result at intervals
      });
    };
    write(services_.accounts.logins.missing_key().value());
    follow_archive();
    if (!has_admin) return;
    write(CreateUserOp{"u", "u@example.org", "U", UserRole::kAdmin, hashed("correct horse battery"), false});
    write(OpenSessionOp{"s", "u", 1, kHourMs, kHourMs, "", ""});
    token = token_of("u", "s", "admin");
  }

  void write(AccountOp op) { EXPECT_EQ(node.write(std::move(op)).value().outcome, Outcome::kOk); }
  // In steps, since the cluster's time doesn't follow a jump.
  void pass(Duration time) {
    constexpr std::chrono::milliseconds kStep{100};
    for (; time > Duration{0}; time -= kStep) node.pass(kStep);
    node.write(AccountOp{ExpireSessionsOp{}});
  }
  static std::string hashed(const std::string& password) { return "hashed " + password; }
  std::string token_of(const std::string& user, const std::string& session, const std::string& role) {
    const auth::KeyRing::Signer* signer = services().accounts.logins.signer();
    const int64_t now = (*node).cluster_stamp(node.now()).wall_ms / 1000;
    return auth::sign_token({LoneNode::kCluster.hex(), user, session, now, now + 60, role, 1}, signer->kid,
                            signer->private_key, crypto);
  }

  // `line`: method and target. Headers end with "\r\n". A body is sent as JSON, unless the headers say
  // otherwise.
  ApiAnswer ask(const std::string& line, const std::string& body = {}, const std::string& headers = {}) {
    send(line, body, headers);
    return answer();
  }
  // The two halves of ask(): with several send() before, requests are under way at the same time.
  ConnId send(const std::string& line, const std::string& body = {}, const std::string& headers = {}) {
    server_.accept(++conn_, remote, node.now());
    std::string text = line + " HTTP/1.1\r\nHost: a\r\n" + headers;
    if (!token.empty() && headers.find("Authorization: ") == std::string::npos)
      text += "Authorization: Bearer " + token + "\r\n";
    if (!body.empty() && headers.find("Content-Type: ") == std::string::npos)
      text += "Content-Type: application/json\r\n";
    if (!body.empty() || !line.starts_with("DELETE "))
      text += "Content-Length: " + std::to_string(body.size()) + "\r\n";
    text += "\r\n" + body;
    server_.received(conn_, text, node.now());
    return conn_;
  }
  ApiAnswer answer() { return answer(conn_); }
  ApiAnswer answer(ConnId conn) {
    work();
    const std::string text = std::exchange(ports_.sent[conn], {});
    const size_t end = text.find("\r\n\r\n");
    if (end == std::string::npos) return {};
    return {std::stoi(text.substr(9, 3)), text.substr(0, end + 2), text.substr(end + 4)};
  }
  HttpServer& http_server() { return server_; }
  // More bytes from a client, such as frames of a WebSocket.
  void receive(ConnId conn, const std::string& bytes) { server_.received(conn, bytes, node.now()); }
  void disconnect(ConnId conn) {
    server_.ended(conn);
    work();
  }
  // What a connection was sent since the last call, as it is.
  std::string output(ConnId conn) {
    work();
    return std::exchange(ports_.sent[conn], {});
  }
  // The same, but nothing is done first.
  std::string take_sent(ConnId conn) { return std::exchange(ports_.sent[conn], {}); }
  // Does what the server has asked for, until it asks for nothing more.
  void work() {
    flush();
    while (!tasks_.empty() || server_.needs_turn() || dispatcher_.needs_turn()) {
      if (!tasks_.empty()) {
        const std::function<void()> task = std::move(tasks_.front());
        tasks_.pop_front();
        task();
      }
      flush();
    }
  }

  // As in one turn of the event loop: all that is asked for, and one flush. Returns what connections were
  // sent.
  std::map<ConnId, std::string> one_turn() {
    ports_.sent.clear();
    for (const std::function<void()>& task : std::exchange(tasks_, {})) task();
    flush();
    return std::exchange(ports_.sent, {});
  }

  HttpServer& server() { return server_; }
  Dispatcher& dispatcher() { return dispatcher_; }
  ConnectionTable& table() { return table_; }
  api::Services& services() { return services_; }
  std::vector<Notice> take_notices() { return std::exchange(ports_.notices, {}); }

  mutable LoneNode node;
  auth::ClusterSecrets crypto{sim::sim_secrets({"secret"}, 1)};
  std::string token;                       // sent with each request, unless it is empty
  Remote remote{"192.0.2.7", true};        // where requests come from
  std::optional<Status> status;            // instead of the node's own
  std::vector<LoginFailed> failures;       // of logins, as told to other nodes
  std::vector<std::string> used_sessions;  // as told to the node
  RecoveryInfo recovery;
  ProcessFigures figures;
  std::map<std::string, std::vector<history::Point>> past;  // the node's history
  std::optional<CoreRequest> last_request;                  // of the server to the node
  std::optional<Answer> fixed_result;  // for all requests of its kind, which then don't reach the node
  std::vector<std::string> drains;     // "on user u", "off user u"
  std::function<WebAnswer(const WebRequest&)> web;  // other servers
  // Runs what an operator asks of an archive. The node itself uploads nothing, like a replica.
  std::function<archive::JobResult(const archive::Job&)> archive_target = [](const archive::Job& job) {
    archive::JobResult result{job.ticket, {}};
    if (std::holds_alternative<archive::Probe>(job.task)) result.value = archive::Probed{};
    if (std::holds_alternative<archive::ChangeQuery>(job.task))
      result.value = archive::ChangePage{{{Index{7}, 1'000, "u", "app", "put", 2}}, {}};
    if (std::holds_alternative<archive::Replay>(job.task))
      result.value = archive::Replayed{{Index{7}, 1, 0}, 0, 1'000, Index{1}};
    return result;
  };
  bool may_drain = true;
  std::optional<NodeId> known_leader;  // instead of the node itself

 private:
  struct Wire : IdlePorts {
    size_t write(ConnId conn, std::string&& bytes) override {
      sent[conn] += bytes;
      return bytes.size();
    }
    void log(const Notice& notice) override { notices.push_back(notice); }
    bool ask_backup(const backup::Requests&) override { return true; }
    void run_archive_job(archive::Job&& job) override { ask_archive(std::move(job)); }
    bool query_history(history::Query&& query) override {
      ask_history(std::move(query));
      return true;
    }
    bool fetch(WebRequest&& request) override {
      ask_web(std::move(request));
      return true;
    }

    std::map<ConnId, std::string> sent;
    std::vector<Notice> notices;
    std::function<void(history::Query&&)> ask_history;
    std::function<void(WebRequest&&)> ask_web;
    std::function<void(archive::Job&&)> ask_archive;
  };

  static api::ServiceOptions named(api::ServiceOptions&& options) {
    options.self = "a";
    options.version = "test";
    return std::move(options);
  }

  void on_request(CoreRequest&& wanted) override {
    tasks_.emplace_back([this, wanted = std::move(wanted)] {
      const RequestId id = std::visit([](const auto& request) { return request.request; }, wanted);
      last_request = wanted;
      const bool is_given = fixed_result && fixed_result->index() == wanted.index();
      const std::optional<Answer> result =
          is_given ? fixed_result
                   : std::visit([&](const auto& request) { return node.ask(request); }, wanted);
      // As the driver does.
      if (const uint64_t changes = (*node).store().registry().config_changes();
          std::exchange(config_changes_, changes) != changes) {
        crypto.follow((*node).store());
        services_.settings.follow((*node).store());
        follow_archive();
      }
      if (result && id.value != 0) gateway_.answered(id, *result, node.now());
    });
  }
  bool hash_password(auth::PasswordJob&& job) override {
    tasks_.emplace_back([this, job = std::move(job)] {
      const bool hashes = job.task == auth::PasswordTask::kHash;
      const bool is_right = hashes || job.stored == hashed(job.password);
      dispatcher_.password_done(
          {job.id, is_right ? auth::PasswordOutcome::kDone : auth::PasswordOutcome::kDiffers,
           hashes ? hashed(job.password) : std::string()},
          node.now());
    });
    return true;
  }
  bool make_snapshot(uint64_t ticket) override {
    SnapshotQuery made;
    made.ticket = ticket;
    return query_snapshots(std::move(made));
  }
  // There is one snapshot, which is empty.
  bool query_snapshots(SnapshotQuery&& query) override {
    SnapshotAnswer answer;
    answer.ticket = query.ticket;
    const Snapshot snapshot{Index{7}, 1, 0};
    if (query.id.empty() || query.id == kSnapshot)
      answer.found = {{kSnapshot, snapshot.index, 100, WallTime{0}}};
    answer.at_end = true;
    answer.content = SnapshotContent{snapshot, LoneNode::kCluster};
    tasks_.emplace_back(
        [this, answer] { dispatcher_.snapshot_answered(SnapshotAnswer(answer), node.now()); });
    return true;
  }
  Status node_status() const override { return status ? *status : status_of(*node, node.now()); }
  void on_session_used(const std::string& id) override { used_sessions.push_back(id); }
  void share_login_failure(LoginFailed&& failure) override { failures.push_back(std::move(failure)); }
  void hurry_copies() override {}
  bool drain_for_operator(bool on, const std::string& by) override {
    drains.push_back((on ? "on " : "off ") + by);
    return may_drain;
  }
  RecoveryInfo recovery_info() const override { return recovery; }
  void force_new_cluster() override {}
  NodeId leader_id() const override { return known_leader.value_or((*node).raft().leader()); }
  Index applied_index() const override { return (*node).store().applied(); }
  ProcessFigures process_figures() const override { return figures; }

  void follow_archive() {
    services_.backups.archiver.reconsider();
    services_.backups.archiver.step({(*node).raft().log(),
                                     LoneNode::kCluster,
                                     {},
                                     0,
                                     {},
                                     true,
                                     false,
                                     true,
                                     true,
                                     0,
                                     "",
                                     node.now().mono,
                                     {}});
  }

  void flush() {
    activity_.serve(node.now());
    server_.prepare(node.now());
    dispatcher_.serve(node.now());
    server_.flush(node.now());
  }

  std::deque<std::function<void()>> tasks_;
  Wire ports_;
  Metrics metrics_;
  ConnId conn_ = 0;
  uint64_t config_changes_ = 0;
  Gateway gateway_{{std::chrono::seconds(1)}, *node, crypto, *this};
  api::Services services_;
  ConnectionTable table_;
  activity::Activity activity_{gateway_, node.now()};
  Dispatcher dispatcher_{services_.view, services_, table_, activity_, *this};
  HttpServer server_{services_.view, table_, dispatcher_};
};

}  // namespace patronus::test
