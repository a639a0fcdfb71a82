#include "io/programs/patronusctl/migration/redis/key_events.h"

#include <optional>
#include <set>
#include <string_view>

#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl::moving {
namespace {

constexpr const char* kKeyEventsSetting = "notify-keyspace-events";

// nullopt if the side refuses CONFIG, as many hosted servers do.
std::optional<std::string> key_events_of(Side& side) {
  if (!side.can_read(0)) return std::nullopt;
  const Reply reply = side.read_one({"CONFIG", "GET", kKeyEventsSetting});
  return reply.items.size() == 2 ? std::optional(reply.at(1).text) : std::nullopt;
}

struct KeyEventsPlan {
  std::string letters = {};  // to set; may be empty
  std::string warning = {};
};

KeyEventsPlan plan_key_events(Side& from, Side& to, bool replaces) {
  const std::string setting = kKeyEventsSetting;
  const std::optional<std::string> source = key_events_of(from);
  if (!source) {
    return {.warning = "cannot read " + setting + " from " + from.name() +
                       "; if the application needs keyspace notifications, set it at the destination"};
  }
  if (source->empty()) return {};
  // The classes that Redis 7.0 and Patronus have.
  constexpr std::string_view kCommonLetters = "Ag$lshzxetdnKEm";
  KeyEventsPlan plan;
  std::string dropped;
  for (const char letter : *source) (kCommonLetters.contains(letter) ? plan.letters : dropped) += letter;
  if (!dropped.empty()) plan.warning = "cannot copy the " + setting + " classes '" + dropped + "'";
  const std::string present = key_events_of(to).value_or("");
  if (std::set(present.begin(), present.end()) == std::set(plan.letters.begin(), plan.letters.end()))
    return {.warning = plan.warning};
  if (present.empty() || replaces) return plan;
  return {.warning = setting + " is '" + *source + "' at the source but remains '" + present +
                     "' at the destination; use --replace to copy it"};
}

}  // namespace

void check_key_events(Side& from, Side& to, bool replaces, CheckReport& report) {
  const KeyEventsPlan plan = plan_key_events(from, to, replaces);
  if (!plan.letters.empty())
    report.ok("key_events",
              "the setting " + std::string(kKeyEventsSetting) + " '" + plan.letters + "' will be copied");
  if (!plan.warning.empty()) report.warning("key_events", plan.warning);
}

void copy_key_events(Side& from, Side& to, bool replaces) {
  const KeyEventsPlan plan = plan_key_events(from, to, replaces);
  if (!plan.warning.empty()) print_warning(plan.warning);
  if (plan.letters.empty()) return;
  const Reply reply = to.can_read(0)
                          ? to.write_idempotent({{"CONFIG", "SET", kKeyEventsSetting, plan.letters}}).front()
                          : Reply{Reply::Kind::kError, "access to database 0 is required"};
  const std::string change = std::string(kKeyEventsSetting) + " to '" + plan.letters + "' in " + to.name();
  reply.is_error() ? print_warning("could not set " + change + ": " + reply.text)
                   : print_error("set " + change);
}

}  // namespace patronus::ctl::moving
