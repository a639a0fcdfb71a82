#include "io/programs/patronusctl/certificates/node_files.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "io/base/values/address.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/tls/issue.h"
#include "io/storage/directory/bootstrap_note.h"

namespace patronus::ctl {
namespace {

constexpr const char* kServiceUser = "patronus";

std::string line(const std::string& name, const std::string& value) {
  return "PATRONUS_" + name + "=" + value + "\n";
}

Result<> make_directories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return Error::failed("cannot create directory '" + path + "': " + error.message());
  return {};
}

// The node's user must be able to enter it, whatever the umask is.
Result<> make_open_directories(const std::filesystem::path& path) {
  if (path.empty() || is_there(path)) return {};
  TRY(make_open_directories(path.parent_path()));
  return make_directory(path, 0755);
}

}  // namespace

Result<> give_to_service(const std::string& path) {
  if (geteuid() != 0) return {};
  const passwd* user = getpwnam(kServiceUser);
  if (user == nullptr) return {};
  if (lchown(path.c_str(), user->pw_uid, user->pw_gid) == 0) return {};
  return Error::failed("cannot change the owner of '" + path + "' to " + kServiceUser + ": " +
                       std::generic_category().message(errno));
}

Result<> give_with_parent(const std::string& directory) {
  if (geteuid() != 0) return {};
  const std::string path = std::filesystem::absolute(directory + "/").lexically_normal().parent_path();
  struct stat above{};
  int failed = stat(std::filesystem::path(path).parent_path().c_str(), &above);
  if (failed == 0) failed = lchown(path.c_str(), above.st_uid, above.st_gid);
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(path, error), end; failed == 0 && !error && at != end;
       at.increment(error))
    failed = lchown(at->path().c_str(), above.st_uid, above.st_gid);
  if (failed == 0 && !error) return {};
  return Error::failed("cannot change the owner of '" + path + "' to match its parent directory: " +
                       (error ? error : std::error_code(errno, std::generic_category())).message());
}

std::vector<std::string> with_local_names(std::vector<std::string> names) {
  for (const std::string& name : {std::string("localhost"), std::string("127.0.0.1"), uv::host_name()}) {
    if (tls::is_alternative_name(name) && !std::ranges::contains(names, name)) names.push_back(name);
  }
  return names;
}

std::string configuration_of(const NodePlace& place, const NodeSpot& spot, const NodeFiles& files,
                             const std::vector<std::pair<std::string, std::string>>& peers) {
  std::string all = spot.id + "=" + Address{spot.host, spot.peer_port}.text();
  for (const auto& [id, address] : peers) all += "," + id + "=" + address;
  std::string text =
      "# Written by patronusctl setup. patronusd --help explains these settings and lists all others.\n"
      "# After a change: systemctl reload patronusd. Its log names the settings that need a restart.\n";
  text += line("NODE_ID", spot.id);
  const std::vector<std::string> own = uv::own_addresses();
  const bool has_ipv4 = own.empty() || std::any_of(own.begin(), own.end(), [](const std::string& address) {
                          return address.find(':') == std::string::npos;
                        });
  const std::string any = spot.host.find(':') == std::string::npos && has_ipv4 ? "0.0.0.0:" : "[::]:";
  text += line("NODE_ADDR", any + std::to_string(spot.api_port));
  text += line("ADVERTISE_ADDR", Address{spot.host, spot.api_port}.text());
  text += line("PEER_ADDR", any + std::to_string(spot.peer_port));
  text += "# This node and others to ask at a start. The cluster itself knows all its nodes.\n";
  text += line("PEERS", all);
  text += "# A node without data joins these; it never founds a cluster of its own.\n";
  text += line("FOUNDING_NODES", "0");
  if (!spot.proxies.empty()) {
    text += "# Load balancers in front of the nodes: what they say of a client's address is believed.\n";
    text += line("TRUSTED_PROXIES", spot.proxies);
  }
  text += line("TLS_CERT", place.tls("node.crt")) + line("TLS_KEY", place.tls("node.key"));
  text += line("PEER_CA", place.tls("ca.crt"));
  if (!files.revocations.empty()) text += line("TLS_CRL", place.tls("ca.crl"));
  if (!files.node_authority.empty()) text += line("NODE_CA", place.tls("node-ca.pem"));
  text += line("CLUSTER_SECRET_FILE", place.tls("cluster-secret"));
  text += line("DATA_DIR", place.data_directory()) + line("DB_PATH", place.data + "/dashboard.db");
  return text;
}

Result<> make_tls_directory(const NodePlace& place) {
  TRY(make_open_directories(place.configuration));
  TRY(make_directory(place.configuration + "/tls"));
  return give_to_service(place.configuration + "/tls");
}

Result<> write_node(const NodePlace& place, const NodeFiles& files, const std::string& configuration) {
  TRY(make_tls_directory(place));
  struct File {
    std::string path;
    const std::string& content;
    mode_t mode;
  };
  const std::string secret = files.cluster_secret + "\n";
  const std::vector<File> all{{place.tls("node.key"), files.key, kPrivate},
                              {place.tls("node.crt"), files.certificate, kPublic},
                              {place.tls("ca.crt"), files.authorities, kPublic},
                              {place.tls("ca.crl"), files.revocations, kPublic},
                              {place.tls("node-ca.pem"), files.node_authority, kPrivate},
                              {place.tls("cluster-secret"), secret, kPrivate},
                              {place.config_file(), configuration, kPublic}};
  for (const File& file : all) {
    if (file.content.empty()) continue;
    // Replaces files from an interrupted attempt.
    TRY(write_file(file.path, file.content, file.mode, IfThere::kReplace));
    TRY(give_to_service(file.path));
  }
  return {};
}

Result<> make_first_data_directory(const NodePlace& place) {
  const std::string directory = place.data_directory();
  TRY(make_directories(directory));
  if (!data_in(directory).empty()) {
    return Error::failed("'" + directory +
                         "' already contains node data; join that node's cluster with a token, or move the "
                         "directory aside first");
  }
  TRY(write_first_node_note(directory));
  for (const std::string& path : {place.data, directory, first_node_note(directory)})
    TRY(give_to_service(path));
  return {};
}

Result<> clear_joining_data_directory(const NodePlace& place) {
  const std::string directory = place.data_directory();
  if (!data_in(directory).empty()) {
    return Error::failed(
        "'" + directory +
        "' already contains node data from this or another cluster; move the directory aside first");
  }
  if (!has_first_node_note(directory)) return {};
  return remove_first_node_note(directory);
}

}  // namespace patronus::ctl
