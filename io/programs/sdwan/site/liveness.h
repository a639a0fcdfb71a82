// Decides which path each pair of a site uses: the one that the cluster has selected, unless that doesn't
// answer this site's own probes (README.md). It has no socket and no clock.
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

inline constexpr size_t kPeerProbesPerSecond = 4'000;  // half of them are kept for paths that fall silent
inline constexpr Duration kPeerProbeInterval = std::chrono::seconds(1);

struct WatchedPath {
  std::string id;
  std::string line;  // this site's end
};

struct WatchedPair {
  std::string key;                 // the same in each plan
  std::vector<WatchedPath> paths;  // in the cluster's order
  std::string selected;            // a path's id; may be empty
  std::string used_before = {};    // by an earlier process; counts only for a pair that is new
};

class Liveness {
 public:
  // Positions in the lists of the latest follow().
  struct Place {
    size_t pair = 0;
    size_t path = 0;
  };
  struct Probe {
    Place place;
    uint64_t token = 0;  // names the path, also after another follow()
  };
  struct Switch {
    size_t pair = 0;
    size_t from = 0;
    size_t to = 0;
    bool is_return = false;  // the selected path answers; otherwise `from` is silent
  };

  // What is known about the pairs and paths that stay is kept. It may change in_use() of any pair.
  void follow(const std::vector<WatchedPair>& pairs, Instant now);
  // The same for one pair of the latest follow(), at a cost that doesn't depend on the others.
  void update(size_t pair, const WatchedPair& watched, Instant now);
  // nullopt until the cluster selects a path.
  [[nodiscard]] std::optional<size_t> in_use(size_t pair) const { return pairs_[pair].in_use; }

  // No path of the pair answers, although each was tried.
  [[nodiscard]] bool is_silent(size_t pair, Instant now) const;
  // The path in use has answered as often in a row as a return needs.
  [[nodiscard]] bool is_steady(size_t pair) const;
  [[nodiscard]] Duration interval() const { return interval_; }

  [[nodiscard]] uint64_t token_of(Place position) const {
    return pairs_[position.pair].paths[position.path].token;
  }
  // For a probe that the caller sends besides those that are due.
  void note_probe(Place position, Instant now);
  // The probes to send. One that can't be sent counts as lost.
  [[nodiscard]] std::vector<Probe> due(Instant now);
  // When to call due() again. It lies in the past while the rate holds probes back.
  [[nodiscard]] Instant deadline() const {
    return rounds_.empty() ? Instant::never() : rounds_.begin()->first;
  }

  [[nodiscard]] std::optional<Place> find(uint64_t token) const;
  // For an authentic answer to the probe that was due at `sent`.
  void answered(uint64_t token, Instant sent, Instant now);

  // What due() and answered() have changed since the last call. Take them before follow() or update().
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
    Silence silence;     // of all its paths together
    Instant next_probe;  // of a path that answers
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
  std::unordered_map<uint64_t, Place> places_;
  std::set<std::pair<Instant, size_t>> rounds_;  // the next round of each pair with a path in use
  std::vector<std::pair<std::string, Silence>> lines_;
  std::vector<Switch> switches_;
  sdwan::Pace pace_{kPeerProbesPerSecond};
  Duration interval_ = kPeerProbeInterval;
  uint64_t last_token_ = 0;
};

}  // namespace patronus::ctl::agent
