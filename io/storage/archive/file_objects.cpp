#include "io/storage/archive/file_objects.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <system_error>
#include <utility>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/base/random_word.h"
#include "io/storage/archive/limits.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kUnfinishedSuffix = ".part";
// Each attempt fails only if another process removes the new folder before it has a file.
constexpr int kCreateAttempts = 100;

// "" for a name directly in the target's directory.
std::string parent_of(const std::string& name) {
  const size_t slash = name.rfind('/');
  return slash == std::string::npos ? "" : name.substr(0, slash);
}

bool is_abandoned(const fs::path& path) {
  std::error_code error;
  const fs::file_time_type changed = fs::last_write_time(path, error);
  return !error && fs::file_time_type::clock::now() - changed > limits::kBackupLeftoverAge;
}

// Deletes the file if a killed writer has left it. Returns whether it did.
bool remove_if_leftover(const fs::path& path) {
  return path.native().ends_with(kUnfinishedSuffix) && is_abandoned(path) && ::unlink(path.c_str()) == 0;
}

// Creates the directory and its parents, durably.
Result<> make_directories(const fs::path& path) {
  if (::access(path.c_str(), F_OK) == 0) return {};
  const fs::path parent = path.has_parent_path() ? path.parent_path() : ".";
  if (errno == ENOENT && parent != path) TRY(make_directories(parent));
  if (::mkdir(path.c_str(), 0777) != 0 && errno != EEXIST) return file_error("create", path);
  return sync_directory(parent);
}

class FileObjects : public Objects {
 public:
  FileObjects(std::string directory, const std::atomic<bool>* stop)
      : directory_(std::move(directory)), stop_(stop) {}

  // Also deletes what killed writers have left: nobody calls remove() for a folder without objects.
  Result<Listing> list(const std::string& folder) override {
    TRY(check_stop());
    const std::string place = path_of(folder);
    Listing found;
    bool had_leftovers = false;
    std::error_code error;
    for (fs::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
      const std::string name = at->path().filename().string();
      std::error_code unclear;
      if (at->is_directory(unclear)) {
        found.folders.push_back(name);
      } else if (name.ends_with(kUnfinishedSuffix)) {
        had_leftovers = remove_if_leftover(at->path()) || had_leftovers;
      } else if (const uint64_t bytes = at->file_size(unclear); !unclear) {
        found.objects.push_back({name, bytes});
      }
    }
    if (error && error != std::errc::no_such_file_or_directory)
      return Error::failed("can't list " + place + ": " + error.message());
    if (found == Listing{} && (had_leftovers || is_abandoned(place))) remove_empty_folders(folder);
    std::sort(found.folders.begin(), found.folders.end());
    std::ranges::sort(found.objects, {}, &Object::name);
    return found;
  }

  Result<> write(const std::string& name, std::string_view bytes) override {
    return store(name, [&](File& sink) -> Result<> {
      for (size_t at = 0; at < bytes.size(); at += limits::kMiB)
        TRY(write_piece(sink, at, bytes.substr(at, limits::kMiB)));
      return {};
    });
  }

  Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) override {
    TRY(check_stop());
    const std::string path = path_of(name);
    File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC), path);
    if (!file.is_open() && errno == ENOENT) return std::optional<std::string>();
    struct stat about{};
    if (!file.is_open() || ::fstat(file.fd(), &about) != 0) return file_error("read", path);
    if (std::cmp_greater(about.st_size, bytes_max))
      return Error::failed(path + " exceeds the size limit of " + std::to_string(bytes_max) + " bytes");
    std::string bytes;
    TRY(file.read_all(bytes, bytes_max));
    return std::optional<std::string>(std::move(bytes));
  }

  Result<> remove(const std::string& name) override {
    TRY(check_stop());
    TRY(remove_file(path_of(name)));
    remove_empty_folders(parent_of(name));
    return {};
  }

  Result<> put(const std::string& name, const std::string& from_file) override {
    File source = TRY(File::open(from_file, O_RDONLY));
    return store(name, [&](File& sink) -> Result<> {
      std::string piece;
      for (uint64_t at = 0;; at += piece.size()) {
        TRY(source.read_at(at, limits::kMiB, piece));
        if (piece.empty()) return {};
        TRY(write_piece(sink, at, piece));
      }
    });
  }

  Result<> get(const std::string& name, const std::string& to_file) override {
    TRY(check_stop());
    std::error_code error;
    fs::remove(to_file, error);  // it has the permissions of the last object
    if (fs::copy_file(path_of(name), to_file, error)) return {};
    return Error::failed("can't copy " + path_of(name) + " to " + to_file + ": " + error.message());
  }

 private:
  std::string path_of(const std::string& name) const {
    return name.empty() ? directory_ : directory_ + "/" + name;
  }

  Result<> check_stop() const {
    return stop_ != nullptr && stop_->load() ? Error::cancelled(directory_ + ": the request was cancelled")
                                             : Result<>();
  }

  Result<> write_piece(File& sink, uint64_t at, std::string_view piece) const {
    TRY(check_stop());
    return sink.write_at(at, piece);
  }

  // The temporary name is unique, since several nodes may write the same object at once.
  Result<File> create_unfinished(const std::string& name) const {
    const std::string path =
        path_of(name) + "." + std::to_string(random_word()) + std::string(kUnfinishedSuffix);
    const auto create = [&]() -> Result<File> {
      TRY(make_directories(path_of(parent_of(name))));
      return File::open(path, O_WRONLY | O_CREAT | O_EXCL);
    };
    for (int attempt = 1;; ++attempt) {
      Result<File> created = create();
      if (!created.is(ErrorKind::kNotFound) || attempt == kCreateAttempts) return created;
    }
  }

  // Lets `fill` write a temporary file, syncs that, and renames it.
  Result<> store(const std::string& name, const std::function<Result<>(File&)>& fill) {
    TRY(check_stop());
    File sink = TRY(create_unfinished(name));
    Result<> done = fill(sink);
    if (done.ok()) done = sink.sync_data();
    if (done.ok()) done = rename_file(sink.path(), path_of(name));
    if (done.ok()) return sync_folder(parent_of(name));
    ::unlink(sink.path().c_str());
    remove_empty_folders(parent_of(name));
    return done;
  }

  // The first write to a folder also syncs its parents: another process may have created it a moment ago.
  Result<> sync_folder(const std::string& folder) {
    for (std::string at = folder;; at = parent_of(at)) {
      // Another process may already have removed the object and its folder.
      if (const Result<> synced = sync_directory(path_of(at)); !synced.is(ErrorKind::kNotFound)) TRY(synced);
      if (at.empty() || folder == synced_folder_) break;
    }
    synced_folder_ = folder;
    return {};
  }

  // Removes the folder and its parents below the target's directory, as far as they have only leftovers.
  void remove_empty_folders(std::string folder) const {
    for (; !folder.empty(); folder = parent_of(folder)) {
      std::error_code error;
      fs::directory_iterator at(path_of(folder), error);
      while (!error && at != fs::directory_iterator() && remove_if_leftover(at->path())) at.increment(error);
      if (::rmdir(path_of(folder).c_str()) != 0 && errno != ENOENT) return;
    }
  }

  std::string directory_;
  const std::atomic<bool>* stop_;
  std::string synced_folder_;  // of the last write
};

}  // namespace

std::unique_ptr<Objects> open_file_objects(const std::string& directory, const Access& access) {
  return std::make_unique<FileObjects>(directory, access.stop);
}

}  // namespace patronus::backup
