// Structured logs: one JSON object in each line on standard error. Logging never blocks
// (io/programs/uv/line_writer.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace patronus {

enum class LogLevel { kDebug, kInfo, kWarn, kError };

// Call this once, before other threads log. `level` is debug, info, warn or error.
void set_up_log(const std::string& node, const std::string& level);
// Any thread may call it.
void set_log_level(const std::string& level);
// `event` is a fixed word for programs, `text` a sentence for people. `request_id` is the X-Request-Id of the
// request, if there is one.
void log_line(LogLevel level, std::string_view event, std::string_view text,
              std::string_view request_id = {});
// Writes plain text in order with the other lines, for the person who started the process.
void log_plain(std::string_view text);
// Call this before the process ends or forks. Waits until everything is written, but not long if the reader
// has stopped reading.
void flush_log();
// Lines that were dropped since the start because nobody read them in time.
[[nodiscard]] uint64_t log_lines_dropped();

}  // namespace patronus
