#include "io/programs/patronusctl/installer/balancer/haproxy.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <chrono>
#include <sstream>
#include <string_view>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/installed.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/programs/patronusctl/installer/balancer/balancer_ports.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/openssl.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {
namespace {

constexpr std::chrono::seconds kStateTimeout{2};
constexpr std::chrono::seconds kReloadTimeout{5};

constexpr std::string_view kMasterSocket = "/run/haproxy-master.sock";
constexpr size_t kStreamListBytesMax = size_t{64} << 20;

constexpr const char* kUnitDirectory = "/etc/systemd/system/haproxy.service.d";
constexpr const char* kUnitFile = "/etc/systemd/system/haproxy.service.d/patronus.conf";
// Debian's service gives up after five failed starts within ten seconds, for example if the address that
// HAProxy listens on comes late when the machine boots.
constexpr const char* kUnitText = "[Unit]\nStartLimitIntervalSec=0\n\n[Service]\nRestartSec=1\n";
// A restart of HAProxy alone must be quick, since it refuses clients meanwhile.
constexpr const char* kUnitSoftStop =
    "# When the machine shuts down, requests get two seconds to finish.\n"
    "ExecStop=-/bin/sh -c '[ \"$$(systemctl is-system-running)\" = stopping ] && kill -USR1 ${MAINPID} && "
    "timeout 2 tail --pid=${MAINPID} -s 0.1 -f /dev/null || true'\n";

// haproxy -c with the variables that the service has.
std::vector<std::string> check_command() {
  const std::string program = find_program("haproxy");
  if (program.empty()) throw Stop{kError, "HAProxy is not installed; run apt-get install haproxy"};
  const std::string defaults = text_of(kHaproxyDefaults);
  std::vector<std::string> command{"env", std::string("CONFIG=") + kNodesFile};
  std::istringstream lines(defaults);
  for (std::string line; std::getline(lines, line);) {
    const std::string name(trimmed(line).substr(0, trimmed(line).find('=')));
    const std::optional<std::string> value = variable_in(defaults, name);
    if (value && name.starts_with("FRONT_")) command.push_back(name + "=" + *value);
  }
  command.insert(command.end(),
                 {program, "-c", "-W", "-f", kNodesFile, "-f", shared_file(kPackagedConfiguration)});
  return command;
}

void store(const Content& file) {
  if (file.text.empty())
    ::unlink(file.path.c_str());
  else
    or_stop(write_file(file.path, file.text, file.mode, IfThere::kReplace));
}

std::string without_our_configuration(const std::string& defaults) {
  std::string text;
  std::istringstream lines(defaults);
  for (std::string line; std::getline(lines, line);) {
    const bool is_ours =
        line.starts_with("CONFIG=") || line.starts_with("EXTRAOPTS=") || line.starts_with("FRONT_USER=") ||
        (line.starts_with("FRONT_LUA=") && line.ends_with("/share/patronus/haproxy/login.lua"));
    if (!is_ours) text += line + "\n";
  }
  return text;
}

File connected_to(const Address& address) {
  const AddressList found = resolve_address(address, SOCK_STREAM);
  if (!found) return {};
  File socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), address.text());
  const timeval timeout{kStateTimeout.count(), 0};
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(socket.fd(), SOL_SOCKET, option, &timeout, sizeof(timeout));
  if (::connect(socket.fd(), found->ai_addr, found->ai_addrlen) != 0) socket.close();
  return socket;
}

}  // namespace

std::string text_of(const std::string& path) { return is_there(path) ? or_stop(read_text(path)) : ""; }

Rows write_changed(const std::vector<Content>& all) {
  Rows written;
  for (const Content& file : all) {
    if (read_text(file.path).value_or("") == file.text) continue;
    or_stop(write_file(kHaproxyReloadDue, "", kPublic, IfThere::kReplace));
    store(file);
    written.emplace_back(file.path, file.text.empty() ? "deleted" : file.about);
  }
  return written;
}

Rows write_checked(const std::vector<Content>& all) {
  const bool was_due = is_there(kHaproxyReloadDue);
  std::vector<Content> former;
  for (const Content& file : all) {
    std::string text = read_text(file.path).value_or("");
    if (text != file.text) former.insert(former.begin(), {file.path, std::move(text), file.mode});
  }
  if (former.empty()) return {};
  try {
    Rows written = write_changed(all);
    run_program(check_command(),
                "HAProxy rejected the new configuration, so the previous one remains active: ");
    return written;
  } catch (const Stop&) {
    for (const Content& file : former) store(file);
    if (!was_due) ::unlink(kHaproxyReloadDue);
    throw;
  }
}

std::string with_our_configuration(const std::string& defaults) {
  std::string text = without_our_configuration(defaults);
  if (installation_prefix() != kPackagePrefix && !variable_in(text, "FRONT_LUA"))
    text += "FRONT_LUA=" + shared_file(kPackagedScript) + "\n";
  return text + "CONFIG=" + kNodesFile + "\nEXTRAOPTS=\"-S /run/haproxy-master.sock -f " +
         shared_file(kPackagedConfiguration) + "\"\nFRONT_USER=haproxy\n";
}

// Stop keepalived first, so that another load balancer takes over the virtual IP address before HAProxy
// stops.
void stop_services() {
  if (!has_systemd()) return;
  for (const char* service : {kAgentService, kKeepalivedService}) stop_for_good(service);
  systemctl({"stop", "haproxy"}, "failed to stop HAProxy: ");
}

// The script postrm of the package does the same when it is purged.
void remove_files() {
  or_stop(write_file(kHaproxyDefaults, without_our_configuration(text_of(kHaproxyDefaults)), kPublic,
                     IfThere::kReplace));
  // Delete kNodesFile last: while it exists, an interrupted removal can be repeated.
  for (const char* path : {kOwnDirectory, kOwnPem, kSharedPem, kCertificateList, kAuthoritiesFile,
                           kRevocationsFile, kHaproxyReloadDue, kUnitFile, kNodesFile})
    delete_tree(path);
  for (const char* directory : {kCertificatesDirectory, kUnitDirectory}) ::rmdir(directory);
  if (has_systemd()) systemctl({"daemon-reload"}, "failed to reload the systemd units: ");
}

Rows configure_service(bool is_enrolled, bool listens_on_ipv6) {
  std::string defaults = text_of(kHaproxyDefaults);
  if (listens_on_ipv6 && !variable_in(defaults, "FRONT_BIND")) defaults += "\nFRONT_BIND=:::443\n";
  std::vector<Content> all{
      {kHaproxyDefaults, with_our_configuration(defaults), kPublic, "HAProxy service settings"}};
  if (has_systemd()) {
    or_stop(make_directory(kUnitDirectory, 0755));
    all.push_back({kUnitFile, std::string(kUnitText) + (is_enrolled ? kUnitSoftStop : ""), kPublic,
                   "systemd override that retries HAProxy until it starts"});
  }
  Rows written = write_changed(all);
  if (has_systemd())
    systemctl({"daemon-reload"}, "systemd failed to load '" + std::string(kUnitFile) + "': ");
  return written;
}

Address https_listener(const std::string& defaults) {
  const std::string binds = variable_in(defaults, "FRONT_BIND").value_or(":443");
  const std::string first = binds.substr(0, binds.find(','));
  Address listener{host_of_https(defaults), 443};
  std::from_chars(first.data() + first.rfind(':') + 1, first.data() + first.size(), listener.port);
  std::erase_if(listener.host, [](char c) { return c == '[' || c == ']'; });
  if (listener.host.empty() || listener.host == "0.0.0.0") listener.host = "127.0.0.1";
  if (listener.host == "::") listener.host = "::1";
  return listener;
}

std::optional<HaproxyState> haproxy_state() {
  const HttpReply reply =
      HttpClient("", kStateTimeout).ask("http://127.0.0.1:" + std::to_string(kStatePort) + "/", Question());
  HaproxyState state{std::string(reply.header("x-worker"))};
  const std::string_view count = reply.header("x-ready-nodes");
  std::from_chars(count.data(), count.data() + count.size(), state.ready_nodes);
  constexpr std::array kFrontends{"x-https", "x-redis", "x-etcd"};
  for (size_t i = 0; i < kFrontends.size(); ++i) {
    std::istringstream stats{std::string(reply.header(kFrontends.at(i)))};
    uint64_t open = 0;
    uint64_t per_second = 0;
    if (!(stats >> open >> per_second)) continue;
    state.accepts.at(i) = per_second > 0;
    state.connections = state.connections.value_or(0) + open;
  }
  return state.worker.empty() ? std::nullopt : std::optional(state);
}

bool is_replaced_soon(const HaproxyState& before) {
  return happens_within(kReloadTimeout,
                        [&] { return haproxy_state().value_or(before).worker != before.worker; });
}

std::string streams_of_worker(pid_t worker) {
  const File socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), std::string(kMasterSocket));
  const timeval timeout{kStateTimeout.count(), 0};
  setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
  sockaddr_un master{.sun_family = AF_UNIX, .sun_path = {}};
  kMasterSocket.copy(master.sun_path, sizeof(master.sun_path) - 1);
  const std::string command = "@!" + std::to_string(worker) + " show sess\n";
  if (::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&master), sizeof(master)) != 0 ||
      ::send(socket.fd(), command.data(), command.size(), MSG_NOSIGNAL) < 0)
    return "";
  ::shutdown(socket.fd(), SHUT_WR);
  std::string text;
  std::array<char, 16'384> chunk{};
  while (text.size() < kStreamListBytesMax) {
    const ssize_t count = ::recv(socket.fd(), chunk.data(), chunk.size(), 0);
    if (count <= 0) return count == 0 ? text : "";
    text.append(chunk.data(), static_cast<size_t>(count));
  }
  return "";
}

bool has_recent_requests(const std::string& streams) {
  // The list always has the stream of the command itself.
  if (!streams.contains(" fe=GLOBAL ")) return true;
  std::istringstream lines(streams);
  for (std::string line; std::getline(lines, line);) {
    const auto has = [&](std::string_view field) { return line.contains(field); };
    if (has(" fe=https ") && !has(" be=patronus_ws ") && (has(" age=0s ") || has(" age=1s "))) return true;
  }
  return false;
}

void reload_haproxy() {
  flush_output();
  const std::optional<HaproxyState> before = is_there(kEnrolmentFile) ? haproxy_state() : std::nullopt;
  systemctl({"reload", "haproxy"}, "failed to reload HAProxy: ");
  // systemctl only sends a signal, which HAProxy ignores during another reload.
  if (before && !is_replaced_soon(*before))
    throw Stop{kError,
               "HAProxy is still using its previous configuration; for details, run journalctl -u haproxy"};
  ::unlink(kHaproxyReloadDue);
}

std::optional<tls::ServedInfo> certificate_shown(const Address& listener, const std::string& host) {
  const File socket = connected_to(listener);
  const tls::ContextHandle context(socket.is_open() ? SSL_CTX_new(TLS_client_method()) : nullptr);
  const tls::SslHandle session(context ? SSL_new(context.get()) : nullptr);
  if (!session) return std::nullopt;
  SSL_set_fd(session.get(), socket.fd());
  std::string name = host;
  if (tls::is_dns_name(name))
    SSL_ctrl(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  const X509* certificate =
      SSL_connect(session.get()) == 1 ? SSL_get0_peer_certificate(session.get()) : nullptr;
  if (certificate != nullptr) SSL_shutdown(session.get());
  ERR_clear_error();
  return certificate == nullptr ? std::nullopt : tls::served_info(tls::to_pem(certificate));
}

}  // namespace patronus::ctl::balancer
