// A driver with HTTP clients, whose network, disk and clock a test controls.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/state/accounts/api_token.h"
#include "io/programs/driver/driver.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::test {

// A node that bootstraps its cluster alone. Clients read everything that is sent to them, unless they are in
// `stuck`.
class Served : private IdlePorts {
 public:
  static constexpr Duration kTick = std::chrono::milliseconds(100);
  static constexpr const char* kSecret = "a cluster secret of enough bytes";

  explicit Served(ClientLimits clients) {
    DriverOptions options;
    options.boot.id = "a";
    options.boot.incarnation = Incarnation{7};
    options.boot.peer_address = "10.0.0.1:7443";
    options.boot.api_address = "10.0.0.1:8443";
    options.boot.election_timeout = std::chrono::seconds(1);
    options.boot.heartbeat_interval = kTick;
    options.boot.founding_nodes = 1;
    options.boot.seed = 1;
    options.request_timeout = std::chrono::seconds(1);
    options.secrets.push_back({"", std::make_unique<auth::OpensslCrypto>(kSecret)});
    options.boot.pace = {.interval = std::chrono::minutes(1)};
    options.clients = clients;
    driver_ = std::make_unique<Driver>(std::move(options), static_cast<Ports&>(*this));
    driver_->start();
    for (int i = 0; i < 100; ++i) pass(kTick);
  }

  ConnId connect(const std::string& ip) {
    const ConnId conn = driver_->accepted(ListenPort::kHttp, {ip, true});
    open_.insert(conn);
    keep_up();
    return conn;
  }
  // Returns what the node has sent on this connection since the last call.
  std::string send(ConnId conn, const std::string& bytes) {
    driver_->received(conn, bytes);
    keep_up();
    return std::exchange(output_[conn], {});
  }
  // `line`: method and target. Headers end with "\r\n".
  static std::string head(const std::string& line, const std::string& headers = {}) {
    return line + " HTTP/1.1\r\nHost: h\r\n" + headers + "\r\n";
  }
  std::string get(ConnId conn, const std::string& path) { return send(conn, head("GET " + path)); }
  // The client reads what was sent so far, also if it is stuck.
  std::string read(ConnId conn) {
    std::string text = std::exchange(output_[conn], {});
    if (const size_t bytes = std::exchange(unread_[conn], 0)) driver_->written(conn, bytes);
    keep_up();
    return text;
  }
  // Creates an administrator's token, and returns its header.
  std::string bearer() {
    auth::OpensslCrypto crypto(kSecret);
    const std::string secret = auth::new_api_token(crypto);
    const ApiToken token{"bot", UserRole::kAdmin, {}, 0, now_.wall.unix_ms + 3'600'000, "u"};
    const BatchStep put{StepKind::kPut, auth::api_token_id(secret, crypto), Blob(encode(token)), ""};
    driver_->submit(BatchOp{std::string(kApiTokenNamespace), {}, {put}, {}}, kTick);
    keep_up();
    return "Authorization: Bearer " + secret + "\r\n";
  }
  bool is_open(ConnId conn) const { return open_.contains(conn); }
  void pass(Duration time) {
    now_.mono = now_.mono + time;
    driver_->wake();
    keep_up();
  }
  // Completes all checkpoints that have begun, and returns their number.
  size_t finish_checkpoints() {
    while (std::exchange(has_piece_, false)) {
      driver_->checkpoint_taken();
      keep_up();
    }
    return std::exchange(checkpoints_, 0);
  }
  Driver* operator->() { return driver_.get(); }

  std::set<ConnId> stuck;     // these read nothing
  bool holds_log = false;     // writes to the log don't finish
  bool shakes_hands = false;  // a client's TLS handshake is under way
  bool listens = true;
  bool has_stopped = false;
  backup::Requests asked_of_backup;

 private:
  void keep_up() {
    driver_->flush();
    while (!holds_log && std::exchange(writes_, false)) {
      driver_->log_written(std::chrono::milliseconds(1));
      driver_->flush();
    }
  }

  Now now() override { return now_; }
  size_t write(ConnId conn, std::string&& bytes) override {
    output_[conn] += bytes;
    if (stuck.contains(conn)) unread_[conn] += bytes.size();
    return stuck.contains(conn) ? 0 : bytes.size();
  }
  void close(ConnId conn) override { open_.erase(conn); }
  void drained() override { has_stopped = true; }
  void write_log(wal::Write&&) override { writes_ = true; }
  void stop_listening(ListenPort port) override { listens = listens && port != ListenPort::kHttp; }
  bool has_arrivals(ListenPort) const override { return shakes_hands; }
  void checkpoint(Checkpoint&& piece) override {
    has_piece_ = true;
    if (piece.end) ++checkpoints_;
  }
  bool ask_backup(const backup::Requests& requests) override {
    asked_of_backup = requests;
    return true;
  }

  Now now_{Instant{1'000'000'000}, WallTime{1'700'000'000'000}};
  std::map<ConnId, std::string> output_;
  std::set<ConnId> open_;
  std::map<ConnId, size_t> unread_;
  bool writes_ = false;
  bool has_piece_ = false;
  size_t checkpoints_ = 0;
  std::unique_ptr<Driver> driver_;
};

}  // namespace patronus::test
