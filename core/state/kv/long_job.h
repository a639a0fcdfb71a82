// A long write is an operation that takes several log entries, one step in each
// (core/state/long_writes/README.md). A LongJob is its remaining work.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/work.h"
#include "core/state/result.h"

namespace patronus {

class Transaction;

// The work limit of one step. A single command may exceed it.
[[nodiscard]] inline Work long_step_work() { return CEILING(kLongStepWork, limits::kLongStepWork); }

// A job lives in memory only. It must not keep pointers into the state between steps.
class LongJob {
 public:
  virtual ~LongJob() = default;
  [[nodiscard]] virtual std::unique_ptr<LongJob> copy() const = 0;
  // Runs one step and commits its changes. The transaction has the revision of the write's first entry, and
  // no caller. Returns the operation's result after the last step, otherwise nullopt.
  [[nodiscard]] virtual std::optional<WriteResult> step(Transaction& keys) = 0;
  // Bytes of the cluster's quota that the job has reserved but not written yet.
  [[nodiscard]] virtual size_t reserved_bytes() const { return 0; }
  // An estimate of the memory that the job uses.
  [[nodiscard]] virtual size_t memory_bytes() const { return 0; }
};

// A job that an operation has started, and the namespaces that it holds exclusively until it ends.
struct BegunJob {
  std::vector<std::string> namespaces;
  std::unique_ptr<LongJob> job;  // null: the operation is complete
};

}  // namespace patronus
