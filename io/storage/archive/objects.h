// Folders and objects at a backup target: files, S3 and compatible services, Azure, and Google Cloud (GCS)
// through its S3 interface.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {

struct Object {
  std::string name;  // without the folder
  uint64_t bytes = 0;

  friend bool operator==(const Object&, const Object&) = default;
};
// Both are sorted by name.
struct Listing {
  std::vector<std::string> folders;
  std::vector<Object> objects;

  friend bool operator==(const Listing&, const Listing&) = default;
};

// Keys that an operator has given. Without them, those of the environment or of the machine's role count.
struct Credentials {
  std::string key;     // empty for Azure
  std::string secret;  // for Azure the account's key, in base64

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

struct Access {
  Credentials credentials = {};
  // Once this is set, calls return an error within about a second. It must outlive the objects.
  const std::atomic<bool>* stop = nullptr;
  // False: one attempt for each request and no pauses; the caller repeats.
  bool repeats = true;
  // For long work: once the target has responded, repeat for limits::kBackupOutageMax instead of seconds.
  bool outlasts_outages = false;
  bool has_responded = false;  // to another connection
  // Gets the error before each pause. It may be empty.
  std::function<void(const std::string&)> on_repeat = {};
};

// Names are relative to the target's path, with slashes between folders. Errors are one line for the
// operator; those of a timeout or an overloaded target are kTemporary. Calls block, and only one thread may
// call at a time. The connection stays open between calls.
class Objects {
 public:
  virtual ~Objects() = default;

  // What is directly in the folder; "" is the target's path itself. Empty if the folder doesn't exist.
  virtual Result<Listing> list(const std::string& folder) = 0;
  // Creates or replaces the object, atomically and durably.
  virtual Result<> write(const std::string& name, std::string_view bytes) = 0;
  // Nullopt if the object doesn't exist. It is an error if the bucket doesn't exist, or if the object has
  // more than bytes_max.
  virtual Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) = 0;
  // Succeeds if the object doesn't exist.
  virtual Result<> remove(const std::string& name) = 0;

  // True if the last write has shown that the target keeps removed objects as earlier versions.
  virtual bool keeps_versions() const { return false; }

  // Like write() and read(), for objects that are too large for memory. Every result of open_objects() has
  // them; a simulated target has no local files. get() replaces an existing file.
  virtual Result<> put(const std::string& name, const std::string& from_file) {
    return Error::failed("this target can't store the file " + from_file + " as " + name);
  }
  virtual Result<> get(const std::string& name, const std::string& to_file) {
    return Error::failed("this target can't copy " + name + " to the file " + to_file);
  }
};

// Without given keys, those for S3 are found as in s3_credentials.h, and the others by
// credentials_in_environment(). If there are none, each call returns an error, but for GCS the result is
// null: Litestream alone writes there, with credentials of another kind.
[[nodiscard]] std::unique_ptr<Objects> open_objects(const Target& target, const Access& access = {});

// The keys in environment variables. Empty if there are none, or if they have a session token and so expire.
//   S3     as in s3_credentials.h
//   Azure  LITESTREAM_AZURE_ACCOUNT_KEY
//   GCS    an HMAC key in PATRONUS_GCS_ACCESS_KEY_ID and PATRONUS_GCS_SECRET_ACCESS_KEY
[[nodiscard]] Credentials credentials_in_environment(TargetKind kind);
// The keys for this target alone, which come before those above. Their variables are variable_of(target)
// followed by ACCESS_KEY_ID and SECRET_ACCESS_KEY; Azure has only the second.
[[nodiscard]] Credentials own_credentials(const Target& target);
// PATRONUS_BACKUP_OFF_SITE_ for the name off-site.
[[nodiscard]] std::string variable_of(const Target& target);

// One page of a list.
struct ListPage {
  Listing listing;           // with full names
  std::string continuation;  // token for the next page; empty on the last one
};
// Parses the response to ListObjectsV2.
Result<ListPage> parse_s3_page(std::string_view xml);

}  // namespace patronus::backup
