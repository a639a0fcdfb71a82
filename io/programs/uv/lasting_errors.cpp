#include "io/programs/uv/lasting_errors.h"

#include <chrono>

#include "io/contract/limits.h"

namespace patronus::uv {
namespace {

constexpr Duration kErrorLastsAfter = std::chrono::seconds(5);
constexpr Duration kFailureKept = std::chrono::minutes(1);

}  // namespace

bool LastingErrors::Entry::has_expired(Instant now) const { return expires && now - last > kFailureKept; }

void LastingErrors::set(std::string_view code, std::string_view message, Instant now,
                        std::string_view subject) {
  record(code, subject, message, now, false);
}

void LastingErrors::note_failure(std::string_view code, std::string_view message, Instant now) {
  record(code, {}, message, now, true);
}

void LastingErrors::record(std::string_view code, std::string_view subject, std::string_view message,
                           Instant now, bool expires) {
  const std::pair<std::string, std::string> key(code, subject);
  const auto known = entries_.find(key);
  const Instant first = known == entries_.end() || known->second.has_expired(now) ? now : known->second.first;
  if (message.empty()) {
    entries_.erase(key);
  } else {
    entries_[key] = {std::string(message.substr(0, limits::kReportedReasonBytesMax)), first, now, expires};
  }
}

std::map<std::string, std::string> LastingErrors::lasting(Instant now) const {
  std::map<std::string, std::string> messages;
  for (const auto& [key, entry] : entries_) {
    const Duration lasted = (entry.expires ? entry.last : now) - entry.first;
    if (lasted >= kErrorLastsAfter && !entry.has_expired(now)) messages.emplace(key.first, entry.message);
  }
  return messages;
}

}  // namespace patronus::uv
