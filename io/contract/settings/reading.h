// Reads values and collects errors while a configuration is made. Used only in io/contract/settings.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/settings/config.h"

namespace patronus {

class Reading {
 public:
  Reading(const Sources& sources, LoadedConfig& loaded) : sources_(sources), loaded_(loaded) {}

  // The value with the highest precedence, without white space around it; nullopt if the setting isn't set.
  std::optional<std::string> given(std::string_view name) const;
  std::string text(std::string_view name, std::string_view otherwise) const {
    return given(name).value_or(std::string(otherwise));
  }
  // The value as parse_path() returns it. Reports its warning or error, once.
  std::string path(std::string_view name, std::string_view otherwise);
  // True if the setting isn't set, is empty, or says off.
  bool is_off(std::string_view name) const;

  void wrong(std::string_view name, std::string_view value, std::string_view why);
  // For secret values, which the error must not contain.
  void wrong_secret(std::string_view name, std::string_view why);
  void warn(std::string_view name, std::string_view value, std::string_view why);
  const std::string& host_name() const { return sources_.host_name; }
  const std::vector<std::string>& own_addresses() const { return sources_.own_addresses; }

 private:
  const std::string* find(std::string_view name) const;
  // The variable, after its file and line if the value is from there.
  std::string variable(std::string_view name) const;

  const Sources& sources_;
  LoadedConfig& loaded_;
  std::map<std::string, std::string, std::less<>> paths_;
};

// True for addresses that mean all interfaces.
inline bool is_wildcard(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

// Reads listen addresses, certificates and advertised addresses.
void read_listen_ports(Reading& in, Config& config);
// Reads the list of other nodes, or their DNS name.
void read_peers(Reading& in, Config& config);
void read_cluster_secret(Reading& in, Config& config);

}  // namespace patronus
