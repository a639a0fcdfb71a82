// Scenario files: their statements, and what the parser makes of a file. sim/scenarios/README.md is the
// manual.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/time.h"

namespace patronus::sim {
class Host;
}

namespace patronus::sim::language {

inline constexpr size_t kFileBytesMax = 65'536;
inline constexpr size_t kLineBytesMax = 500;                      // without its comment
inline constexpr Duration kLengthMax = std::chrono::minutes(10);  // of simulated time, for all statements

// A file can't be run. The text begins with "FILE:LINE: ", or "FILE: " if no line is at fault.
struct BadFile : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// What a file fixes. The seed draws what is nullopt.
struct Settings {
  uint32_t nodes = 3;
  std::optional<Duration> election_timeout;
  std::optional<Duration> latency;
  std::optional<Duration> sync_time;
  bool loses_messages = false;
  bool appends_one_entry = false;
};

// Nodes as a file names them. Which nodes these are is decided when the statement runs.
struct NodeSelector {
  enum class Quantifier : uint8_t { kEach, kOne, kNone };
  Quantifier quantifier = Quantifier::kEach;
  // Names such as "n1" or "old", and the roles "all", "leader", "followers", "candidates" and "others".
  std::vector<std::string> names;
};

struct Statement;

// One line of a file: a statement and its arguments, each kind in the order of the line.
struct Step {
  const Statement* statement = nullptr;
  uint32_t line = 0;
  std::string text;
  std::vector<NodeSelector> nodes;
  std::vector<std::string> words;  // NAME, KEY, VALUE, PATH
  uint32_t number = 0;
  Duration time{};  // a TIME is this, plus so many election timeouts
  uint32_t timeouts = 0;
  std::vector<Step> condition;  // none or one; its first nodes are its subject
  bool is_negated = false;      // of a condition
};

class Runner;

// A row of the table in statements.cpp.
struct Statement {
  enum class Kind : uint8_t { kSetting, kControl, kFault, kClient, kResponse, kExpectation, kCondition };
  // Returns why the value can't be used; empty if it can.
  using Set = std::string (*)(Settings&, const Step&);
  using Act = void (*)(Runner&, const Step&);
  using Test = bool (*)(Runner&, const Step&, const Host&);

  Kind kind;
  // Words in lower case must be there; "is/are" allows either. Words in capitals are arguments.
  std::string_view form;
  std::string_view help;
  std::variant<Set, Act, Test> function;
};

[[nodiscard]] std::span<const Statement> statements();
// The table for people, in Markdown, as the manual has it.
[[nodiscard]] std::string describe_statements();

struct Scenario {
  std::string path;
  Settings settings;
  std::vector<Step> steps;
  size_t expectations = 0;
};

// Both throw BadFile.
[[nodiscard]] Scenario parse_scenario(const std::string& path, std::string_view bytes);
[[nodiscard]] Scenario load_scenario(const std::string& path);

}  // namespace patronus::sim::language
