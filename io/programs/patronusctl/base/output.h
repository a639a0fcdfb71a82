// Prints results for people (aligned text) or programs (JSON), and errors to standard error. Control
// characters in users' text are shown as \uXXXX.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/text.h"

namespace patronus::ctl {

enum class Format { kTable, kJson };

using Rows = std::vector<std::pair<std::string, std::string>>;

// Prints names and values with aligned values.
void print_rows(const Rows& rows);
// Columns are as wide as necessary. If the table is too wide for the terminal, each row is printed as a list
// of names and values.
using Table = std::vector<std::vector<std::string>>;
void print_table(const std::vector<std::string>& names, const Table& rows);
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

// Lets long work report its progress every two seconds.
class ProgressTimer {
 public:
  [[nodiscard]] bool is_due();

 private:
  std::chrono::steady_clock::time_point last_ = std::chrono::steady_clock::now();
};

}  // namespace patronus::ctl
