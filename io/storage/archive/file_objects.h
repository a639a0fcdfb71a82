#pragma once

#include "io/storage/archive/objects.h"

namespace patronus::backup {

// Objects are files below this directory, which is created when needed.
[[nodiscard]] std::unique_ptr<Objects> open_file_objects(const std::string& directory);
[[nodiscard]] std::unique_ptr<Objects> open_s3_objects(const Target& target);

}  // namespace patronus::backup
