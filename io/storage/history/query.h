// Questions to a node's history, and their answers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/storage/history/point.h"

namespace patronus::history {

struct Query {
  uint64_t ticket = 0;              // comes back with the answer
  std::vector<std::string> tracks;  // one that ends with '/' stands for all that begin so
  int64_t from = 0;                 // Unix time in seconds
  int64_t to = 0;                   // exclusive
  int64_t step = 1;                 // of the answer, in seconds
  std::vector<Point> recent;        // points of the first track that may not have been recorded yet
};

struct Answer {
  Query query;
  std::map<std::string, std::vector<Point>> tracks;  // without those that have no points
};

}  // namespace patronus::history
