#include "io/programs/uv/log.h"

#include <unistd.h>

#include <atomic>

#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/programs/uv/limits.h"
#include "io/programs/uv/line_writer.h"

namespace patronus {
namespace {

constexpr std::string_view name_of(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarn:
      return "warning";
    case LogLevel::kError:
      return "error";
  }
  return "info";
}

LogLevel level_of(std::string_view name) {
  if (name == "debug") return LogLevel::kDebug;
  if (name == "warn") return LogLevel::kWarn;
  return name == "error" ? LogLevel::kError : LogLevel::kInfo;
}

class LogOutput {
 public:
  std::string node;
  std::atomic<LogLevel> least = LogLevel::kInfo;
  uv::LineWriter writer{STDERR_FILENO, limits::kLogQueueBytesMax, [this](uint64_t lines) {
                          return line(
                              LogLevel::kWarn, "log",
                              std::to_string(lines) +
                                  " log lines were dropped: the log output was blocked or its disk was full");
                        }};

  std::string line(LogLevel level, std::string_view event, std::string_view text,
                   std::string_view request_id = {}) const {
    std::string out;
    json::Writer object(out);
    object.begin_object().field("time", rfc3339(wall_now_ms())).field("level", name_of(level));
    object.field("node", node).field("event", event).field("message", text);
    if (!request_id.empty()) object.field("request_id", request_id);
    object.finish();
    return for_terminal(out);
  }
};

// Never destroyed, since its thread may hang in a write when the process ends.
LogOutput& the_log() {
  static LogOutput* const log = new LogOutput;
  return *log;
}

}  // namespace

void set_up_log(const std::string& node, const std::string& level) {
  the_log().node = node;
  set_log_level(level);
}

void set_log_level(const std::string& level) { the_log().least = level_of(level); }

void log_line(LogLevel level, std::string_view event, std::string_view text, std::string_view request_id) {
  LogOutput& log = the_log();
  if (level >= log.least) log.writer.write(log.line(level, event, text, request_id));
}

void log_plain(std::string_view text) { the_log().writer.write(std::string(text)); }
void flush_log() {
  (void)the_log().writer.flush(
      std::chrono::duration_cast<std::chrono::milliseconds>(limits::kLogFlushPatience));
}
uint64_t log_lines_dropped() { return the_log().writer.dropped(); }

}  // namespace patronus
