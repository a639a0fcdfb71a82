// Large replies, which are written and sent in steps, so that other clients are served in between.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/redis/run.h"
#include "io/node/clients/turn.h"
#include "io/node/gateway/gateway.h"
#include "io/node/ports.h"
#include "io/services/redis/clients.h"
#include "io/services/redis/counting.h"

namespace patronus::redis {

class LongOutputs {
 public:
  struct Parts {
    Gateway& gateway;
    Ports& ports;
    ConnectionTable& table;
    Clients& clients;
    CommandCounter& counter;
    PostponedReads& resumed;  // gets the reads that have waited for a long reply
  };
  explicit LongOutputs(const Parts& parts)
      : gateway_(parts.gateway),
        ports_(parts.ports),
        table_(parts.table),
        clients_(parts.clients),
        counter_(parts.counter),
        resumed_(parts.resumed) {}

  // Appends a chunk to the connection's long output, and creates that if necessary.
  void add_piece(Connection& client, std::string&& bytes);
  // The reads that wait for the application's long reply; null if none is in progress. An application has
  // only one long reply at a time, since each keeps an old copy of its value in memory.
  [[nodiscard]] std::vector<PostponedReads::Read>* waiting_reads(std::string_view application) {
    const auto found = replies_.find(application);
    return found == replies_.end() ? nullptr : &found->second;
  }
  void begin_reply(Connection& client, Task&& task, Ran&& ran);
  void end_reply(Connection& client);
  // Queues the connection for serve(), if it has a reply to write or a chunk that the socket can take.
  void queue(ConnId conn, Connection& client);
  void serve(Now now);
  [[nodiscard]] bool has_queued() const { return !queued_.empty(); }

 private:
  void write_reply_step(Connection& client, Now now);
  void send_chunk(ConnId conn, Connection& client);

  Gateway& gateway_;
  Ports& ports_;
  ConnectionTable& table_;
  Clients& clients_;
  CommandCounter& counter_;
  PostponedReads& resumed_;
  TurnBudget budget_{gateway_.meter()};
  RoundRobin<ConnId> queued_;
  std::map<std::string, std::vector<PostponedReads::Read>, std::less<>> replies_;  // by application
};

}  // namespace patronus::redis
