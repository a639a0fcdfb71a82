// What an operation leaves to later entries (core/state/long_writes/README.md).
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

// How much one step does, unless a single command needs more.
[[nodiscard]] inline Work long_step_work() { return CEILING(kLongStepWork, limits::kLongStepWork); }

// It lives in memory only, and must not point into the state between its steps.
class LongJob {
 public:
  virtual ~LongJob() = default;
  [[nodiscard]] virtual std::unique_ptr<LongJob> copy() const = 0;
  // Commits what it changes. The transaction has the revision of the first entry, and no caller. Returns the
  // operation's result after the last step.
  [[nodiscard]] virtual std::optional<WriteResult> step(Transaction& keys) = 0;
  // What it has found room for in the cluster's quota, and has not written yet.
  [[nodiscard]] virtual size_t reserved_bytes() const { return 0; }
  // An estimate.
  [[nodiscard]] virtual size_t memory_bytes() const { return 0; }
};

struct BegunJob {
  std::vector<std::string> namespaces;
  std::unique_ptr<LongJob> job;  // null: the operation is complete
};

}  // namespace patronus
