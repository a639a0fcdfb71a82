// Splits a line of a scenario file into words, and finds the word that a misspelt one may mean.
#pragma once

#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::sim::language {

// What is wrong with a line. The parser adds the file's name and the line's number.
struct BadLine : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct Token {
  std::string text;   // without quotes
  std::string lower;  // the same in lower case; empty if the text was in quotes
};

struct Line {
  std::vector<Token> tokens;
  std::string text;  // without its comment, and with single blanks
};

// The signs | = , and -> are tokens of their own, also without blanks around them. Throws BadLine.
[[nodiscard]] Line split_line(std::string_view raw);

// The known word that the fewest edits lead to; empty if none is similar.
[[nodiscard]] std::string nearest_word(const std::string& word, const std::set<std::string>& known);

}  // namespace patronus::sim::language
