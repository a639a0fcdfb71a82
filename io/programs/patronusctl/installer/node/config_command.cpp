// patronusctl config: checks the settings of a node before it is started with them.
#include "io/programs/patronusctl/client/commands.h"

#include <unistd.h>

#include <string>
#include <vector>

#include "io/base/json/writer.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/uv/node_settings.h"

namespace patronus::ctl {
namespace {

void put_lines(json::Writer& out, const char* name, const std::vector<std::string>& lines) {
  out.begin_array(name);
  for (const std::string& line : lines) out.value(line);
  out.end();
}

int validate_settings(const Connection& connection, const std::string& file) {
  uv::SettingSources sources;
  sources.file = file;
  if (file.empty()) sources.environment = environ;
  const uv::NodeSettings read = uv::read_node_settings(sources);
  const bool is_valid = read.errors.empty();
  Rows values = is_valid ? understood_settings(read.config) : Rows();
  std::erase_if(values, [](const auto& one) { return one.second.empty(); });
  if (connection.printer.is_json()) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("valid", is_valid);
    put_lines(out, "errors", read.errors);
    put_lines(out, "warnings", read.warnings);
    out.begin_object("settings");
    for (const auto& [variable, value] : values) out.field(variable, value);
    out.finish();
    print_line(text);
    return is_valid ? kOk : kError;
  }
  for (const std::string& error : read.errors) print_error(error);
  for (const std::string& warning : read.warnings) print_warning(warning);
  print_rows(values);
  if (is_valid) print_line("the settings for node " + read.config.node_id + " are valid");
  return is_valid ? kOk : kError;
}

}  // namespace

void add_config_commands(const Verb& top) {
  auto& file = top.keep<std::string>();
  const Verb config = top.group("config", "Manage cluster settings and validate node settings.");
  config.add("validate",
             "Validate a node's settings as patronusd does at startup, including the certificates and "
             "secrets they refer to. Prints the parsed values without starting the node. Run it as the "
             "node's user, who must be able to read those files. Exit code 1 if the node would not start.",
             {validate_settings, file},
             {Option("FILE", file,
                     "file of PATRONUS_X=value lines, such as /etc/patronus/patronusd.conf [the environment]")
                  .required(false)});
}

}  // namespace patronus::ctl
