// Appends many short parts to a text. std::string's own append() costs several times as much for each.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace patronus {

class Appender {
 public:
  // Reserves `expected` more bytes in `text`; the caller may add more. Don't use `text` until the Appender is
  // destroyed.
  Appender(std::string& text, size_t expected) : text_(text), size_(text.size()) {
    text.resize(size_ + expected);
  }
  ~Appender() { text_.resize(size_); }
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  // Appends `count` bytes and returns them. The caller must fill them in before the next call.
  [[nodiscard]] std::span<char> extend(size_t count) {
    if (count > text_.size() - size_) text_.resize(size_ + count);
    return {text_.data() + std::exchange(size_, size_ + count), count};
  }
  Appender& add(std::string_view part) {
    std::copy_n(part.data(), part.size(), extend(part.size()).data());
    return *this;
  }
  Appender& add_number(uint64_t number) {
    constexpr size_t kDigitsMax = 20;
    char* const digits = extend(kDigitsMax).data();
    size_ = static_cast<size_t>(std::to_chars(digits, digits + kDigitsMax, number).ptr - text_.data());
    return *this;
  }

 private:
  std::string& text_;
  size_t size_;  // bytes in use; the rest of `text_` is reserved space
};

}  // namespace patronus
