// The simulated network: byte streams between nodes and clients, with delays, cuts and resets. A stream keeps
// its order, as TCP does. With frame faults on, complete frames between nodes are lost, damaged, duplicated
// or reordered, which TCP would not do.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/node/event.h"
#include "io/node/ports.h"
#include "sim/world/events.h"
#include "sim/world/profile.h"
#include "sim/world/recording.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// The host at one end of a stream. Nodes are numbered from 0, their clones from kFirstClone, clients from
// kFirstClient.
using HostId = uint32_t;
inline constexpr HostId kFirstClone = 500;
inline constexpr HostId kFirstClient = 1000;
inline HostId original_of(HostId id) {
  return id >= kFirstClone && id < kFirstClient ? id - kFirstClone : id;
}

class Network {
 public:
  // Receives the network's events; the world passes them to the node or client.
  class Hosts {
   public:
    virtual ~Hosts() = default;
    // Returns nullopt if there is no listener, and 0 if the host accepts the connection and closes it.
    virtual std::optional<ConnId> on_accept(HostId host, ListenPort listen_port) = 0;
    virtual void on_dialled(HostId host, ConnId conn) = 0;
    virtual void on_bytes(HostId host, ConnId conn, std::string bytes) = 0;
    virtual void on_end_of_input(HostId host, ConnId conn) = 0;
    virtual void on_ended(HostId host, ConnId conn, LinkEnd how) = 0;
    virtual bool is_up(HostId host) const = 0;
  };

  Network(Events& events, Tape& tape, const Profile& profile, Hosts& hosts);

  // From now on, messages between nodes are added to `recording`.
  void record(Recording* recording) { recording_ = recording; }
  void dial(HostId from, ConnId conn, HostId to, ListenPort listen_port);
  // Dials a node as production does, at the address of its name that comes next after so many attempts.
  void dial_node(HostId from, ConnId conn, HostId to, const std::string& address, size_t attempt);
  void write(HostId host, ConnId conn, std::string bytes);
  void close(HostId host, ConnId conn);
  // The host at the other end of a stream; nullopt if the stream is gone.
  std::optional<HostId> other_end(HostId host, ConnId conn) const;
  void pause_reading(HostId host, ConnId conn, bool pause);

  // A client that pauses reading takes in only a little. A node queues the rest, and `sent` tells it when the
  // client has read on. queue() returns how many bytes were taken at once.
  using Sent = std::function<void(size_t bytes)>;
  bool is_stuck(HostId host, ConnId conn) const;
  size_t queue(HostId host, ConnId conn, const std::string& bytes, Sent sent);
  size_t queued(HostId host, ConnId conn) const;

  // The addresses that nodes dial. No node has an address such as 192.0.2.7: the machine there refuses if the
  // last number is even, and is silent otherwise.
  enum class Place : uint8_t { kNode, kRefuses, kIsSilent };
  using Places = std::function<Place(HostId from, const std::string& address, size_t attempt)>;
  void set_places(Places places) { places_ = std::move(places); }
  // How many streams lead from one node to another, both of which still know them.
  size_t links(HostId from, HostId to) const;

  // Cuts between nodes, for each direction separately. Clients always reach nodes.
  void cut(HostId from, HostId to) { cut_[{from, to}] = true; }
  void heal(HostId from, HostId to) { cut_.erase({from, to}); }
  void heal_all() { cut_.clear(); }
  bool has_cuts() const { return !cut_.empty(); }
  // True if the network has no faults now, and no stream was reset since that time.
  bool is_calm_since(Instant since) const;
  bool reaches(HostId from, HostId to) const { return !cut_.contains({from, to}); }
  void slow_down(HostId from, HostId to, Duration by) { slow_[{from, to}] = by; }
  void speed_up_all() { slow_.clear(); }
  // From now on, so many bytes fit through this link in a second.
  void narrow(HostId from, HostId to, uint64_t bytes_per_second) { narrow_[{from, to}] = bytes_per_second; }
  void set_refusing(bool refusing) { refusing_ = refusing; }
  void stop_frame_faults() { frame_faults_ = false; }
  // A message filter for tests. Returns true if a message of this kind (its index in MessageBody) is
  // delivered.
  using Filter = std::function<bool(HostId from, HostId to, size_t kind)>;
  void set_filter(Filter filter) { filter_ = std::move(filter); }
  // Resets one stream between nodes. Returns false if there is none.
  bool reset_one();

  // The process of a host has ended. If `told`, its kernel still runs and closes the streams; after a power
  // failure the other ends aren't told.
  void host_died(HostId host, bool told);

  uint64_t frames_lost() const { return frames_lost_; }
  uint64_t frames_damaged() const { return frames_damaged_; }
  uint64_t frames_doubled() const { return frames_doubled_; }
  uint64_t frames_overtaken() const { return frames_overtaken_; }
  uint64_t messages() const { return messages_; }

 private:
  struct End {
    HostId host = 0;
    ConnId conn = 0;
    bool open = false;
    bool paused = false;
    Instant last_arrival;           // later data never arrives earlier
    std::vector<std::string> held;  // arrived while reading was paused
    bool input_ended = false;
    std::string unsent;  // waits until the client at the other end reads
    size_t ahead = 0;    // bytes that this client was sent since it paused reading
    Sent on_sent;
    // Data that arrived while the link was cut, in order. An empty string is the end of the stream.
    std::list<std::pair<Instant, std::string>> stalled;
  };
  struct Stream {
    End ends[2];  // the dialling end first
    ListenPort listen_port = ListenPort::kPeer;
    bool established = false;
    bool greeted = false;  // the dialling end has sent its greeting
    bool refused = false;  // nobody listens where it leads
  };
  using StreamId = uint64_t;
  using Connection = std::pair<HostId, ConnId>;
  struct ConnectionHash {
    size_t operator()(const Connection& one) const noexcept { return one.second * 4'099 + one.first; }
  };

  Duration latency(HostId from, HostId to);
  // How long so many bytes occupy the link.
  Duration transit(HostId from, HostId to, size_t bytes) const;
  void arrive_accept(StreamId id);
  void send_chunk(StreamId id, int from, std::string bytes, bool in_order);
  void send_frames(StreamId id, int from, std::string_view bytes);
  std::string filtered(const Stream& stream, int from, std::string_view bytes) const;
  void arrive(StreamId id, int to, std::string bytes, Instant since);
  void deliver(StreamId id, int to, std::string bytes);
  void retry_stalled(StreamId id, int to);
  void deliver_end(StreamId id, int to);
  void send_queued(StreamId id, int from);
  void send_end(StreamId id, int from);
  void break_stream(StreamId id, LinkEnd how);
  void end_side(StreamId id, int side, LinkEnd how);
  void forget_if_done(StreamId id);
  Stream* find(StreamId id);

  Events& events_;
  // Records messages between nodes.
  void note_frames(const Stream& stream, int from, std::string_view bytes, Instant arrives, bool lost);
  Recording* recording_ = nullptr;
  Track& tape_;
  Track& latency_;
  const Profile& profile_;
  Hosts& hosts_;
  // Hash tables, for speed. What is collected from them is sorted, so that their order changes no run.
  std::unordered_map<StreamId, Stream> streams_;
  std::unordered_map<Connection, std::pair<StreamId, int>, ConnectionHash> by_conn_;
  std::map<std::pair<HostId, HostId>, bool> cut_;
  std::map<std::pair<HostId, HostId>, Duration> slow_;
  std::map<std::pair<HostId, HostId>, uint64_t> narrow_;
  bool refusing_ = false;
  Instant broke_one_;
  bool has_slow_clients_ = false;
  Places places_;
  Filter filter_;
  bool frame_faults_ = true;
  StreamId next_ = 1;
  uint64_t frames_lost_ = 0;
  uint64_t frames_damaged_ = 0;
  uint64_t frames_doubled_ = 0;
  uint64_t frames_overtaken_ = 0;
  uint64_t messages_ = 0;
};

}  // namespace patronus::sim
