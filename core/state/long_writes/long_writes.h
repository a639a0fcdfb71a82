// A long write is a write that has begun and needs further entries (README.md). It has no rows: no checkpoint
// begins while it runs, so a node that restarts replays it from its first entry in the log.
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
  // Owns the job, and copies it deeply, so that a copy of the state continues independently.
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
  std::vector<std::string> namespaces;  // locked until the write ends
  Job job;
  uint64_t steps = 0;
  Work work = 0;
};

// The result of a long write, for the node whose client waits for it.
struct FinishedWrite {
  Origin origin;
  WriteResult result;
};

}  // namespace patronus
