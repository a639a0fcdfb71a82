// Finds out how a file is encoded.
#include <algorithm>
#include <string>
#include <string_view>

#include "io/base/json/utf8.h"
#include "io/base/text.h"
#include "io/protocols/sheets/sheet.h"

namespace patronus::sheets {
namespace {

using namespace std::string_view_literals;

Fault wrong_encoding(std::string_view text, size_t at, const std::string& what) {
  const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
  return {0, "", "line " + std::to_string(line) + " " + what + "; save the file as \"CSV UTF-8\""};
}

// Some programs write UTF-16 without a byte order mark. A header is ASCII, so every second byte is zero.
std::string with_mark(std::string_view bytes) {
  const bool is_little =
      bytes.size() >= 4 && bytes[0] != 0 && bytes[1] == 0 && bytes[2] != 0 && bytes[3] == 0;
  const bool is_big = bytes.size() >= 4 && bytes[0] == 0 && bytes[1] != 0 && bytes[2] == 0 && bytes[3] != 0;
  return std::string(is_little ? "\xFF\xFE" : is_big ? "\xFE\xFF" : "").append(bytes);
}

// Other encodings with one byte for each character would be read as nonsense, so they are refused. A site
// list has too few letters for a statistical detector: ICU's takes "Москва" for Latin-1, and uchardet takes
// "Tromsø" for Baltic. In Western text no four accented letters follow each other, and the bytes of the Mac's
// and DOS's ä, é, ö and ü don't stand within a word.
bool is_implausible(std::string_view text, size_t at) {
  const auto is_high = [](char c) { return static_cast<unsigned char>(c) >= 0x80; };
  const auto is_small = [&](size_t position) {
    return position < text.size() && text[position] >= 'a' && text[position] <= 'z';
  };
  const bool is_in_word = at > 0 && is_small(at - 1);
  return text[at] == '\x9F' || (is_in_word && "\x82\x84\x8A\x8E"sv.contains(text[at])) ||
         (text[at] == '\x94' && is_small(at + 1)) ||
         (at + 4 <= text.size() && std::ranges::all_of(text.substr(at, 4), is_high));
}

Result<FileText, Fault> from_windows_1252(std::string_view text) {
  Result<std::string, size_t> converted = to_utf8(text, "CP1252");
  for (size_t at = 0; at < text.size(); ++at) {
    if (static_cast<unsigned char>(text[at]) < 0x80) continue;
    if (json::utf8_sequence(text, at) > 1)
      return wrong_encoding(text, at, "is UTF-8, but other parts of the file are not");
    if ((!converted.ok() && converted.error() <= at) || is_implausible(text, at))
      return wrong_encoding(text, at, "is not valid UTF-8, UTF-16 or Windows-1252");
  }
  return FileText{*std::move(converted), true};
}

}  // namespace

Result<FileText, Fault> text_of_file(std::string_view bytes) {
  // Excel keeps an encrypted .xlsx in the container of .xls, as a stream named EncryptedPackage in UTF-16.
  if (bytes.starts_with("\xD0\xCF\x11\xE0")) {
    return Fault{
        0, "",
        bytes.contains("E\0n\0c\0r\0y\0p\0t\0e\0d\0P\0a\0c\0k"sv)
            ? "password-protected files are not supported; save a copy without the password"
            : "Excel 97-2003 workbooks (.xls) are not supported; save the file as .xlsx or as \"CSV UTF-8\""};
  }
  if (bytes.starts_with("\x1F\x8B"))
    return Fault{0, "", "compressed files are not supported; decompress the file first"};
  std::string text = plain_text(with_mark(bytes));
  if (const size_t zero = text.find('\0'); zero != std::string::npos)
    return wrong_encoding(text, zero, "contains a NUL byte and is not valid UTF-8 or UTF-16 text");
  if (text.ends_with('\x1A')) text.pop_back();  // DOS's end of file
  if (json::is_valid_utf8(text)) return FileText{std::move(text)};
  return from_windows_1252(text);
}

}  // namespace patronus::sheets
