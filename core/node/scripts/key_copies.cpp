#include "core/node/scripts/key_copies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/number_text.h"
#include "core/base/work.h"
#include "core/node/scripts/limits.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/collections/long_string.h"
#include "core/state/redis/redis_ops.h"

namespace patronus::scripts {
namespace {

// Only this many commands of a transaction are searched for declared keys; its scripts usually declare the
// same keys.
constexpr size_t kDeclaringCommandsMax = 1'024;
constexpr size_t kChangesWorthDropping = 1'024;

KnownKey head_copy(const KeyView& view) {
  return {std::string(view.key), view.expires_lease_ms, std::string(1, static_cast<char>(view.type)), true};
}

// Returns nullopt if the value is too large, or if the key has a lease: only the state knows when a lease
// ends.
std::optional<KnownKey> whole_copy(const redis::Overlay& keys, std::string_view ns, std::string_view key) {
  keys.state().meter().add(limits::kRedisFindWork);
  const redis::Value value = keys.find(ns, key);
  if (!value) return KnownKey{std::string(key)};
  const KeyView view = value.item.view();
  if (view.lease || string_size(view) + value.elements.rows.bytes() > limits::kScriptValueBytesMax ||
      BUGGIFY(kLargeScriptKey))
    return std::nullopt;
  KnownKey copy{std::string(key), view.expires_lease_ms, redis::dump_value(value)};
  keys.state().meter().add(value.elements.size() * limits::kRedisVisitWork + work_of_bytes(copy.dump.size()));
  return copy;
}

// Copies the keys that begin with "parent:". Returns false if they are too many or too large; some may have
// been copied anyway.
bool copy_children(const redis::Overlay& keys, std::string_view parent, Job& job) {
  const std::string prefix = std::string(parent) + kChildSeparator;
  size_t seen = 0;
  bool has_all = true;
  keys.for_each(job.open_space, prefix, [&](const KeyView& child, bool exists) {
    keys.state().meter().add(limits::kRedisFindWork);
    if (!child.key.starts_with(prefix)) return false;
    has_all = ++seen <= limits::kScriptChildrenMax;
    if (!has_all || !exists) return has_all;
    std::optional<KnownKey> copy = whole_copy(keys, job.open_space, child.key);
    if (copy) job.keys.push_back(std::move(*copy));
    return has_all = copy.has_value();
  });
  return has_all;
}

}  // namespace

void copy_declared_keys(const redis::Overlay& keys, const JobUnit& unit, std::set<std::string_view>& named,
                        Job& job) {
  redis::Unpacker commands(unit.commands.view());
  for (size_t seen = 0; seen < kDeclaringCommandsMax; ++seen) {
    const redis::Words args = commands.next();
    if (args.empty()) return;
    const int64_t count = args.size() > 3 ? exact_number(args[2]).value_or(0) : 0;
    if (count <= 0 || count > std::ssize(args) - 3) continue;
    for (const std::string_view key : args.subspan(3, static_cast<size_t>(count))) {
      if (std::max(named.size(), job.keys.size() + limits::kScriptChildrenMax) >= limits::kRedisUnitsMax)
        return;
      if (key_fault(key) || !named.insert(key).second) continue;
      std::optional<KnownKey> copy = whole_copy(keys, job.open_space, key);
      if (!copy) continue;
      copy->brings_children = !copy->dump.empty() && copy_children(keys, key, job);
      job.keys.push_back(std::move(*copy));
    }
  }
}

std::vector<KnownKey> copy_wanted_keys(const redis::Overlay& keys, std::string_view ns,
                                       const Question& query) {
  std::vector<KnownKey> copies;
  if (query.wanted == Wanted::kNothing || key_fault(query.key)) return copies;
  if (query.wanted == Wanted::kKey) {
    if (std::optional<KnownKey> copy = whole_copy(keys, ns, query.key)) copies.push_back(std::move(*copy));
    return copies;
  }
  size_t seen = 0;
  size_t bytes = 0;
  keys.for_each(ns, query.key, [&](const KeyView& view, bool exists) {
    keys.state().meter().add(limits::kLookedKeyWork + work_of_bytes(view.key.size()));
    // Skip hashes with expiring fields: only the fields show whether such a hash still exists.
    if (exists && !view.lease && first_field_end(view) == 0) {
      std::optional<KnownKey> whole =
          query.wanted == Wanted::kValues ? whole_copy(keys, ns, view.key) : std::nullopt;
      copies.push_back(whole ? std::move(*whole) : head_copy(view));
      bytes += view.key.size() + copies.back().dump.size();
    }
    return ++seen < limits::kScriptKeysAhead && bytes < limits::kScriptBytesAhead;
  });
  return copies;
}

bool copy_unread_reply(const Question& query, size_t position, std::string_view reply, Answer& answer) {
  const size_t next = answer.unread.size();
  if (next == query.unread.size() || query.unread[next] != position) return true;
  if (reply.starts_with('-') || reply.size() > kUnreadReplyBytesMax) return false;
  answer.unread.emplace_back(reply);
  return true;
}

void drop_replaced(redis::Overlay& keys, redis::Overlay::Mark& since) {
  const size_t count = keys.changes() - since.steps;
  if (count < kChangesWorthDropping) return;
  std::set<std::pair<std::string_view, std::string_view>> names;
  std::vector<size_t> last;  // the last change of each key, the latest first
  for (size_t number = keys.changes(); number-- > since.steps;) {
    if (names.emplace(keys.change(number).ns, keys.change(number).key).second) last.push_back(number);
  }
  if (last.size() < count - count / 8) {
    std::vector<std::tuple<std::string, std::string, redis::Value>> kept;
    kept.reserve(last.size());
    std::ranges::reverse(last);
    for (const size_t number : last) {
      const redis::Overlay::Change change = keys.change(number);
      kept.emplace_back(change.ns, change.key, change.value);
    }
    keys.roll_back(since);
    for (auto& [ns, key, value] : kept) keys.put(ns, key, std::move(value));
  }
  since = keys.mark();
}

}  // namespace patronus::scripts
