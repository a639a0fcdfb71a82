#include "io/programs/patronusctl/base/installed.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <vector>

#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

constexpr const char* kBackupDirectory = "/var/backups/patronus";

std::string find_prefix() {
  std::error_code error;
  const std::string prefix =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  return !error && is_there(prefix + "/share/patronus/haproxy") ? prefix : kPackagePrefix;
}

// systemd looks only below /usr and /usr/local by itself.
void link_units(const std::string& prefix) {
  std::vector<std::string> arguments{"link"};
  std::error_code error;
  for (const auto& unit : std::filesystem::directory_iterator(prefix + "/lib/systemd/system", error)) {
    if (unit.path().filename().string().starts_with("patronus")) arguments.push_back(unit.path());
  }
  systemctl(arguments, "failed to install the services in '" + prefix + "': ");
}

}  // namespace

const std::string& installation_prefix() {
  static const std::string kPrefix = find_prefix();
  return kPrefix;
}

std::string shared_file(const std::string& name) { return installation_prefix() + "/share/patronus/" + name; }

void complete_installation() {
  const std::string& prefix = installation_prefix();
  if (prefix == kPackagePrefix || ::geteuid() != 0 || !has_systemd()) return;
  // The services can't see these directories.
  if (prefix.starts_with("/root/") || prefix.starts_with("/home/") || prefix.starts_with("/tmp/")) return;
  run_program({"systemd-sysusers", prefix + "/lib/sysusers.d/patronus.conf"},
              "failed to create user patronus: ");
  // This is the only directory for file:// backups that the node's systemd unit may write to. It must exist
  // when the node starts.
  if (!is_there(kBackupDirectory)) {
    run_program({"install", "-d", "-m", "0700", "-o", "patronus", "-g", "patronus", kBackupDirectory},
                "failed to create the backup directory: ");
  }
  if (prefix != "/usr/local") link_units(prefix);
  systemctl({"daemon-reload"}, "failed to reload the systemd units: ");
  systemctl({"enable", "--now", "patronus-renew.timer", "patronus-balancer.timer"},
            "failed to enable the certificate renewal timers: ");
}

}  // namespace patronus::ctl
