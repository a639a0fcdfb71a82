// A Redis client that caches what it reads, and forgets a key only when it is told to or loses a connection.
// It reads the keys that the generator and the workers change, and one that it changes itself through any
// node. It borrows a token of the generator.
//
// It checks itself against the committed state. A cached value may be stale for a moment after the node that
// sends the invalidations has applied the change, and for two contact timeouts more if that node hasn't.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/kv/keys.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/workload/generator.h"
#include "sim/world/host.h"

namespace patronus::sim {

inline constexpr HostId kCacherHost = 3002;

class Cacher {
 public:
  // The committed state.
  struct Truth {
    const Keys& keys;
    std::function<uint64_t()> revision;
  };

  Cacher(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
         const Generator& generator, const std::vector<std::unique_ptr<Host>>& hosts, Truth truth);
  Cacher(const Cacher&) = delete;
  Cacher& operator=(const Cacher&) = delete;

  Exchange& exchange() { return exchange_; }
  void start() { tick(); }
  void finish() { is_finishing_ = true; }
  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  struct Line {
    std::unique_ptr<Talk> talk;
    HostId node = 0;
    uint32_t boots = 0;
    uint32_t replies_left = 0;
    uint32_t ticks_cut_off = 0;  // in a row, at which the node has had no recent word of a leader
  };
  struct Staleness {
    Instant since;
    uint64_t revision = 0;                  // by which the value had changed
    Instant applied_at = Instant::never();  // by the node that sends the invalidations
  };
  struct Cached {
    model::Words command;
    std::optional<std::string> reply = {};  // nullopt: it is on its way
    std::optional<Staleness> stale = {};
  };
  struct Session {
    model::Credential token;
    int64_t database = 0;
    std::string mode;  // an option of CLIENT TRACKING
    Line data = {};
    Line target = {};  // without a connection unless the client redirects
    std::map<std::string, Cached> cache = {};
    std::optional<Cached> asked = {};
  };

  void tick();
  void write();
  void begin_session();
  void open(Line& line, const std::vector<model::Words>& commands);
  void open_data(const std::string& target_id);
  // These return false if the session must end.
  [[nodiscard]] bool hear(Line& line);
  [[nodiscard]] bool take_reply(Line& line, std::string_view reply);
  [[nodiscard]] bool take_push(std::string_view push);
  void read();
  // Throws a Violation.
  void check();
  [[nodiscard]] std::string true_reply(const model::Words& command) const;
  [[nodiscard]] bool is_comparable(const model::Words& command) const;
  void note(const std::string& what);

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  Trace& trace_;
  const Generator& generator_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  Truth truth_;
  AnyNode any_node_;
  Exchange exchange_;
  std::optional<Session> session_;
  Duration contact_timeout_{};  // the longest that a node has had
  uint64_t invalidated_ = 0;
  uint64_t redirected_ = 0;  // among them, by another node than the one that was read
  uint64_t flushed_ = 0;
  bool is_finishing_ = false;
};

}  // namespace patronus::sim
