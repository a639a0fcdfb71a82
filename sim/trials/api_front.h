// Production's HTTP server on top of what one node knows at this moment. The trial stands in for the rest of
// the node: it sees what the server asks of it, and chooses what comes back. No time passes meanwhile, and no
// fault of the world reaches it, so every answer is known beforehand.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/http/server/http_server.h"
#include "io/json/json.h"
#include "sim/trials/writes.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using JsonObject = picojson::object;

inline constexpr const char* kOneKey = "/api/v1/state/exam/k";
inline constexpr const char* kHandover = "/api/v1/admin/force-election";
inline constexpr const char* kOtherNode = "/api/v1/cluster/nodes/node-9";

class ApiFront final : private HttpServer::Listener {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(7);  // its setting for requests

  explicit ApiFront(const Host& node);
  ~ApiFront() override;
  ApiFront(const ApiFront&) = delete;
  ApiFront& operator=(const ApiFront&) = delete;

  // The answer. nullopt: the server first wants something of the node; see wish().
  std::optional<HttpAnswer> ask(const Question& question);
  // What it wants of the node; null if nothing.
  [[nodiscard]] const api::CoreRequest* wish() const { return wish_ ? &*wish_ : nullptr; }
  // The node does what was wanted, after this time. The same result as for ask().
  std::optional<HttpAnswer> grant(const Answer& result, Duration after = Duration{0});
  // Like ask(), for requests that wait until the node has caught up: it has.
  std::optional<HttpAnswer> ask_caught_up(const Question& question);

  [[nodiscard]] Now now() const { return now_; }
  [[nodiscard]] HttpServer& server() { return server_; }
  // Lines for the log about failed or slow requests, since the last call.
  std::vector<Notice> take_notices();

  // Where requests come from. By default through a load balancer on the node's machine.
  Remote client{"127.0.0.1", false};
  // What the node says about itself.
  Status status;
  // Who wanted a drain, or its end: "on user x" or "off user x".
  std::vector<std::string> drains;
  bool may_drain = true;

 private:
  class Outside;

  // HttpServer::Listener
  void on_core_request(api::CoreRequest&& request) override;
  Status node_status() const override { return status; }
  void touch_session(const std::string&) override {}
  bool hash_password(auth::PasswordJob&&) override { return false; }
  void share_login_failure(LoginFailed&&) override {}
  bool drain_for_operator(bool on, const std::string& by) override;
  bool make_snapshot(uint64_t) override { return false; }
  bool query_snapshots(SnapshotQuery&&) override { return false; }
  void hurry_copies() override {}
  RecoveryInfo recovery_info() const override { return {}; }
  void force_new_cluster() override {}
  NodeId leader_id() const override { return status.leader; }
  Index applied_index() const override { return status.applied; }
  ProcessFigures process_figures() const override { return {}; }

  std::optional<HttpAnswer> heard();
  // Drops requests whose client no longer waits.
  void give_up_wish();

  Now now_;
  SimCrypto crypto_;
  Metrics metrics_;
  std::unique_ptr<Outside> outside_;
  HttpServer server_;
  ConnId conn_ = 0;
  std::optional<api::CoreRequest> wish_;
};

// What trials with such a server have in common.
class FrontTrials : public WritingTrials {
 protected:
  using WritingTrials::WritingTrials;

  // On top of the leader. Gives up if that can't check the administrator's token at this moment.
  std::unique_ptr<ApiFront> make_front();
  Question as_admin(const std::string& method, const std::string& path, const std::string& body = {},
                    const std::string& headers = {}) const {
    return {0, method, path, admin_.token, body, headers};
  }
  // The answer must come without anything that is wanted of the node.
  HttpAnswer at_once(ApiFront& front, const Question& question) const;
  static std::string said(const Question& question) {
    return question.method + " " + question.path + " " + question.headers + question.body;
  }

  std::string own_id_;  // the administrator's
};

}  // namespace patronus::sim
