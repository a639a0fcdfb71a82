#include "io/services/cluster/node_reports.h"

#include <set>
#include <utility>

#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/base/json/validator.h"
#include "io/base/time_text.h"
#include "io/contract/findings/quotas.h"
#include "io/contract/limits.h"
#include "io/node/operations/responses.h"

namespace patronus::api {
namespace {

picojson::value parsed(const std::string& text) {
  std::variant<picojson::value, json::Error> value = json::parse(text, {.bytes_max = text.size()});
  if (auto* object = std::get_if<picojson::value>(&value);
      object != nullptr && object->is<picojson::object>())
    return std::move(*object);
  return {};
}

std::vector<double> numbers(const picojson::array& values) {
  std::vector<double> numbers;
  for (const picojson::value& value : values) {
    if (value.is<double>()) numbers.push_back(value.get<double>());
  }
  return numbers;
}

std::vector<double> number_in(const picojson::value& report, const std::string& member) {
  return report.contains(member) ? numbers({report.get(member)}) : std::vector<double>();
}

// What the report of a node says, as of `now_s`.
findings::Examined examined(const NodeId& id, const picojson::value& report, int64_t now_s) {
  findings::Examined one;
  one.node = id;
  one.report = report;
  one.certificate_days =
      findings::days_until_first(numbers(json::array_of(report, "certificate_ends")), now_s);
  one.revocations_days = findings::days_until_first(number_in(report, "revocations_end"), now_s);
  const std::vector<double> free = number_in(report, "disk_free_bytes");
  const std::vector<double> size = number_in(report, "disk_size_bytes");
  if (!free.empty() && !size.empty()) one.disk = findings::DiskRoom{free.front(), size.front()};
  if (const std::string problem = json::text_of(report, "backup_problem"); problem != "-")
    one.backup_problem = problem;
  if (report.contains("has_backups")) one.has_backups = json::is_true(report, "has_backups");
  one.file_system = json::text_of(report, "file_system");
  one.memory = findings::memory_in(report);
  return one;
}

}  // namespace

void write_components(json::Writer& out, const std::vector<ComponentView>& components,
                      std::string_view excluded) {
  out.begin_array("components");
  for (const ComponentView& component : components) {
    out.begin_object().field("name", component.name).field("ok", component.ok);
    out.field("reason", component.reason).field("since", rfc3339(component.since.unix_ms));
    if (component.name == excluded) out.field("excluded", true);
    if (component.tolerated) out.field("tolerated", true);
    if (!component.code.empty()) out.field("code", component.code);
    out.end();
  }
  out.end();
}

void write_health(json::Writer& out, const OwnHealth& health) {
  write_components(out, health.components);
  out.begin_array("certificate_ends");
  for (const double end : health.certificate_ends) out.value(end);
  out.end();
  if (health.revocations_end) out.field("revocations_end", *health.revocations_end);
  if (health.disk)
    out.field("disk_free_bytes", health.disk->free_bytes).field("disk_size_bytes", health.disk->size_bytes);
  json::text_or_null(out, "backup_problem", health.backup_problem);
  out.field("has_backups", health.has_backups);
  if (!health.file_system.empty()) out.field("file_system", health.file_system);
  if (health.memory.bytes > 0) out.field("memory_bytes", health.memory.bytes);
  if (health.memory.is_address_space_limited) out.field("addresses_limited", true);
}

void NodeReports::heard(const NodeId& from, const std::string& report, Instant now) {
  std::erase_if(heard_, [&](const auto& one) { return now - one.second.at > limits::kNodeReportValid; });
  if (report.starts_with('{') && !json::validate(report, {.bytes_max = report.size()}))
    heard_[from] = {report, now};
}

std::map<NodeId, picojson::value> NodeReports::valid(const NodeId& self, const std::string& own,
                                                     Instant now) const {
  std::map<NodeId, picojson::value> reports;
  for (const auto& [id, heard] : heard_) {
    if (now - heard.at <= limits::kNodeReportValid) reports.emplace(id, parsed(heard.report));
  }
  reports[self] = parsed(own);
  return reports;
}

http::Response findings_response(const NodeId& self, const std::string& status_json,
                                 const std::map<NodeId, picojson::value>& reports, int64_t now_ms,
                                 const std::vector<findings::Finding>& alarms) {
  const picojson::value status = parsed(status_json);
  std::set<NodeId> silent;
  for (const picojson::value& node : json::array_of(status, "nodes")) {
    if (!json::is_true(node, "healthy")) silent.insert(json::text_of(node, "id"));
  }
  std::vector<findings::Examined> all;
  for (const auto& [id, report] : reports) {
    findings::Examined one = examined(id, report, now_ms / 1000);
    if (id == self) one.status = status;
    // What a node said last, before it fell silent, isn't true any more.
    if (id == self || !silent.contains(id)) one.ready = report;
    all.push_back(std::move(one));
  }
  std::string body;
  json::Writer out(body);
  out.begin_object();
  findings::write(out, findings::with_alarms(findings::find(all), alarms));
  out.finish();
  return json_response(200, std::move(body));
}

}  // namespace patronus::api
