// A temporary directory. Throws Stop if it can't be created.
#pragma once

#include <string>

namespace patronus::ctl {

class Scratch {
 public:
  // Creates it in `where`; if that is empty, in $TMPDIR or /tmp. Deletes those there that killed processes of
  // this user have left.
  explicit Scratch(const std::string& where = "");
  // Creates the directory `path`-`name`, and deletes what was there.
  static Scratch beside(const std::string& path, const std::string& name);
  ~Scratch();  // deletes it with its content
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  const std::string& path() const { return path_; }

 private:
  struct Exactly {
    std::string path;
  };
  explicit Scratch(const Exactly& place);

  std::string path_;
  int lock_ = -1;  // the directory, locked so that no other process takes it for a leftover
};

}  // namespace patronus::ctl
