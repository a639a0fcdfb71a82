// Writes whose work depends on their data and not on their arguments, such as ZREMRANGEBYSCORE, SUNIONSTORE
// and COPY. In a long write (core/state/long_writes/README.md), such a command only checks its arguments and
// leaves the rest to Call::rest. Each step saves the collection as far as it has come, which nobody sees,
// since the namespace is held.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/state/redis/call.h"

namespace patronus::redis {

// True if the command with this name, in upper or lower case, can run in steps in a cluster of this version.
[[nodiscard]] bool can_step(std::string_view command, protocol::Version version);
// The command "@resume", which runs the next step of Call::rest.
void resume_command(Call& c);

// Finishes a command: saves the collection, notifies subscribers and writes the reply. It must not read the
// command's arguments, which are gone by then.
using FinishWrite = std::function<void(Call& c, Object& object)>;
// Calls remove_ranks() and then `finish`, at once or in steps.
void remove_ranks_and_finish(Call& c, Object& object, Ranks ranks, bool removes_others, FinishWrite finish);

// A range of elements that a command reads as its input.
struct SourceRange {
  Tree tree;
  Ranks ranks = {0, tree.size()};
};
// True if the sources are too large for one step, and the command may run in steps.
[[nodiscard]] bool needs_steps(const Call& c, std::span<const SourceRange> sources);

// Applies one element of the source with index `source` to the result.
using AddElement = std::function<void(Call& c, Object& result, size_t source, const Tree::Entry& element)>;
// For the commands that end in STORE: builds the collection of the key c[1], and ends like Call::replace().
void store_in_steps(Call& c, ValueType type, std::vector<SourceRange> sources, AddElement add);
// For COPY. `content` is the new key, with the head of the original.
void copy_in_steps(Call& c, std::string_view ns, const KeyView& content, const Collection& elements);

}  // namespace patronus::redis
