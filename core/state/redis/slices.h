// Goes through the commands of a long write. One with very many arguments, such as an MSET of a million keys,
// is run as several with a slice of them each, and their replies are joined. One with very much data
// runs in the steps of stepped_writes.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/redis/call.h"

namespace patronus::redis {

class Slices {
 public:
  enum class Step : uint8_t {
    kCommand,  // a command is complete, and its reply is appended
    kSlice,    // more of this command follows
    kBroken,   // a slice has failed after others were done; its error is appended
  };

  // True if the first of these packed commands can be sliced.
  [[nodiscard]] static bool suit(std::string_view packed);

  // True if it can run in steps.
  [[nodiscard]] static bool can_step_first(std::string_view packed, protocol::Version version);

  // Without `may_slice`, each command runs as a whole.
  explicit Slices(bool may_slice) : may_slice_(may_slice) {}

  [[nodiscard]] bool is_at_end(std::string_view packed) const { return at_ == packed.size() && !rest_; }
  // True if any command so far has needed the steps of stepped_writes.h.
  [[nodiscard]] bool has_stepped() const { return has_stepped_; }
  // `packed` is the same for each call, and `reply` is the one to which `call` appends.
  [[nodiscard]] Step run_next(std::string_view packed, Call& call, std::string& reply);

 private:
  // Reads the words that each slice repeats, if the command is to be sliced.
  void begin_command(std::string_view packed);
  // Runs a command without slices, or its first step.
  [[nodiscard]] Step run_whole(std::string_view packed, Call& call);
  [[nodiscard]] Step resume(Call& call, const std::string& reply);

  bool may_slice_;
  size_t at_ = 0;
  ReplyStep rest_;  // of the command that runs in steps
  bool has_stepped_ = false;
  // Of the command that is being sliced.
  std::vector<std::string> head_;
  uint64_t words_left_ = 0;
  size_t step_ = 1;  // words that belong together
  bool adds_up_ = false;
  bool is_first_ = true;
  int64_t sum_ = 0;
};

}  // namespace patronus::redis
