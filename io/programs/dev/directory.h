// The files of a development node: its data, its cluster secret and its token.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"

namespace patronus::dev {

class Directory {
 public:
  // Opens or creates the directory. Without a path it is temporary, and is deleted with the object. A
  // directory with other content is refused, since it may be that of a node in production. The error is one
  // line.
  static Result<Directory> open(const std::optional<std::string>& path);

  Directory(Directory&& other) noexcept;
  Directory& operator=(Directory&&) = delete;
  ~Directory();

  const std::string& path() const { return path_; }
  bool is_temporary() const { return is_temporary_; }
  std::string secret_file() const;
  // The token that an earlier start has stored; empty if there is none.
  [[nodiscard]] std::string stored_token() const;
  Result<> store_token(const std::string& token) const;

 private:
  Directory(std::string path, bool is_temporary);
  Result<> prepare() const;

  std::string path_;
  bool is_temporary_;
};

}  // namespace patronus::dev
