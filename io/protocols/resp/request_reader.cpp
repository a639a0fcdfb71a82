#include "io/protocols/resp/request_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "io/protocols/resp/tokens.h"
#include "io/protocols/resp/words.h"

namespace patronus::redis {
namespace {

// The limits of Redis.
constexpr size_t kLineBytesMax = 64 * 1024;
constexpr int64_t kWordsMax = INT32_MAX;
constexpr int64_t kWordBytesMax = 512LL * 1024 * 1024;
constexpr int64_t kUntrustedWordsMax = 10;
constexpr int64_t kUntrustedWordBytesMax = 16'384;

// Room for so many words is kept between commands.
constexpr size_t kKeptWords = 16;
// An empty buffer up to this size is kept for the next command.
constexpr size_t kIdleBytesKept = 512;
// More than this is freed although further commands follow it.
constexpr size_t kReadBytesKept = 16 * kLineBytesMax;

constexpr uint64_t kLineEndBytes = resp::kLineEnd.size();

// A line of an HTTP request, or of a binary protocol such as TLS or TURN, in which a page can hide commands.
// Redis looks only for POST and Host:, but after DNS rebinding a page may use the method SET.
bool is_of_browser(std::string_view line) {
  return line.substr(line.rfind(' ') + 1).starts_with("HTTP/") || line.starts_with("POST ") ||
         line.starts_with("Host:") ||
         std::ranges::any_of(line, [](char c) { return static_cast<unsigned char>(c) < ' ' && c != '\t'; });
}

}  // namespace

void RequestReader::feed(std::string_view bytes) {
  if (!fault_.empty()) return;
  release();
  if (begin_ > input_.size() / 4) {
    at_ -= begin_;
    input_.erase(0, std::exchange(begin_, 0));
  }
  input_.append(bytes);
}

bool RequestReader::fail(std::string why) {
  fault_ = "ERR Protocol error: " + std::move(why);
  input_ = {};
  places_ = {};
  first_word_ = {};
  at_ = begin_ = held_ = 0;
  return false;
}

std::optional<std::string_view> RequestReader::take_line(std::string_view what) {
  // Only so far, so that the result doesn't depend on how much has arrived.
  const std::string_view rest = std::string_view(input_).substr(at_, kLineBytesMax);
  const std::optional<resp::Line> line = resp::first_line(rest);
  if (!line) {
    if (rest.size() == kLineBytesMax) (void)fail("too big " + std::string(what));
    return std::nullopt;
  }
  at_ += line->bytes;
  return line->text;
}

bool RequestReader::read_line_command() {
  const std::optional<std::string_view> line = take_line("inline request");
  if (!line) return false;
  if (refuses_browsers_ && is_of_browser(*line))
    return fail("this port only accepts Redis clients without TLS");
  std::optional<std::vector<std::string>> words = split_words(*line);
  if (!words) return fail("unbalanced quotes in request");
  typed_ = std::move(*words);
  return true;
}

bool RequestReader::begin_array() {
  const std::optional<std::string_view> line = take_line("mbulk count string");
  if (!line) return false;
  const std::optional<int64_t> count = exact_number(line->substr(1));
  if (!count || *count > kWordsMax) return fail("invalid multibulk length");
  if (*count > kUntrustedWordsMax && !is_trusted_) return fail("unauthenticated multibulk length");
  words_left_ = static_cast<uint64_t>(std::max<int64_t>(*count, 0));
  return true;
}

bool RequestReader::read_word() {
  if (!word_bytes_) {
    if (at_ == input_.size()) return false;
    if (input_[at_] != '$') return fail("expected '$', got '" + std::string(1, input_[at_]) + "'");
    const std::optional<std::string_view> line = take_line("bulk count string");
    if (!line) return false;
    const std::optional<int64_t> size = exact_number(line->substr(1));
    if (!size || *size < 0 || *size > kWordBytesMax) return fail("invalid bulk length");
    if (*size > kUntrustedWordBytesMax && !is_trusted_) return fail("unauthenticated bulk length");
    word_bytes_ = static_cast<uint64_t>(*size);
    if (held_ + *word_bytes_ > limits_.bytes_max || places_.size() >= limits_.words_max) is_too_large_ = true;
    if (is_too_large_) skipped_ = *word_bytes_ + kLineEndBytes;
  }
  if (is_too_large_) return skip_word();
  if (input_.size() - at_ < *word_bytes_ + kLineEndBytes) return false;
  if (places_.empty()) begin_ = at_;
  places_.push_back({at_ - begin_, *word_bytes_});
  held_ += *word_bytes_;
  at_ += *word_bytes_ + kLineEndBytes;
  word_bytes_.reset();
  --words_left_;
  return true;
}

// The client gets an error for this command, and its connection continues. So the rest is read, but not kept.
bool RequestReader::skip_word() {
  if (!places_.empty()) {
    first_word_ = word_at(places_.front());
    std::vector<Place>().swap(places_);
  }
  const uint64_t there = std::min<uint64_t>(skipped_, input_.size() - at_);
  skipped_ -= there;
  at_ += there;
  if (skipped_ > 0) return false;
  word_bytes_.reset();
  --words_left_;
  return true;
}

void RequestReader::release() {
  typed_.clear();
  words_.clear();
  if (typed_.capacity() > kKeptWords) std::vector<std::string>().swap(typed_);
  if (words_.capacity() > kKeptWords) std::vector<std::string_view>().swap(words_);
  if (!places_.empty()) return;
  begin_ = at_;
  if (at_ < input_.size() && (at_ < kReadBytesKept || at_ < input_.size() / 2)) return;
  if (input_.capacity() > kIdleBytesKept) {
    input_.substr(at_).swap(input_);
  } else {
    input_.clear();
  }
  at_ = begin_ = 0;
}

Request RequestReader::finish_command() {
  if (is_too_large_) typed_.push_back(std::exchange(first_word_, {}));
  words_.reserve(typed_.size() + places_.size());
  for (const std::string& word : typed_) words_.emplace_back(word);
  for (const Place place : places_) words_.push_back(word_at(place));
  places_.clear();
  if (places_.capacity() > kKeptWords) std::vector<Place>().swap(places_);
  held_ = 0;
  return {words_, std::exchange(is_too_large_, false)};
}

std::optional<Request> RequestReader::next() {
  release();
  while (fault_.empty() && (words_left_ > 0 || at_ < input_.size())) {
    const bool is_read = words_left_ > 0      ? read_word()
                         : input_[at_] == '*' ? begin_array()
                                              : read_line_command();
    if (!is_read) break;
    // Empty lines and arrays are no commands.
    if (words_left_ == 0 && (!places_.empty() || !typed_.empty() || is_too_large_)) return finish_command();
  }
  release();
  return std::nullopt;
}

}  // namespace patronus::redis
