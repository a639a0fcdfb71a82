// Prints results for people (aligned text) or programs (JSON), and errors to standard error. Control
// characters in users' text are shown as \uXXXX.
#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl {

using Rows = std::vector<std::pair<std::string, std::string>>;

// Prints names and values with aligned values.
void print_rows(const Rows& rows);
// Columns are as wide as necessary. If the table is too wide for the terminal, each row is printed as a list
// of names and values.
using Table = std::vector<std::vector<std::string>>;
void print_table(const std::vector<std::string>& names, const Table& rows);
// Prints a blank line and the table, or nothing if there are no rows.
void print_table_section(const std::vector<std::string>& names, const Table& rows);
// Prints the bytes unchanged, without a line end.
void print_bytes(std::string_view bytes);
// A value: unchanged for the program that reads it, but as text on a terminal.
void print_data(std::string_view bytes);
// The same, but on a terminal it ends the line, so that the shell's prompt starts on a new one.
void print_value(std::string_view bytes);
void print_line(std::string_view text);
// Call this before exec.
void flush_output();
// False once the output is a full disk or a pipe without a reader; for verbs that have no end of their own.
[[nodiscard]] bool is_output_open();
// Prints "patronusctl: …" to standard error.
void print_error(std::string_view text);
void print_warning(std::string_view text);

// Prints in the format that --output names. Verbs give it each result in both forms.
class Printer {
 public:
  explicit Printer(bool is_json = false) : is_json_(is_json) {}

  // Prints the JSON, or else calls `for_people`. Returns the exit code that that returns, if any, or kOk.
  template <std::invocable Print>
  int result(std::string_view json, const Print& for_people) const {
    if (is_json_) {
      print_line(json);
    } else if constexpr (std::is_void_v<std::invoke_result_t<Print>>) {
      for_people();
    } else {
      return for_people();
    }
    return kOk;
  }
  int result(std::string_view json, std::string_view sentence) const {
    return result(json, [&] { print_line(sentence); });
  }
  int table(std::string_view json, const std::vector<std::string>& names, const Table& rows) const {
    return result(json, [&] { print_table(names, rows); });
  }
  // These print nothing in the other format.
  void for_programs(std::string_view json) const {
    result(json, [] {});
  }
  void for_people(const std::function<void()>& print) const {
    if (!is_json_) print();
  }
  void for_people(std::string_view sentence) const {
    if (!is_json_) print_line(sentence);
  }

  // For a verb that asks or does something else for a program.
  [[nodiscard]] bool is_json() const { return is_json_; }

 private:
  bool is_json_;
};

// Lets long work report its progress every two seconds.
class ProgressTimer {
 public:
  [[nodiscard]] bool is_due();

 private:
  std::chrono::steady_clock::time_point last_ = std::chrono::steady_clock::now();
};

}  // namespace patronus::ctl
