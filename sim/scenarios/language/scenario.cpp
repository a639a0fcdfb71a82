// Reads a scenario file, and refuses one that could pass without showing anything.
#include "sim/scenarios/language/scenario.h"

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>

#include "io/base/small_file.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "sim/scenarios/language/matcher.h"

namespace patronus::sim::language {
namespace {

using Kind = Statement::Kind;

class FileParser {
 public:
  explicit FileParser(const std::string& path) { scenario_.path = path; }

  // Throws BadLine.
  void add(uint32_t number, std::string_view raw) {
    const Line line = split_line(raw);
    if (line.tokens.empty()) return;
    Step step = Matcher(line, scenario_.settings.nodes, names_).match();
    step.line = number;
    step.text = line.text;
    const Statement& statement = *step.statement;
    if (statement.kind == Kind::kSetting) return set(step);
    const Kind before = scenario_.steps.empty() ? Kind::kSetting : scenario_.steps.back().statement->kind;
    if (statement.kind == Kind::kResponse && before != Kind::kClient && before != Kind::kResponse)
      throw BadLine("this is about a response, so it must come directly after a request of the client");
    if (statement.form.contains("NAME")) names_.insert(step.words.front());
    if (statement.kind == Kind::kResponse || statement.kind == Kind::kExpectation) ++scenario_.expectations;
    count_time(step);
    scenario_.steps.push_back(std::move(step));
  }

  Scenario finish() && {
    if (scenario_.expectations == 0)
      throw BadFile(scenario_.path +
                    ": the file expects nothing; add a line such as \"expect all are ready within 10s\"");
    const Step& last = scenario_.steps.back();
    if (last.statement->form.starts_with("expect never") ||
        last.statement->form.starts_with("expect always")) {
      throw BadFile(
          scenario_.path + ":" + std::to_string(last.line) +
          ": this applies to the lines after it, and there are none; move it up, or add \"wait 5s\"");
    }
    return std::move(scenario_);
  }

 private:
  void set(const Step& step) {
    if (!scenario_.steps.empty()) throw BadLine("settings must come before all other statements");
    if (!settings_.insert(step.statement).second) throw BadLine("an earlier line has set this already");
    const std::string fault = std::get<Statement::Set>(step.statement->function)(scenario_.settings, step);
    if (!fault.empty()) throw BadLine(fault);
  }

  // Adds the time that the statement is sure to take. The runner watches the rest.
  void count_time(const Step& step) {
    const std::string_view form = step.statement->form;
    const Duration time =
        step.time + step.timeouts * scenario_.settings.election_timeout.value_or(Duration{});
    if (form == "wait TIME" || form.ends_with("for TIME")) length_ += time;
    if (form == "at TIME") length_ = std::max(length_, time);
    if (length_ > kLengthMax) throw BadLine("the scenario lasts longer than " + spell_duration(kLengthMax));
  }

  Scenario scenario_;
  std::set<std::string> names_;
  std::set<const Statement*> settings_;
  Duration length_{};
};

}  // namespace

Scenario parse_scenario(const std::string& path, std::string_view bytes) {
  const std::string text = plain_text(bytes);
  FileParser parser(path);
  uint32_t number = 1;
  for (size_t begin = 0; begin < text.size(); ++number) {
    const size_t end = std::min(text.find('\n', begin), text.size());
    try {
      parser.add(number, std::string_view(text).substr(begin, end - begin));
    } catch (const BadLine& bad) {
      throw BadFile(path + ":" + std::to_string(number) + ": " + bad.what());
    }
    begin = end + 1;
  }
  return std::move(parser).finish();
}

Scenario load_scenario(const std::string& path) {
  const Result<std::string> read = read_small_file(path, kFileBytesMax);
  if (read.ok()) return parse_scenario(path, *read);
  if (read.error() == errno_error(EFBIG))
    throw BadFile(path + ": a scenario has at most " + std::to_string(kFileBytesMax) + " bytes");
  throw BadFile(path + ": can't be read: " +
                (read.error() == errno_error(EINVAL) ? "it is not a regular file" : read.message()));
}

}  // namespace patronus::sim::language
