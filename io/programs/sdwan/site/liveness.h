// Local failover: decides which path each pair of a site uses (README.md; routing/wanted.h defines pair and
// path). The selected path is the cluster's choice. The path in use is the same, unless it doesn't answer
// this site's own probes. A round sends the probes of one pair. The class has no socket and no clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/services/sdwan/probes/pace.h"

namespace patronus::ctl::agent {

inline constexpr size_t kPeerProbesPerSecond = 4'000;  // half of the rate is reserved for failing paths
inline constexpr Duration kPeerProbeInterval = std::chrono::seconds(1);

struct WatchedPath {
  std::string id;
  std::string line;  // the address of this site's uplink
};

struct WatchedPair {
  std::string key;                 // identifies the pair across plans
  std::vector<WatchedPath> paths;  // in the cluster's order
  std::string selected;            // a path's id; may be empty
  std::string used_before = {};    // the path that the previous process used; applies only to a new pair
};

class Liveness {
 public:
  // The position of a pair, and of one of its paths, in the argument of the latest follow().
  struct Place {
    size_t pair = 0;
    size_t path = 0;
  };
  struct Probe {
    Place place;
    uint64_t token = 0;  // identifies the path, and stays valid after another follow()
  };
  struct Switch {
    size_t pair = 0;
    size_t from = 0;
    size_t to = 0;
    bool is_return = false;  // true for a failback to the selected path, false for a failover
  };

  // Replaces the list of pairs. Pairs and paths that remain keep their probe results. May change in_use() of
  // any pair.
  void follow(const std::vector<WatchedPair>& pairs, Instant now);
  // Like follow(), but updates only one existing pair, at a cost that doesn't depend on the number of pairs.
  void update(size_t pair, const WatchedPair& watched, Instant now);
  // Returns the position of the path in use, or nullopt until the cluster has selected a path.
  [[nodiscard]] std::optional<size_t> in_use(size_t pair) const { return pairs_[pair].in_use; }

  // True if all paths of the pair were probed and none has answered.
  [[nodiscard]] bool is_silent(size_t pair, Instant now) const;
  // True if the path in use has answered enough probes in a row to count as recovered.
  [[nodiscard]] bool is_steady(size_t pair) const;
  [[nodiscard]] Duration interval() const { return interval_; }

  [[nodiscard]] uint64_t token_of(Place position) const {
    return pairs_[position.pair].paths[position.path].token;
  }
  // Records a probe that the caller sends in addition to those from due().
  void note_probe(Place position, Instant now);
  // Returns the probes to send now. A probe that can't be sent counts as lost.
  [[nodiscard]] std::vector<Probe> due(Instant now);
  // Returns when to call due() again. The time is in the past while the rate limit holds probes back.
  [[nodiscard]] Instant deadline() const {
    return rounds_.empty() ? Instant::never() : rounds_.begin()->first;
  }

  [[nodiscard]] std::optional<Place> find(uint64_t token) const;
  // Records an authenticated response to the probe that was sent at `sent`.
  void answered(uint64_t token, Instant sent, Instant now);

  // Returns the path changes that due() and answered() have made since the last call. Call it before follow()
  // or update(), which invalidate the positions.
  [[nodiscard]] std::vector<Switch> take_switches() { return std::exchange(switches_, {}); }

 private:
  struct Silence {
    size_t probes = 0;  // sent since the last answer
    Instant since;      // when the first of them was sent

    void add(Instant now) {
      if (probes++ == 0) since = now;
    }
  };
  struct Path {
    std::string id;
    size_t line = 0;
    uint64_t token = 0;
    Silence silence = {};
    size_t answers_in_a_row = 0;
    std::optional<Instant> answered = {};  // when the last probe that was answered was sent
  };
  struct Pair {
    std::string key;
    std::vector<Path> paths;
    std::optional<size_t> selected;
    std::optional<size_t> in_use;
    size_t answers_to_return = 0;
    std::optional<Instant> returned;  // when it last came back to the selected path
    size_t next_candidate = 0;
    Silence silence;     // counts the probes of all its paths together
    Instant next_probe;  // when to probe next while the path in use answers
    Instant round;
  };

  Pair carried_over(const WatchedPair& watched, const Pair* old, Instant now);
  void enter(size_t index);
  void take_selection(Pair& pair, Instant now) const;
  size_t line_of(const std::string& name);
  void run_round(size_t index, Instant now, std::vector<Probe>& probes);
  void send(Place position, Instant now, std::vector<Probe>& probes);
  bool is_line_dead(const Path& path, Instant now) const;
  bool is_dead(const Path& path, Instant now) const;
  void leave_if_dead(size_t index, Instant now);

  std::vector<Pair> pairs_;
  std::unordered_map<uint64_t, Place> positions_;
  std::set<std::pair<Instant, size_t>> rounds_;  // the next round of each pair with a path in use
  std::vector<std::pair<std::string, Silence>> lines_;
  std::vector<Switch> switches_;
  sdwan::Pace pace_{kPeerProbesPerSecond};
  Duration interval_ = kPeerProbeInterval;
  uint64_t last_token_ = 0;
};

}  // namespace patronus::ctl::agent
