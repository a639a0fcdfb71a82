// Reads commands of Redis clients from bytes that arrive in any pieces: arrays of strings (RESP, versions 2
// and 3), and lines as people type them. Errors are those of Redis.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::redis {

struct RequestLimits {
  size_t bytes_max = 0;  // all words of a command together
  size_t words_max = 0;
};

struct Request {
  std::span<std::string_view> words;  // at least one; they point into the reader
  bool is_too_large = false;          // the command was above a limit, and only its first word was kept
};

class RequestReader {
 public:
  explicit RequestReader(const RequestLimits& limits) : limits_(limits) {}

  void feed(std::string_view bytes);
  // The next complete command. nullopt: the rest of it hasn't arrived, or there is a fault. It is valid until
  // feed(), next() or release().
  [[nodiscard]] std::optional<Request> next();
  // Frees the last command and the input that was read, so that a client that waits takes no memory.
  void release();
  // What is wrong with the bytes; empty if nothing is. Nothing more is read then, so the connection must be
  // closed.
  [[nodiscard]] const std::string& fault() const { return fault_; }
  // Until this is called, only short commands are accepted, which is enough to authenticate.
  void trust() { is_trusted_ = true; }
  // For a client that needs no password: what a web page can make a browser send is a fault.
  void refuse_browsers() { refuses_browsers_ = true; }

  // Memory held for commands that next() hasn't returned.
  [[nodiscard]] size_t buffered_bytes() const {
    return input_.size() + first_word_.size() + places_.size() * sizeof(Place);
  }

 private:
  // Of a word, counted from begin_.
  struct Place {
    size_t at = 0;
    size_t size = 0;
  };

  // The text up to the next '\n', without its end; nullopt if it hasn't arrived. `what` names it in the error
  // if it is too long.
  std::optional<std::string_view> take_line(std::string_view what);
  // These return false if more bytes are needed, or after a fault.
  bool read_line_command();
  bool begin_array();
  bool read_word();
  bool skip_word();
  [[nodiscard]] std::string_view word_at(Place place) const {
    return {&input_[begin_ + place.at], place.size};
  }
  [[nodiscard]] Request finish_command();
  bool fail(std::string why);

  const RequestLimits limits_;
  std::string input_;
  size_t at_ = 0;     // what comes before was read
  size_t begin_ = 0;  // what comes before isn't needed any more
  std::string fault_;
  bool is_trusted_ = false;
  bool refuses_browsers_ = false;
  // The command that is being read. Its words stay in the input, unless it is too large.
  std::vector<Place> places_;
  bool is_too_large_ = false;
  std::string first_word_;  // of one that is too large
  size_t held_ = 0;         // bytes of its words
  uint64_t words_left_ = 0;
  std::optional<uint64_t> word_bytes_;  // of its next word, if known
  uint64_t skipped_ = 0;                // bytes of a word that are still to be dropped
  // The command that next() has returned.
  std::vector<std::string> typed_;  // the words of a line, or the first word
  std::vector<std::string_view> words_;
};

}  // namespace patronus::redis
