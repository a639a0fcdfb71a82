#include "io/programs/sdwan/site/service.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl::agent {
namespace {

constexpr const char* kCopiedUnit = "/etc/systemd/system/patronus-site.service";
constexpr std::string_view kCopyHeading = "# Copied by patronusctl site join.\n";
constexpr const char* kDropIns = "/etc/systemd/system/patronus-site.service.d";
constexpr const char* kTunnelDropIn = "/etc/systemd/system/patronus-site.service.d/wireguard.conf";
constexpr std::string_view kTunnelSettings = R"(# Written by patronusctl site join --wireguard.
# wireguard-go needs the TUN device and a place for its sockets, and its tunnels outlive a restart of the agent.
[Service]
PrivateDevices=no
DevicePolicy=closed
DeviceAllow=/dev/net/tun rw
RuntimeDirectory=wireguard
RuntimeDirectoryPreserve=yes
KillMode=process
)";

bool is_unit_copied() { return read_text(kCopiedUnit).value_or("").starts_with(kCopyHeading); }

}  // namespace

bool has_service(const Directory& directory) { return directory.path == kSiteDirectory && has_systemd(); }

void install_service(bool has_tunnels) {
  if (has_tunnels) or_stop(make_directory(kDropIns, 0755));
  or_stop(has_tunnels ? write_file(kTunnelDropIn, kTunnelSettings, kPublic, IfThere::kReplace)
                      : remove_file(kTunnelDropIn));
  systemctl({"daemon-reload"}, "can't reload the systemd configuration: ");
  if (systemctl_agrees({"cat", kSiteService})) return;
  std::error_code ignored;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  std::string unit =
      read_text(program.parent_path().parent_path() / "lib/systemd/system/patronus-site.service")
          .value_or("");
  const size_t from = unit.find("\nExecStart=");
  // The service has a private /tmp, so it couldn't run a program from there.
  const bool is_lasting =
      !program.string().starts_with("/tmp/") && !program.string().starts_with("/var/tmp/");
  if (from == std::string::npos || !is_lasting || shell_quoted(program) != program.string()) {
    throw Stop{
        kError,
        "the patronus-site service is not installed; install the patronus package, or unpack the tarball "
        "with tar -xf FILE -C /usr/local --strip-components 1"};
  }
  unit.replace(from, unit.find('\n', from + 1) - from, "\nExecStart=" + program.string() + " site agent");
  or_stop(write_file(kCopiedUnit, std::string(kCopyHeading) + unit, kPublic, IfThere::kRefuse));
  systemctl({"daemon-reload"}, "can't reload the systemd configuration: ");
}

void restart_service() {
  systemctl({"enable", kSiteService}, "can't enable the service: ");
  systemctl({"restart", kSiteService}, "can't start the agent: ");
}

void remove_service() {
  if (!systemctl_agrees({"cat", kSiteService})) return;
  systemctl({"disable", "--now", kSiteService}, "can't stop the service: ");
  // The unit of a revoked agent is in the failed state.
  (void)systemctl_agrees({"reset-failed", kSiteService});
  or_stop(remove_file(kTunnelDropIn));
  if (is_unit_copied()) or_stop(remove_file(kCopiedUnit));
}

}  // namespace patronus::ctl::agent
