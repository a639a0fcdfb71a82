// Clients that compete by Redis: they push to one list and wait for its elements, do the same with a stream
// and its consumer group, raise one counter by a command, a script or a watched transaction, and publish to
// one channel or listen to it. They borrow a token of the generator. sim/checkers/worker_checker.h checks
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/worker_checker.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/workload/generator.h"

namespace patronus::sim {

inline constexpr HostId kWorkerHost = 3080;  // the first of them
inline constexpr uint32_t kWorkers = 4;

class Worker {
 public:
  Worker(uint32_t index, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
         const Generator& generator, WorkerChecker& checker);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  Exchange& exchange() { return exchange_; }
  void start() { rest(); }
  void finish() { is_finishing_ = true; }
  bool idle() const { return exchange_.idle(); }
  uint64_t messages() const { return messages_; }

 private:
  using Commands = std::vector<model::Words>;
  // Gets the last reply; nullopt if the client can't know what its commands have done.
  using Then = std::function<void(const std::optional<model::Json>&)>;

  void rest();
  void act();
  // Uses the open connection, if there is one. Closes it afterwards, unless `then` asks for more.
  void ask(const Commands& commands, Then then);
  void connect(Then then);
  void take(const std::string& bytes);
  void pop();
  void consume();
  void leave_early();
  void count_by(model::Words command);
  void count_watched();
  void listen(const Commands& commands, const std::string& before);
  std::string name() const { return "worker " + std::to_string(index_); }
  std::string new_text() { return "w" + std::to_string(index_) + "-" + std::to_string(++serial_); }

  uint32_t index_;
  Events& events_;
  Track& tape_;
  Trace& trace_;
  const Generator& generator_;
  WorkerChecker& checker_;
  AnyNode any_node_;
  Exchange exchange_;
  model::Credential token_;
  std::string input_;
  size_t replies_left_ = 0;
  Then then_;
  uint64_t serial_ = 0;
  uint64_t messages_ = 0;
  bool is_finishing_ = false;
};

}  // namespace patronus::sim
