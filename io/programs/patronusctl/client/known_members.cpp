#include "io/programs/patronusctl/client/known_members.h"

#include <filesystem>
#include <system_error>

#include "io/base/state_directory.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"

namespace patronus::ctl {
namespace {

constexpr const char* kMembersFile = "/members.json";

}  // namespace

contract::Object KnownMembers::table() {
  return {{"endpoints", endpoints}, {"ca", ca}, {"members", members}};
}

std::vector<std::string> known_members(const std::vector<std::string>& endpoints, const std::string& ca) {
  const std::string directory = state_directory();
  if (directory.empty()) return {};
  const auto known = contract::from_json<KnownMembers>(read_small_file(directory + kMembersFile).content);
  return known.endpoints == endpoints && known.ca == ca ? known.members : std::vector<std::string>();
}

void remember_members(const KnownMembers& known) {
  const std::string directory = state_directory();
  if (directory.empty() || known_members(known.endpoints, known.ca) == known.members) return;
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(directory).parent_path(), ignored);
  if (make_directory(directory).ok())
    (void)write_file(directory + kMembersFile, contract::to_json(known) + "\n", kPrivate, IfThere::kReplace);
}

}  // namespace patronus::ctl
