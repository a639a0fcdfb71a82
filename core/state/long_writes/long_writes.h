// The writes that have begun and need further entries. They have no rows: no checkpoint begins meanwhile, so
// a node that starts again finds their first entries in its log.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/state/command.h"
#include "core/state/kv/long_job.h"

namespace patronus {

struct LongWrite {
  // Copies of a state go on by themselves.
  struct Job {
    explicit Job(std::unique_ptr<LongJob> its_own) : own(std::move(its_own)) {}
    Job(const Job& other) : own(other.own->copy()) {}
    Job(Job&&) = default;
    Job& operator=(Job other) {
      own = std::move(other.own);
      return *this;
    }
    ~Job() = default;

    std::unique_ptr<LongJob> own;
  };

  Index revision;  // of its first entry, and of all its changes
  Command command;
  std::vector<std::string> namespaces;  // that it holds
  Job job;
  uint64_t steps = 0;
  Work work = 0;
};

// For the node that waits for a long write.
struct FinishedWrite {
  Origin origin;
  WriteResult result;
};

}  // namespace patronus
