#include "io/programs/patronusctl/base/output.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <iostream>
#include <limits>
#include <numeric>

#include "io/base/unicode.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kLayout = "\n\t";

// Appends the text as one line, and blanks up to this width.
void append_cell(std::string& line, std::string_view text, size_t width) {
  const std::string shown = for_terminal(text);
  line.append(shown).append(width - std::min(width, terminal_width(shown)), ' ');
}

size_t cell_width(std::string_view text) { return terminal_width(for_terminal(text)); }

// Unlimited if the output isn't a terminal.
size_t terminal_columns() {
  winsize size{};
  const bool is_known = isatty(STDOUT_FILENO) == 1 && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
  return is_known && size.ws_col > 0 ? size.ws_col : std::numeric_limits<size_t>::max();
}

}  // namespace

void print_line(std::string_view text) {
  print_bytes(for_terminal(text, kLayout));
  std::fputc('\n', stdout);
}

void flush_output() { std::fflush(stdout); }

bool is_output_open() {
  pollfd output{STDOUT_FILENO, 0, 0};
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return false;
  if (::poll(&output, 1, 0) <= 0) return true;
  std::cout.setstate(std::ios::badbit);  // as the next write would
  errno = EPIPE;
  return false;
}

void print_rows(const Rows& rows) {
  size_t width = 0;
  for (const auto& [name, value] : rows) width = std::max(width, cell_width(name));
  for (const auto& [name, value] : rows) {
    std::string line;
    append_cell(line, name, width + 2);
    append_cell(line, value, 0);
    print_line(line);
  }
}

void print_table(const std::vector<std::string>& names, const Table& rows) {
  std::vector<size_t> widths;
  for (const std::string& name : names) widths.push_back(cell_width(name));
  for (const std::vector<std::string>& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], cell_width(row[i]));
  }
  // If the table is too wide for the terminal, print each row as a list of names and values.
  const size_t needed = std::accumulate(widths.begin(), widths.end(), 2 * (widths.size() - 1));
  if (needed > terminal_columns()) {
    for (const std::vector<std::string>& row : rows) {
      Rows record;
      for (size_t i = 0; i < row.size(); ++i) record.emplace_back(names[i], row[i]);
      if (&row != &rows.front()) print_line("");
      print_rows(record);
    }
    return;
  }
  const auto print = [&](const std::vector<std::string>& row) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) append_cell(line, row[i], i + 1 < row.size() ? widths[i] + 2 : 0);
    print_line(line);
  };
  print(names);
  for (const std::vector<std::string>& row : rows) print(row);
}

void print_table_section(const std::vector<std::string>& names, const Table& rows) {
  if (rows.empty()) return;
  print_line("");
  print_table(names, rows);
}

void print_bytes(std::string_view bytes) { std::fwrite(bytes.data(), 1, bytes.size(), stdout); }

void print_data(std::string_view bytes) {
  if (isatty(STDOUT_FILENO) == 1) return print_bytes(for_terminal(bytes, kLayout));
  print_bytes(bytes);
}

void print_value(std::string_view bytes) {
  print_data(bytes);
  if (isatty(STDOUT_FILENO) == 1 && !bytes.ends_with('\n')) print_line("");
}

void print_error(std::string_view text) {
  std::fprintf(stderr, "patronusctl: %s\n", for_terminal(text, kLayout).c_str());
}

void print_warning(std::string_view text) { print_error("warning: " + std::string(text)); }

bool ProgressTimer::is_due() {
  const auto now = std::chrono::steady_clock::now();
  if (now - last_ < std::chrono::seconds(2)) return false;
  last_ = now;
  return true;
}

}  // namespace patronus::ctl
