// Commands that write while the cluster has protocol version 1: each becomes edits of the replicated state,
// whose results give the reply. That version has only these commands, and nothing new is built on them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/state/redis/commands.h"
#include "core/state/redis/reply_writer.h"
#include "core/state/version_one/edit_ops.h"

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

inline constexpr std::string_view kNeedsUpgrade =
    "ERR not every node supports this command yet; finish upgrading all nodes first";

// One for each command of the unit, whose numbers of words are right. Returns an error if the words have no
// meaning, or if this version can't do it. `wall_ms` is the cluster's time.
//
// Some commands that read become edits that change nothing, for transactions that also write: GET, TTL, PTTL,
// and EXISTS with one key.
[[nodiscard]] std::variant<std::vector<Write>, std::string> edits_of(const Unit& unit, int64_t wall_ms,
                                                                     bool lacks_room);
// False if it returns a value, stores one again, or has many edits: an entry has limits for those.
[[nodiscard]] bool may_share_entry(const Write& write);
// Takes one of `results` for each edit.
void answer_edits(const std::vector<Write>& writes, bool is_transaction, std::span<const EditResult>& results,
                  ReplyWriter out);

}  // namespace patronus::redis
