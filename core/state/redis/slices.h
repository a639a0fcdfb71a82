// Runs the commands of a long write bit by bit. A command with very many arguments, such as an MSET of a
// million keys, is split into slices: smaller commands whose replies are combined. A command that touches
// very much data runs in steps instead (stepped_writes.h).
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

  // True if the first of these packed commands can run in steps.
  [[nodiscard]] static bool can_step_first(std::string_view packed, protocol::Version version);

  // Without `may_slice`, each command runs as a whole.
  explicit Slices(bool may_slice) : may_slice_(may_slice) {}

  [[nodiscard]] bool is_at_end(std::string_view packed) const { return at_ == packed.size() && !rest_; }
  // True if any command so far has needed the steps of stepped_writes.h.
  [[nodiscard]] bool has_stepped() const { return has_stepped_; }
  // `packed` is the same for each call, and `reply` is the one to which `call` appends.
  [[nodiscard]] Step run_next(std::string_view packed, Call& call, std::string& reply);

 private:
  // Reads the leading arguments that each slice repeats, if the command is to be sliced.
  void begin_command(std::string_view packed);
  // Runs a command without slices, or its first step.
  [[nodiscard]] Step run_whole(std::string_view packed, Call& call);
  [[nodiscard]] Step resume(Call& call, const std::string& reply);

  bool may_slice_;
  size_t at_ = 0;
  ReplyStep rest_;  // the next step of a command that runs in steps
  bool has_stepped_ = false;
  // The state of the command that is being sliced.
  std::vector<std::string> head_;
  uint64_t words_left_ = 0;
  size_t step_ = 1;  // arguments per item
  bool adds_up_ = false;
  bool is_first_ = true;
  int64_t sum_ = 0;
};

}  // namespace patronus::redis
