#include "io/programs/dev/registry.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>

#include "io/base/state_directory.h"

namespace patronus::dev {
namespace {

// A file has two lines: the endpoint and the token.
constexpr size_t kRegistrationBytesMax = 1024;
constexpr const char* kEnding = ".node";

std::string registry_directory() {
  const std::string state = state_directory();
  return state.empty() ? state : state + "/dev";
}

std::optional<RunningNode> read_running(const std::filesystem::directory_entry& entry) {
  std::error_code error;
  if (entry.path().extension() != kEnding || !entry.is_regular_file(error)) return std::nullopt;
  Result<File> opened = File::open(entry.path().string(), O_RDONLY);
  auto* file = opened.if_ok();
  if (file == nullptr) return std::nullopt;
  // A shared lock, so that one reader doesn't look like a node to another reader.
  const bool is_locked = ::flock(file->fd(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  std::string text;
  if (!is_locked || !file->read_all(text, kRegistrationBytesMax).ok()) return std::nullopt;
  RunningNode node;
  std::istringstream(text) >> node.endpoint >> node.token;
  node.started = entry.last_write_time(error);
  return node;
}

}  // namespace

Result<Registration> Registration::add(uint16_t port, const std::string& endpoint, const std::string& token) {
  const std::string directory = registry_directory();
  if (directory.empty()) return Error::failed("HOME is not set");
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return Error::failed("can't create " + directory + ": " + error.message());
  // The file gets its name when it is complete and locked.
  const std::string path = directory + "/" + std::to_string(port) + kEnding;
  File file = TRY(File::open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC));
  if (!file.try_lock()) return file_error("lock", file.path());
  TRY(file.write_at(0, endpoint + "\n" + token + "\n"));
  TRY(rename_file(file.path(), path));
  return Registration(std::move(file), path);
}

Registration::Registration(File locked, std::string path)
    : locked_(std::move(locked)), path_(std::move(path)) {}

Registration::~Registration() {
  if (locked_.is_open()) ::unlink(path_.c_str());
}

std::vector<RunningNode> running_nodes() {
  std::vector<RunningNode> nodes;
  std::error_code error;
  std::filesystem::directory_iterator entry(registry_directory(), error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (std::optional<RunningNode> node = read_running(*entry)) nodes.push_back(std::move(*node));
  }
  std::sort(nodes.begin(), nodes.end(),
            [](const RunningNode& a, const RunningNode& b) { return a.started > b.started; });
  return nodes;
}

}  // namespace patronus::dev
