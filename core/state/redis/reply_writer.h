// Writes replies to Redis clients, in version 2 or 3 of the protocol (RESP).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace patronus::redis {

class ReplyWriter {
 public:
  // Appends to `out`, which it doesn't own.
  ReplyWriter(std::string& out, int protocol) : out_(out), protocol_(protocol) {}

  void ok() { raw("+OK\r\n"); }
  // A short text without line ends, such as OK.
  void simple(std::string_view text);
  // Begins with a code in capitals, such as ERR. Line ends in the text become blanks.
  void error(std::string_view text);
  void number(int64_t value);
  void text(std::string_view bytes);
  // The same in parts: so many bytes follow with raw(), and then end_text().
  void begin_text(size_t size) { header('$', size); }
  void end_text() { raw("\r\n"); }
  // A text for people.
  void prose(std::string_view text);
  void null();
  // The elements follow.
  void array(size_t size);
  // Pairs of names and values follow.
  void map(size_t size);
  void set(size_t size);
  // A message that the client has not asked for.
  void push(size_t size);
  void null_array();
  void real(double value);
  void boolean(bool value);
  // So many pairs follow, each after pair(). Version 2 has them in one flat array.
  void pairs(size_t size);
  void pair();
  // A reply that is written already.
  void raw(std::string_view reply) { out_ += reply; }

  [[nodiscard]] int protocol() const { return protocol_; }
  void set_protocol(int protocol) { protocol_ = protocol; }
  // Without it, numbers with a fraction have 17 digits, as in Redis 7.0.
  void set_short_reals(bool are_short) { has_short_reals_ = are_short; }
  [[nodiscard]] std::string text_of(double value) const;

 private:
  void header(char type, uint64_t value);

  std::string& out_;
  int protocol_;
  bool has_short_reals_ = true;
};

}  // namespace patronus::redis
