// The client of a scenario: an administrator who sends one HTTP request to each node that a statement names.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/workload/exchange.h"
#include "sim/world/host.h"

namespace patronus::sim::language {

class Runner;

// The value of a scenario's key in the state of this running node; nullopt if the key is not there.
[[nodiscard]] std::optional<std::string> applied_value(const Host& host, const std::string& key);
// True if the running node has applied this write, or has it in its log on disk.
[[nodiscard]] bool has_logged(const Host& host, const std::string& key, const std::string& value);
// The body with which a value is stored.
[[nodiscard]] std::string stored_text(const std::string& value);

class ScenarioClient {
 public:
  using Hosts = std::vector<Host*>;
  // nullopt: the node gave no response.
  using Response = std::optional<HttpAnswer>;

  ScenarioClient(Runner& runner, Exchange& exchange) : runner_(runner), exchange_(exchange) {}

  // These ask one node after the other, and keep the responses for expect().
  void ask(const Hosts& hosts, const std::string& method, const std::string& path,
           const std::string& body = "");
  void ask_key(const Hosts& hosts, const std::string& method, const std::string& key,
               const std::string& body = "");
  void log_in(const Hosts& hosts);
  void create_admin(const Hosts& hosts);
  void save_snapshot(const Hosts& hosts);
  // Asks the node that has saved the snapshot, and waits for the end of the restore.
  void restore_snapshot();
  // Sends the write and returns at once. finish_writes() takes the responses.
  void begin_write(const Hosts& hosts, const std::string& key, const std::string& value);
  void finish_writes();

  // Fails the run unless each response to the last statement fits.
  void expect(const std::function<bool(const Response&)>& fits, const std::string& hint = "") const;
  void expect_success() const;
  static bool is_success(const Response& response) { return response && response->status / 100 == 2; }

 private:
  struct Request {
    HostId node = 0;
    std::unique_ptr<Talk> connection;
  };
  std::string request_text(const std::string& method, const std::string& path, const std::string& body) const;
  Request send(const Host& host, const std::string& text);
  void receive(const Request& request);
  void ask_each(const Hosts& hosts, const std::string& text);

  Runner& runner_;
  Exchange& exchange_;
  std::string token_;
  std::vector<Request> begun_;
  std::vector<std::pair<HostId, Response>> responses_;
  Host* snapshot_host_ = nullptr;
  std::string snapshot_;
};

}  // namespace patronus::sim::language
