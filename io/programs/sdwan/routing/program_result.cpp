#include "io/programs/sdwan/routing/program_result.h"

#include <utility>

#include "io/base/child.h"
#include "io/base/json/utf8.h"
#include "io/base/text.h"
namespace patronus::ctl::routing {

ProgramResult run_with_input(const std::vector<std::string>& command, std::string_view input,
                             std::chrono::seconds time_limit, const std::atomic<bool>& is_stopping) {
  constexpr size_t kOutputBytesMax = size_t{64} << 20U;  // ip lists the largest table in 30 MiB
  Result<Ended> ended = run_child(command, time_limit, {},
                                  {.output_bytes_max = kOutputBytesMax,
                                   .input = input,
                                   .is_isolated = true,
                                   .is_stopping = &is_stopping});
  if (!ended.ok()) return {ended.message()};
  const std::string how = ended->signal != 0 ? " was terminated by signal " + std::to_string(ended->signal)
                                             : " exited with code " + std::to_string(ended->code);
  return {ended->code == 0 ? "" : command.front() + how, std::move(ended->output)};
}

std::string failure_of(const ProgramResult& result) {
  constexpr size_t kLineBytesMax = 400;
  std::string_view line = trimmed(result.output);
  line = line.substr(line.rfind('\n') + 1, kLineBytesMax);
  std::string text = line.empty() ? result.error : result.error + ": ";
  for (size_t at = 0; at < line.size();) {
    const size_t length = json::utf8_sequence(line, at);
    const bool is_text = length > 0 && static_cast<unsigned char>(line[at]) >= ' ' && line[at] != '\x7f';
    text += is_text ? line.substr(at, length) : "?";
    at += is_text ? length : 1;
  }
  return text;
}

}  // namespace patronus::ctl::routing
