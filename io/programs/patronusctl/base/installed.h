// The other files of this program's installation: those of the package, the tarball or `cmake --install`.
#pragma once

#include <string>

namespace patronus::ctl {

inline constexpr const char* kPackagePrefix = "/usr";

// The directory that contains bin/patronusctl and share/patronus. Returns kPackagePrefix if this program runs
// from outside an installation.
[[nodiscard]] const std::string& installation_prefix();
// The path of a file in the installation's share/patronus directory.
[[nodiscard]] std::string shared_file(const std::string& name);

// Does for the tarball and `cmake --install` what the package's scripts do: it creates the user, and makes
// the services known. It does nothing without root or systemd, and may be repeated. Throws Stop.
void complete_installation();

}  // namespace patronus::ctl
