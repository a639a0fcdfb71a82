// One of three nodes that send the messages and make the syncs which a durable write and a linearizable read
// need, and do nothing else. Node 0 always leads. There is no state, no login, no checksum and no recovery.
//
// A write goes to the leader and from there to all logs. It is answered once two nodes have synced it. A read
// is answered after a round in which a follower has confirmed the leader, begun after the read arrived.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bench/floor/log.h"

namespace patronus::floor {

inline constexpr size_t kNodes = 3;

class Node {
 public:
  // `listener` accepts clients. `peers` are connected sockets by node, -1 where there is none: the leader has
  // one to each follower, a follower one to the leader.
  Node(uint8_t id, int listener, const std::array<int, kNodes>& peers, const LogOptions& log);

  // Serves until a peer has ended.
  void run();

 private:
  enum class Kind : uint8_t { kForward, kAppend, kDurable, kCommit, kMayRead, kPing, kPong, kRead };
  struct Header {
    Kind kind{};
    uint8_t origin = 0;  // the node whose clients wait for these writes
    uint16_t writes = 0;
    uint32_t bytes = 0;   // that follow
    uint64_t number = 0;  // an index of the log, which counts messages of kind kAppend, or a round
  };
  struct Peer {
    int fd = -1;
    std::string input;
    std::string output;
    uint64_t durable = 0;
    uint64_t awaited = 0;      // the last index that has writes of its clients
    uint64_t told = 0;         // the commit index that it knows
    uint64_t reads_after = 0;  // the round that its reads wait for; 0: none wait
  };
  struct Waiting {
    int fd = -1;
    std::string_view response;
  };
  struct OwnWrites {
    uint64_t index = 0;
    size_t count = 0;
  };

  void watch(int fd, uint32_t events);
  void accept_client();
  void read_client(int fd);
  [[nodiscard]] bool read_peer(uint8_t from);
  void on_message(uint8_t from, const Header& header, std::string_view bytes);
  void append(Header header, std::string_view bytes);
  void on_log_done();
  void queue(size_t to, const Header& header, std::string_view bytes = {});
  void pass_on_requests();
  void lead();
  void answer_clients();
  void send_to_peers();
  [[nodiscard]] bool write_log();
  bool leads() const { return id_ == 0; }

  const uint8_t id_;
  const int listener_;
  const int epoll_;
  std::array<Peer, kNodes> peers_;         // including this node
  std::map<int, std::string> incomplete_;  // requests by connection
  std::vector<char> buffer_ = std::vector<char>(size_t{256} * 1024);

  Log log_;
  std::string unwritten_;
  uint64_t last_index_ = 0;
  uint64_t writing_ = 0;  // the last index of the batch on its way to the disk; 0: none is
  uint64_t commit_ = 0;

  std::string new_values_;
  uint16_t new_writes_ = 0;
  std::deque<Waiting> writers_;
  std::deque<OwnWrites> own_writes_;

  std::vector<Waiting> new_readers_;
  std::vector<Waiting> asked_readers_;
  bool may_read_ = false;
  uint64_t round_ = 0;
  uint64_t confirmed_round_ = 0;
};

}  // namespace patronus::floor
