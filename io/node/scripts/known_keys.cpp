#include "io/node/scripts/known_keys.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/node/scripts/key_copies.h"
#include "io/node/scripts/limits.h"
#include "io/protocols/resp/tokens.h"

namespace patronus::scripts {
namespace {

// These commands need only a key's "head": whether it exists, its type and its expiry.
constexpr std::string_view kHeadCommands[] = {"del",       "unlink",  "exists",     "touch",      "type",
                                              "ttl",       "pttl",    "expire",     "pexpire",    "expireat",
                                              "pexpireat", "persist", "expiretime", "pexpiretime"};
// These commands overwrite their key, so they need no copy of it.
constexpr std::string_view kBlindCommands[] = {"set", "setex", "psetex", "mset"};
// Only the leader can run these commands: they use keys that their arguments don't name, or a cursor that
// only the leader knows.
constexpr std::string_view kLeadersCommands[] = {"scan", "keys", "sort", "sort_ro", "flushdb", "flushall"};
// The overlay's memory overhead for one change, besides its key and value.
constexpr size_t kKnownChangeBytes = 512;

bool may_change_keys(const redis::CommandInfo& command) {
  return command.has(redis::kWrites) && command.name != "publish" && command.name != "spublish";
}

// Empty if the command has no key at a fixed position.
std::string_view first_key_of(redis::Words args, const redis::CommandInfo& command) {
  const auto at = static_cast<size_t>(command.keys.first);
  return at > 0 && at < args.size() && args[at].size() <= limits::kWideKeyBytesMax ? args[at] : "";
}

std::optional<redis::Value> value_of_copy(const KnownKey& copy, uint64_t id) {
  if (copy.dump.empty()) return redis::Value();
  KeyView view{.key = copy.key, .expires_lease_ms = copy.expires_lease_ms};
  if (!copy.is_head) return redis::undump_value(copy.dump, view, id);
  view.type = static_cast<ValueType>(copy.dump.front());
  if (view.type > kLastValueType) return std::nullopt;
  const std::string head = CollectionHead{id}.encoded();
  if (view.is_collection()) view.head = head;
  return redis::Value{Item(view)};
}

}  // namespace

KnownKeys::KnownKeys(const Job& job) : ns_(job.open_space) { put(job.keys); }

void KnownKeys::put(std::span<const KnownKey> copies) {
  for (const KnownKey& copy : copies) {
    // To an overlay, the empty key means all keys.
    if (copy.key.empty() || (copy.is_head && has_whole(copy.key))) continue;
    std::optional<redis::Value> value = value_of_copy(copy, keys_.new_collection_id());
    if (!value) continue;
    keys_.put(ns_, copy.key, std::move(*value));
    bytes_ += copy.key.size() + copy.dump.size();
    if (copy.brings_children) parents_.insert(copy.key);
    if (copy.is_head) {
      partial_.insert_or_assign(copy.key, Part::kHead);
    } else {
      partial_.erase(copy.key);
    }
  }
}

bool KnownKeys::has_whole(std::string_view key) const {
  return keys_.has_change(ns_, key) && !partial_.contains(key);
}

KnownKeys::Parents::const_iterator KnownKeys::parent_of(std::string_view key) const {
  const size_t end =
      key.size() <= limits::kWideKeyBytesMax ? key.rfind(kChildSeparator) : std::string_view::npos;
  return end == std::string_view::npos ? parents_.end() : parents_.find(key.substr(0, end));
}

// Any argument may be a key.
bool KnownKeys::may_predict(redis::Words args, const redis::CommandInfo& command) {
  if (std::ranges::contains(kLeadersCommands, command.name)) return false;
  // Check the first key here, since running the command on a missing key would throw an exception, which is
  // slow.
  const std::string_view key = first_key_of(args, command);
  if (!key.empty() && !keys_.has_change(ns_, key)) {
    if (parent_of(key) != parents_.end()) {
      keys_.put(ns_, key, {});
    } else if (ns_.empty() || !std::ranges::contains(kBlindCommands, command.name)) {
      return false;
    }
  }
  return partial_.empty() || std::ranges::all_of(args.subspan(1), [&](std::string_view word) {
           const auto at = partial_.find(word);
           return at == partial_.end() ||
                  (at->second == Part::kHead && std::ranges::contains(kHeadCommands, command.name));
         });
}

void KnownKeys::tidy(redis::Words args) {
  for (const std::string_view word : args) bytes_ += word.size();
  drop_replaced(keys_, tidy_);
  if (bytes_ + keys_.changes() * kKnownChangeBytes > limits::kLuaKnownBytesMax) forget_all();
}

void KnownKeys::want(redis::Words args, const redis::CommandInfo& command, Question& request) const {
  std::string_view key = first_key_of(args, command);
  // For a move from a large collection to a small one, request the destination, which the script is likely to
  // use again.
  if (command.keys.last == 2 && args.size() > 2 && may_change_keys(command) && !has_whole(key) &&
      has_whole(args[2]))
    key = args[2];
  if (key.empty() || (has_whole(key) && !may_change_keys(command))) return;
  const bool needs_head = std::ranges::contains(kHeadCommands, command.name);
  const bool is_next =
      key >= first_listed_ && key <= last_listed_ && key > last_value_ && (!needs_head || key > last_head_);
  request.wanted = !is_next ? Wanted::kKey : needs_head ? Wanted::kHeads : Wanted::kValues;
  request.key = key;
}

void KnownKeys::forget_changed(redis::Words args, const redis::CommandInfo& command) {
  if (!may_change_keys(command)) return;
  if (command.name.starts_with("flush")) return forget_all();
  for (const std::string_view word : args.subspan(1)) {
    if (keys_.has_change(ns_, word)) {
      partial_.insert_or_assign(std::string(word), Part::kNothing);
    } else if (const auto parent = parent_of(word); parent != parents_.end()) {
      parents_.erase(parent);
    }
  }
}

void KnownKeys::learn(const redis::CommandInfo& command, const Question& request, const Answer& answer) {
  if (command.name == "scan" || command.name == "keys") note_listed(answer.reply);
  tidy({});
  put(answer.keys);
  if (answer.keys.empty()) return;
  if (request.wanted == Wanted::kHeads) last_head_ = answer.keys.back().key;
  if (request.wanted == Wanted::kValues) last_value_ = answer.keys.back().key;
}

// The keys are the last array of the reply.
void KnownKeys::note_listed(std::string_view reply) {
  std::string_view first;
  std::string_view last;
  for (resp::Token token = resp::take_token(reply); token.type == '*' || token.type == '$';
       token = resp::take_token(reply)) {
    last = token.type == '$' ? token.text : "";
    if (token.type == '*' || first.empty()) first = last;
  }
  if (first.empty()) return;
  if (first <= first_listed_) last_head_ = last_value_ = "";  // the script begins another pass
  first_listed_ = first;
  last_listed_ = last;
}

void KnownKeys::forget_all() {
  keys_.roll_back({});
  tidy_ = {};
  partial_.clear();
  parents_.clear();
  bytes_ = 0;
  last_head_ = last_value_ = "";
}

}  // namespace patronus::scripts
