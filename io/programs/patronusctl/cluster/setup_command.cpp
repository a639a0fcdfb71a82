// patronusctl setup: makes this machine the first node of a cluster, or lets it join one with a token.
// patronusctl node invite creates such a token.
#include "io/programs/patronusctl/client/commands.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <system_error>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/values/address.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/cluster/join.h"
#include "io/programs/patronusctl/cluster/renew.h"
#include "io/programs/uv/own_addresses.h"
#include "io/protocols/auth/join_token.h"
#include "io/protocols/auth/remote.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {
namespace {

constexpr const char* kAboutSetup =
    "Makes this machine a node: the first of a new cluster, or with --join one more of a cluster.\n"
    "Writes certificates and configuration; then systemctl enable --now patronusd starts the node.\n\n"
    "  patronusctl setup                   on the first machine\n"
    "  patronusctl node invite             there, once the node runs: prints a token\n"
    "  patronusctl setup --join TOKEN      on the next machine";

struct SetupGiven {
  std::string token;
  NodeSpot spot;
  std::vector<std::string> names;
  NodePlace place;
  std::string authority;
  std::string program;  // run this program after the setup; empty for none
};

// The address where other machines most likely reach this one. An IP address is better than a name, which
// often only this machine knows.
std::string likely_host() {
  const std::vector<std::string> own = uv::own_addresses();
  const auto v4 = std::find_if(own.begin(), own.end(),
                               [](const std::string& one) { return one.find(':') == std::string::npos; });
  return v4 != own.end() ? *v4 : own.empty() ? uv::host_name() : own.front();
}

// Asks at the terminal. Returns `otherwise` for an empty line, or if nobody can be asked.
std::string ask(const std::string& question, const std::string& otherwise, bool may_ask) {
  if (!may_ask) return otherwise;
  std::cout << question << (otherwise.empty() ? "" : " [" + otherwise + "]") << ": " << std::flush;
  std::string line;
  std::getline(std::cin, line);
  return line.empty() ? otherwise : line;
}

void ask_for_rest(SetupGiven& given, bool may_ask) {
  const bool knows_nothing = given.token.empty() && given.spot.id.empty() && given.spot.host.empty();
  if (knows_nothing)
    given.token = ask("Join token of a cluster, from patronusctl node invite; nothing begins a new cluster",
                      "", may_ask);
  if (given.spot.id.empty()) given.spot.id = ask("Name of this node", uv::host_name(), may_ask);
  if (given.spot.host.empty())
    given.spot.host =
        ask("Name or address under which other machines reach this one", likely_host(), may_ask);
  // Joining nodes get this from the cluster.
  if (given.token.empty() && given.spot.proxies.empty())
    given.spot.proxies = ask("Addresses of load balancers in front, with commas; nothing: none", "", may_ask);
}

// The error in the options; empty if they are valid.
std::string check(const SetupGiven& given) {
  if (!is_node_id(given.spot.id) || given.spot.id == "." || given.spot.id == "..") {
    return "--node '" + given.spot.id + "' is not a node id; use 1 to " +
           std::to_string(limits::kNodeIdBytesMax) + " letters, digits, '.', '-' or '_'";
  }
  if (!tls::is_alternative_name(given.spot.host) || given.spot.host.starts_with("*"))
    return "--host '" + given.spot.host + "' is neither a host name nor an IP address";
  for (const std::string& name : given.names) {
    if (!tls::is_alternative_name(name))
      return "--name '" + name + "' is neither a host name nor an IP address";
  }
  const auto proxies = auth::TrustedProxies::parse(given.spot.proxies);
  if (const auto* why = std::get_if<std::string>(&proxies))
    return "--proxy '" + given.spot.proxies + "' " + *why;
  if (is_there(given.place.config_file())) {
    return "this machine is set up already; '" + given.place.config_file() +
           "' has its settings, and without that file it can be set up again";
  }
  return "";
}

// Additional names in the certificate, for programs on this machine.
std::vector<std::string> all_names(const SetupGiven& given) {
  std::vector<std::string> names = given.names;
  for (const std::string& name : {std::string("localhost"), std::string("127.0.0.1"), uv::host_name()}) {
    if (tls::is_alternative_name(name) && std::find(names.begin(), names.end(), name) == names.end())
      names.push_back(name);
  }
  return names;
}

std::string content(const std::string& path, std::string& error) {
  ReadFile file = read_small_file(path);
  if (error.empty()) error = file.error;
  while (file.content.ends_with('\n') && path.ends_with(kSecretFile)) file.content.pop_back();
  return std::move(file.content);
}

// Creates the authority if necessary. The root signs the first node's certificate, since its key is available
// here.
std::variant<NodeFiles, std::string> found_cluster(const SetupGiven& given) {
  if (!is_there(below(given.authority, kKeyFile))) {
    InitOptions options;
    options.directory = given.authority;
    options.lifetime.days = kAuthorityDays;
    const auto made = make_authority_directory(options);
    if (const auto* fault = std::get_if<AuthorityFault>(&made)) return fault->text;
  }
  const auto opened = open_authority(given.authority);
  if (const auto* why = std::get_if<std::string>(&opened)) return *why;
  std::string error;
  NodeFiles files;
  files.authorities = content(below(given.authority, kCertificateFile), error);
  files.revocations = content(below(given.authority, kListFile), error);
  files.node_authority = content(below(given.authority, kNodeAuthorityFile), error);
  files.cluster_secret = content(below(given.authority, kSecretFile), error);
  if (!error.empty()) return error;
  tls::Request request;
  request.common_name = given.spot.id;
  request.node = given.spot.id;
  request.names = all_names(given);
  request.names.insert(request.names.begin(), given.spot.host);
  const auto validity = validity_of({kLeafDays, "", ""}, now(), error);
  if (!validity) return error;
  request.validity = *validity;
  auto issued = tls::issue(std::get<tls::Authority>(opened), request);
  if (const auto* why = std::get_if<std::string>(&issued)) return "OpenSSL made no certificate: " + *why;
  files.certificate = std::move(std::get<tls::KeyAndCertificate>(issued).certificate);
  files.key = std::move(std::get<tls::KeyAndCertificate>(issued).key);
  return files;
}

int set_up_first(const SetupGiven& given, Format format) {
  const auto founded = found_cluster(given);
  if (const auto* why = std::get_if<std::string>(&founded)) return fail(*why);
  const auto& files = std::get<NodeFiles>(founded);
  if (const auto failed = make_first_data_directory(given.place)) return fail(*failed);
  if (const auto failed =
          write_node(given.place, files, configuration_of(given.place, given.spot, files, {})))
    return fail(*failed);
  report({{given.place.config_file(), "settings of node " + given.spot.id + ", the first of a new cluster"},
          {given.authority,
           "the cluster's authority: move it to a safe place off this machine; it renews and revokes "
           "certificates"}},
         format);
  // A container continues without the operator.
  if (format == Format::kTable && given.program.empty()) {
    print_line(
        "\nNext:\n  systemctl enable --now patronusd\n  patronusctl init-admin --email you@example.org\n"
        "  patronusctl node invite             prints the command for the next machine");
  }
  return kOk;
}

// Creates the joining node's key and request, and stores them before the token is used. The token then works
// only for this request. So a lost response, or one that can't be stored, can be requested again.
std::variant<tls::KeyAndRequest, std::string> own_request(const NodePlace& place) {
  const std::string key = place.tls("joining.key");
  const std::string request = place.tls("joining.csr");
  if (is_there(key) && is_there(request)) {
    std::string error;
    tls::KeyAndRequest kept{content(key, error), content(request, error)};
    if (!error.empty()) return error;
    return kept;
  }
  auto made = tls::make_signing_request();
  if (auto* why = std::get_if<std::string>(&made)) return "OpenSSL made no key: " + *why;
  const auto& fresh = std::get<tls::KeyAndRequest>(made);
  if (auto failed = make_tls_directory(place)) return std::move(*failed);
  if (auto failed = write_file(key, fresh.key, kPrivate, IfThere::kReplace)) return std::move(*failed);
  if (auto failed = write_file(request, fresh.request, kPrivate, IfThere::kReplace))
    return std::move(*failed);
  return made;
}

int set_up_joining(SetupGiven& given, Duration timeout, Format format) {
  const auto token = auth::parse_join_token(given.token);
  if (const auto* why = std::get_if<std::string>(&token))
    return fail("what was given with --join " + *why, kUsage);
  if (const auto failed = clear_joining_data_directory(given.place)) return fail(*failed);
  const auto own = own_request(given.place);
  if (const auto* why = std::get_if<std::string>(&own)) return fail(*why);
  auto outcome = join_cluster(std::get<auth::JoinToken>(token), given.spot, all_names(given),
                              std::get<tls::KeyAndRequest>(own), timeout);
  if (const auto* fault = std::get_if<JoinFault>(&outcome)) return fail(fault->text, fault->code);
  const auto& joined = std::get<Joined>(outcome);
  if (given.spot.proxies.empty()) given.spot.proxies = joined.proxies;
  const std::string text = configuration_of(given.place, given.spot, joined.files, joined.peers);
  if (const auto failed = write_node(given.place, joined.files, text)) return fail(*failed);
  for (const char* name : {"joining.key", "joining.csr"}) ::unlink(given.place.tls(name).c_str());
  report({{given.place.config_file(), "settings of node " + given.spot.id + ", which joins " +
                                          std::to_string(joined.peers.size()) + " others"}},
         format);
  if (format == Format::kTable && given.program.empty())
    print_line("\nNext:\n  systemctl enable --now patronusd");
  return kOk;
}

// In a container: replaces this process with the node. The setup runs only at the first start.
int become_node(const SetupGiven& given) {
  flush_output();
  const std::string config = given.place.config_file();
  execlp(given.program.c_str(), given.program.c_str(), "--config", config.c_str(), nullptr);
  return fail("'" + given.program + "' can't be started: " + std::generic_category().message(errno));
}

int set_up(const Connection& connection, const SetupGiven& typed) {
  SetupGiven given = typed;
  if (!given.program.empty() && is_there(given.place.config_file())) return become_node(given);
  ask_for_rest(given, connection.format == Format::kTable && !connection.yes && isatty(STDIN_FILENO) == 1);
  if (const std::string error = check(given); !error.empty()) return fail(error, kUsage);
  const Duration timeout = parse_duration(connection.timeout).value_or(limits::kRequestTimeoutDefault);
  const int code = given.token.empty() ? set_up_first(given, connection.format)
                                       : set_up_joining(given, timeout, connection.format);
  return code == kOk && !given.program.empty() ? become_node(given) : code;
}

int invite(Cluster& cluster) {
  const auto made = call(cluster, to(contract::kCreateJoinToken));
  return tell(cluster, made,
              "On the new machine, until " + shown(made->expires_at) +
                  " and once:\n\n  patronusctl setup --join " + shell_quoted(made->token));
}

std::string default_authority() {
  const char* home = std::getenv("HOME");
  return (home == nullptr || *home == '\0' ? std::string("/root") : std::string(home)) +
         "/patronus-authority";
}

}  // namespace

void add_setup_commands(const Verb& top) {
  auto& given = top.keep<SetupGiven>();
  given.authority = default_authority();
  top.add(
      "setup", kAboutSetup, {set_up, given},
      {{"--join", given.token, "the token that patronusctl node invite printed"},
       {"--node", given.spot.id, "the node's name in the cluster [the host's name]"},
       {"--host", given.spot.host,
        "name or address under which other machines reach this one [its IP address]"},
       Option("--name", given.names, "another name or address that clients use; may be repeated").repeated(),
       {"--proxy", given.spot.proxies,
        "addresses of load balancers in front, with commas between them: nodes believe what these say of "
        "a client's address; machines that join take them over"},
       Option("--port", given.spot.api_port, "of HTTPS").with_default(),
       Option("--peer-port", given.spot.peer_port, "for the other nodes").with_default(),
       Option("--config-dir", given.place.configuration, "for settings and certificates").with_default(),
       Option("--data", given.place.data, "for the node's data").with_default(),
       {"--then-run", given.program,
        "become this program once the machine is set up, at once if it was before: patronusd, in a "
        "container"},
       Option("--authority", given.authority,
              "of a new cluster: where its authority is, or is made if it is not there")
           .with_default()});

  auto& renewed = top.keep<RenewOptions>();
  renewed.config_file = NodePlace().config_file();
  top.group("node").add("renew",
                        "Gets this machine's node another certificate from its "
                        "cluster, if the present one ends within 120 days. A "
                        "timer of the package does it. With --endpoint it asks "
                        "another node, if this one's certificate has expired.",
                        {renew_node, renewed},
                        {Option("--config", renewed.config_file, "the node's settings").with_default(),
                         {"--now", renewed.always, "however long the present one lasts"}});

  top.group("node").add("invite", "Makes a token with which one new machine can join, within an hour.",
                        invite);
}

}  // namespace patronus::ctl
