#include "io/programs/dev/directory.h"

#include <openssl/rand.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "io/base/small_file.h"
#include "io/contract/settings/config.h"
#include "io/protocols/auth/limits.h"
#include "io/storage/file.h"

namespace patronus::dev {
namespace {

// This file also marks the directory as that of a development node.
constexpr const char* kSecretName = "dev-secret";
constexpr const char* kTokenName = "dev-token";
constexpr size_t kTokenBytesMax = 1024;

bool has_other_content(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error);
       !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    // An interrupted first start may have left a draft of the secret.
    const std::string name = entry->path().filename().string();
    if (name != "lost+found" && !name.starts_with(kSecretName)) return true;
  }
  return false;
}

}  // namespace

Result<Directory> Directory::open(const std::optional<std::string>& path) {
  std::error_code error;
  std::string chosen;
  if (!path) {
    const std::filesystem::path temporary = std::filesystem::temp_directory_path(error);
    if (error) return Error::not_found("no temporary directory is available; set TMPDIR, or use --data-dir");
    chosen = (temporary / "patronus-dev-XXXXXX").string();
    if (::mkdtemp(chosen.data()) == nullptr)
      return file_error("create a directory in", temporary.string())
          .suffixed("; set TMPDIR, or use --data-dir");
  } else if (path->empty()) {
    return Error::failed(
        "--data-dir is empty; specify a directory, or omit the flag to use a temporary directory");
  } else {
    chosen = std::filesystem::absolute(*path, error).lexically_normal().string();
    if (!error) std::filesystem::create_directories(chosen, error);
    if (error) return Error::failed("can't create --data-dir '" + *path + "': " + error.message());
  }
  Directory directory(std::move(chosen), !path);
  TRY(directory.prepare());
  return directory;
}

Result<> Directory::prepare() const {
  std::error_code error;
  if (std::filesystem::exists(secret_file(), error)) return {};
  if (has_other_content(path_))
    return Error::failed("--data-dir '" + path_ +
                         "' contains files not created by patronusd --dev; use a new or empty directory");
  std::string secret(limits::kClusterSecretBytesMin, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(secret.data()), static_cast<int>(secret.size())) != 1)
    return Error::failed("can't generate random bytes for the cluster secret");
  return replace_file(path_, kSecretName, format_cluster_secret(secret) + "\n");
}

Directory::Directory(std::string path, bool is_temporary)
    : path_(std::move(path)), is_temporary_(is_temporary) {}

Directory::Directory(Directory&& other) noexcept
    : path_(std::move(other.path_)), is_temporary_(std::exchange(other.is_temporary_, false)) {}

Directory::~Directory() {
  std::error_code ignored;
  if (is_temporary_) std::filesystem::remove_all(path_, ignored);
}

std::string Directory::secret_file() const { return path_ + "/" + kSecretName; }

std::string Directory::stored_token() const {
  const std::string text = read_small_file(path_ + "/" + kTokenName, kTokenBytesMax).value_or("");
  return text.substr(0, text.find_first_of("\r\n"));
}

Result<> Directory::store_token(const std::string& token) const {
  return replace_file(path_, kTokenName, token + "\n");
}

}  // namespace patronus::dev
