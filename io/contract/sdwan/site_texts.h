// The fields of sites and policies as people type them. Cells of files, texts in JSON and the options of
// patronusctl are all read here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/network.h"
#include "core/base/result.h"
#include "core/state/sdwan/site_details.h"
#include "io/contract/sdwan/sites.h"

namespace patronus::typed {

// Why a text won't do, such as "'x' is no number". It follows the name of a field, column or option.

// Separated by commas, semicolons or line ends. It stops at one more than a site may have.
[[nodiscard]] std::vector<std::string> tags_in(std::string_view text);

// Such as "10.1.0.0/24; 10.2.0.0 255.255.0.0", without repeats. There are none in "" and "none".
Result<std::vector<Network>> networks_in(std::string_view text);

// "Dark Fiber" becomes Dark-Fiber, and "4G/LTE" becomes 4G-LTE. A text that can't be made a type stays as it
// is.
[[nodiscard]] std::string interface_type_in(std::string_view text);

Result<uint16_t> port_in(std::string_view text);
// Adds the port to a host such as 192.0.2.1, 192.0.2.1/30 or 2001:db8::1. nullopt if it lacks none.
[[nodiscard]] std::optional<std::string> with_port(std::string_view address, uint16_t port);

// These two are empty for "" and "none".
Result<std::string> gateway_in(std::string_view text);
[[nodiscard]] std::string interface_in(std::string_view text);

// True for "", "unknown" and the like.
[[nodiscard]] bool is_unknown_cost(std::string_view text);
// Such as "$0.15" or "0,15 €".
Result<std::optional<double>> cost_in(std::string_view text);

// Costs are compared as plain numbers, so those of one file or site must have one currency.
class OneCurrency {
 public:
  // Reports only the first cost that differs.
  Result<> check(std::string_view cost);

 private:
  std::string first_;
  bool has_reported_ = false;
};

// Such as "46,95°" or "33.9 S"; nullopt for "" and "none".
enum class Axis : uint8_t { kLatitude, kLongitude };
Result<std::optional<double>> degrees_in(std::string_view text, Axis axis);

// Such as "Sunday", "sat, sun", "mon-fri" or "daily", as Recurrence::weekdays.
Result<uint8_t> weekdays_in(std::string_view text);
// Such as "02:00", "2:30" or "11pm", in minutes since midnight.
Result<uint16_t> time_of_day_in(std::string_view text);
// Such as "sun 02:00-04:00", "mon-fri 11pm-1am" or "last sat 22:00 for 4h". It has no zone and no reason.
Result<Recurrence> recurrence_in(std::string_view text);

[[nodiscard]] contract::RecurringMaintenance recurrence_view(const Recurrence& recurrence);
// As recurrence_in() reads it, followed by the zone.
[[nodiscard]] std::string recurrence_text(const contract::RecurringMaintenance& view);

}  // namespace patronus::typed
