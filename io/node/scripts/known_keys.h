// The keys that a process knows during a job, and which further ones are worth asking for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "core/node/scripts/messages.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/overlay.h"

namespace patronus::scripts {

class KnownKeys {
 public:
  // The job must outlive it.
  explicit KnownKeys(const Job& job);

  // Calls run on this. It throws redis::NeedsState for a key that it never had.
  [[nodiscard]] redis::Overlay& overlay() { return keys_; }
  // False if the overlay can't run the call, or could give a wrong reply.
  [[nodiscard]] bool may_predict(redis::Words args, const redis::CommandInfo& command);
  // Call it after a prediction. It bounds the memory, and may forget everything for that.
  void tidy(redis::Words args);

  // For a call in the open space that the leader must run: sets what the answer should bring.
  void want(redis::Words args, const redis::CommandInfo& command, Question& request) const;
  // The leader has run the call.
  void forget_changed(redis::Words args, const redis::CommandInfo& command);
  // The same, in the open space.
  void learn(const redis::CommandInfo& command, const Question& request, const Answer& answer);
  void forget_all();

 private:
  enum class Part : uint8_t { kHead, kNothing };
  using Parents = std::set<std::string, std::less<>>;

  void put(std::span<const KnownKey> copies);
  [[nodiscard]] bool has_whole(std::string_view key) const;
  [[nodiscard]] Parents::const_iterator parent_of(std::string_view key) const;
  void note_listed(std::string_view reply);

  std::string_view ns_;
  redis::Overlay keys_{nullptr};
  redis::Overlay::Mark tidy_;                         // for drop_replaced()
  std::map<std::string, Part, std::less<>> partial_;  // how much is true of these keys of the overlay
  Parents parents_;                                   // a child of these exists only if the overlay has it
  size_t bytes_ = 0;                                  // that were put into the overlay
  // The first and last key that the latest SCAN or KEYS has returned. A script mostly goes through them in
  // order, so the first call on one asks for the following keys too.
  std::string first_listed_;
  std::string last_listed_;
  // The last keys that were brought in this way. No key is brought twice.
  std::string last_head_;
  std::string last_value_;
};

}  // namespace patronus::scripts
