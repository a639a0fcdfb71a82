// Every choice in a simulated world is one decision on a tape. A tape has a track for each part of the world,
// so that a change of one track leaves the others as they are. A seed generates a tape. A tape can also be
// stored, edited and replayed: past the end of a track all decisions are 0, which always means the least
// eventful choice, and a decision that is too large is taken modulo the number of choices.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"

namespace patronus::sim {

// By the track's name.
using Decisions = std::map<std::string, std::vector<uint32_t>>;

class Track {
 public:
  explicit Track(uint64_t seed) : random_(seed) {}
  explicit Track(std::vector<uint32_t> decisions)
      : random_(0), decisions_(std::move(decisions)), replays_(true) {}

  // Returns a number from 0 to bound-1.
  uint32_t choose(uint32_t bound);
  // True in `permille` of 1000 cases. Decision 0 gives false.
  bool chance(uint32_t permille) { return permille != 0 && choose(1000) >= 1000 - permille; }
  // From low to high in steps of a microsecond. Decision 0 gives low.
  Duration between(Duration low, Duration high);
  // The same, but decision 0 gives high. For pauses between events that are best rare.
  Duration pause(Duration low, Duration high) { return low + (high - between(low, high)); }
  uint64_t word();

  // The decisions that were used.
  std::vector<uint32_t> decisions() const;
  // How many decisions were used, including those past the end of a replayed track.
  size_t asked() const { return replays_ ? at_ : decisions_.size(); }

 private:
  Random random_;
  std::vector<uint32_t> decisions_;
  bool replays_ = false;
  size_t at_ = 0;
};

class Tape {
 public:
  // Tracks in `given` replace those that the seed generates.
  static Tape from_seed(uint64_t seed, Decisions given = {});
  // Replays these decisions. A missing track has only zeros, unless there is a track "seed": its first
  // decision is the seed that generates the missing tracks.
  static Tape from_decisions(Decisions decisions);

  // The reference stays valid as long as the tape, also if the tape is moved.
  Track& track(const std::string& name);
  // A track that a seed doesn't generate: the given decisions, or zeros.
  Track& given(const std::string& name);
  // The decisions that were used so far. Unused ones of a replayed tape are left out, since they don't
  // influence the run.
  Decisions decisions() const;
  // How many decisions of each track were used.
  std::map<std::string, size_t> asked() const;

 private:
  bool replays_ = false;
  uint64_t seed_ = 0;
  Decisions given_;
  std::map<std::string, std::unique_ptr<Track>> tracks_;
};

// The number of non-zero decisions.
[[nodiscard]] size_t count(const Decisions& decisions);

// A tape as text: each line has track, position and decision; zeros are left out. decode_tape() returns
// nullopt if the text is not a tape.
[[nodiscard]] std::string encode_tape(const Decisions& decisions);
[[nodiscard]] std::optional<Decisions> decode_tape(const std::string& text);
// The same with a file. They return false or nullopt if the file can't be written or read.
[[nodiscard]] bool save_tape(const std::string& path, const Decisions& decisions);
[[nodiscard]] std::optional<Decisions> load_tape(const std::string& path);

}  // namespace patronus::sim
