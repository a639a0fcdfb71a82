// Clients that send random requests during the faults: any operation of the model, with any credential, by
// HTTP, Redis or etcd's API, to any node. The model checks every response. When the faults have ended, they
// read the whole state once more, and then delete its keys and leases.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/model/model.h"
#include "sim/workload/any_node.h"
#include "sim/workload/draw.h"
#include "sim/workload/exchange.h"
#include "sim/workload/wire.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kGeneratorHost = 3070;  // the first of them
inline constexpr uint32_t kGeneratorClients = 3;

// How a write of Redis is recognised at its node, where it has no request id. While the result of one is
// unknown, no other with the same label is sent.
std::string redis_label(const std::string& token, const std::string& space, const model::Words& first);

class Generator {
 public:
  Generator(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
            model::Model& model);
  Generator(const Generator&) = delete;
  Generator& operator=(const Generator&) = delete;

  Exchange& exchange(uint32_t client) { return clients_[client]->exchange; }
  void start();
  void finish();
  bool idle() const { return running_ == 0; }
  const std::vector<model::Credential>& credentials() const { return credentials_; }
  // A session of the first administrator; null if there is none at the moment.
  const model::Credential* founder_session() const;
  // A token that may write to this Redis database; null if there is none at the moment.
  const model::Credential* token_for(const std::string& space) const;
  // How often each action got each status.
  const std::map<std::string, uint64_t>& responses() const { return responses_; }

 private:
  struct Client {
    Client(uint32_t index, const Profile& profile, Events& events, Tape& whole_tape, Network& network);
    std::string name;
    Track& tape;
    AnyNode any_node;
    Exchange exchange;
    // A repetition, or the next page of a list.
    std::optional<std::pair<model::Request, model::Credential>> next;
    std::string input;  // from Redis
  };

  int64_t now_ms() const;
  void rest(Client& client);
  void act(Client& client);
  model::Request draw_request(Draw& draw) const;
  model::Credential draw_caller(const Draw& draw, const model::Request& request) const;
  std::optional<model::Request> closing_request() const;
  void send(Client& client, const model::Request& request, const model::Credential& credential);
  void ask_by_grpc(Client& client, HostId node, Duration timeout, const std::shared_ptr<model::Call>& call,
                   const std::string& label);
  void take_http(Client& client, model::Call& call, const std::optional<HttpAnswer>& response);
  void take(Client& client, model::Call& call, const WireResult& result);
  void learn(Client& client, const model::Call& call, const model::Response& response);

  const Profile& profile_;
  Events& events_;
  Trace& trace_;
  model::Model& model_;
  Duration pause_max_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::span<const Choice>> families_;  // of this world; a family may be there several times
  std::vector<model::Credential> credentials_;
  std::vector<Link> links_;
  Wallet wallet_;
  std::deque<model::Request> last_reads_;
  std::map<std::string, uint64_t> responses_;
  std::string changed_last_;  // the user, session or token that a request named last
  uint64_t serial_ = 0;
  uint32_t running_ = 0;
  bool is_finishing_ = false;
};

}  // namespace patronus::sim
