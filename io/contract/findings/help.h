// How findings are put into words. Used only in io/contract/findings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/number_text.h"
#include "io/base/json/members.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// A remedy without a command, or one that ends with it.
struct Help {
  std::string advice;
  std::string command{};
  bool is_last_resort = false;
};

[[nodiscard]] inline Finding finding_of(Severity severity, std::string code, const std::string& node,
                                        std::string text, Help help) {
  std::string remedy = help.advice + (help.command.empty() ? "" : ": " + help.command);
  return {severity,           std::move(code),   node,
          std::move(text),    std::move(remedy), std::move(help.command),
          help.is_last_resort};
}

// nullopt if it is missing, as in what an earlier release says.
[[nodiscard]] inline std::optional<uint64_t> number_in(const picojson::value& object,
                                                       const std::string& member) {
  const int64_t number = exact_number(json::text_of(object, member)).value_or(-1);
  return number < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(number));
}

[[nodiscard]] inline std::string plural(uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

}  // namespace patronus::findings
