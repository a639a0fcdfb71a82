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

// True if the text has combining marks or Hangul's letters, but no more than a few marks in a row. For
// other text composed() is useless or slow: its time grows with the square of such a row's length.
[[nodiscard]] bool is_worth_composing(std::string_view text);

// Without what pasting adds unseen: white space of any kind around the text, and spaces without a width in
// it.
[[nodiscard]] std::string without_stray_spaces(std::string_view text);

// The one spelling of an email address: without stray spaces, in lower case, composed.
[[nodiscard]] std::string normal_email(std::string_view address);

// What is left of the text for a program that ignores case, accents, invisible characters and compatibility
// forms: "Ädmin" and "ａｄｍｉｎ" both give "admin". It takes linear time. Invalid bytes stay.
[[nodiscard]] std::string folded(std::string_view text);

// Replaces what a terminal would execute, or what changes the order of the text around it, by \uXXXX: control
// characters other than those in `kept`, bidirectional controls, and invalid bytes. JSON stays equal JSON.
[[nodiscard]] std::string for_terminal(std::string_view text, std::string_view kept = "");

// How many columns the text takes in a terminal.
[[nodiscard]] size_t terminal_width(std::string_view text);

}  // namespace patronus
