// Reports the progress of a pass over the keys of a database.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl::moving {

class CopyProgress {
 public:
  // `activity` is a word such as "copying".
  CopyProgress(const std::string& activity, int64_t database, int64_t keys_expected)
      : what_(activity + " database " + std::to_string(database)), expected_(keys_expected) {}

  void add(size_t keys, size_t elements) {
    keys_ += keys;
    elements_ += elements;
    if (!timer_.is_due()) return;
    print_error(what_ + ": " + std::to_string(keys_) + " of about " + std::to_string(expected_) + " keys" +
                (elements_ == 0 ? "" : ", " + std::to_string(elements_) + " values and elements"));
  }

 private:
  std::string what_;
  int64_t expected_;
  size_t keys_ = 0;
  size_t elements_ = 0;
  ProgressTimer timer_;
};

}  // namespace patronus::ctl::moving
