#include "io/programs/patronusctl/migration/redis/writing.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <random>
#include <utility>

#include "core/base/number_text.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

// The command that adds elements to a collection, indexed by ValueType.
constexpr std::array<const char*, 6> kAddCommands{"", "HSET", "SADD", "RPUSH", "ZADD", "XADD"};

class GroupCopy {
 public:
  GroupCopy(Side& to, std::span<Reading> group, bool replaces, const CopyHooks& hooks)
      : to_(to),
        group_(group),
        replaces_(replaces),
        hooks_(hooks),
        results_(group.size()),
        has_draft_(group.size()),
        has_end_(group.size()),
        string_bytes_(group.size()) {
    std::random_device device;
    prefix_ = std::string(kDraftPrefix) + std::to_string(device()) + "-" + std::to_string(device()) + ":";
  }

  void add_chunk(size_t at, std::vector<Element>&& chunk) {
    const ValueType type = group_[at].type;
    if (chunk.empty()) return;
    if (group_[at].is_read_in_ranges()) return append_range(at, chunk.front().front());
    if (type == ValueType::kBytes) return set_string(at, std::move(chunk.front().front()));
    if (type == ValueType::kStream && is_of_group(chunk.front())) {
      // Set the stream's counters first: servers cap a group's entries-read at the stream's entries-added.
      end_stream(at);
      for (const Element& element : chunk)
        queue(at, group_command(element, draft(at), to_.has_stream_counters()));
      return keep_draft(at);
    }
    size_t bytes = 0;  // of the last command
    Commands field_expiries;
    for (Element& element : chunk) {
      if (type == ValueType::kHash && element.size() == 3) {
        const std::string ttl = ttl_until(exact_number(element.back()).value_or(0));
        if (to_.has_field_expiry())
          field_expiries.push_back({"HPEXPIRE", draft(at), ttl, "FIELDS", "1", element.front()});
        element.pop_back();
      }
      size_t own = 0;
      for (const std::string& word : element) own += word.size() + 16;
      if (bytes == 0 || type == ValueType::kStream || bytes + own > limits::kMoveCommandBytes) {
        if (!has_draft_[at] && bytes > 0) keep_draft(at);
        queue(at, {kAddCommands.at(static_cast<size_t>(type)), draft(at)});
        bytes = 0;
      }
      bytes += own;
      std::ranges::move(element, std::back_inserter(commands_.back()));
    }
    keep_draft(at);
    for (Command& command : field_expiries) queue(at, std::move(command));
  }

  // Sends what was queued. A key that the destination refuses isn't read any further.
  void flush() {
    if (std::ranges::any_of(commands_, is_publishing)) hooks_.before_publishing();
    const Replies replies = to_.write(commands_);
    for (size_t i = 0; i < replies.size(); ++i) {
      Written& result = results_[owners_[i]];
      if (replies[i].is_error()) {
        // A draft with a short time to live may have expired.
        if (result.fault.empty() && replies[i].text != "ERR no such key") result.fault = replies[i].text;
        group_[owners_[i]].fault = result.fault;
      } else if (is_publishing(commands_[i])) {
        result.is_stored = replies[i].text == "OK" || replies[i].number == 1;
        result.is_taken = !result.is_stored;
      }
    }
    commands_.clear();
    owners_.clear();
  }

  std::vector<Written> finish() {
    for (size_t at = 0; at < group_.size(); ++at) {
      if (is_good(at) && group_[at].type == ValueType::kStream) end_stream(at);
    }
    flush();
    for (size_t at = 0; at < group_.size(); ++at) {
      if (!is_good(at) || !has_draft_[at]) continue;
      queue(at,
            group_[at].expiry ? Command{"PEXPIRE", draft(at), ttl_of(at)} : Command{"PERSIST", draft(at)});
      queue(at, {replaces_ ? "RENAME" : "RENAMENX", draft(at), group_[at].key});
    }
    flush();
    delete_drafts();
    for (size_t at = 0; at < group_.size(); ++at) results_[at].fault = group_[at].fault;
    return std::move(results_);
  }

  void delete_drafts() {
    Commands commands;
    for (size_t at = 0; at < group_.size(); ++at) {
      if (has_draft_[at] && !results_[at].is_stored) commands.push_back({"DEL", draft(at)});
    }
    (void)to_.write_idempotent(commands);
  }

 private:
  [[nodiscard]] static bool is_publishing(const Command& command) {
    return command.front() == "SET" || command.front().starts_with("RENAME");
  }
  [[nodiscard]] bool is_good(size_t at) const { return group_[at].exists && group_[at].fault.empty(); }
  [[nodiscard]] std::string draft(size_t at) const { return prefix_ + std::to_string(at); }
  [[nodiscard]] std::string ttl_until(int64_t end_ms) const {
    return std::to_string(std::clamp<int64_t>(end_ms - steady_ms(), 1, to_.ttl_ms_max()));
  }
  [[nodiscard]] std::string ttl_of(size_t at) const { return ttl_until(group_[at].expiry->latest_ms); }

  void queue(size_t at, Command command) {
    commands_.push_back(std::move(command));
    owners_.push_back(at);
  }

  void keep_draft(size_t at) {
    has_draft_[at] = true;
    queue(at, {"PEXPIRE", draft(at), std::to_string(limits::kMoveDraftMs)});
  }

  void set_string(size_t at, std::string value) {
    Command command{"SET", group_[at].key, std::move(value)};
    if (!replaces_) command.emplace_back("NX");
    if (group_[at].expiry) command.insert(command.end(), {"PX", ttl_of(at)});
    queue(at, std::move(command));
  }

  // In the cluster, only the bitmap commands grow a string beyond kRedisValueBytesMax. They fill it with
  // zeros, which then needn't be sent.
  void append_range(size_t at, const std::string& bytes) {
    const size_t offset = std::exchange(string_bytes_[at], string_bytes_[at] + bytes.size());
    queue(at, {"SETBIT", draft(at), std::to_string(8 * string_bytes_[at] - 1), "0"});
    keep_draft(at);
    const size_t first = bytes.find_first_not_of('\0');
    if (first == std::string::npos) return;
    queue(at, {"SETRANGE", draft(at), std::to_string(offset + first),
               bytes.substr(first, bytes.find_last_not_of('\0') + 1 - first)});
  }

  // An empty stream is created by an entry that is trimmed at once.
  void end_stream(size_t at) {
    if (has_end_[at]) return;
    has_end_[at] = true;
    const Reply& info = group_[at].stream;
    if (!has_draft_[at]) {
      queue(at, {"XADD", draft(at), "MAXLEN", "0", "0-1", "", ""});
      keep_draft(at);
    }
    Command command{"XSETID", draft(at), info.field("last-generated-id").text};
    if (to_.has_stream_counters() && !info.field("entries-added").is_null()) {
      command.insert(command.end(), {"ENTRIESADDED", std::to_string(info.field("entries-added").number),
                                     "MAXDELETEDID", info.field("max-deleted-entry-id").text});
    }
    queue(at, std::move(command));
  }

  Side& to_;
  std::span<Reading> group_;
  bool replaces_;
  const CopyHooks& hooks_;
  std::vector<Written> results_;
  std::vector<bool> has_draft_;
  std::vector<bool> has_end_;         // whether a stream's XSETID is queued
  std::vector<size_t> string_bytes_;  // of the drafts of strings
  std::string prefix_;
  Commands commands_;
  std::vector<size_t> owners_;  // each command's key, as a position in group_
};

}  // namespace

std::vector<Written> copy_group(Side& from, Side& to, std::span<Reading> group, bool replaces,
                                const CopyHooks& hooks) {
  GroupCopy copy(to, group, replaces, hooks);
  const auto take = [&](size_t at, std::vector<Element>&& chunk) {
    hooks.on_elements(chunk.size());
    copy.add_chunk(at, std::move(chunk));
  };
  try {
    while (Reading::read_chunks(from, group, take)) copy.flush();
    return copy.finish();
  } catch (const UncertainWrite&) {
    copy.delete_drafts();
    throw;
  }
}

}  // namespace patronus::ctl::moving
