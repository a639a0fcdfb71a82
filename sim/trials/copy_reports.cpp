// Trials about what a node says of its off-site copies, and what any node finds out from the reports of all.
// They need no world: reports are drawn at random, often just at a limit, and judged by an own reading.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "io/api/backups.h"
#include "io/api/limits.h"
#include "io/api/node_reports.h"
#include "io/backup/limits.h"
#include "io/base/time_text.h"
#include "io/json/json.h"
#include "io/json/members.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

using json::array_of;
using json::text_of;

constexpr int64_t kDayOfSeconds = 86'400;

// What a person would say about a node's copies.
struct CopyJudgement {
  bool is_made = true;             // there is a process that copies, and it works
  std::set<std::string> troubles;  // of the first target that has any: one of them must be named
  std::string target;              // its name
  int64_t covered_ms = 0;          // by all targets

  bool is_well() const { return is_made && troubles.empty(); }
};

// Members of a JSON object as text; "-" is null.
using ShownMembers = std::vector<std::pair<const char*, std::string>>;

std::string text_or_dash(const std::string& text) { return text.empty() ? "-" : text; }
std::string moment_or_dash(int64_t unix_ms) { return unix_ms == 0 ? "-" : rfc3339(unix_ms); }

class CopyReportTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick(
        {{"copies are reported as they are", true, 120, [this] { copies_are_reported(); }},
         {"reports of all nodes are put together", true, 120, [this] { reports_are_put_together(); }}});
  }

 private:
  void copies_are_reported();
  int64_t about(Duration limit);
  api::BackupView draw_view(int64_t now_ms);
  backup::TargetReport draw_target(const std::string& name, int64_t now_ms);
  static CopyJudgement judge(const api::BackupView& view, int64_t now_ms);
  void expect_figures(const api::BackupView& view, const CopyJudgement& truth, int64_t now_ms) const;
  void expect_status(const api::BackupView& view, const CopyJudgement& truth, int64_t now_ms) const;
  void expect_target(const picojson::value& shown, const backup::TargetReport& target,
                     const backup::Report& report, int64_t now_ms) const;
  void requests_only_grow();

  void reports_are_put_together();
  void reports_count_for_a_while();
  void findings_are_of_all_nodes();
  std::string draw_report(const NodeId& id, bool is_silent, int64_t now_ms, std::set<std::string>& truth);

  picojson::value parse_object(std::string_view text) const;
  void expect_members(const picojson::value& shown, const ShownMembers& wanted) const;
  void demand_it(bool holds, const std::string& what) const {
    if (!holds) fail(what);
  }
};

}  // namespace

std::unique_ptr<Trials> copy_report_trials(Examination& shared) {
  return std::make_unique<CopyReportTrials>(shared);
}

picojson::value CopyReportTrials::parse_object(std::string_view text) const {
  std::variant<picojson::value, json::Error> read = json::parse(text);
  if (const auto* error = std::get_if<json::Error>(&read))
    fail("an answer is no JSON: " + error->reason + " in " + std::string(text));
  return std::get<picojson::value>(read);
}

void CopyReportTrials::expect_members(const picojson::value& shown, const ShownMembers& wanted) const {
  for (const auto& [name, value] : wanted) {
    if (const std::string is = text_of(shown, name); is != value)
      fail(std::string(name) + " is " + is + ", not " + value + ", in " + shown.serialize());
  }
}

// A time ago: long before the limit, at the limit, or just after it.
int64_t CopyReportTrials::about(Duration limit) {
  switch (tape_.choose(5)) {
    case 0:
      return in_ms(limit);
    case 1:
      return in_ms(limit) + 1;
    default:
      return tape_.choose(static_cast<uint32_t>(in_ms(limit)));
  }
}

backup::TargetReport CopyReportTrials::draw_target(const std::string& name, int64_t now_ms) {
  backup::TargetReport target;
  target.name = name;
  target.url = "file:///copies/" + name;
  if (tape_.chance(800)) target.generation = "generation of " + name;
  if (tape_.chance(800)) target.replica = {1 + tape_.choose(70'000), tape_.choose(90'000)};
  if (!tape_.chance(100)) target.covered_ms = now_ms - about(limits::kBackupLagMax);
  if (tape_.chance(50)) target.covered_ms = now_ms + 700;  // its clock is ahead
  if (tape_.chance(800)) {
    target.state_revision = 1 + tape_.choose(9'000);
    target.state_ms = now_ms - 1 - static_cast<int64_t>(tape_.choose(900'000));
  }
  if (tape_.chance(100)) target.state_fault = "no room at " + name;
  return target;
}

api::BackupView CopyReportTrials::draw_view(int64_t now_ms) {
  api::BackupView view;
  view.has_database = tape_.chance(950);
  if (!view.has_database || tape_.chance(50)) return view;
  backup::Report& report = view.report.emplace();
  report.node = "n1";
  report.cluster = tape_.chance(800) ? "0123456789abcdef0123456789abcdef" : "";
  report.at_ms = now_ms - (tape_.chance(700) ? 900 : about(limits::kBackupReportStale));
  report.runs = tape_.chance(900);
  if (tape_.chance(100)) report.detail = "it waits for a bucket";
  report.shadow = {1 + tape_.choose(70'000), tape_.choose(90'000)};
  report.now_done = tape_.choose(9);
  report.now_ms = tape_.chance(500) ? now_ms - 5'000 : 0;
  if (tape_.chance(300)) report.now_fault = "it took too long";
  report.verify_done = 10 + tape_.choose(9);
  for (uint32_t i = tape_.choose(4); i > 0; --i) {
    const std::string name = "target" + std::to_string(i);
    report.targets.push_back(draw_target(name, now_ms));
    if (!tape_.chance(500)) continue;
    const bool is_sound = tape_.chance(800);
    report.verified.push_back({name, is_sound, now_ms - 8'000 - static_cast<int64_t>(i), 20 + i, 30 + i,
                               (is_sound ? "sound copy at " : "lost rows at ") + name});
  }
  // They come in any order.
  std::reverse(report.verified.begin(), report.verified.end());
  return view;
}

CopyJudgement CopyReportTrials::judge(const api::BackupView& view, int64_t now_ms) {
  CopyJudgement truth;
  truth.is_made = view.has_database && view.report && view.report->runs && view.report->detail.empty() &&
                  now_ms - view.report->at_ms <= in_ms(limits::kBackupReportStale);
  if (!view.report) return truth;
  truth.covered_ms = view.report->targets.empty() ? 0 : INT64_MAX;
  for (const backup::TargetReport& target : view.report->targets) {
    truth.covered_ms = std::min(truth.covered_ms, target.covered_ms);
    if (!truth.troubles.empty()) continue;
    truth.target = target.name;
    const int64_t lag_ms = now_ms - target.covered_ms;
    if (target.covered_ms == 0)
      truth.troubles.insert("nothing");
    else if (lag_ms > in_ms(limits::kBackupLagMax))
      truth.troubles.insert(std::to_string(lag_ms / 1'000) + " s");
    if (!target.state_fault.empty()) truth.troubles.insert(target.state_fault);
    for (const backup::VerifyReport& verified : view.report->verified) {
      if (verified.target == target.name && !verified.ok) truth.troubles.insert(verified.detail);
    }
  }
  return truth;
}

void CopyReportTrials::expect_figures(const api::BackupView& view, const CopyJudgement& truth,
                                      int64_t now_ms) const {
  const BackupFigures told = api::backup_figures(view, now_ms);
  std::optional<bool> is_ok;
  if (view.report) is_ok = truth.is_well() && !view.report->targets.empty();
  demand_it(told.ok == is_ok, "the metrics say wrongly whether the copies are well");
  demand_it(told.covered_ms == truth.covered_ms,
            "the copies are complete up to " + std::to_string(truth.covered_ms) + ", and the metrics say " +
                std::to_string(told.covered_ms));
  const int64_t lag_ms = std::max<int64_t>(0, now_ms - truth.covered_ms);
  demand_it(truth.covered_ms == 0 ? !told.lag_ms : told.lag_ms == lag_ms,
            "the worst copy is " + std::to_string(lag_ms) + " ms behind, and the metrics say " +
                std::to_string(told.lag_ms.value_or(-1)));
}

void CopyReportTrials::expect_target(const picojson::value& shown, const backup::TargetReport& target,
                                     const backup::Report& report, int64_t now_ms) const {
  const auto place = [](const backup::LogPosition& at) {
    std::string digits;
    for (uint64_t left = at.index; left > 0; left /= 16) digits.insert(0, 1, "0123456789abcdef"[left % 16]);
    digits.insert(0, 8 - digits.size(), '0');
    return digits + ":" + std::to_string(at.offset);
  };
  expect_members(
      shown,
      {{"name", target.name},
       {"url", target.url},
       {"generation", text_or_dash(target.generation)},
       {"position", target.replica ? place(*target.replica) : "-"},
       {"local_position", target.generation.empty() ? "-" : place(report.shadow)},
       {"lag_ms",
        target.covered_ms == 0 ? "-" : std::to_string(std::max<int64_t>(0, now_ms - target.covered_ms))},
       {"last_success", moment_or_dash(target.covered_ms)},
       {"state_revision", target.state_revision == 0 ? "-" : std::to_string(target.state_revision)},
       {"state_at", moment_or_dash(target.state_ms)},
       {"state_problem", text_or_dash(target.state_fault)}});
  const auto verified = std::find_if(report.verified.begin(), report.verified.end(),
                                     [&](const auto& one) { return one.target == target.name; });
  if (verified == report.verified.end()) return expect_members(shown, {{"verified", "-"}});
  expect_members(shown.get("verified"), {{"ok", verified->ok ? "true" : "false"},
                                         {"at", rfc3339(verified->at_ms)},
                                         {"revision", std::to_string(verified->revision)},
                                         {"rows", std::to_string(verified->rows)},
                                         {"detail", verified->detail}});
}

void CopyReportTrials::expect_status(const api::BackupView& view, const CopyJudgement& truth,
                                     int64_t now_ms) const {
  const http::Response response = api::backup_status_response(view, "n1", now_ms);
  demand_it(response.status == 200, "the state of the copies is not told");
  const picojson::value shown = parse_object(response.body);
  const backup::Report report = view.report.value_or(backup::Report{});
  expect_members(shown, {{"node", "n1"},
                         {"cluster_id", text_or_dash(report.cluster)},
                         {"litestream", report.runs ? "true" : "false"},
                         {"reported_at", moment_or_dash(report.at_ms)}});
  expect_members(shown.get("now"), {{"request", std::to_string(report.now_done)},
                                    {"covered", moment_or_dash(report.now_ms)},
                                    {"problem", text_or_dash(report.now_fault)}});
  expect_members(shown.get("verify"), {{"request", std::to_string(report.verify_done)}});
  const picojson::array& targets = array_of(shown, "targets");
  demand_it(targets.size() == report.targets.size(), "targets are missing in " + response.body);
  for (size_t i = 0; i < targets.size(); ++i) expect_target(targets[i], report.targets[i], report, now_ms);

  const std::string problem = text_of(shown, "problem");
  const std::string warning = text_of(shown, "warning");
  demand_it((problem == "-") == truth.is_made,
            "it is told wrongly whether copies are made: " + response.body);
  demand_it((warning == "-") == truth.troubles.empty(),
            "it is told wrongly whether copies are well: " + response.body);
  const bool is_named = truth.troubles.empty() ||
                        (warning.find(truth.target) != std::string::npos &&
                         std::any_of(truth.troubles.begin(), truth.troubles.end(), [&](const auto& trouble) {
                           return warning.find(trouble) != std::string::npos;
                         }));
  demand_it(is_named, truth.target + " has a problem, and an operator is told: " + warning);
  const std::string all = api::backup_problem(view, now_ms);
  demand_it(all == (problem != "-"   ? problem
                    : warning != "-" ? warning
                                     : ""),
            "other nodes are told another problem: " + all + ", and clients: " + response.body);
}

// Also after a restart, when the node has forgotten what it asked for.
void CopyReportTrials::requests_only_grow() {
  int64_t now_ms = 1'700'000'000'000 + static_cast<int64_t>(tape_.choose(1'000'000));
  api::BackupView view{true, backup::Report{}};
  view.report->now_done = tape_.choose(50);
  view.report->verify_done = tape_.chance(300) ? static_cast<uint64_t>(now_ms) + 90'000 : tape_.choose(50);
  backup::Requests last;
  for (uint64_t i = 0; i < 6; ++i) {
    const bool copies = tape_.chance(500);
    view.report->at_ms = now_ms - in_ms(limits::kBackupReportStale);
    const auto asked = api::ask_backup(copies ? api::BackupTask::kCopy : api::BackupTask::kVerify, view, last,
                                       Index{70 + i}, now_ms);
    const auto* next = std::get_if<backup::Requests>(&asked);
    if (next == nullptr) fail("the process that copies was heard just in time, and gets no requests");
    backup::Requests wanted = last;
    if (copies) {
      demand_it(next->now > std::max(last.now, view.report->now_done),
                "the number of a request is used again");
      wanted.now = next->now;
      wanted.now_revision = 70 + i;
      wanted.now_asked_ms = now_ms;
    } else {
      demand_it(next->verify > std::max(last.verify, view.report->verify_done),
                "the number of a request is used again");
      wanted.verify = next->verify;
    }
    demand_it(*next == wanted, "one request to the process that copies changes another one");
    last = *next;
    now_ms += tape_.chance(300) ? -900 : 900;  // the clock may be corrected
  }
  view.report->at_ms = now_ms + 9'000;
  const auto later = api::ask_backup(api::BackupTask::kCopy, view, {}, Index{80}, now_ms + 9'000);
  const auto* next = std::get_if<backup::Requests>(&later);
  demand_it(next != nullptr && next->now > last.now, "after a restart the number of a request is used again");
  view.report->at_ms = now_ms - in_ms(limits::kBackupReportStale) - 1;
  const auto refused = api::ask_backup(api::BackupTask::kVerify, view, last, Index{80}, now_ms);
  const auto* problem = std::get_if<api::Problem>(&refused);
  demand_it(problem != nullptr && problem->status == 503,
            "a process that isn't heard any more gets requests");
}

void CopyReportTrials::copies_are_reported() {
  for (int i = 0; i < 40; ++i) {
    const int64_t now_ms = 1'700'000'000'000 + static_cast<int64_t>(tape_.choose(1'000'000'000));
    const api::BackupView view = draw_view(now_ms);
    const CopyJudgement truth = judge(view, now_ms);
    expect_figures(view, truth, now_ms);
    expect_status(view, truth, now_ms);
  }
  requests_only_grow();
}

// The latest one of each node, until it is too old. Of itself a node knows better.
void CopyReportTrials::reports_count_for_a_while() {
  api::NodeReports reports;
  const Instant start{1'000'000'000};
  const auto says = [](int number) { return R"({"said":)" + std::to_string(number) + "}"; };
  const auto expect_said = [&](Instant now, const std::map<NodeId, std::string>& wanted) {
    std::map<NodeId, std::string> said;
    for (const auto& [id, report] : reports.valid("n1", says(9), now)) said[id] = text_of(report, "said");
    demand_it(said == wanted, "other reports of nodes count than those that came last");
  };
  reports.heard("n1", says(1), start);
  reports.heard("n2", says(2), start);
  reports.heard("n3", says(3), start);
  const Duration half = limits::kNodeReportValid / 2;
  expect_said(start + half, {{"n1", "9"}, {"n2", "2"}, {"n3", "3"}});
  reports.heard("n2", says(4), start + half);
  reports.heard("n3", "no report", start + half);
  reports.heard("n3", "[5]", start + half);
  expect_said(start + limits::kNodeReportValid, {{"n1", "9"}, {"n2", "4"}, {"n3", "3"}});
  expect_said(start + limits::kNodeReportValid + 1ns, {{"n1", "9"}, {"n2", "4"}});
  reports.heard("n4", says(6), start + limits::kNodeReportValid + 1ns);
  expect_said(start + half + limits::kNodeReportValid, {{"n1", "9"}, {"n2", "4"}, {"n4", "6"}});
  expect_said(start + half + limits::kNodeReportValid + 1ns, {{"n1", "9"}, {"n4", "6"}});
}

// As the node itself writes it. Adds what must be found in it.
std::string CopyReportTrials::draw_report(const NodeId& id, bool is_silent, int64_t now_ms,
                                          std::set<std::string>& truth) {
  std::vector<ComponentView> parts;
  for (const char* name : {"wal", "clock", "leader"}) {
    ComponentView part{name, tape_.chance(850), "the reason of " + id, WallTime{now_ms - 3'000},
                       tape_.chance(500)};
    const std::string code = part.name == "clock" ? "warning clock "
                             : part.tolerated     ? "warning impaired "
                                                  : "warning not_ready ";
    // What it said before it fell silent isn't true any more.
    if (!part.ok && !is_silent) truth.insert(code + id + ": " + part.reason);
    parts.push_back(std::move(part));
  }
  constexpr int64_t kDaysLeft[] = {-3, 0, 21, 22, 300};
  const int64_t days = kDaysLeft[tape_.choose(5)];
  const auto end = static_cast<double>(now_ms / 1'000 + days * kDayOfSeconds + (days < 0 ? -50 : 50));
  std::vector<double> ends{end + 90 * kDayOfSeconds, end, end + kDayOfSeconds};
  if (tape_.chance(500)) std::swap(ends[0], ends[1]);
  if (days < 0) truth.insert("warning certificate_expired " + id + ": has expired");
  if (days >= 0 && days <= 21)
    truth.insert("warning certificate_expires " + id + ": expires " +
                 (days == 0 ? "within a day" : "in " + std::to_string(days) + " days"));
  if (is_silent && days >= 0) truth.insert("warning silent " + id + ": " + id);
  const std::string problem = !is_silent && tape_.chance(400) ? "no bucket for " + id : "";
  if (!problem.empty()) truth.insert("warning backup " + id + ": " + problem);
  api::OwnHealth health{parts, ends, {}, {}, problem};
  health.has_backups = true;
  if (tape_.chance(300)) {
    // Some nodes have an old copy of the list.
    health.revocations_end = static_cast<double>(now_ms / 1'000 + 20 * kDayOfSeconds);
    truth.insert("warning revocations_expire -: " + id);
  }
  if (tape_.chance(300)) {
    const bool is_low = tape_.chance(500);
    constexpr double kGib = 1 << 30;
    health.disk = findings::DiskRoom{is_low ? 9 * kGib : 11 * kGib, 1'000 * kGib};
    if (is_low) truth.insert("warning disk_fills " + id + ": 9216 MiB");
  }
  return api::node_report(health);
}

// Whichever node is asked.
void CopyReportTrials::findings_are_of_all_nodes() {
  const int64_t now_ms = 1'700'000'000'000 + static_cast<int64_t>(tape_.choose(1'000'000'000));
  const uint32_t count = tape_.chance(500) ? 3 : 5;
  const uint32_t own = tape_.choose(count);
  const Instant heard{5'000'000'000};
  const NodeId self = "n" + std::to_string(own);
  api::NodeReports reports;
  std::set<std::string> truth;
  std::string own_report;
  std::string nodes;
  for (uint32_t i = 0; i < count; ++i) {
    const NodeId id = "n" + std::to_string(i);
    const bool is_silent = i != own && tape_.chance(200);
    const std::string report = draw_report(id, is_silent, now_ms, truth);
    if (i == own) own_report = report;
    if (i != own) reports.heard(id, report, heard);
    nodes += (nodes.empty() ? "" : ",") + (R"({"id":")" + id) + R"(","role":"follower","standing":"voter",)" +
             R"("voter":true,"draining":false,"log_room":"plenty","version":"1","healthy":)" +
             (is_silent ? "false}" : "true}");
  }
  const std::string status = R"({"cluster_id":"c","leader":"n0","healthy":true,"writes":"served","quorum":2,)"
                             R"("failure_tolerance":1,"nodes":[)" +
                             nodes + "]}";
  const http::Response response =
      api::findings_response(self, status, reports.valid(self, own_report, heard + 1s), now_ms);
  demand_it(response.status == 200, "findings are not told");
  const picojson::value shown = parse_object(response.body);
  const picojson::array& findings = array_of(shown, "findings");
  for (const picojson::value& one : findings) {
    const std::string name =
        text_of(one, "severity") + " " + text_of(one, "code") + " " + text_of(one, "node") + ": ";
    const auto at = std::find_if(truth.begin(), truth.end(), [&](const std::string& wanted) {
      return wanted.starts_with(name) &&
             text_of(one, "text").find(wanted.substr(name.size())) != std::string::npos;
    });
    demand_it(at != truth.end(), self + " finds what nobody has reported: " + one.serialize());
  }
  for (const std::string& wanted : truth) {
    const std::string name = wanted.substr(0, wanted.find(':'));
    const bool is_found = std::any_of(findings.begin(), findings.end(), [&](const picojson::value& one) {
      return text_of(one, "severity") + " " + text_of(one, "code") + " " + text_of(one, "node") == name;
    });
    demand_it(is_found, self + " does not find '" + wanted + "' in the reports: " + response.body);
  }
}

void CopyReportTrials::reports_are_put_together() {
  reports_count_for_a_while();
  for (int i = 0; i < 12; ++i) findings_are_of_all_nodes();
}

}  // namespace patronus::sim
