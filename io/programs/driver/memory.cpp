// Reports the memory pools outside the core to the node's memory budget, and applies the budget to clients.
#include <algorithm>

#include "core/base/limits.h"
#include "io/programs/driver/driver.h"

namespace patronus {
namespace {

// Smaller changes aren't reported to the core.
constexpr size_t kReportedMemoryStep = limits::kMiB;

bool differs_much(size_t a, size_t b) { return std::max(a, b) - std::min(a, b) >= kReportedMemoryStep; }

}  // namespace

void Driver::follow_memory(bool is_measured) {
  const MemoryBudget& budget = node_.memory();
  const size_t in_queues = gateway_.held_bytes() + dispatcher_.held_bytes() + redis_.queued_bytes();
  const size_t clients = clients_.held_bytes() + clients_.kept_bytes() + in_queues;
  const size_t tracking = redis_.tracking_bytes();
  if (is_measured || differs_much(clients, budget.of(MemoryPool::kClients)) ||
      differs_much(tracking, budget.of(MemoryPool::kTracking))) {
    report(MemoryHeld{.limit = process_.memory_bytes > 0 ? process_.memory_bytes : budget.limit(),
                      .clients = clients,
                      .tracking = tracking,
                      .scripts = process_.script_bytes,
                      .verification = process_.verification_bytes,
                      .measured = is_measured ? process_.anonymous_bytes + process_.script_bytes : 0});
  }
  if (is_measured && budget.is_overdrawn()) clients_.give_way();
  const size_t most = budget.clients_max();
  gateway_.set_memory_max(most);
  clients_.follow_budget(most, in_queues, now_.mono);
}

}  // namespace patronus
