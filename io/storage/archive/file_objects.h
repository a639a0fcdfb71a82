#pragma once

#include "io/storage/archive/objects.h"

namespace patronus::backup {

// Objects are files below this directory. Folders are created when needed, and removed with their last
// object. Several processes may use the directory at once.
[[nodiscard]] std::unique_ptr<Objects> open_file_objects(const std::string& directory,
                                                         const Access& access = {});
// For S3, and for GCS with given keys.
[[nodiscard]] std::unique_ptr<Objects> open_s3_objects(const Target& target, const Access& access);

}  // namespace patronus::backup
