// Parks long-poll requests (api::AwaitNews), and resumes them.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "io/node/calls/dispatcher.h"

namespace patronus {

// Long polls may use 3/8 of the HTTP connections, which leaves the rest to other clients. By default that is
// also fewer than HAProxy opens to a node.
size_t Dispatcher::polls_max() const {
  return std::min(table_.limits().http.connections, table_.limits().connections) / 8 * 3;
}

void Dispatcher::perform(RequestId id, Waiting&& waiting, api::AwaitNews&& step, Now now) {
  using Reason = api::AwaitNews::Reason;
  if (const std::optional<uint64_t> earlier = polls_.take(step.subject))
    continue_poll(*earlier, Reason::kNoPlace, now);
  if (draining_ || polls_.size() >= polls_max()) {
    if (!draining_) {
      table_.note({"all " + std::to_string(polls_max()) +
                       " long-poll slots for site agents are in use, so other agents learn of failovers with "
                       "a delay (PATRONUS_HTTP_CONNECTIONS)",
                   ""});
    }
    api::Step end = step.then(draining_ ? Reason::kDraining : Reason::kNoPlace, now);
    return take_step(id, std::move(waiting), std::move(end), now);
  }
  polls_.add(step.subject, id.value, step.until);
  waiting.then = std::move(step.then);
  await_core(id, std::move(waiting)).only_reads = true;
}

// The request is gone if its client has disconnected.
void Dispatcher::continue_poll(uint64_t request, api::AwaitNews::Reason reason, Now now) {
  gateway_.meter().add(limits::kRequestWork);
  std::optional<Waiting> waiting = take_waiting(request);
  if (!waiting) return;
  waiting->began = now.mono;  // the wait doesn't count as latency
  api::Step step =
      std::get<std::function<api::Step(api::AwaitNews::Reason, Now)>>(waiting->then)(reason, now);
  take_step(RequestId{next_request_++}, std::move(*waiting), std::move(step), now);
}

void Dispatcher::serve_polls(Now now) {
  using Reason = api::AwaitNews::Reason;
  if (polls_.size() == 0) return;
  if (draining_) polls_.wake_all(now.mono);
  for_polls_.renew();
  while (!for_polls_.is_spent()) {
    const std::optional<uint64_t> request = polls_.take_due(now.mono);
    if (!request) return;
    const TurnBudget::Piece piece(for_polls_);
    continue_poll(*request, draining_ ? Reason::kDraining : Reason::kDue, now);
  }
}

}  // namespace patronus
