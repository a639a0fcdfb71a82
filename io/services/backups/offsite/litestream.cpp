#include "io/services/backups/offsite/litestream.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>

#include "core/base/text.h"
#include "io/base/child.h"
#include "io/base/time_text.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/litestream_config.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

namespace fs = std::filesystem;

constexpr size_t kGenerationBytesMax = 64;
// The range to try around a point in time. Data can be shipped a second or two after it was written.
constexpr int64_t kLaterMs = 2'000;
constexpr int64_t kEarlierMs = 4'000;
constexpr int64_t kStepMs = 1'000;
constexpr std::chrono::seconds kVersionPatience{5};

std::string litestream_directory(const std::string& database) {
  const size_t slash = database.rfind('/');
  const size_t name = slash == std::string::npos ? 0 : slash + 1;
  return database.substr(0, name) + "." + database.substr(name) + "-litestream";
}

// Parses the index from a name like 0000001f.wal.
std::optional<uint64_t> log_index_of(const std::string& name) {
  uint64_t index = 0;
  const char* end = name.data() + name.size();
  const auto [at, error] = std::from_chars(name.data(), end, index, 16);
  if (error != std::errc() || std::string_view(at, static_cast<size_t>(end - at)) != ".wal")
    return std::nullopt;
  return index;
}

// The last error in the program's output, without its time stamp; else the last line.
std::string last_words(const std::string& output) {
  std::string words;
  for (size_t at = 0; at < output.size();) {
    const size_t end = std::min(output.find('\n', at), output.size());
    const std::string line = output.substr(at, end - at);
    at = end + 1;
    if (line.starts_with("panic: ")) return line.substr(0, 400);
    const size_t error = line.find("level=ERROR ");
    if (!line.empty()) words = error == std::string::npos ? line : line.substr(error + 12);
  }
  return words.substr(0, 400);
}

Result<> write_config(const Shipped& what) {
  LitestreamConfig config;
  // Only a name for the configuration; the file need not exist.
  config.database = what.scratch + "/shipped.db";
  config.path = what.path;
  config.targets = {what.target};
  return replace_file(what.scratch, "litestream.yml", render(config));
}

// The version without its last number: 0.3 for v0.3.13. Empty if the text is no version, such as that of a
// development build.
std::string_view series_of(std::string_view version) {
  if (version.starts_with('v')) version.remove_prefix(1);
  version = version.substr(0, version.find_first_not_of("0123456789."));
  const size_t last = version.rfind('.');
  return last == std::string_view::npos ? "" : version.substr(0, last);
}

// In a directory of this machine, every failure is the copy's, a panic too, unless the machine lacks
// something.
bool is_damage(const Target& target, const Ended& done) {
  constexpr int kBySignal = 128;
  constexpr std::array<std::string_view, 5> kOfMachine{"no space left", "quota exceeded", "disk is full",
                                                       "too many open files", "out of memory"};
  constexpr std::array<std::string_view, 6> kOfCopy{"missing initial wal segment",
                                                    "wal segments out of order",
                                                    "missing WAL index",
                                                    "no snapshots available",
                                                    "lz4: ",
                                                    "panic: "};
  const auto says = [&](std::string_view words) { return done.output.find(words) != std::string::npos; };
  if (done.code >= kBySignal || std::ranges::any_of(kOfMachine, says)) return false;
  return target.kind == TargetKind::kFile || std::ranges::any_of(kOfCopy, says);
}

}  // namespace

Result<> check_litestream(const std::string& program, const std::function<void()>& meanwhile) {
  const std::string remedy =
      "; install Litestream " + std::string(kLitestreamVersion) + " or specify its path with --litestream";
  const Ended done = TRY(run_child({program, "version"}, kVersionPatience, meanwhile).suffixed(remedy));
  if (done.code != 0) return Error::failed(program + " failed to run" + remedy);
  const std::string_view series = series_of(done.output);
  if (series.empty() || series == series_of(kLitestreamVersion)) return {};
  return Error::unsupported(program + " is version " + last_words(done.output) + ", which is not supported" +
                            remedy);
}

std::string generation_of(const std::string& database) {
  std::string generation = read_if_there(litestream_directory(database) + "/generation", kGenerationBytesMax)
                               .value_or(std::nullopt)
                               .value_or("");
  while (!generation.empty() && generation.back() == '\n') generation.pop_back();
  return is_lower_hex(generation) ? generation : "";
}

LogPosition shadow_end(const std::string& database, const std::string& generation) {
  LogPosition last;
  if (generation.empty()) return last;
  std::error_code error;
  fs::directory_iterator files(litestream_directory(database) + "/generations/" + generation + "/wal", error);
  for (; !error && files != fs::directory_iterator(); files.increment(error)) {
    const std::optional<uint64_t> index = log_index_of(files->path().filename().string());
    if (!index || *index < last.index) continue;
    std::error_code gone;  // Litestream deletes files that all replicas have
    const uint64_t size = files->file_size(gone);
    if (!gone) last = {*index, size};
  }
  return last;
}

uint64_t backlog_bytes(const std::string& database) {
  uint64_t bytes = 0;
  std::error_code error;
  fs::recursive_directory_iterator files(litestream_directory(database), error);
  for (; !error && files != fs::recursive_directory_iterator(); files.increment(error)) {
    std::error_code gone;
    if (!files->is_regular_file(gone)) continue;
    const uint64_t size = files->file_size(gone);
    if (!gone) bytes += size;
  }
  return bytes;
}

void drop_backlog(const std::string& database) {
  std::error_code error;
  fs::remove_all(litestream_directory(database), error);
}

Result<std::string, RestoreFault> restore(const Shipped& what, const Ask& ask) {
  const std::string copy = what.scratch + "/restored.db";
  std::error_code error;
  for (const char* ending : {"", "-wal", "-shm", ".tmp", ".tmp-wal", ".tmp-shm"})
    fs::remove(copy + ending, error);
  if (const auto failed = write_config(what).failure()) return RestoreFault{failed->message};
  ChildCommand command{what.program,
                       "restore",
                       "-config",
                       what.scratch + "/litestream.yml",
                       "-no-expand-env",
                       "-if-replica-exists",
                       "-o",
                       copy,
                       "-generation",
                       ask.generation};
  if (ask.at_ms) command.insert(command.end(), {"-timestamp", rfc3339(*ask.at_ms)});
  command.push_back(what.scratch + "/shipped.db");
  Result<Ended> ended = run_child(command, limits::kBackupRestorePatience, what.meanwhile);
  if (!ended.ok()) return RestoreFault{ended.message()};
  const auto& done = *ended;
  if (done.code != 0)
    return RestoreFault{"Litestream restore failed: " + last_words(done.output),
                        is_damage(what.target, done)};
  return ::access(copy.c_str(), F_OK) == 0 ? copy : "";
}

std::vector<Generation> parse_generations(const std::string& output) {
  std::vector<Generation> found;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line) && found.size() < limits::kBackupGenerationsMax;) {
    std::istringstream words(line);
    std::string replica;
    std::string lag;
    std::string start;
    std::string end;
    Generation one;
    if (!(words >> replica >> one.name >> lag >> start >> end)) continue;
    const std::optional<int64_t> start_ms = parse_time(start);
    const std::optional<int64_t> end_ms = parse_time(end);
    if (!start_ms || !end_ms) continue;
    one.start_ms = *start_ms;
    one.end_ms = *end_ms;
    found.push_back(std::move(one));
  }
  return found;
}

std::vector<Ask> asks_for(std::vector<Generation> generations, int64_t at_ms) {
  std::ranges::sort(generations, std::ranges::greater(), &Generation::end_ms);
  std::vector<Ask> asks;
  for (const Generation& one : generations) {
    if (one.start_ms > at_ms + kLaterMs) continue;
    // Restore the whole generation, since Litestream refuses a time after its end.
    if (one.end_ms <= at_ms + kLaterMs) asks.push_back({one.name, std::nullopt});
    for (int64_t t = at_ms + kLaterMs; t >= at_ms - kEarlierMs; t -= kStepMs) {
      if (t >= one.start_ms && t <= one.end_ms) asks.push_back({one.name, t});
    }
  }
  if (asks.size() > limits::kBackupTimeTries) asks.resize(limits::kBackupTimeTries);
  return asks;
}

Result<std::vector<Generation>> list_generations(const Shipped& what) {
  TRY(write_config(what));
  // Litestream compares the copies' age with the database, so the file must exist.
  TRY(replace_file(what.scratch, "shipped.db", ""));
  const Ended done = TRY(run_child({what.program, "generations", "-config", what.scratch + "/litestream.yml",
                                    "-no-expand-env", what.scratch + "/shipped.db"},
                                   limits::kBackupRestorePatience, what.meanwhile));
  // It leaves out a generation that it can't read, and goes on. An older one must not take its place.
  if (done.code != 0 || done.output.find("level=ERROR") != std::string::npos)
    return Error::failed(what.target.url() +
                         ": Litestream failed to list the backups: " + last_words(done.output));
  return parse_generations(done.output);
}

}  // namespace patronus::backup
