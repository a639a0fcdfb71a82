#include "io/programs/agents/balancer/reporters.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "io/contract/cluster/balancer_limits.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/programs/patronusctl/installer/balancer/places.h"

namespace patronus::ctl::balancer {
namespace {

// Enough for a TLS handshake over a slow link.
constexpr std::chrono::seconds kReportTimeout{4};
static_assert(kReportTimeout + limits::kBalancerReportInterval < limits::kBalancerSilence);

}  // namespace

struct Reporters::NodeThread {
  HttpClient client = client_of_nodes(kReportTimeout);
  std::thread thread;
  bool has_ended = false;
  std::optional<Answer<contract::BalancerConfiguration>> latest;
};

Reporters::Reporters(Enrolment self) : self_(std::move(self)) {}

Reporters::~Reporters() {
  for (const auto& [address, sender] : threads_) end(*sender);
}

void Reporters::report(const std::vector<std::string>& addresses, const contract::BalancerReport& report) {
  {
    const std::scoped_lock lock(mutex_);
    report_ = report;
  }
  // Reconnect to all nodes if the CAs or revocation lists have changed, so that a revoked node loses its
  // connection.
  std::string trusted = read_text(kAuthoritiesFile).value_or("") + read_text(kRevocationsFile).value_or("");
  const bool trusts_others = trusted != trusted_;
  trusted_ = std::move(trusted);
  std::erase_if(threads_, [&](const auto& entry) {
    const bool is_gone = trusts_others || !std::ranges::contains(addresses, entry.first);
    if (is_gone) end(*entry.second);
    return is_gone;
  });
  for (const std::string& address : addresses) {
    if (threads_.contains(address)) continue;
    NodeThread& sender = *threads_.emplace(address, std::make_unique<NodeThread>()).first->second;
    sender.thread = std::thread([this, address, &sender] { serve(address, sender); });
  }
}

Reporters::Heard Reporters::heard() {
  Heard heard;
  const std::scoped_lock lock(mutex_);
  for (const auto& [address, sender] : threads_) {
    if (!sender->latest) continue;
    const Answer<contract::BalancerConfiguration>& latest = *sender->latest;
    if (latest.status == 200) {
      heard.addresses.push_back(address);
      heard.answers.push_back(*latest);
    } else {
      heard.is_removed = heard.is_removed || says_removed(latest);
      heard.failure = address + ": " + failure_of(latest);
    }
  }
  return heard;
}

void Reporters::serve(const std::string& address, NodeThread& sender) {
  std::unique_lock lock(mutex_);
  while (!sender.has_ended) {
    const auto next = std::chrono::steady_clock::now() + limits::kBalancerReportInterval;
    const Question request = signed_by(self_, to(contract::kReportBalancer).with(report_));
    lock.unlock();
    Answer<contract::BalancerConfiguration> answer(sender.client.ask("https://" + address, request));
    lock.lock();
    sender.latest = std::move(answer);
    ended_.wait_until(lock, next, [&] { return sender.has_ended; });
  }
}

void Reporters::end(NodeThread& sender) {
  {
    const std::scoped_lock lock(mutex_);
    sender.has_ended = true;
  }
  sender.client.end_by(std::chrono::steady_clock::now());
  ended_.notify_all();
  sender.thread.join();
}

}  // namespace patronus::ctl::balancer
