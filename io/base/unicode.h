// Unicode, with utf8proc. The results depend on the library's version, so the core never calls these.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace patronus {

[[nodiscard]] bool is_ascii(std::string_view text);

// Normalization forms C and D (UAX #15). Both return invalid UTF-8 unchanged.
[[nodiscard]] std::string composed(std::string_view text);
[[nodiscard]] std::string decomposed(std::string_view text);

// True if the text has combining marks or Hangul jamo, but at most 8 in a row. For other text, composed() is
// useless or slow: its time is quadratic in the length of such a run.
[[nodiscard]] bool is_worth_composing(std::string_view text);

// Removes what copy and paste adds invisibly: white space of any kind around the text, and zero-width spaces
// in it.
[[nodiscard]] std::string without_stray_spaces(std::string_view text);

// The canonical form of an email address: without stray spaces, in lower case, composed. It isn't
// case-folded, because that would make "straße" and "strasse" the same address.
[[nodiscard]] std::string normal_email(std::string_view address);

// Removes differences of case, accents, invisible characters and compatibility forms: "Ädmin" and
// "ａｄｍｉｎ" both give "admin". Takes linear time. Invalid bytes are kept.
[[nodiscard]] std::string folded(std::string_view text);

// Makes text safe to print. Writes control characters (except those in `kept`), bidirectional controls and
// invalid bytes as \uXXXX. If the text is JSON, its value doesn't change.
[[nodiscard]] std::string for_terminal(std::string_view text, std::string_view kept = "");

// The longest prefix of at most `bytes_max` bytes that doesn't end within a UTF-8 character.
[[nodiscard]] std::string_view whole_characters(std::string_view text, size_t bytes_max);

// How many columns the text takes in a terminal.
[[nodiscard]] size_t terminal_width(std::string_view text);

}  // namespace patronus
