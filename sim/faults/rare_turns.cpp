#include "sim/faults/rare_turns.h"

#include "sim/hooks/hooks.h"

#ifdef PATRONUS_MUTANTS
namespace patronus::sim {
namespace {

// If the tape has only zeros, the next draw comes after this many times the usual number of calls.
constexpr uint32_t kRest = 8;

}  // namespace

RareTurns::RareTurns(const Profile& profile, Tape& tape) : before_(rarities.get()) {
  for (size_t i = 0; i < kRareTurns; ++i) {
    if (profile.rare_turns[i] == 0) continue;
    turns_[i].gap = profile.rare_turns[i];
    turns_[i].track = &tape.track("rare-" + std::string(rare_turn_name(static_cast<RareTurn>(i))));
    draw(turns_[i]);
  }
  rarities.set(this);
}

RareTurns::~RareTurns() { rarities.set(before_); }

void RareTurns::draw(Turn& turn) {
  turn.left = turn.track->choose(2 * turn.gap);
  turn.comes = turn.left > 0;
  if (!turn.comes) turn.left = kRest * turn.gap;
}

bool RareTurns::comes(RareTurn which) {
  Turn& turn = turns_[static_cast<size_t>(which)];
  if (turn.track == nullptr || stopped_ || --turn.left > 0) return false;
  const bool comes = turn.comes;
  turn.times += comes ? 1 : 0;
  draw(turn);
  return comes;
}

void TurnLog::record() {
  turns_.clear();
  repeats_ = false;
  if (!std::exchange(is_on_, true)) before_ = rarities.set(this);
}

void TurnLog::repeat() {
  next_ = 0;
  repeats_ = true;
  if (!std::exchange(is_on_, true)) before_ = rarities.set(this);
}

void TurnLog::stop() {
  if (std::exchange(is_on_, false)) rarities.set(before_);
}

bool TurnLog::comes(RareTurn which) {
  if (!repeats_) {
    const bool comes = before_ != nullptr && before_->comes(which);
    turns_.emplace_back(which, comes);
    return comes;
  }
  while (next_ < turns_.size() && turns_[next_].first != which) ++next_;
  return next_ < turns_.size() && turns_[next_++].second;
}

void RareTurns::report(std::map<std::string, uint64_t>& faults) const {
  for (size_t i = 0; i < kRareTurns; ++i) {
    if (turns_[i].times > 0)
      faults["rare " + std::string(rare_turn_name(static_cast<RareTurn>(i)))] = turns_[i].times;
  }
}

}  // namespace patronus::sim
#endif
