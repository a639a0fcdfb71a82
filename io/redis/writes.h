// Commands that write: each becomes edits of the replicated state, whose results give the reply.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/state/kv/edit_ops.h"
#include "io/redis/command_table.h"

namespace patronus::redis {

// How the reply follows from the results.
enum class ReplyShape : uint8_t {
  kOk,
  kOkOrNull,  // null if the edit wasn't done
  kOld,       // the value from before, or null
  kCount,     // how many edits were done
  kNumber,    // the number in the result
  kExists,    // whether there is a key
  kTtl,       // when it expires, in seconds
  kPttl,      // the same in milliseconds
};

struct Write {
  std::vector<Edit> edits;
  ReplyShape shape = ReplyShape::kOk;
};

// Reads a command of the kind kWrite, whose number of words is right. Returns an error if the words have no
// meaning, or if the state can't hold the key or value. `wall_ms` is the cluster's time.
//
// Some commands that read become edits that change nothing, for transactions that also write: GET, TTL, PTTL,
// and EXISTS with one key. Other reads return an error.
[[nodiscard]] std::variant<Write, std::string> read_write(const CommandInfo& info,
                                                          std::vector<std::string>&& words, int64_t wall_ms);

inline constexpr std::string_view kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

// `results` has one result for each of the command's edits.
void answer_write(ReplyShape shape, std::span<const EditResult> results, ReplyWriter& out);

}  // namespace patronus::redis
