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

}  // namespace

void get_slow_entries(const Asked& asked) {
  if (asked.words.size() > 3) return asked.out.error(wrong_word_count("slowlog|get"));
  const std::optional<int64_t> count =
      asked.words.size() == 2 ? kEntriesByDefault : exact_number(asked.words[2]);
  if (!count || *count < -1) return asked.out.error("ERR count should be greater than or equal to -1");
  const activity::Gathered* all = asked.server.ask_nodes({activity::Topic::kSlow});
  if (all == nullptr) return;
  std::vector<const activity::SlowEntry*> entries = redis_entries(*all);
  if (*count >= 0) entries.resize(std::min(entries.size(), static_cast<size_t>(*count)));
  asked.out.array(entries.size());
  for (const activity::SlowEntry* entry : entries) reply_entry(*entry, asked);
}

void count_slow_entries(const Asked& asked) {
  if (const activity::Gathered* all = asked.server.ask_nodes({activity::Topic::kSlow}))
    asked.out.number(std::ssize(redis_entries(*all)));
}

void reset_slow_entries(const Asked& asked) {
  if (refuse_unless_writer(asked, "slowlog|reset")) return;
  if (asked.server.ask_nodes({activity::Topic::kResetSlow}) != nullptr) asked.out.ok();
}

}  // namespace patronus::redis
