// Makes rare turns frequent at the places of the production code that the profile selects, each with its own
// track. The others are completely off. Builds without PATRONUS_MUTANTS have no such places.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/buggify.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// Applies a world's low limits to all code that this thread runs, for the lifetime of this object.
class LowCeilings {
 public:
#ifdef PATRONUS_MUTANTS
  explicit LowCeilings(const Ceilings& drawn) : before_(ceilings.set(&drawn)) {}
  ~LowCeilings() { ceilings.set(before_); }

 private:
  const Ceilings* before_;
#else
  explicit LowCeilings(const Ceilings&) {}
  ~LowCeilings() {}

 public:
#endif
  LowCeilings(const LowCeilings&) = delete;
  LowCeilings& operator=(const LowCeilings&) = delete;
};

#ifdef PATRONUS_MUTANTS

class RareTurns final : private Rarities {
 public:
  // Takes effect for all code that this thread runs, until this object is destroyed.
  RareTurns(const Profile& profile, Tape& tape);
  ~RareTurns();
  RareTurns(const RareTurns&) = delete;
  RareTurns& operator=(const RareTurns&) = delete;

  // No more rare turns from now on.
  void stop() { stopped_ = true; }
  // Adds how often each rare turn happened, by name.
  void report(std::map<std::string, uint64_t>& faults) const;

 private:
  struct Turn {
    Track* track = nullptr;  // null: off
    uint32_t gap = 0;
    uint32_t left = 0;  // calls until the next draw
    // Whether the turn happens at that call, before the next draw.
    bool comes = false;
    uint64_t times = 0;
  };
  bool comes(RareTurn which) override;
  static void draw(Turn& turn);

  Rarities* before_;
  bool stopped_ = false;
  std::array<Turn, kRareTurns> turns_;
};

// Records the rare turns of a moment, and then repeats them for other code, without drawing new ones.
class TurnLog final : private Rarities {
 public:
  TurnLog() = default;
  ~TurnLog() { stop(); }
  TurnLog(const TurnLog&) = delete;
  TurnLog& operator=(const TurnLog&) = delete;

  // Forgets what was recorded, and records what happens from now on.
  void record();
  // Repeats what was recorded. Turns that were not asked for then don't happen.
  void repeat();
  void stop();

 private:
  bool comes(RareTurn which) override;

  std::vector<std::pair<RareTurn, bool>> turns_;
  size_t next_ = 0;
  bool repeats_ = false;
  bool is_on_ = false;
  Rarities* before_ = nullptr;
};

#else

class RareTurns {
 public:
  RareTurns(const Profile&, Tape&) {}
  void stop() {}
  void report(std::map<std::string, uint64_t>&) const {}
};

class TurnLog {
 public:
  void record() {}
  void repeat() {}
  void stop() {}
};

#endif

}  // namespace patronus::sim
