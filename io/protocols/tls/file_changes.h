// Detects that files have changed since they were read, and decides when a problem with them is reported.
// Files are often replaced one after the other. So a problem is reported only if it is still there at the
// next check, and only once.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace patronus::tls {

// Who requested the check. An operator gets every problem at once, each time.
enum class AskedBy { kTimer, kOperator };

class FileChanges {
 public:
  // An empty path stands for a file that isn't used.
  explicit FileChanges(std::vector<std::string> paths) : paths_(std::move(paths)) {}

  // Records the current state of the files. Call it before you read them, so that the next look() sees a
  // change in between.
  void begin();
  // True if the files differ from those at begin() or the last taken(). Compares device, inode, size and
  // times, including the inode's change time, since a corrected permission changes nothing else. Files that
  // were refused are checked again every minute even if they don't change: a certificate may become valid
  // meanwhile. Also true once if the files in use come back after a reported problem, so that the caller
  // learns of its end. `now` is in Unix seconds. After true, call either taken() or refused().
  [[nodiscard]] bool look(int64_t now, AskedBy asked = AskedBy::kTimer);
  // The files that look() saw are good and in use now.
  void taken();
  // The files that look() saw are bad. True if the caller must report it.
  [[nodiscard]] bool refused();

 private:
  using Stamp = std::array<int64_t, 7>;
  using Stamps = std::vector<Stamp>;

  Stamps stamps() const;

  std::vector<std::string> paths_;
  Stamps in_use_;
  Stamps seen_;
  std::optional<Stamps> bad_;  // the state of the files at the last refused()
  bool complained_ = false;    // whether the problem was reported
  int64_t try_again_ = 0;
  AskedBy asked_ = AskedBy::kTimer;
};

}  // namespace patronus::tls
