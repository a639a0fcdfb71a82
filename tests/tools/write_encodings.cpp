// Prints the encodings of the newest version that these sources speak; tests/e2e/releases/make_fixtures.py
// keeps them.
#include <iostream>
#include <string>

#include "tests/core/formats/encodings.h"

int main() {  // NOLINT(bugprone-exception-escape)
  for (const std::string& line : patronus::formats::encodings(patronus::protocol::kNewest))
    std::cout << line << '\n';
  return 0;
}
