#include "io/programs/uv/node_settings.h"

#include <sys/statfs.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "io/contract/findings/file_system.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/programs/uv/tls_node_issuer.h"

namespace patronus::uv {

NodeSettings read_node_settings(const SettingSources& from, WithCertificates certificates) {
  NodeSettings read;
  Sources sources;
  sources.flags = from.flags;
  std::vector<std::string> unknown;
  read_environment(from.environment, sources, read.errors, unknown);
  if (!from.file.empty()) read_config_file(from.file, sources, read.errors);
  if (from.file.empty() && sources.flags.empty() && sources.environment.empty() && read.errors.empty()) {
    read.errors.emplace_back(
        "no configuration found. To try Patronus on this machine, run patronusd --dev. For a cluster node, "
        "run patronusctl setup to generate a file for --config");
    return read;
  }
  sources.host_name = host_name();
  sources.own_addresses = own_addresses();
  LoadedConfig loaded = make_config(sources);
  read.config = std::move(loaded.config);
  read.errors.insert(read.errors.end(), loaded.errors.begin(), loaded.errors.end());
  if (!read.errors.empty()) return read;
  read.settings_are_valid = true;
  read.warnings = std::move(loaded.warnings);
  if (certificates == WithCertificates::kNo) return read;
  read.certificates = load_certificates(read.config, read.errors);
  for (const std::string& name : unknown) read.warnings.push_back(name + " is not used by this version");
  if (lacks_node_authority(read.config)) {
    read.warnings.push_back(
        read.config.node_authority->variable + "=" + read.config.node_authority->path +
        " does not exist; machines can join with a token only if the cluster already has this CA");
  }
  return read;
}

std::string_view file_system_of(const std::string& directory) {
  std::error_code error;
  std::filesystem::path nearest = std::filesystem::absolute(directory, error);
  while (nearest.has_relative_path() && !std::filesystem::exists(nearest, error))
    nearest = nearest.parent_path();
  struct statfs disk{};
  return findings::file_system_name(::statfs(nearest.c_str(), &disk) == 0 ? disk.f_type : 0);
}

}  // namespace patronus::uv
