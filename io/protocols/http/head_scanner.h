// Finds the end of a request's head and checks the structure of its lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "io/protocols/http/limits.h"
#include "io/protocols/http/refusal.h"

namespace patronus::http {

// llhttp 8.1 accepts folded lines, any version, and more. So each line is checked here as soon as it is
// complete, and llhttp sees only complete heads. Nothing is done with part of a head, so the result can't
// depend on how the bytes were split into packets.
class HeadScanner {
 public:
  enum class Result : uint8_t { kMore, kDone, kRefused };

  explicit HeadScanner(const Limits& limits) : limits_(limits) {}

  void reset();

  // `data` starts at the head's first byte and has everything received since. Each byte is scanned only once
  // over all calls.
  [[nodiscard]] Result scan(std::string_view data);

  // After kDone: the size of the head including its empty line, and the parts of the request line, inside
  // `data`.
  [[nodiscard]] size_t size() const { return line_begin_; }
  [[nodiscard]] std::string_view method(std::string_view data) const { return data.substr(0, method_size_); }
  [[nodiscard]] std::string_view target(std::string_view data) const {
    return data.substr(method_size_ + 1, target_size_);
  }
  [[nodiscard]] bool is_http10() const { return is_http10_; }
  // Whether no byte of the head was scanned yet.
  [[nodiscard]] bool is_untouched() const { return scanned_ == 0; }
  [[nodiscard]] size_t header_count() const { return line_count_ - 1; }

  // After kRefused.
  [[nodiscard]] const Refusal& refusal() const { return refusal_; }
  // Whether the request line asks for HEAD; then a refusal must have no body either.
  [[nodiscard]] bool is_head_method() const { return is_head_method_; }

 private:
  [[nodiscard]] bool check_size(size_t line_bytes);
  [[nodiscard]] bool check_line(std::string_view line);
  [[nodiscard]] bool check_request_line(std::string_view line);
  [[nodiscard]] bool check_version(std::string_view version);
  bool refuse(Refusal refusal);

  Limits limits_;
  size_t line_begin_ = 0;
  size_t scanned_ = 0;
  size_t line_count_ = 0;  // complete lines, including the request line
  size_t header_bytes_ = 0;
  size_t method_size_ = 0;
  size_t target_size_ = 0;
  bool is_http10_ = false;
  bool is_head_method_ = false;
  Refusal refusal_;
};

}  // namespace patronus::http
