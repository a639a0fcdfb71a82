#include "io/programs/patronusctl/sdwan/tables.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <utility>

#include "core/base/number_text.h"
#include "core/base/types.h"
#include "io/base/limits.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/keys/consequences.h"
#include "io/protocols/sheets/cells.h"

namespace patronus::ctl {
namespace {

struct TableFileGiven {
  std::string entity;
  std::string file;
  std::string format;
  bool dry_run = false;
};

std::string titled(const TableKind& kind, const picojson::value& entity) {
  return kind.noun + " " + shell_quoted(text_of(entity, "name"));
}

int remove_entity(Cluster& cluster, const TableKind& kind, const TableFileGiven& given) {
  const OrExit<picojson::value> found = find_entity(cluster, kind, given.entity);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto& entity = std::get<picojson::value>(found);
  const std::string id = text_of(entity, "id");
  const OrExit<picojson::array> policies =
      items_by_name(cluster, "/api/v1/policies?consistency=linearizable");
  if (const int* code = std::get_if<int>(&policies)) return *code;
  for (const picojson::value& policy : std::get<picojson::array>(policies)) {
    if (text_of(policy, "source_site") != id && text_of(policy, "destination_site") != id) continue;
    print_error(titled(kPolicyKind, policy) + " uses this site; change or remove such policies first");
    return kConflict;
  }
  if (given.dry_run) {
    print_plan(cluster, "remove " + titled(kind, entity));
    return kOk;
  }
  if (!may_go_on(cluster, "remove " + titled(kind, entity))) return kError;
  Question question{.method = "DELETE", .path = kind.path() + "/" + id, .body = {}, .headers = {}};
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "removed", titled(kind, entity) + " is removed");
  return kOk;
}

int explain_file(const Cluster& cluster, const HttpReply& reply) {
  const picojson::value problem = json_of(reply);
  if (text_of(problem, "code") != "invalid_file") return explain(reply);
  if (cluster.format() == Format::kJson) print_json(reply);
  for (const picojson::value& error : array_of(problem, "errors"))
    print_error(text_of(error, "field") + " " + text_of(error, "reason"));
  print_error(text_of(problem, "detail"));
  return kError;
}

void print_import(const TableKind& kind, const picojson::value& done) {
  for (const picojson::value& note : array_of(done, "notes")) print_warning(note.to_str());
  const bool is_dry_run = is_true(done, "dry_run");
  Table rows;
  for (const picojson::value& change : array_of(done, "changes")) {
    std::string fields;
    for (const picojson::value& field : array_of(change, "fields"))
      fields += (fields.empty() ? "" : ", ") + field.to_str();
    rows.push_back({text_of(change, "action"), text_of(change, "name"), fields.empty() ? "-" : fields,
                    text_of(change, "text")});
  }
  if (is_dry_run && !rows.empty()) print_table({"WOULD", "NAME", "FIELDS", "VALUES"}, rows);
  const std::string tense = is_dry_run ? " would be" : "";
  print_line(kind.plural + ": " + text_of(done, "created") + tense + " created, " + text_of(done, "changed") +
             tense + " changed, " + text_of(done, "unchanged") + " unchanged");
}

// The changes of a preview that remove a line or a limit.
Steps removals_in(const TableKind& kind, const picojson::value& preview) {
  const auto count = static_cast<size_t>(exact_number(text_of(preview, "removals")).value_or(0));
  Steps steps;
  for (const picojson::value& change : array_of(preview, "changes")) {
    if (steps.size() < count)
      steps.push_back("change " + titled(kind, change) + ": " + text_of(change, "text"));
  }
  if (steps.size() < count)
    steps.push_back("make " + std::to_string(count - steps.size()) + " more such changes");
  return steps;
}

int import_table(Cluster& cluster, const TableKind& kind, const TableFileGiven& given) {
  ReadFile file = read_input(given.file, limits::kHttpFileBytesMax);
  if (!file.error.empty()) {
    print_error(file.error);
    return kError;
  }
  Question question{.method = "POST",
                    .path = kind.path() + "/import" + (given.dry_run ? "?dry_run=1" : ""),
                    .body = std::move(file.content),
                    .content_type = "application/octet-stream",
                    .headers = {}};
  if (!given.dry_run && !cluster.yes()) {
    Question preview = question;
    preview.path += "?dry_run=1";
    preview.is_safe_to_repeat = true;
    const HttpReply reply = cluster.ask(preview);
    if (reply.status != 200) return explain_file(cluster, reply);
    if (!may_take_steps(cluster, removals_in(kind, json_of(reply)))) return kUsage;
  }
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain_file(cluster, reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_import(kind, json_of(reply));
  }
  return kOk;
}

int export_table(Cluster& cluster, const TableKind& kind, const TableFileGiven& given) {
  const std::string name = ascii_lower(given.file);
  std::string format = given.format;
  if (format.empty() && (name.ends_with(".json") || (name == "-" && cluster.format() == Format::kJson)))
    format = "json";
  if (format.empty() && (name.ends_with(".csv") || name == "-")) format = "csv";
  if (format.empty()) {
    print_error("'" + given.file + "' ends neither in .csv nor in .json; rename it, or give --format");
    return kUsage;
  }
  const HttpReply reply = cluster.ask(get(kind.path() + "/export?format=" + format));
  if (reply.status != 200) return explain(reply);
  if (given.file == "-") {
    print_data(reply.body);
    return kOk;
  }
  if (const auto failed = write_file(given.file, reply.body, kPublic, IfThere::kReplace)) {
    print_error(*failed);
    return kError;
  }
  print_done(cluster, "exported", "wrote the " + kind.plural + " to " + given.file);
  return kOk;
}

}  // namespace

OrExit<picojson::array> items_by_name(Cluster& cluster, const std::string& path) {
  OrExit<picojson::array> all =
      all_items(cluster, path + (path.find('?') == std::string::npos ? "?" : "&") + "limit=1000");
  if (std::holds_alternative<int>(all)) return all;
  auto& items = std::get<picojson::array>(all);
  std::multimap<std::string, picojson::value> by_name;
  for (picojson::value& item : items) by_name.emplace(ascii_lower(text_of(item, "name")), std::move(item));
  items.clear();
  for (auto& [name, item] : by_name) items.push_back(std::move(item));
  return all;
}

OrExit<picojson::value> find_entity(Cluster& cluster, const TableKind& kind, const std::string& text) {
  // Other texts would lead to other routes.
  if (!text.empty() && is_alphanumeric(text, "-_") && text != "import" && text != "export") {
    const HttpReply reply = cluster.ask(get(kind.path() + "/" + text));
    if (reply.status == 200) return json_of(reply);
    if (reply.status != 404) return explain(reply);
  }
  // The name as it was typed, then without stray spaces and in another form of Unicode.
  for (const std::string& name : {text, sheets::cleaned(text)}) {
    const std::string filter = kind.noun == "site" ? "&name=" + percent_encoded(name) : "";
    OrExit<picojson::array> items =
        items_by_name(cluster, kind.path() + "?consistency=linearizable" + filter);
    if (const int* code = std::get_if<int>(&items)) return *code;
    for (picojson::value& item : std::get<picojson::array>(items)) {
      if (text_of(item, "name") == name) return std::move(item);
    }
  }
  print_error("there is no such " + kind.noun + ": '" + text + "'; patronusctl " + kind.noun +
              " list shows their names");
  return kError;
}

std::map<std::string, std::string> names_of_sites(Cluster& cluster) {
  std::map<std::string, std::string> names;
  if (cluster.format() == Format::kJson) return names;
  const OrExit<picojson::array> sites = items_by_name(cluster, "/api/v1/sites");
  if (const auto* all = std::get_if<picojson::array>(&sites)) {
    for (const picojson::value& site : *all) names.emplace(text_of(site, "id"), text_of(site, "name"));
  }
  return names;
}

std::string name_in(const std::map<std::string, std::string>& names, const std::string& id) {
  const auto at = names.find(id);
  return at == names.end() ? id : at->second;
}

void print_items(const Cluster& cluster, const picojson::array& items, const std::vector<std::string>& names,
                 const Table& rows) {
  if (cluster.format() != Format::kJson) return print_table(names, rows);
  print_line("{\"items\":" + picojson::value(items).serialize() + "}");
}

std::string decimal_of(const picojson::value& object, const std::string& member) {
  if (text_of(object, member) == "-") return "-";
  const picojson::value& value = object.get(member);
  if (value.is<int64_t>() || !value.is<double>()) return text_of(object, member);
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), "%.13g", value.get<double>());
  return text.data();
}

Rows members_of(const picojson::value& object, std::initializer_list<const char*> members) {
  Rows rows;
  for (const char* member : members) rows.emplace_back(member, decimal_of(object, member));
  return rows;
}

std::optional<double> number_argument(const std::string& option, const std::string& text,
                                      std::string_view unit, bool has_thousands) {
  const sheets::Sheet sheet{',', {true}, {{1, {text}}}, {}};
  const std::variant<double, std::string> read =
      sheets::NumberColumn(sheet, 0, unit, has_thousands).read(text);
  if (const double* number = std::get_if<double>(&read)) return *number;
  print_error(option + ": " + std::get<std::string>(read));
  return std::nullopt;
}

int put_entity(Cluster& cluster, const TableKind& kind, const picojson::value* before,
               const picojson::object& fields) {
  Question question{
      .method = "POST", .path = kind.path(), .body = picojson::value(fields).serialize(), .headers = {}};
  if (before != nullptr) {
    question.method = "PUT";
    question.path += "/" + text_of(*before, "id");
    question.headers.push_back("If-Match: \"" + text_of(*before, "mod_revision") + "\"");
  }
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200 && reply.status != 201) return explain(reply);
  const picojson::value entity = json_of(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line(titled(kind, entity) +
               (before != nullptr ? " is changed" : " is created, with the id " + text_of(entity, "id")));
  }
  return kOk;
}

void add_shared_table_verbs(CLI::App* group, const TableKind& kind, const Connection& connection,
                            std::function<int()>& run) {
  auto given = std::make_shared<TableFileGiven>();
  const auto does = [&](CLI::App* verb, int (*act)(Cluster&, const TableKind&, const TableFileGiven&)) {
    let_do(verb, connection, run,
           [given, kind, act](Cluster& cluster) { return act(cluster, kind, *given); });
  };
  CLI::App* verb = group->add_subcommand("remove", "Removes a " + kind.noun + ".");
  verb->add_option("ID", given->entity, "its name or id")->required();
  verb->add_flag("--dry-run", given->dry_run, "says what would be removed");
  does(verb, remove_entity);
  verb = group->add_subcommand("import", "Creates and changes " + kind.plural +
                                             " from a file, by their names: all or none. Others stay. "
                                             "`" +
                                             kind.noun + " export -` shows the columns.");
  verb->add_option("FILE", given->file, "CSV or JSON; - for standard input")->required();
  verb->add_flag("--dry-run", given->dry_run, "says what would change");
  does(verb, import_table);
  verb = group->add_subcommand("export", "Writes all " + kind.plural + " to a file.");
  verb->add_option("FILE", given->file, "ending in .csv or .json; - for standard output")->required();
  verb->add_option("--format", given->format, "csv or json, whatever the ending")
      ->check(CLI::IsMember({"csv", "json"}));
  does(verb, export_table);
}

}  // namespace patronus::ctl
