#include "sim/scenarios/procedures/tables.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <variant>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "io/json/json.h"
#include "io/json/members.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::string_view kOwnNames = "tried ";
constexpr uint32_t kHandForHeads = kExaminerHands - 1;
// What the things of one trial take of the state, at most.
constexpr size_t kTablesOfTrial = 45'000;

}  // namespace

HttpAnswer TableTrials::judged(HttpAnswer answer) const {
  if ((answer.status == 503 || answer.status == 504) && is_upset()) throw GiveUp{};
  return answer;
}

HttpAnswer TableTrials::sure(const Question& question) { return judged(ask(question)); }

std::vector<HttpAnswer> TableTrials::all_sure(const std::vector<Question>& questions) {
  std::vector<HttpAnswer> answers;
  for (size_t at = 0; at < questions.size(); at += kExaminerHands) {
    const auto first = questions.begin() + static_cast<std::ptrdiff_t>(at);
    const size_t count = std::min<size_t>(kExaminerHands, questions.size() - at);
    for (HttpAnswer& answer : ask_all({first, first + static_cast<std::ptrdiff_t>(count)}))
      answers.push_back(judged(std::move(answer)));
  }
  return answers;
}

HttpAnswer TableTrials::sure_head(Question question) {
  question.method = "HEAD";
  const std::unique_ptr<Stream> stream = follow(kHandForHeads, question);
  const auto end = [&] { return stream->text().find("\r\n\r\n"); };
  for (const Instant limit = events_.now() + 10s; end() == std::string::npos && events_.now() < limit;) {
    if (stream->has_ended()) break;
    pass(1ms);
  }
  if (end() == std::string::npos) {
    if (is_upset()) throw GiveUp{};
    fail("HEAD " + question.path + " is not answered");
  }
  HttpAnswer answer{0, stream->text().substr(0, end() + 2), stream->text().substr(end() + 4)};
  answer.status = static_cast<int>(number_after(answer.headers, "HTTP/1.1 "));
  if (!answer.body.empty()) fail("HEAD " + question.path + " is answered with a body: " + answer.body);
  // Without a body it doesn't say that the token must be refreshed.
  if (answer.status == 401 && profile_.time_may_be_corrected()) throw GiveUp{};
  return judged(std::move(answer));
}

TableTrials::Json TableTrials::json_in(const HttpAnswer& answer) const {
  std::variant<Json, json::Error> parsed = json::parse(answer.body);
  if (std::holds_alternative<json::Error>(parsed)) fail("this is no JSON: " + answer.body);
  return std::move(std::get<Json>(parsed));
}

std::string TableTrials::new_name() { return std::string(kOwnNames) + std::to_string(++users_); }

bool TableTrials::is_own(const Json& entity) { return json::text_of(entity, "name").starts_with(kOwnNames); }

TableTrials::Json TableTrials::draw_endpoint() {
  static constexpr std::string_view kLineTypes[] = {"fiber", "lte", "m.p-l_S",
                                                    "a-type-that-has-32-characters..."};
  const std::string number = std::to_string(++users_);
  const std::string port = ":" + std::to_string(tape_.chance(100) ? 65'535 : 1 + tape_.choose(9'999));
  std::string address = "line" + number + ".example" + port;
  if (tape_.chance(300)) address = "[2001:db8::" + number + "]" + port;
  if (tape_.chance(100))
    address = "line" + number + "." +
              std::string(limits::kEndpointAddressBytesMax - port.size() - number.size() - 5, 'a') + port;
  Fields endpoint{{"address", Json(address)},
                  {"interface_type", Json(std::string(kLineTypes[tape_.choose(4)]))}};
  if (tape_.chance(300)) endpoint["cost_per_gb"] = Json(tape_.choose(2'000'000) / 1e6);
  if (tape_.chance(100)) endpoint["cost_per_gb"] = Json(int64_t{1'000'000});
  return Json(endpoint);
}

TableTrials::Json TableTrials::make(const std::string& kind, const Fields& fields) {
  const HttpAnswer made =
      sure({any(), "POST", "/api/v1/" + kind, admin_.token, Json(fields).serialize(), ""});
  expect(made, 201, "making one of the " + kind);
  return json_in(made);
}

TableTrials::Json TableTrials::read(HostId node, const std::string& path) {
  const HttpAnswer answer = sure(get(node, path));
  expect(answer, 200, "reading " + path);
  return json_in(answer);
}

std::vector<TableTrials::Json> TableTrials::list(HostId node, const std::string& path,
                                                 const std::string& filter) {
  // There may be hundreds of paths.
  const uint32_t least = path.ends_with("paths") ? 12 : 1;
  const std::string limit =
      std::to_string(tape_.chance(300) ? least + tape_.choose(4) : 100 + tape_.choose(901));
  std::vector<Json> items;
  for (std::string cursor; cursor != "-";) {
    const Json page = read(node, path + "?consistency=linearizable&limit=" + limit + filter +
                                     (cursor.empty() ? "" : "&cursor=" + cursor));
    const picojson::array& more = json::array_of(page, "items");
    if (more.size() > std::stoul(limit)) fail("a page of " + path + " has more items than wanted");
    items.insert(items.end(), more.begin(), more.end());
    cursor = json::text_of(page, "cursor");
    if (cursor != "-" && more.size() != std::stoul(limit)) fail("a page of " + path + " is not full");
  }
  return items;
}

void TableTrials::tidily(const std::function<void()>& trial) {
  const Store& store = leader()->node().store();
  const size_t most = profile_.ceilings[static_cast<size_t>(Ceiling::kStateBytes)];
  if (most != 0 && store.bytes() + kTablesOfTrial > most) throw GiveUp{};
  calm_down();
  try {
    trial();
    delete_all();
  } catch (const GiveUp&) {
    delete_by_force();
    throw;
  }
}

void TableTrials::delete_all() {
  for (const std::string path : {"/api/v1/policies", "/api/v1/sites"}) {
    std::vector<Question> deletions;
    for (const Json& one : list(any(), path)) {
      if (is_own(one))
        deletions.push_back({any(), "DELETE", path + "/" + json::text_of(one, "id"), admin_.token, "", ""});
    }
    for (const HttpAnswer& answer : all_sure(deletions)) expect(answer, 204, "deleting one of " + path);
  }
}

// Perhaps no token is valid. Later trials need the room, and the checkers don't expect all that trials write.
void TableTrials::delete_by_force() {
  const auto is_made_here = [](const auto& one) { return one.second.fields.name.starts_with(kOwnNames); };
  for (const Instant limit = events_.now() + 20s; events_.now() < limit; pass(500ms)) {
    const auto first = std::find_if(nodes_.begin(), nodes_.end(), [](const Host* one) {
      return one->is_up() && one->node().knows_as_leader();
    });
    if (first == nodes_.end()) continue;
    const Tables& tables = (*first)->node().store().tables();
    std::vector<TableOp> deletions;
    for (const auto& one : tables.policies()) {
      if (is_made_here(one)) deletions.emplace_back(DeletePolicyOp{one.first, {}});
    }
    for (const auto& one : tables.sites()) {
      if (is_made_here(one)) deletions.emplace_back(DeleteSiteOp{one.first, {}});
    }
    if (deletions.empty()) return;
    for (const TableOp& deletion : deletions) (*first)->submit(deletion);
  }
}

TableTrials::Texts TableTrials::texts_of(const std::vector<Json>& items) {
  Texts texts;
  for (const Json& item : items) texts.push_back(item.serialize());
  return texts;
}

void TableTrials::check_filters(HostId node) {
  const std::vector<Json> all = list(node, "/api/v1/paths");
  if (all.empty()) return;
  const Json& one = all[tape_.choose(static_cast<uint32_t>(all.size()))];
  std::map<std::string, std::string> wanted;
  std::string filter;
  for (const std::string name : {"source_site", "destination_site", "status"}) {
    const std::string value = json::text_of(one, name);
    if (value == "-" || tape_.chance(400)) continue;
    wanted[name] = value;
    filter += "&" + name + "=" + value;
  }
  std::vector<Json> matching;
  std::copy_if(all.begin(), all.end(), std::back_inserter(matching), [&](const Json& path) {
    return std::all_of(wanted.begin(), wanted.end(),
                       [&](const auto& field) { return json::text_of(path, field.first) == field.second; });
  });
  const Texts found = texts_of(list(node, "/api/v1/paths", filter));
  // Unless something was measured meanwhile.
  if (found != texts_of(matching) && texts_of(list(node, "/api/v1/paths")) == texts_of(all))
    fail("a list with " + filter + " has " + std::to_string(found.size()) + " paths, not " +
         std::to_string(matching.size()));
}

void TableTrials::check_summary(HostId node) {
  const auto summary = [&] {
    Json shown = read(node, "/api/v1/metrics/summary?consistency=linearizable");
    shown.get<Fields>().erase("revision");
    return shown;
  };
  const Json before = summary();
  std::map<std::string, size_t> counts;
  for (const Json& site : list(node, "/api/v1/sites")) {
    ++counts["sites total"];
    ++counts["sites " + json::text_of(site, "status")];
    for (const Json& endpoint : json::array_of(site, "endpoints")) {
      ++counts["endpoints total"];
      if (json::is_true(endpoint, "reachable")) ++counts["endpoints reachable"];
    }
  }
  std::map<std::string, double> sums;
  for (const Json& path : list(node, "/api/v1/paths")) {
    const std::string status = json::text_of(path, "status");
    ++counts["paths total"];
    ++counts["paths " + (status == "-" ? "unknown" : status)];
    if (status != "up" && status != "degraded") continue;
    for (const std::string name : {"latency_ms", "packet_loss_pct", "score"})
      sums["mean_" + name] += path.get(name).get<double>();
  }
  const auto alive = static_cast<double>(counts["paths up"] + counts["paths degraded"]);
  const size_t policies = list(node, "/api/v1/policies").size();
  if (summary().serialize() != before.serialize()) return;  // something was measured meanwhile
  for (const std::string place :
       {"sites total", "sites active", "sites degraded", "sites inactive", "endpoints total",
        "endpoints reachable", "paths total", "paths up", "paths degraded", "paths down", "paths unknown"}) {
    const size_t space = place.find(' ');
    const std::string told = json::text_of(before.get(place.substr(0, space)), place.substr(space + 1));
    if (told != std::to_string(counts[place]))
      fail("the summary has " + told + " " + place + ", and the lists " + std::to_string(counts[place]));
  }
  for (const std::string name : {"mean_latency_ms", "mean_packet_loss_pct", "mean_score"}) {
    const Json& told = before.get("paths").get(name);
    const bool is_right = alive == 0
                              ? told.is<picojson::null>()
                              : told.is<double>() && std::abs(told.get<double>() - sums[name] / alive) < 1e-6;
    if (!is_right) fail("the summary has another " + name + " than the paths: " + before.serialize());
  }
  if (json::text_of(before, "policies") != std::to_string(policies))
    fail("the summary counts other policies than the list: " + before.serialize());
}

void TableTrials::restart(Host& one) {
  one.crash(tape_.chance(300));
  one.start();
  wait_until_ready();
  calm_down();
  if (!profile_.databases) return;
  const auto is_filled = [&] { return one.is_up() && one.node().database().is_current(); };
  for (const Instant limit = events_.now() + 5s; !is_filled() && events_.now() < limit;) pass(10ms);
  if (!is_filled()) return;  // it was lost again, or has many rows
  if (const auto wrong = difference(one.database(), one.node().store()))
    fail("the database of " + one.name() + " after a restart: " + *wrong);
}

}  // namespace patronus::sim
