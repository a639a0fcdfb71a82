// Redis commands for tests of the state.
#pragma once

#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/redis_ops.h"

namespace patronus::test {

// Commands are separated by ';', and their words by spaces. Several are a transaction.
inline redis::Unit unit_of(const std::string& text) {
  std::string packed;
  std::istringstream commands(text);
  for (std::string command; std::getline(commands, command, ';');) {
    std::vector<std::string> args;
    std::istringstream in(command);
    for (std::string word; in >> word;) args.push_back(word);
    redis::pack(packed, args);
  }
  return {0, Blob(std::move(packed)), text.contains(';')};
}

// Without the sizes of texts, and with a space for each end of a line: "*2 a b".
inline std::string plain(const std::string& reply) {
  std::string text;
  std::istringstream in(reply);
  for (std::string line; std::getline(in, line);) {
    line.pop_back();
    if (!line.starts_with('$') || line == "$-1") text += (text.empty() ? "" : " ") + line;
  }
  return text;
}

}  // namespace patronus::test
