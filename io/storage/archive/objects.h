// Folders and objects at a backup target: files, S3 and compatible services, and Azure. Google Cloud (GCS)
// isn't supported here; only Litestream writes there.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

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

// Names are relative to the target's path, with slashes between folders. Errors are one line for the
// operator.
class Objects {
 public:
  virtual ~Objects() = default;

  // What is directly in the folder; "" is the target's path itself. Empty if the folder doesn't exist.
  [[nodiscard]] virtual std::variant<Listing, std::string> list(const std::string& folder) = 0;
  // Stores the content of a local file, atomically. Returns the error, or nullopt.
  [[nodiscard]] virtual std::optional<std::string> put(const std::string& name,
                                                       const std::string& from_file) = 0;
  // Writes the object to a local file and replaces an existing one.
  [[nodiscard]] virtual std::optional<std::string> get(const std::string& name,
                                                       const std::string& to_file) = 0;
  // Succeeds if the object doesn't exist.
  [[nodiscard]] virtual std::optional<std::string> remove(const std::string& name) = 0;
};

// Null for GCS. The keys for S3 are found as in s3_credentials.h, and that for Azure is in
// LITESTREAM_AZURE_ACCOUNT_KEY. If there is none, each call returns an error.
[[nodiscard]] std::unique_ptr<Objects> open_objects(const Target& target);

// One page of a list.
struct ListPage {
  Listing listing;           // with full names
  std::string continuation;  // token for the next page; empty on the last one
};
// Parses the response to ListObjectsV2.
[[nodiscard]] std::variant<ListPage, std::string> parse_s3_page(std::string_view xml);

}  // namespace patronus::backup
