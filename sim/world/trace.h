// The events of a run: lines for people, and a hash that compares two runs of the same tape.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/time.h"
#include "sim/world/recording.h"

namespace patronus::sim {

class Trace {
 public:
  explicit Trace(bool keep) : keep_(keep) {}
  // A trace that adds its lines to `whole`, all as said by `who`. For a clone, which has its original's name.
  Trace(Trace& whole, std::string who) : keep_(whole.keep_), whole_(&whole), who_(std::move(who)) {}

  // Adds numbers to the hash. Cheap enough for every event.
  void fold(uint64_t what, uint64_t a, uint64_t b) {
    hash_ = (hash_ ^ what) * 0x9E3779B97F4A7C15ULL;
    hash_ = ((hash_ ^ (hash_ >> 29)) ^ a) * 0xBF58476D1CE4E5B9ULL;
    hash_ = ((hash_ ^ (hash_ >> 32)) ^ b) * 0x94D049BB133111EBULL;
  }
  bool keeps() const { return keep_; }
  // Adds a line. Callers build the text only if keeps().
  void line(Instant at, std::string_view who, std::string_view text);

  uint64_t hash() const { return hash_; }
  // The notes, as lines of text.
  std::vector<std::string> lines() const;
  // Callers add to it only if keeps().
  Recording& recording() { return recording_; }
  const Recording& recording() const { return recording_; }

 private:
  bool keep_;
  Trace* whole_ = nullptr;
  std::string who_;
  uint64_t hash_ = 0;
  Recording recording_;
};

}  // namespace patronus::sim
