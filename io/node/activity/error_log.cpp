#include "io/node/activity/error_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "io/node/activity/limits.h"

namespace patronus::activity {

void ErrorLog::add(const Failure& failure, Now now) {
  if (failure.protocol == Protocol::kRedis && failure.sender != Sender::kStranger)
    ++redis_codes_[std::string(failure.code)];
  auto own =
      entries_ | std::views::filter([&](const Entry& entry) { return entry.row.sender == failure.sender; });
  auto entry = std::ranges::find_if(own, [&](const Entry& known) {
                 const ErrorRow& row = known.row;
                 return row.command == failure.command && row.code == failure.code &&
                        row.host == failure.host && row.reason == failure.reason &&
                        row.protocol == failure.protocol;
               }).base();
  if (entry == entries_.end()) {
    const size_t kept = failure.sender == Sender::kClient ? limits::kErrorsKept : limits::kRefusedLoginsKept;
    entry = std::cmp_less(std::ranges::distance(own), kept)
                ? entries_.emplace(entries_.end())
                : std::ranges::min_element(own, {}, &Entry::at).base();
    entry->row = {.protocol = failure.protocol,
                  .sender = failure.sender,
                  .command = std::string(failure.command),
                  .code = std::string(failure.code),
                  .reason = std::string(failure.reason),
                  .host = std::string(failure.host)};
  }
  if (now.mono - entry->at >= limits::kErrorAgeMax) entry->row.count = 0;
  ++entry->row.count;
  entry->row.wall_ms = now.wall.unix_ms;
  entry->at = now.mono;
}

void ErrorLog::append_to(std::vector<ErrorRow>& rows, const std::string& application, Instant now) const {
  for (const Entry& entry : entries_) {
    if (now - entry.at < limits::kErrorAgeMax) rows.emplace_back(entry.row).application = application;
  }
}

uint64_t ErrorLog::old_token_uses(Instant now) const {
  uint64_t uses = 0;
  for (const Entry& entry : entries_) {
    if (entry.row.sender == Sender::kOldToken && now - entry.at < limits::kOldTokenShown)
      uses += entry.row.count;
  }
  return uses;
}

}  // namespace patronus::activity
