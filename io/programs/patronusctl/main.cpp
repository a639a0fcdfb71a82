// patronusctl: the operator's command line.
#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/json/json.h"
#include "io/base/process_state.h"
#include "io/base/version.h"
#include "io/programs/patronusctl/aliases.h"
#include "io/programs/patronusctl/backups/backup_local.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/arguments.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/completion.h"
#include "io/programs/patronusctl/machine/surroundings.h"
#include "io/programs/patronusctl/usage.h"

namespace patronus::ctl {
namespace {

void add_connection_options(CLI::App& app, Connection& connection) {
  app.add_option(
         "--endpoint", connection.endpoints,
         "address of a node or load balancer (https://host:port); if repeated, the endpoints are tried in "
         "order [a running patronusd --dev, else the address used at login, else https://127.0.0.1:8443]")
      ->expected(1)
      ->delimiter(',')
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->envname("PATRONUS_ENDPOINTS");
  app.add_option("--ca", connection.ca,
                 "CA file used to verify node certificates [the file used at login, else the system CAs]")
      ->envname("PATRONUS_CA");
  app.add_option("--crl", connection.crl,
                 "certificate revocation list; nodes with a revoked certificate are rejected [ca.crl next to "
                 "--ca, if present]")
      ->envname("PATRONUS_CRL");
  app.add_option("--token", connection.token,
                 "authenticate with this token instead of your login: an API token from patronusctl token "
                 "add, or an access token")
      ->envname("PATRONUS_TOKEN");
  app.add_option("--timeout", connection.timeout, "request timeout, such as 10, 10s or 500ms")
      ->capture_default_str();
  app.add_flag("--yes", connection.yes, "don't ask for confirmation");
}

// The connection options as the user typed them, for commands in messages. Without the token, since it is
// secret.
std::string typed_flags(const std::vector<std::string>& arguments) {
  std::string flags;
  for (size_t i = 0; i < arguments.size(); ++i) {
    for (const std::string name : {"--endpoint", "--ca"}) {
      if (arguments[i] == name && i + 1 < arguments.size())
        flags += name + " " + shell_quoted(arguments[i + 1]) + " ";
      if (arguments[i].starts_with(name + "=")) flags += shell_quoted(arguments[i]) + " ";
    }
  }
  return flags;
}

// The parser's messages repeat arguments, and the address of a database may contain a password.
std::string without_passwords(std::string message, const std::vector<std::string>& arguments) {
  for (const std::string& argument : arguments) {
    const bool has_login = argument.find('@', argument.find("://")) != std::string::npos;
    if (!has_login && argument.find("password=") == std::string::npos) continue;
    for (size_t at = message.find(argument); at != std::string::npos; at = message.find(argument))
      message.replace(at, argument.size(), "URL");
  }
  return message;
}

// Makes sure that all output was written; a full disk, for example, is an error.
int finish_output(int code) {
  std::cout.flush();
  if (std::cout.good() && std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  print_error("failed to write output: " + std::string(std::strerror(errno)));
  return code == kOk ? kError : code;
}

int print_version(const std::string_view& version, Printer printer) {
  std::string json;
  json::Writer(json).begin_object().field("version", version).finish();
  printer.result(json, "patronusctl " + std::string(version));
  return kOk;
}

void add_commands(const Verb& top) {
  add_cluster_commands(top);
  add_doctor_command(top);
  add_notify_commands(top);
  add_upgrade_commands(top);
  add_recover_command(top);
  add_fork_command(top);
  add_setup_commands(top);
  add_invitation_commands(top);
  add_balancer_commands(top);
  add_balancer_admin_commands(top);
  add_balancer_certificate_commands(top);
  add_app_commands(top);
  add_state_commands(top);
  add_state_file_commands(top);
  add_namespace_commands(top);
  add_redis_commands(top);
  add_etcd_commands(top);
  add_lock_commands(top);
  add_snapshot_commands(top);
  add_session_commands(top);
  add_user_commands(top);
  add_recover_user_command(top);
  add_sso_commands(top);
  add_group_commands(top);
  add_token_commands(top);
  add_personal_token_commands(top);
  add_key_commands(top);
  add_first_admin_command(top);
  add_sdwan_commands(top);
  add_audit_commands(top);
  add_event_commands(top);
  add_api_command(top);
  add_backup_commands(top);
  add_export_commands(top);
  add_render_command(top);
  add_render_cluster_commands(top);
  add_tls_commands(top);
  add_kubernetes_commands(top);
  add_config_commands(top);
  add_cluster_config_commands(top);
  add_bench_commands(top);
  add_completion_command(top);
  static const std::string_view kVersion = kProgramVersion;
  top.add("version", "Print the version of patronusctl.", {print_version, kVersion});
}

int run(int argc, char** argv) {
  std::vector<std::string> arguments(argv + 1, argv + argc);
  // "help node drain" is "node drain --help".
  if (!arguments.empty() && arguments.front() == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  // For the test of the documentation: says whether the rest is a valid command, and runs nothing.
  const bool only_parses = !arguments.empty() && arguments.front() == "__parse";
  if (only_parses) arguments.erase(arguments.begin());
  CLI::App app(
      "patronusctl: manage a Patronus cluster.\n"
      "Exit codes: 0 ok, 1 error, 2 usage, 3 degraded, 4 no quorum,\n5 not allowed, 6 conflict.",
      "patronusctl");
  const CLI::Option* in_full = app.add_flag_callback(
      "--help-all", [] { throw CLI::CallForHelp(); }, "Describe all options and commands, then exit");
  app.set_version_flag("--version", std::string("patronusctl ") + kProgramVersion);
  app.require_subcommand(1);
  app.fallthrough();
  std::string output = "table";
  app.add_option("-o,--output", output, "output format: table or json")->capture_default_str();
  app.add_flag_callback("--json", [&output] { output = "json"; }, "same as --output json");
  CommandLine line;
  Connection& connection = line.connection;
  add_connection_options(app, connection);
  add_commands(Verb(app, line));
  if (!arguments.empty() && arguments.front() == kCompleteWord) {
    print_candidates(app, {arguments.begin() + 1, arguments.end()});
    return finish_output(kOk);
  }
  add_value_rules(app);
  add_aliases(app);
  connection.program = shell_quoted(argv[0]);
  connection.flags = typed_flags(arguments);
  try {
    app.parse(for_parser(arguments));
  } catch (const CLI::ParseError& error) {
    remove_aliases(app);
    fit_help(app);
    if (error.get_name() == "CallForHelp" && app.get_subcommands().empty() && in_full->empty()) {
      print_bytes(overview(app));
      return finish_output(kOk);
    }
    if (error.get_exit_code() == 0) return finish_output(app.exit(error));
    print_error(without_passwords(usage_fault(app, error), arguments));
    return kUsage;
  }
  if (output != "table" && output != "json") {
    print_error("invalid --output '" + output + "': expected table or json");
    return kUsage;
  }
  if (only_parses) return kOk;
  connection.printer = Printer(output == "json");
  try {
    return finish_output(line.run ? line.run() : kUsage);
  } catch (const Stop& stop) {
    if (!stop.message.empty()) print_error(stop.message);
    return finish_output(stop.code);
  }
}

}  // namespace
}  // namespace patronus::ctl

int main(int argc, char** argv) {
  patronus::reset_process_state("patronusctl");
  return patronus::ctl::run(argc, argv);
}
