#include "io/programs/patronusctl/client/session_file.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "io/base/json/fields.h"
#include "io/base/json/json.h"
#include "io/base/state_directory.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"

namespace patronus::ctl {

std::string session_path() {
  const std::string directory = state_directory();
  return directory.empty() ? directory : directory + "/session.json";
}

std::optional<StoredSession> load_session() {
  const std::string path = session_path();
  if (path.empty() || !is_there(path)) return std::nullopt;
  const auto parsed = json::parse(read_text(path).value_or(""));
  if (!parsed.ok()) return std::nullopt;
  json::Fields in(*parsed);
  StoredSession session;
  contract::read_fields(in, contract::table_of<StoredSession>(), &session);
  if (!in.finish()) return std::nullopt;
  return session;
}

Result<> store_session(const StoredSession& session) {
  const std::string path = session_path();
  if (path.empty()) return Error::failed("cannot save the session: HOME is not set; use --token instead");
  const std::filesystem::path directory = std::filesystem::path(path).parent_path();
  std::error_code error;
  std::filesystem::create_directories(directory.parent_path(), error);
  if (error)
    return Error::failed("cannot create directory '" + directory.parent_path().string() +
                         "': " + error.message());
  TRY(make_directory(directory.string()));
  return write_file(path, contract::to_json(session) + "\n", kPrivate, IfThere::kReplace);
}

void forget_session() {
  const std::string path = session_path();
  if (!path.empty()) (void)unlink(path.c_str());
}

}  // namespace patronus::ctl
