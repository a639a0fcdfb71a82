#include "io/protocols/http/body_reader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/base/percent.h"
#include "io/protocols/http/syntax.h"

namespace patronus::http {
namespace {

constexpr size_t kSizeDigitsMax = 16;

}  // namespace

void BodyReader::start(const Framing& framing) {
  bytes_max_ = limits_.body_bytes_max;
  left_ = framing.content_length;
  size_digits_ = extension_bytes_ = trailer_bytes_ = trailer_count_ = 0;
  line_.clear();
  if (framing.is_chunked) {
    state_ = State::kSize;
    left_ = 0;
  } else {
    state_ = left_ > 0 ? State::kContent : State::kDone;
  }
}

bool BodyReader::allow(size_t bytes_max, size_t so_far) {
  bytes_max_ = std::min(bytes_max, std::max(limits_.body_bytes_max, limits_.judged_body_bytes_max));
  const bool is_sized = state_ == State::kContent || state_ == State::kChunk;
  if (so_far <= bytes_max_ && (!is_sized || left_ <= bytes_max_ - so_far)) return true;
  refuse(too_large());
  return false;
}

Refusal BodyReader::too_large() const {
  return {413, "body_too_large", "the request body exceeds " + std::to_string(bytes_max_) + " bytes"};
}

BodyReader::Result BodyReader::read(std::string_view& data, std::string& body) {
  while (state_ != State::kDone && state_ != State::kRefused) {
    if (data.empty()) return Result::kMore;
    if (state_ == State::kContent) {
      take_content(data, body, State::kDone);
    } else if (state_ == State::kChunk) {
      take_content(data, body, State::kChunkCr);
    } else {
      const char c = data.front();
      data.remove_prefix(1);
      take_byte(c, body);
    }
  }
  return state_ == State::kDone ? Result::kDone : Result::kRefused;
}

void BodyReader::take_content(std::string_view& data, std::string& body, State next) {
  const auto size = static_cast<size_t>(std::min<uint64_t>(left_, data.size()));
  body.append(data.substr(0, size));
  data.remove_prefix(size);
  left_ -= size;
  if (left_ == 0) state_ = next;
}

void BodyReader::take_byte(char c, const std::string& body) {
  switch (state_) {
    case State::kSize:
      return take_size(c, body);
    case State::kExtension:
      return take_extension(c, body);
    case State::kSizeLf:
      if (c != '\n') return refuse(bad_request("the chunk size line is not terminated by CRLF"));
      size_digits_ = 0;
      state_ = left_ > 0 ? State::kChunk : State::kTrailer;
      return;
    case State::kChunkCr:
      if (c != '\r') return refuse(bad_request("the chunk data does not match the declared size"));
      state_ = State::kChunkLf;
      return;
    case State::kChunkLf:
      if (c != '\n') return refuse(bad_request("the chunk data is not terminated by CRLF"));
      state_ = State::kSize;
      return;
    case State::kTrailer:
      return take_trailer(c);
    case State::kContent:
    case State::kChunk:
    case State::kDone:
    case State::kRefused:
      return;
  }
}

void BodyReader::take_size(char c, const std::string& body) {
  const int digit = hex_value(c);
  if (digit >= 0) {
    if (++size_digits_ > kSizeDigitsMax) return refuse(bad_request("the chunk size has too many digits"));
    // Sixteen digits always fit into 64 bits.
    left_ = (size_digits_ == 1 ? 0 : left_ << 4U) | static_cast<uint64_t>(digit);
    return;
  }
  if (size_digits_ == 0) return refuse(bad_request("missing chunk size"));
  if (c == ';' || c == ' ' || c == '\t') {
    state_ = State::kExtension;
    return take_extension(c, body);
  }
  if (c != '\r') return refuse(bad_request("invalid character in chunk size"));
  end_size(body);
}

// Unknown extensions are ignored, as RFC 9112 section 7.1.1 requires. They are still checked: a parser that
// ends an extension at another place would find a different request after it (request smuggling).
void BodyReader::take_extension(char c, const std::string& body) {
  if (c == '\r') {
    const bool is_valid = is_chunk_extension(line_);
    line_.clear();
    return is_valid ? end_size(body) : refuse(bad_request("malformed chunk extension"));
  }
  if (c == '\n') return refuse(bad_request("the chunk size line is not terminated by CRLF"));
  if (++extension_bytes_ > limits_.header_bytes_max) {
    return refuse({413, "body_too_large",
                   "the chunk extensions exceed " + std::to_string(limits_.header_bytes_max) + " bytes"});
  }
  line_.push_back(c);
}

void BodyReader::end_size(const std::string& body) {
  if (left_ > bytes_max_ - std::min(body.size(), bytes_max_)) return refuse(too_large());
  state_ = State::kSizeLf;
}

void BodyReader::take_trailer(char c) {
  if (++trailer_bytes_ > limits_.header_bytes_max) {
    return refuse({431, "headers_too_large",
                   "the trailers exceed " + std::to_string(limits_.header_bytes_max) + " bytes"});
  }
  if (c != '\n') {
    line_.push_back(c);
    return;
  }
  std::string_view line = line_;
  if (!line.ends_with('\r')) return refuse(bad_request("a trailer line is not terminated by CRLF"));
  line.remove_suffix(1);
  if (line.empty()) {
    state_ = State::kDone;
    return;
  }
  if (++trailer_count_ > limits_.header_count_max) {
    return refuse({431, "headers_too_large",
                   "the request has more than " + std::to_string(limits_.header_count_max) + " trailers"});
  }
  if (std::optional<Refusal> refusal = check_field_line(line, trailer_count_ == 1)) {
    return refuse(*std::move(refusal));
  }
  line_.clear();
}

void BodyReader::refuse(Refusal refusal) {
  refusal_ = std::move(refusal);
  state_ = State::kRefused;
}

}  // namespace patronus::http
