// Reads a request's body from the input.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "io/protocols/http/head_parser.h"
#include "io/protocols/http/limits.h"
#include "io/protocols/http/refusal.h"

namespace patronus::http {

// Reads a body with a Content-Length or in chunks (RFC 9112 section 7.1), whose sizes have at most 16 digits.
// Chunk extensions and trailers are checked, limited like headers, and dropped.
class BodyReader {
 public:
  enum class Result : uint8_t { kMore, kDone, kRefused };

  explicit BodyReader(const Limits& limits) : limits_(limits) {}

  void start(const Framing& framing);

  // Removes the body's bytes from the front of `data` and appends the content to `body`. After kDone the rest
  // of `data` belongs to the next request.
  [[nodiscard]] Result read(std::string_view& data, std::string& body);

  // Limits the body's size; `so_far` bytes have arrived. Returns false, and refuses the body, if it is or
  // will be larger.
  [[nodiscard]] bool allow(size_t bytes_max, size_t so_far);

  // After kRefused, or after allow() returned false.
  [[nodiscard]] const Refusal& refusal() const { return refusal_; }

 private:
  enum class State : uint8_t {
    kContent,
    kSize,
    kExtension,
    kSizeLf,
    kChunk,
    kChunkCr,
    kChunkLf,
    kTrailer,
    kDone,
    kRefused
  };

  void take_content(std::string_view& data, std::string& body, State next);
  void take_byte(char c, const std::string& body);
  void take_size(char c, const std::string& body);
  void take_extension(char c, const std::string& body);
  void end_size(const std::string& body);
  void take_trailer(char c);
  [[nodiscard]] Refusal too_large() const;
  void refuse(Refusal refusal);

  Limits limits_;
  State state_ = State::kDone;
  size_t bytes_max_ = 0;
  uint64_t left_ = 0;  // bytes left in the content or chunk; while a chunk's size is read, the size so far
  size_t size_digits_ = 0;
  size_t extension_bytes_ = 0;  // of all chunks of the body
  size_t trailer_bytes_ = 0;
  size_t trailer_count_ = 0;
  std::string line_;  // the current extension or trailer, as far as it has arrived
  Refusal refusal_;
};

}  // namespace patronus::http
