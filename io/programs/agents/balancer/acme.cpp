#include "io/programs/agents/balancer/acme.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "io/contract/cluster/balancer_limits.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/protocols/tls/asn1.h"

namespace patronus::ctl::balancer {
namespace {

// The account may be new. Wait until every load balancer has its thumbprint before the CA sends a challenge.
constexpr std::chrono::seconds kThumbprintSpread{3};
constexpr std::chrono::minutes kLegoTimeout{5};
// Some providers take many minutes to publish a record.
constexpr std::chrono::minutes kLegoDnsTimeout{60};
constexpr std::chrono::seconds kLockAgainAfter{2};  // after the lock was refused, or an order has ended

std::string error_for_nodes(const std::string& text) {
  return tls::printable(text).substr(0, limits::kAcmeErrorBytesMax);
}

}  // namespace

void AcmeOrder::advance(const Enrolment& self, const Nodes& nodes, bool is_due) {
  if (!task_ && !is_due) return;
  if (!task_ && find_program("lego").empty())
    throw Stop{kError, "lego is required to obtain ACME certificates; run apt-get install lego"};
  if (!result_ && Clock::now() >= next_lock_at_ && !lock(self, nodes)) return reset_order();
  if (!task_) return;
  try {
    if (!result_ && !prepared_.valid()) prepare();
    if (!result_ && !lego_ && Clock::now() >= begun_at_ + kThumbprintSpread &&
        prepared_.wait_for(Duration{}) == std::future_status::ready)
      start_lego();
    if (!result_ && lego_) poll_lego();
  } catch (const Stop& stop) {
    lego_.reset();
    result_ = contract::AcmeResult{.order = task_->order, .error = error_for_nodes(stop.message)};
    print_warning("ACME order failed: " + result_->error);
  }
  if (result_) submit_result(self, nodes);
}

// Takes or extends the lock. Returns false if the cluster refuses it. If the cluster is unreachable, the
// order continues.
bool AcmeOrder::lock(const Enrolment& self, const Nodes& nodes) {
  const Answer<contract::AcmeTask> answer(nodes.ask(signed_by(self, to(contract::kLockAcme))));
  next_lock_at_ = Clock::now() + kLockAgainAfter;
  if (answer.status != 200) return answer.status != 409;
  if (!task_ || task_->order != answer->order) {
    reset_order();
    task_ = *answer;
    begun_at_ = Clock::now();
  }
  next_lock_at_ = Clock::now() + std::chrono::seconds(std::clamp<uint64_t>(answer->lock_seconds / 3, 1, 60));
  return true;
}

void AcmeOrder::prepare() {
  if (!task_) return;
  prepared_ =
      std::async(std::launch::async, prepare_lego, *task_, find_program("lego"), scratch_.emplace().path());
}

void AcmeOrder::start_lego() {
  if (!task_ || !scratch_) return;
  run_ = or_stop(lego_run(*task_, or_stop(prepared_.get()), scratch_->path()));
  print_error("requesting a certificate for " + shown(task_->names) + " from " + task_->directory);
  lego_.emplace(or_stop(Child::start(run_.command, {.variables = run_.variables})));
}

void AcmeOrder::poll_lego() {
  if (!task_ || !lego_) return;
  const std::optional<int> code = lego_->poll();
  if (!code && Clock::now() < begun_at_ + (task_->dns_provider.empty() ? kLegoTimeout : kLegoDnsTimeout))
    return;
  if (code == 0) {
    result_ = contract::AcmeResult{.order = task_->order,
                                   .chain = or_stop(read_text(run_.result_files + ".crt")),
                                   .key = or_stop(read_text(run_.result_files + ".key")),
                                   .error = error_for_nodes(first_failure_)};
    return;
  }
  const std::string cause = cause_in(lego_->output());
  if (!code) throw Stop{kError, "lego timed out: " + cause};
  if (first_failure_.empty()) first_failure_ = "lego: " + cause;
  std::vector<std::string> others = names_worth_ordering(*task_, cause);
  if (others.empty()) throw Stop{kError, "lego: " + cause};
  task_->names = std::move(others);
  start_lego();
}

// CAs rate-limit certificates, so keep the result and retry until the cluster has stored it.
void AcmeOrder::submit_result(const Enrolment& self, const Nodes& nodes) {
  if (!result_) return;
  const HttpReply reply = nodes.ask(signed_by(self, to(contract::kFinishAcme).with(*result_)));
  if (reply.status != 0 && reply.status != 429 && reply.status < 500) reset_order();
  if (!is_success(reply)) throw Stop{kError, "failed to store the ACME result: " + failure_of(reply)};
}

void AcmeOrder::reset_order() {
  lego_.reset();
  prepared_ = {};
  first_failure_.clear();
  scratch_.reset();
  task_.reset();
  result_.reset();
  next_lock_at_ = Clock::now() + kLockAgainAfter;
}

}  // namespace patronus::ctl::balancer
