// The script process's cache of keys during one job. With it, the process predicts the reply of a
// redis.call() locally instead of waiting for the leader. The cache covers one namespace, the job's "open
// space". A key's "head" is its existence, type and expiry, without its value.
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

  // Predicted calls run on this overlay. It throws redis::NeedsState for a key that isn't cached.
  [[nodiscard]] redis::Overlay& overlay() { return keys_; }
  // False if the overlay can't run the call, or could give a wrong reply.
  [[nodiscard]] bool may_predict(redis::Words args, const redis::CommandInfo& command);
  // Call it after a prediction. It bounds the memory, and may forget everything for that.
  void tidy(redis::Words args);

  // For a call in the open space that the leader must run: sets in `request` which keys the leader should
  // send back.
  void want(redis::Words args, const redis::CommandInfo& command, Question& request) const;
  // Invalidates the keys that a call on the leader may have changed.
  void forget_changed(redis::Words args, const redis::CommandInfo& command);
  // Caches the keys that the leader has sent back for a call in the open space.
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
  std::map<std::string, Part, std::less<>> partial_;  // keys that are only partly valid
  Parents parents_;                                   // all children of these keys are cached
  size_t bytes_ = 0;                                  // the size of what was put into the overlay
  // The first and last key that the latest SCAN or KEYS returned. Scripts usually visit such keys in order,
  // so the first call on one of them prefetches the following keys.
  std::string first_listed_;
  std::string last_listed_;
  // The last key whose head, and the last key whose value, was prefetched. No key is prefetched twice.
  std::string last_head_;
  std::string last_value_;
};

}  // namespace patronus::scripts
