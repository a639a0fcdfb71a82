#include "io/programs/dev/dev_node.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/entry.h"
#include "io/base/child.h"
#include "io/base/exit_codes.h"
#include "io/base/values/address.h"
#include "io/contract/accounts/sessions.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"
#include "io/contract/applications/access_points.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/codec.h"
#include "io/contract/problem.h"
#include "io/contract/settings/config.h"
#include "io/programs/dev/directory.h"
#include "io/programs/dev/loopback.h"
#include "io/programs/dev/registry.h"
#include "io/programs/uv/node_settings.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/setup_token.h"
#include "io/storage/archive/target.h"

namespace patronus::dev {
namespace {

// Settings whose names begin like this would connect the node to other machines or other data.
constexpr std::string_view kRefusedSettings[] = {"ADVERTISE_", "AUTO_JOIN", "CLUSTER_SECRET",
                                                 "FOUNDING_",  "NODE_ADDR", "NODE_CA",
                                                 "PEER",       "RESTORE",   "TLS_"};
struct DefaultPort {
  const char* setting;
  uint16_t first;
};
// The port for peers isn't the usual one, which `make run` may need.
constexpr DefaultPort kDefaultPorts[] = {
    {"LISTEN_PLAIN", 8080}, {"REDIS_ADDR", 6379}, {"ETCD_ADDR", 2379}, {"PEER_ADDR", 17443}};

// This variable holds the parent's process id, so that a node that merely inherits or copies the environment
// ignores it.
constexpr const char* kNoPasswordParent = "_PATRONUS_NO_PASSWORD_PARENT";

int report(const std::string& text, int exit_code = kExitError) {
  std::cerr << "patronusd: " << text << '\n';
  return exit_code;
}

std::string flag_of(std::string_view name) { return Setting{name}.flag(); }

std::optional<std::string> refused_flag(const Flags& flags) {
  for (const auto& [name, value] : flags) {
    if (std::any_of(std::begin(kRefusedSettings), std::end(kRefusedSettings),
                    [&name](std::string_view refused) { return name.starts_with(refused); }))
      return flag_of(name);
  }
  return std::nullopt;
}

// The environment may describe a node in production, with its data. The child gets nothing of that.
void replace_environment(const Directory& directory, bool no_password) {
  // NOLINTBEGIN(concurrency-mt-unsafe): the process has one thread
  for (const Setting& setting : settings()) {
    for (const std::string& variable : {setting.variable(), setting.variable() + "_FILE"}) {
      if (std::getenv(variable.c_str()) == nullptr) continue;
      report(variable + " is ignored: --dev reads settings from flags only");
      ::unsetenv(variable.c_str());
    }
  }
  ::setenv("PATRONUS_CLUSTER_SECRET_FILE", directory.secret_file().c_str(), 1);
  ::setenv(kNoPasswordParent, no_password ? std::to_string(::getpid()).c_str() : "", 1);
  // NOLINTEND(concurrency-mt-unsafe)
}

Result<> add_defaults(Flags& flags, const Directory& directory, PortClaims& ports) {
  flags["DATA_DIR"] = directory.path() + "/raft";
  flags.insert({{"DB_PATH", directory.path() + "/dashboard.db"},
                {"NODE_ID", "dev"},
                {"AUTO_JOIN", "off"},
                {"ALLOW_UNSAFE_STORAGE", "on"},
                {"BACKUP_TARGETS", "off"},
                {"DRAIN_GRACE", "0"},
                {"PROBE_INTERVAL", "0"},  // probes need a socket on all addresses
                {"LOG_LEVEL", "error"}});
  for (const auto& [setting, first] : kDefaultPorts) {
    if (flags.contains(setting)) continue;
    const std::optional<Address> address = ports.claim(first);
    if (!address)
      return Error::failed("port " + std::to_string(first) +
                           " and the following ports on 127.0.0.1 are all in use");
    flags[setting] = address->text();
  }
  return {};
}

// Blocks the signals that this process waits for, so that none ends it before it has cleaned up.
class Signals {
 public:
  Signals() {
    sigemptyset(&waited_for_);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGCHLD}) sigaddset(&waited_for_, number);
    ::pthread_sigmask(SIG_BLOCK, &waited_for_, nullptr);
  }

  // Waits for one of the signals, at most for `time` unless that is null. True if the process must stop.
  [[nodiscard]] bool wait(const timespec* time) const {
    const int number = ::sigtimedwait(&waited_for_, nullptr, time);
    return number > 0 && number != SIGCHLD;
  }

 private:
  sigset_t waited_for_{};
};

constexpr const char* kAdminEmail = "admin@example.org";
constexpr const char* kTokenUser = "dev";  // the token's name, which is the user name for Redis

// The credentials that the node accepts. With the data of an earlier start, the user may have changed or
// revoked them.
struct Credentials {
  std::string password;  // empty if it was changed
  std::string token;     // empty if it was revoked, and the password to create another one was changed too
};

constexpr size_t kPasswordBytes = 12;

std::string failure(const std::string& what, const curl::Reply& response) {
  return "can't " + what + ": " +
         (response.status == 0 ? "the node is not responding"
                               : contract::from_json<contract::Problem>(response.body).detail);
}

// Also succeeds if the node already has users.
Result<> create_first_user(const Address& node, auth::Crypto& crypto, const std::string& password) {
  const curl::Reply status = send_request(node, contract::kGetStatus.path);
  const std::optional<ClusterId> cluster =
      backup::parse_cluster_id(contract::from_json<contract::ClusterStatus>(status.body).cluster_id);
  if (!cluster) return Error::failed(failure("read the cluster ID", status));
  std::string id;
  Writer out(id);
  encode(out, *cluster);
  const contract::FirstAdmin admin{
      .email = std::string(kAdminEmail), .name = "Administrator", .password = password};
  const curl::Reply created =
      send_request(node, contract::kInitAdmin.path, "Setup " + auth::setup_token(id, crypto), to_json(admin));
  if (created.status == 201 || created.status == 409) return {};
  return Error::failed(failure("create the administrator", created));
}

// The node must be ready. Creates what is missing, and keeps `stored_token` if it is valid. The password is
// derived from the cluster secret, so it is the same at each start. The error is one line.
Result<Credentials> set_up_administrator(const Address& node, const std::string& cluster_secret,
                                         const std::string& stored_token) {
  auth::OpensslCrypto crypto(cluster_secret);
  const std::string password =
      format_cluster_secret(crypto.mac("development password", "").substr(0, kPasswordBytes));
  TRY(create_first_user(node, crypto, password));

  Credentials credentials;
  if (!stored_token.empty() &&
      send_request(node, contract::kListTokens.path, "Bearer " + stored_token).status == 200)
    credentials.token = stored_token;

  const contract::Credentials login{.email = std::string(kAdminEmail), .password = password};
  const curl::Reply session = send_request(node, contract::kLogIn.path, "", to_json(login));
  if (session.status == 401) return credentials;
  if (session.status != 200) return Error::failed(failure("log in", session));
  credentials.password = password;
  const std::string bearer = "Bearer " + contract::from_json<contract::Tokens>(session.body).access_token;

  if (credentials.token.empty()) {
    const contract::NewToken request{.name = std::string(kTokenUser), .role = "admin"};
    const curl::Reply created = send_request(node, contract::kCreateToken.path, bearer, to_json(request));
    // 403: the user is no longer an administrator.
    if (created.status != 201 && created.status != 403)
      return Error::failed(failure("create a token", created));
    if (created.status == 201)
      credentials.token = contract::from_json<contract::CreatedToken>(created.body).token;
  }
  // If this fails, the session expires by itself.
  (void)send_request(node, contract::kLogOut.path, bearer, "");
  return credentials;
}

// Deletes the token that an earlier start with --no-password may have left. It grants no access, but would
// appear in the list of tokens.
void revoke_no_password_token(const Address& node, const std::string& token) {
  (void)send_request(node,
                     std::string(contract::kListTokens.path) + "/" + std::string(contract::kNoPasswordToken),
                     "Bearer " + token, std::nullopt, "DELETE");
}

void print_welcome(const Config& config, const Directory& directory, const Credentials& credentials,
                   bool is_registered) {
  const std::string endpoint = "http://" + config.listen_plain->text();
  const std::string token = credentials.token.empty() ? "TOKEN" : credentials.token;
  std::string text =
      "Patronus is running in development mode (one node, no TLS, local access only). Do not use it in "
      "production.\n\n";
  text += "  dashboard    " + endpoint + "\n";
  text += std::string("  user         ") + kAdminEmail + "\n";
  text += "  password     " + (credentials.password.empty() ? "(changed)" : credentials.password) + "\n";
  text += "  token        " + (credentials.token.empty() ? "(revoked)" : token) + "\n";
  const std::string login = config.needs_no_password ? "" : kTokenUser + (":" + token);
  if (config.listen_redis)
    text +=
        "  Redis        redis://" + (login.empty() ? "" : login + "@") + config.listen_redis->text() + "\n";
  if (config.listen_etcd)
    text += "  etcd         etcdctl --endpoints " + config.listen_etcd->text() +
            (login.empty() ? "" : " --user " + login) + "\n";
  text += "  data         " + directory.path() +
          (directory.is_temporary() ? ", deleted on exit; use --data-dir DIR to keep it" : "") + "\n\n";
  if (config.needs_no_password)
    text += "Any user or program on this machine can access the Redis databases and etcd keys.\n";
  text += "Try it: patronusctl " +
          (is_registered ? "" : "--endpoint " + endpoint + " --token " + token + " ") +
          "state put demo greeting hello\nPress Ctrl-C to stop the node.\n";
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

// The node has ended without being asked by this process. Ctrl-C reaches both processes, in any order.
int exit_code_of_node(int code) {
  constexpr int kBySignal = 128;
  if (code <= kBySignal) return code;
  if (code == kBySignal + SIGINT) return 0;
  return report("the node was terminated by signal " + std::to_string(code - kBySignal));
}

int supervise(Child& node, const Signals& signals, const Config& config, const Directory& directory) {
  constexpr timespec kBetweenChecks{.tv_sec = 0, .tv_nsec = 20'000'000};
  const Address& address = *config.listen_plain;
  while (send_request(address, "/health/ready").status != 200) {
    if (signals.wait(&kBetweenChecks)) return 0;
    if (const std::optional<int> code = node.poll()) return exit_code_of_node(*code);
  }
  const auto set_up = set_up_administrator(address, config.cluster_secrets.back(), directory.stored_token());
  if (!set_up.ok()) return signals.wait(&kBetweenChecks) ? 0 : report(set_up.message());
  const auto& credentials = *set_up;
  if (const auto failed = directory.store_token(credentials.token).failure()) return report(failed->message);
  if (!config.needs_no_password) revoke_no_password_token(address, credentials.token);
  const auto registration = Registration::add(address.port, "http://" + address.text(), credentials.token);
  if (!registration.ok())
    report("this node won't be discovered automatically by patronusctl: " + registration.message());
  print_welcome(config, directory, credentials, registration.ok());
  while (true) {
    if (const std::optional<int> code = node.poll()) return exit_code_of_node(*code);
    if (signals.wait(nullptr)) return 0;
  }
}

}  // namespace

bool needs_no_password(const Config& config) {
  const char* parent = std::getenv(kNoPasswordParent);  // NOLINT(concurrency-mt-unsafe): nothing sets it here
  // Without a certificate, a node listens only on loopback addresses.
  return parent != nullptr && parent == std::to_string(::getppid()) && !config.https_tls &&
         !config.peer_tls && config.peers.empty() && !config.peers_name;
}

int run_dev_node(Flags flags, bool no_password) {
  if (const std::optional<std::string> flag = refused_flag(flags)) {
    return report(*flag +
                      " can't be used with --dev, which runs a single local node; to set up a cluster, use "
                      "patronusctl setup",
                  kExitUsage);
  }
  const Signals signals;
  const auto data_dir = flags.find("DATA_DIR");
  const auto opened =
      Directory::open(data_dir == flags.end() ? std::nullopt : std::optional(data_dir->second));
  if (!opened.ok()) return report(opened.message());
  const auto& directory = *opened;
  replace_environment(directory, no_password);
  PortClaims ports;
  if (const auto failed = add_defaults(flags, directory, ports).failure()) return report(failed->message);

  uv::NodeSettings read = uv::read_node_settings({flags, environ, ""});
  read.config.needs_no_password = no_password;
  for (const std::string& error : read.errors) report(error);
  if (!read.errors.empty()) return kExitUsage;
  // The administrator's password must not go to another program that listens there.
  if (!is_free(*read.config.listen_plain))
    return report("can't listen on " + read.config.listen_plain->text() +
                  "; choose a free port, or omit --listen-plain");

  std::error_code error;
  ChildCommand command{std::filesystem::read_symlink("/proc/self/exe", error).string()};
  if (error) return report("can't locate the patronusd executable in /proc: " + error.message());
  for (const auto& [name, value] : flags) command.insert(command.end(), {flag_of(name), value});
  auto started = Child::start(command, {.output_bytes_max = 0});
  if (!started.ok()) return report(started.message());
  // The child's destructor stops the node, before the directory is deleted.
  return supervise(*started, signals, read.config, directory);
}

}  // namespace patronus::dev
