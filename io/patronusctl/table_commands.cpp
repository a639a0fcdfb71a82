// patronusctl site, policy, path and audit: reads the dashboard's tables.
#include "io/patronusctl/commands.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/api/limits.h"
#include "io/base/percent.h"
#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/verbs.h"

namespace patronus::ctl {
namespace {

using Filters = std::vector<std::pair<const char*, std::string>>;

// The path with those filters that are set.
std::string with_filters(std::string path, const Filters& filters) {
  char separator = '?';
  for (const auto& [name, value] : filters) {
    if (value.empty()) continue;
    path += std::exchange(separator, '&') + std::string(name) + "=" + percent_encoded(value);
  }
  return path;
}

// A measured value or a price, without the digits that binary fractions add.
std::string decimal_of(const picojson::value& object, const std::string& member) {
  const picojson::value& value = object.get(member);
  if (value.is<int64_t>() || !value.is<double>()) return text_of(object, member);
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.6g", value.get<double>());
  return text.data();
}

std::string addresses_of(const picojson::value& site) {
  std::string text;
  for (const picojson::value& endpoint : array_of(site, "endpoints"))
    text += (text.empty() ? "" : ", ") + text_of(endpoint, "address");
  return text.empty() ? "-" : text;
}

int list_sites(Cluster& cluster, const std::string& name) {
  return list_pages(cluster, with_filters("/api/v1/sites", {{"name", name}}),
                    {"SITE", "NAME", "STATUS", "ENDPOINTS", "LAST SEEN"},
                    [](const picojson::value& site) -> std::vector<std::string> {
                      return {text_of(site, "id"), text_of(site, "name"), text_of(site, "status"),
                              addresses_of(site), text_of(site, "last_seen")};
                    });
}

int list_policies(Cluster& cluster) {
  return list_pages(cluster, "/api/v1/policies",
                    {"POLICY", "NAME", "STATE", "SOURCE SITE", "DESTINATION SITE", "PREFER", "SELECTED PATH"},
                    [](const picojson::value& policy) -> std::vector<std::string> {
                      return {text_of(policy, "id"),
                              text_of(policy, "name"),
                              is_true(policy, "enabled") ? "enabled" : "disabled",
                              text_of(policy, "source_site"),
                              text_of(policy, "destination_site"),
                              text_of(policy, "prefer"),
                              text_of(policy, "selected_path")};
                    });
}

struct PathFilters {
  std::string source;
  std::string destination;
  std::string status;
};

int list_paths(Cluster& cluster, const PathFilters& filters) {
  const std::string path = with_filters("/api/v1/paths", {{"source_site", filters.source},
                                                          {"destination_site", filters.destination},
                                                          {"status", filters.status}});
  return list_pages(cluster, path,
                    {"PATH", "FROM", "TO", "STATUS", "LATENCY MS", "JITTER MS", "LOSS %", "SCORE", "SINCE"},
                    [](const picojson::value& one) -> std::vector<std::string> {
                      return {text_of(one, "id"),
                              text_of(one, "source_endpoint"),
                              text_of(one, "destination_endpoint"),
                              text_of(one, "status"),
                              decimal_of(one, "latency_ms"),
                              decimal_of(one, "jitter_ms"),
                              decimal_of(one, "packet_loss_pct"),
                              text_of(one, "score"),
                              text_of(one, "since")};
                    });
}

struct AuditFilters {
  std::string user;
  std::string action;
  size_t limit = 100;
};

// By user id, for the records of users that still exist. With many users, of the first page.
std::map<std::string, std::string> emails_of_users(Cluster& cluster) {
  std::map<std::string, std::string> emails;
  if (cluster.format() == Format::kJson) return emails;
  const picojson::value page = json_of(cluster.ask(get("/api/v1/users")));
  for (const picojson::value& user : array_of(page, "items"))
    emails.emplace(text_of(user, "id"), text_of(user, "email"));
  return emails;
}

int list_records(Cluster& cluster, const AuditFilters& filters) {
  const std::string page = std::to_string(std::min(filters.limit, limits::kListItemsMax));
  const std::string path =
      with_filters("/api/v1/audit", {{"limit", page}, {"user", filters.user}, {"action", filters.action}});
  const std::map<std::string, std::string> emails = emails_of_users(cluster);
  const auto named = [&](const std::string& id) {
    const auto at = emails.find(id);
    return at == emails.end() ? id : at->second;
  };
  return list_pages(
      cluster, path, {"REVISION", "TIME", "USER", "ACTION", "OBJECT", "DETAIL"},
      [&](const picojson::value& record) -> std::vector<std::string> {
        return {text_of(record, "revision"),       text_of(record, "at"),
                named(text_of(record, "user_id")), text_of(record, "action"),
                named(text_of(record, "object")),  text_of(record, "detail")};
      },
      filters.limit);
}

// Prints these members of an object, or as JSON all of it.
void print_members(const picojson::value& object, Format format, std::initializer_list<const char*> members) {
  if (format == Format::kJson) return print_line(object.serialize());
  Rows rows;
  for (const char* member : members) rows.emplace_back(member, decimal_of(object, member));
  print_rows(rows);
}

int show_site(Cluster& cluster, const std::string& id) {
  const HttpReply reply = cluster.ask(get("/api/v1/sites/" + percent_encoded(id)));
  if (reply.status != 200) return explain(reply);
  const picojson::value site = json_of(reply);
  print_members(site, cluster.format(),
                {"id", "name", "status", "last_seen", "key_generation", "created_at", "mod_revision"});
  const picojson::array& endpoints = array_of(site, "endpoints");
  if (cluster.format() == Format::kJson || endpoints.empty()) return kOk;
  Table rows;
  for (const picojson::value& one : endpoints) {
    rows.push_back({text_of(one, "address"), text_of(one, "interface_type"), decimal_of(one, "cost_per_gb"),
                    text_of(one, "reachable")});
  }
  print_line("");
  print_table({"ENDPOINT", "INTERFACE", "COST PER GB", "REACHABLE"}, rows);
  return kOk;
}

int show_policy(Cluster& cluster, const std::string& id) {
  const HttpReply reply = cluster.ask(get("/api/v1/policies/" + percent_encoded(id)));
  if (reply.status != 200) return explain(reply);
  print_members(json_of(reply), cluster.format(),
                {"id", "name", "enabled", "source_site", "destination_site", "prefer", "max_latency_ms",
                 "max_jitter_ms", "max_packet_loss_pct", "selected_path", "created_at", "mod_revision"});
  return kOk;
}

int show_path(Cluster& cluster, const std::string& id) {
  const HttpReply reply = cluster.ask(get("/api/v1/paths/" + percent_encoded(id)));
  if (reply.status != 200) return explain(reply);
  print_members(json_of(reply), cluster.format(),
                {"id", "status", "since", "source_site", "source_endpoint", "destination_site",
                 "destination_endpoint", "latency_ms", "jitter_ms", "packet_loss_pct", "score"});
  return kOk;
}

// The API has no single records. A page that begins after the next revision has the wanted one first.
int show_record(Cluster& cluster, uint64_t revision) {
  const HttpReply reply = cluster.ask(
      get("/api/v1/audit?consistency=linearizable&limit=1&cursor=" + std::to_string(revision + 1)));
  if (reply.status != 200) return explain(reply);
  const picojson::value body = json_of(reply);
  const picojson::array& found = array_of(body, "items");
  if (found.empty() || text_of(found.front(), "revision") != std::to_string(revision)) {
    print_error("there is no audit record of revision " + std::to_string(revision) +
                "; patronusctl audit list shows the latest");
    return kError;
  }
  print_members(found.front(), cluster.format(), {"revision", "at", "user_id", "action", "object", "detail"});
  return kOk;
}

struct TableGiven {
  std::string id;
  std::string site_name;
  PathFilters paths;
  AuditFilters audit;
  uint64_t revision = 0;
};

void add_path_verbs(CLI::App& app, const Connection& connection, std::function<int()>& run,
                    const std::shared_ptr<TableGiven>& given) {
  CLI::App* path = app.add_subcommand("path", "Measured paths between the sites of policies.");
  path->require_subcommand(1);
  CLI::App* verb = path->add_subcommand("list", "All paths, or some of them.");
  verb->add_option("--source", given->paths.source, "only from this site, by its id");
  verb->add_option("--destination", given->paths.destination, "only to this site, by its id");
  verb->add_option("--status", given->paths.status, "only these: up, degraded or down")
      ->check(CLI::IsMember({"up", "degraded", "down"}));
  let_do(verb, connection, run, [given](Cluster& cluster) { return list_paths(cluster, given->paths); });
  verb = path->add_subcommand("show", "One path with its latest measurements.");
  verb->add_option("ID", given->id, "from path list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return show_path(cluster, given->id); });
}

void add_audit_verbs(CLI::App& app, const Connection& connection, std::function<int()>& run,
                     const std::shared_ptr<TableGiven>& given) {
  CLI::App* audit = app.add_subcommand("audit", "Who did what; for administrators.");
  audit->require_subcommand(1);
  CLI::App* verb = audit->add_subcommand("list", "The latest records first.");
  verb->add_option("--user", given->audit.user, "only what this user did, by the id from user list");
  verb->add_option("--action", given->audit.action, "only this action, such as site.create");
  verb->add_option("--limit", given->audit.limit, "at most so many records")
      ->check(CLI::Range(size_t{1}, limits::kAuditKept))
      ->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) { return list_records(cluster, given->audit); });
  verb = audit->add_subcommand("show", "One record.");
  verb->add_option("REVISION", given->revision, "from audit list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return show_record(cluster, given->revision); });
}

}  // namespace

void add_table_commands(CLI::App& app, const Connection& connection, std::function<int()>& run) {
  auto given = std::make_shared<TableGiven>();
  CLI::App* site = app.get_subcommand("site");
  CLI::App* verb = site->add_subcommand("list", "All sites.");
  verb->add_option("--name", given->site_name, "only the site with this name");
  let_do(verb, connection, run, [given](Cluster& cluster) { return list_sites(cluster, given->site_name); });
  verb = site->add_subcommand("show", "One site with its endpoints.");
  verb->add_option("ID", given->id, "from site list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return show_site(cluster, given->id); });

  CLI::App* policy =
      app.add_subcommand("policy", "Policies, each of which selects a path between two sites.");
  policy->require_subcommand(1);
  let_do(policy->add_subcommand("list", "All policies."), connection, run, list_policies);
  verb = policy->add_subcommand("show", "One policy with its limits.");
  verb->add_option("ID", given->id, "from policy list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return show_policy(cluster, given->id); });

  add_path_verbs(app, connection, run, given);
  add_audit_verbs(app, connection, run, given);
}

}  // namespace patronus::ctl
