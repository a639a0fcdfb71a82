// SLOWLOG: the slow Redis commands of the caller's application at all nodes.
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/node/activity/query.h"
#include "io/node/activity/report.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/session.h"

namespace patronus::redis {
namespace {

constexpr int64_t kEntriesByDefault = 10;

std::vector<const activity::SlowEntry*> redis_entries(const activity::Gathered& all) {
  std::vector<const activity::SlowEntry*> entries;
  for (const auto& [node, entry] : all.slow()) {
    if (entry->protocol == activity::Protocol::kRedis) entries.push_back(entry);
  }
  return entries;
}

void reply_entry(const activity::SlowEntry& entry, const Asked& asked) {
  constexpr size_t kFields = 6;
  std::vector<std::string_view> words{entry.command};
  if (const size_t bar = entry.command.find('|'); bar != std::string::npos)
    words = {words[0].substr(0, bar), words[0].substr(bar + 1)};
  if (asked.server.gateway.authorize(asked.session.caller, Action::kRead, entry.ns) == Permission::kGiven)
    words.insert(words.end(), entry.arguments.begin(), entry.arguments.end());
  asked.server.gateway.meter().add(words.size() * limits::kRedisFindWork);
  ReplyWriter& out = asked.out;
  out.array(kFields);
  out.number(static_cast<int64_t>(entry.id));
  out.number(entry.wall_ms / 1'000);
  out.number(static_cast<int64_t>(entry.work / kWorkPerMicrosecond));
  out.array(words.size());
  for (const std::string_view word : words) out.text(word);
  out.text(entry.address);
  out.text(entry.client_name);
}

void get_slow_entries(const Asked& asked) {
  const std::optional<int64_t> wanted =
      asked.words.size() == 2 ? kEntriesByDefault : exact_number(asked.words[2]);
  if (!wanted || *wanted < -1) return asked.out.error("ERR count should be greater than or equal to -1");
  const activity::Gathered* all = asked.server.ask_nodes({activity::Topic::kSlow});
  if (all == nullptr) return;
  std::vector<const activity::SlowEntry*> entries = redis_entries(*all);
  if (*wanted >= 0) entries.resize(std::min(entries.size(), static_cast<size_t>(*wanted)));
  asked.out.array(entries.size());
  for (const activity::SlowEntry* entry : entries) reply_entry(*entry, asked);
}

}  // namespace

void answer_slowlog(const Asked& asked) {
  const Words words = asked.words;
  if (is_word(words[1], "get"))
    return words.size() <= 3 ? get_slow_entries(asked) : asked.out.error(wrong_word_count("slowlog|get"));
  if (is_word(words[1], "help") && words.size() == 2) {
    constexpr std::string_view kLines[] = {
        "SLOWLOG <subcommand>. It covers the caller's application at all nodes. Subcommands are:",
        "GET [<count>]: the latest entries; 10 by default, and all with -1.", "LEN: the number of entries.",
        "RESET: forgets them."};
    asked.out.array(std::size(kLines));
    for (const std::string_view line : kLines) asked.out.simple(line);
    return;
  }
  const bool resets = is_word(words[1], "reset");
  if (!resets && !is_word(words[1], "len")) return asked.out.error(unknown_subcommand(words));
  if (words.size() > 2) return asked.out.error(wrong_word_count(resets ? "slowlog|reset" : "slowlog|len"));
  if (resets && refuse_unless_writer(asked, "slowlog|reset")) return;
  const activity::Gathered* all =
      asked.server.ask_nodes({resets ? activity::Topic::kResetSlow : activity::Topic::kSlow});
  if (all != nullptr) resets ? asked.out.ok() : asked.out.number(std::ssize(redis_entries(*all)));
}

}  // namespace patronus::redis
