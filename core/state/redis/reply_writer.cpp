#include "core/state/redis/reply_writer.h"

#include <array>
#include <charconv>

#include "core/state/redis/text.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kLineEnd = "\r\n";

void append_line(std::string& out, char type, auto number) {
  std::array<char, 24> line{type};
  char* end = std::to_chars(line.data() + 1, line.data() + line.size() - kLineEnd.size(), number).ptr;
  end += kLineEnd.copy(end, kLineEnd.size());
  out.append(line.data(), static_cast<size_t>(end - line.data()));
}

}  // namespace

void ReplyWriter::header(char type, uint64_t value) { append_line(out_, type, value); }

void ReplyWriter::simple(std::string_view text) {
  out_ += '+';
  out_ += text;
  out_ += kLineEnd;
}

void ReplyWriter::error(std::string_view text) {
  out_ += '-';
  for (const char c : text) out_ += c == '\r' || c == '\n' ? ' ' : c;
  out_ += kLineEnd;
}

void ReplyWriter::number(int64_t value) { append_line(out_, ':', value); }

void ReplyWriter::text(std::string_view bytes) {
  header('$', bytes.size());
  // Otherwise the line's end would copy a large value once more.
  if (bytes.size() > out_.capacity()) out_.reserve(out_.size() + bytes.size() + kLineEnd.size());
  out_ += bytes;
  out_ += kLineEnd;
}

void ReplyWriter::prose(std::string_view bytes) {
  if (protocol_ < 3) return text(bytes);
  constexpr std::string_view kFormat = "txt:";
  header('=', kFormat.size() + bytes.size());
  out_ += kFormat;
  out_ += bytes;
  out_ += kLineEnd;
}

void ReplyWriter::null() { out_ += protocol_ < 3 ? "$-1\r\n" : "_\r\n"; }

void ReplyWriter::array(size_t size) { header('*', size); }

void ReplyWriter::map(size_t size) {
  if (protocol_ < 3) return array(2 * size);
  header('%', size);
}

void ReplyWriter::set(size_t size) { header(protocol_ < 3 ? '*' : '~', size); }

void ReplyWriter::push(size_t size) { header(protocol_ < 3 ? '*' : '>', size); }

void ReplyWriter::null_array() { out_ += protocol_ < 3 ? "*-1\r\n" : "_\r\n"; }

std::string ReplyWriter::text_of(double value) const {
  return has_short_reals_ ? short_real_text(value) : real_text(value);
}

void ReplyWriter::real(double value) {
  if (protocol_ < 3) return text(text_of(value));
  out_ += ',';
  out_ += text_of(value);
  out_ += kLineEnd;
}

void ReplyWriter::boolean(bool value) {
  if (protocol_ < 3) return number(value ? 1 : 0);
  out_ += value ? "#t\r\n" : "#f\r\n";
}

void ReplyWriter::pairs(size_t size) { array(protocol_ < 3 ? 2 * size : size); }

void ReplyWriter::pair() {
  if (protocol_ >= 3) array(2);
}

}  // namespace patronus::redis
