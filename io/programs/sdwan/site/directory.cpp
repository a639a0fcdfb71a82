#include "io/programs/sdwan/site/directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>

#include "core/base/limits.h"
#include "io/base/version.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/uv/net/own_addresses.h"
#include "io/protocols/tls/asn1.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kAgentFileBytesMax = 256 * limits::kMiB;

template <typename Content>
Content content_or_defaults(const std::string& file) {
  return contract::from_json<Content>(std::string_view(read_input(file, kAgentFileBytesMax).value_or("")));
}

}  // namespace

std::string Directory::command(const std::string& verb) const {
  return "patronusctl site " + verb + (path == kSiteDirectory ? "" : " --dir " + shell_quoted(path));
}

std::optional<File> Directory::try_lock() const {
  File directory = or_stop(File::open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.try_lock()) return std::nullopt;
  return directory;
}

RunState Directory::state() const { return content_or_defaults<RunState>(state_file()); }

contract::PlanChanges Directory::plan() const {
  return content_or_defaults<contract::PlanChanges>(plan_file());
}

std::optional<Enrolment> read_enrolment(const std::string& file) {
  if (::access(file.c_str(), F_OK) != 0 && errno == ENOENT) return std::nullopt;
  const std::string text = or_stop(read_text(file).suffixed(::geteuid() == 0 ? "" : "; run this as root"));
  auto self = contract::from_json<Enrolment>(std::string_view(text));
  if (self.credential.empty() || self.endpoints.empty())
    throw Stop{kError, "'" + file + "' is corrupt; delete it and rejoin with a new invitation"};
  return self;
}

contract::AgentStatusView status_of(const Enrolment& self) {
  contract::AgentStatusView status;
  status.host = tls::printable(uv::host_name()).substr(0, limits::kAgentHostBytesMax);
  status.version = kProgramVersion;
  status.routing = self.routing.mode();
  return status;
}

}  // namespace patronus::ctl::agent
