// Reads all settings and certificates of a node, for its start and for a check before that.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "io/contract/settings/config.h"
#include "io/programs/uv/certificates.h"

namespace patronus::uv {

struct SettingSources {
  std::map<std::string, std::string, std::less<>> flags;  // by the setting's name, such as ELECTION_TIMEOUT
  const char* const* environment = nullptr;               // like environ; null for none
  std::string file;                                       // with lines PATRONUS_X=value; empty for none
};

struct NodeSettings {
  Config config;
  Certificates certificates;
  // One line each. A node with an error doesn't start.
  std::vector<std::string> errors;
  // Then the errors are about files with certificates, which may be right a moment later.
  bool settings_are_valid = false;
  std::vector<std::string> warnings;
};

// A running node watches its certificates by itself.
enum class WithCertificates : uint8_t { kYes, kNo };
[[nodiscard]] NodeSettings read_node_settings(const SettingSources& from,
                                              WithCertificates certificates = WithCertificates::kYes);

// The file system that the directory is on, or would be created on, as findings::file_system_name() calls it.
[[nodiscard]] std::string_view file_system_of(const std::string& directory);

}  // namespace patronus::uv
