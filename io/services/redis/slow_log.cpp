// SLOWLOG and LATENCY: the slow Redis commands of the caller's application at all nodes.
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

void reply_entry(const activity::SlowEntry& entry, const Asked& request) {
  constexpr size_t kFields = 6;
  std::vector<std::string_view> args{entry.command};
  if (const size_t bar = entry.command.find('|'); bar != std::string::npos)
    args = {args[0].substr(0, bar), args[0].substr(bar + 1)};
  if (request.server.gateway.authorize(request.session.caller, Action::kRead, entry.ns) == Permission::kGiven)
    args.insert(args.end(), entry.arguments.begin(), entry.arguments.end());
  request.server.gateway.meter().add(args.size() * limits::kRedisFindWork);
  ReplyWriter& out = request.out;
  out.array(kFields);
  out.number(static_cast<int64_t>(entry.id));
  out.number(entry.wall_ms / 1'000);
  out.number(static_cast<int64_t>(entry.work / kWorkPerMicrosecond));
  out.array(args.size());
  for (const std::string_view word : args) out.text(word);
  out.text(entry.address);
  out.text(entry.client_name);
}

}  // namespace

void get_slow_entries(const Asked& request) {
  if (request.words.size() > 3) return request.out.error(wrong_word_count("slowlog|get"));
  const std::optional<int64_t> count =
      request.words.size() == 2 ? kEntriesByDefault : exact_number(request.words[2]);
  if (!count || *count < -1) return request.out.error("ERR count should be greater than or equal to -1");
  const activity::Gathered* all = request.server.ask_nodes({activity::Topic::kSlow});
  if (all == nullptr) return;
  std::vector<const activity::SlowEntry*> entries = redis_entries(*all);
  if (*count >= 0) entries.resize(std::min(entries.size(), static_cast<size_t>(*count)));
  request.out.array(entries.size());
  for (const activity::SlowEntry* entry : entries) reply_entry(*entry, request);
}

void count_slow_entries(const Asked& request) {
  if (const activity::Gathered* all = request.server.ask_nodes({activity::Topic::kSlow}))
    request.out.number(std::ssize(redis_entries(*all)));
}

// Of Redis's events, only "command" exists here.
void get_latest_latency(const Asked& request) {
  const activity::Gathered* all = request.server.ask_nodes({activity::Topic::kSlow});
  if (all == nullptr) return;
  const std::vector<const activity::SlowEntry*> entries = redis_entries(*all);
  request.out.array(entries.empty() ? 0 : 1);
  if (entries.empty()) return;
  request.out.array(4);
  request.out.text("command");
  request.out.number(entries.front()->wall_ms / 1'000);
  for (const activity::SlowEntry* entry :
       {entries.front(), std::ranges::max(entries, {}, &activity::SlowEntry::work)})
    request.out.number(static_cast<int64_t>(entry->work / kWorkPerMicrosecond / 1'000));
}

void get_latency_histograms(const Asked& request) { request.out.map(0); }

void reset_slow_entries(const Asked& request) {
  if (refuse_unless_writer(request, "slowlog|reset")) return;
  if (request.server.ask_nodes({activity::Topic::kResetSlow}) != nullptr) request.out.ok();
}

}  // namespace patronus::redis
