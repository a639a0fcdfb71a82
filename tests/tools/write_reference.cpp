// write-reference DIRECTORY writes the manual's reference of routes, settings, metrics and cluster versions.
// With --check after it, the exit code is 1 if the pages in the directory differ.
#include <algorithm>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/contract/settings/cluster_config.h"
#include "io/contract/settings/config.h"
#include "io/node/metrics/metrics.h"
#include "io/node/operations/access.h"
#include "io/services/endpoints.h"
#include "io/services/sdwan/network_metrics.h"

namespace patronus::api::write_reference {

constexpr std::string_view kNotice = "\n\n<!-- make surface writes this page from the source code. -->\n\n";

std::string code(std::string_view text) { return text.empty() ? "" : "`" + std::string(text) + "`"; }

std::string row(const std::vector<std::string_view>& cells) {
  std::string line = "|";
  for (const std::string_view cell : cells) {
    line += ' ';
    for (const char c : cell) line += c == '|' ? "\\|" : std::string(1, c == '\n' ? ' ' : c);
    line += " |";
  }
  return line + "\n";
}

std::string heading(const std::vector<std::string_view>& cells) {
  return "\n" + row(cells) + row(std::vector<std::string_view>(cells.size(), "---"));
}

// Collects what needs a certain cluster version, so that the other pages need not mention versions.
class VersionsPage {
 public:
  void add(protocol::Version since, std::string_view kind, const std::string& name) {
    if (since > protocol::kPrevious) rows_[since].insert(row({kind, name}));
  }

  std::string write() const {
    std::string page =
        "# What needs which cluster version" + std::string(kNotice) +
        "This page matters only for a cluster whose upgrade is not finished. Such a cluster refuses the "
        "routes, fields and settings below until it has\nreached their cluster version. "
        "[Upgrades](upgrades.md) explains cluster versions.\n";
    if (rows_.empty())
      page += "\nNothing in this release needs a later version than the previous release has.\n";
    for (const auto& [version, lines] : rows_) {
      page += "\n## Cluster version " + std::to_string(version) + "\n" + heading({"kind", "name"});
      for (const std::string& line : lines) page += line;
    }
    return page;
  }

 private:
  std::map<protocol::Version, std::set<std::string>> rows_;
};

class ApiPage {
 public:
  explicit ApiPage(VersionsPage& versions) : versions_(&versions) {}

  std::string write() {
    std::map<std::string_view, std::string> by_tag;
    for (const Endpoint& endpoint : endpoints()) {
      for (const Operation* operation : endpoint.operations) by_tag[endpoint.tag] += section(*operation);
    }
    std::string page = "# All HTTP routes" + std::string(kNotice) +
                       "This page lists every route of the HTTP API, with its parameters and fields. "
                       "[HTTP API](http-api.md) explains how to use the routes.\nEach node serves the same "
                       "description at `/api/v1/openapi.json`, which also has all headers and errors.\n";
    for (const auto& [tag, sections] : by_tag) page += "\n## Routes: " + std::string(tag) + "\n" + sections;
    page += "\n## Objects\n";
    // An object may name further ones.
    for (size_t done = 0; done < named_.size();) {
      const Object& table = *named_[done++];
      subject_ = "the object " + code(table.name);
      page +=
          "\n### " + std::string(table.name) + "\n" + heading({"field", "type", "meaning"}) + rows(table, "");
    }
    return page;
  }

 private:
  std::string type_of(const Schema& schema) {
    static constexpr std::string_view kTypes[] = {"",       "anything", "text",  "integer",
                                                  "number", "boolean",  "object"};
    std::string type(schema.format.empty() ? kTypes[static_cast<size_t>(schema.type)] : schema.format);
    if (schema.type == Type::kObject && !schema.object->name.empty()) {
      if (std::ranges::count(named_, schema.object) == 0) named_.push_back(schema.object);
      type = "[" + std::string(schema.object->name) + "](#" + ascii_lower(schema.object->name) + ")";
    }
    if (!schema.choices.empty()) type = "one of " + code(schema.choices);
    if (schema.min) type += " from " + std::to_string(*schema.min);
    if (schema.max)
      type += " up to " + std::to_string(*schema.max) + (schema.type == Type::kText ? " bytes" : "");
    if (schema.is_list)
      type = "list" + (schema.items_max == 0 ? "" : " (at most " + std::to_string(schema.items_max) + ")") +
             " of " + type;
    if (schema.is_nullable) type += " or null";
    if (schema.standard) return type + "; default " + std::to_string(*schema.standard);
    return schema.is_required() ? type : type + "; optional";
  }

  static bool is_in_place(const Schema& schema) {
    return schema.type == Type::kObject && schema.object->name.empty();
  }

  std::string rows(const Object& table, const std::string& prefix) {
    std::string text = table.base == nullptr ? "" : rows(*table.base, prefix);
    for (const Field& field : table.fields) {
      const std::string name = prefix + std::string(field.name);
      text += row({code(name), type_of(field.schema), field.description});
      versions_->add(field.schema.since, "field", code(name) + " of " + subject_);
      if (is_in_place(field.schema))
        text += rows(*field.schema.object, name + (field.schema.is_list ? "[]." : "."));
    }
    return text;
  }

  std::string body(const std::string& what, const Schema& schema, std::string_view media_type) {
    if (schema.type == Type::kNone) return "";
    const std::string fields = is_in_place(schema) ? rows(*schema.object, "") : "";
    if (!fields.empty()) return heading({what, "type", "meaning"}) + fields;
    if (media_type == "text/event-stream")
      return "\nThe " + what + " is a stream of events. The data of each is a " + type_of(schema) + ".\n";
    return "\nThe body of the " + what + " is " +
           (schema.type == Type::kObject ? type_of(schema) : code(media_type)) + ".\n";
  }

  std::string section(const Operation& operation) {
    static constexpr std::string_view kMethods[] = {"GET ", "HEAD ", "PUT ", "POST ", "DELETE ", "PATCH "};
    subject_ = std::string(kMethods[static_cast<size_t>(operation.method)]) + code(operation.path);
    versions_->add(operation.since, "route", subject_);
    std::string text = "\n### " + subject_ + "\n\n" + std::string(operation.summary) + ".";
    if (operation.need >= Need::kMember)
      text += " It needs the role " + std::string(role_text(role_of(operation.need))) + ".";
    text += "\n";
    if (!operation.description.empty()) text += std::string(operation.description) + "\n";
    if (operation.query.size() > 0) text += heading({"parameter", "type", "meaning"});
    for (const Parameter& parameter : operation.query)
      text +=
          row({code(parameter.name), type_of(parameter.schema) + (parameter.is_required ? "; required" : ""),
               parameter.description});
    text += body("request", operation.body.schema, operation.body.media_type);
    for (const DeclaredResponse& result : operation.results)
      text +=
          body("response " + std::to_string(result.status), operation.schema_of(result), result.media_type);
    return text;
  }

  VersionsPage* versions_;
  std::string subject_;  // the route or object whose fields are being written
  std::vector<const Object*> named_;
};

std::string settings_page(VersionsPage& versions) {
  std::string page =
      "# All settings" + std::string(kNotice) +
      "This page lists every setting. [Settings](configuration.md) explains how to set them, and how to "
      "choose their values.\n\n## Settings of a node\n\nEach node reads these settings from its options, its "
      "environment or its configuration file.\n" +
      heading({"variable", "default", "limits", "meaning"});
  for (const Setting& setting : settings())
    page += row({code(setting.variable()), setting.default_text, setting.member.limits, setting.help});
  page +=
      "\n## Settings of the cluster\n\n`patronusctl config set` changes these settings for all nodes, while "
      "they run.\n" +
      heading({"name", "default", "meaning"});
  for (const contract::SharedSetting& setting : contract::shared_settings()) {
    page += row({code(setting.name), setting.default_text, setting.description});
    versions.add(setting.since, "setting", code(setting.name));
  }
  return page;
}

// A node leaves out the metrics that don't apply to it, so this one has one of everything.
// tests/docs_test.py notices a metric that is missing here.
std::string sample_metrics() {
  Status status;
  status.zone_tolerance = 0;
  status.components.emplace_back();
  status.nodes.emplace_back().id = "peer";
  Metrics metrics;
  metrics.requests[{"route", "method", 0}] = {};
  metrics.redis_commands[{"command", false}] = 0;
  metrics.balancer_certificates["balancer"] = {};
  ProcessFigures process;
  process.certificates_end.emplace_back("certificate", 0);
  process.revocations_end = 0;
  process.database = ProcessFigures::Database{};
  process.disk = ProcessFigures::Disk{};
  NamespaceFigures space;
  space.quota_bytes = 0;
  space.evicts = true;
  return render_metrics(status, metrics, process, "version", {}, {space}) + render_probe_metrics({});
}

// The names of the labels in a line such as name{a="1",b="2"} 0.
std::string labels_of(const std::string& series) {
  std::string labels;
  for (size_t end = series.find('='); end != std::string::npos; end = series.find('=', end + 1)) {
    const size_t begin = series.find_last_of("{,", end) + 1;
    labels += (labels.empty() ? "" : ", ") + code(series.substr(begin, end - begin));
  }
  return labels;
}

std::string metrics_page() {
  std::string rows;
  std::istringstream lines(sample_metrics());
  // A metric begins with three lines: # HELP NAME TEXT, # TYPE NAME TYPE, and its first series.
  constexpr std::string_view kHelp = "# HELP ";
  for (std::string help, type, series; std::getline(lines, help);) {
    if (!help.starts_with(kHelp) || !std::getline(lines, type) || !std::getline(lines, series)) continue;
    const size_t end = help.find(' ', kHelp.size());
    const std::string name = help.substr(kHelp.size(), end - kHelp.size());
    rows += row({code(name), type.substr(end + 1), labels_of(series), help.substr(end + 1)});
  }
  std::string page =
      "# Metrics of a node" + std::string(kNotice) +
      "This page lists the metrics that a node serves at `/metrics` about itself and its cluster. A node "
      "leaves out the metrics that don't apply to it.\n[Monitoring](monitoring.md) explains which metrics to "
      "watch, and describes the further metrics of applications, sites and load balancers.\n" +
      heading({"metric", "type", "labels", "meaning"});
  return page + rows;
}

bool keep(const std::string& path, const std::string& page, bool only_checks) {
  if (!only_checks) std::ofstream(path) << page;
  std::ifstream file(path);
  if (std::string(std::istreambuf_iterator<char>(file), {}) == page) return true;
  std::cerr << path << (only_checks ? " is out of date; run make surface\n" : " can't be written\n");
  return false;
}

}  // namespace patronus::api::write_reference

int main(int argc, char** argv) {
  namespace pages = patronus::api::write_reference;
  const bool only_checks = argc == 3 && std::string_view(argv[2]) == "--check";
  if (argc != 2 && !only_checks) {
    std::cerr << "usage: write-reference DIRECTORY [--check]\n";
    return 2;
  }
  const std::string directory = argv[1];
  pages::VersionsPage versions;
  // The last page has what the first two have collected.
  const std::pair<std::string, std::string> written[] = {
      {"/http-routes.md", pages::ApiPage(versions).write()},
      {"/settings.md", pages::settings_page(versions)},
      {"/metrics.md", pages::metrics_page()},
      {"/cluster-versions.md", versions.write()}};
  bool all_are_current = true;
  for (const auto& [name, page] : written)
    all_are_current &= pages::keep(directory + name, page, only_checks);
  return all_are_current ? 0 : 1;
}
