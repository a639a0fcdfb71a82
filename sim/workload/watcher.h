// A client that follows a watch or the WebSocket of events through changing nodes, and resumes where it was.
// Whenever the stream names a revision, the model checks what has come since the last one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sim/model/model.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/workload/generator.h"

namespace patronus::sim {

inline constexpr HostId kWatcherHost = 3060;  // the first of them
inline constexpr uint32_t kWatchers = 2;

class Watcher {
 public:
  Watcher(uint32_t index, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
          model::Model& model, const Generator& generator);
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  Exchange& exchange() { return exchange_; }
  void start();
  // True if nothing is missing up to the model's latest revision.
  bool is_current() const;
  void stop();
  uint64_t received() const { return received_; }
  uint64_t resumed() const { return resumed_; }

 private:
  int64_t now_ms() const;
  void rest();
  void connect();
  void take(const std::string& bytes);
  void take_grpc(const std::string& bytes);
  void open();
  void read_slowly();
  void take_refusal(int status);
  // Each removes one part from the front of its input, and returns false if that is incomplete.
  bool take_chunk();
  bool take_frame();
  bool take_server_sent_event();
  bool take_etcd_line();
  void take_etcd_result(const model::Json& result);
  void reach(int64_t revision);
  void begin_again();

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  model::Model& model_;
  const Generator& generator_;
  Exchange exchange_;
  std::optional<model::Request> watch_;
  std::shared_ptr<model::Call> call_;  // of the present connection
  int64_t seen_ = 0;                 // everything up to this revision has come; 0: it begins with the present
  model::List events_since_;         // that revision
  std::optional<GrpcExchange> rpc_;  // of the present connection, if it speaks gRPC
  std::string input_;
  std::string body_;  // without the framing of chunks
  bool is_open_ = false;
  bool is_stopped_ = false;
  uint64_t received_ = 0;
  uint64_t resumed_ = 0;
};

}  // namespace patronus::sim
