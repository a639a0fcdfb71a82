// The dashboard's files. They are built into the program, so that every node can serve them without a leader
// and without a disk. A directory can replace them while somebody changes the pages.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/http/message.h"

namespace patronus::web {

struct File {
  std::string_view name;
  std::string_view plain;
  std::string_view gzip;
};

class Pages {
 public:
  // An empty directory stands for the files of the program.
  explicit Pages(std::string directory) : directory_(std::move(directory)) {}

  // The document at "/". It is the same for every address, since pages are in the URL's fragment.
  [[nodiscard]] http::Response document(const http::Request& request) const;
  // What the document loads, at "/assets/{version}/{file}"; nullopt if there is no such file.
  [[nodiscard]] std::optional<http::Response> asset(const http::Request& request) const;

 private:
  [[nodiscard]] std::optional<http::Response> from_disk(const std::string& name) const;

  std::string directory_;
};

}  // namespace patronus::web
