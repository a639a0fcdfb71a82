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

struct Reporters::Line {
  HttpClient client = client_of_nodes(kReportTimeout);
  std::thread thread;
  bool has_ended = false;
  std::optional<Answer<contract::BalancerConfiguration>> latest;
};

Reporters::Reporters(Enrolment self) : self_(std::move(self)) {}

Reporters::~Reporters() {
  for (const auto& [address, line] : lines_) end(*line);
}

void Reporters::report(const std::vector<std::string>& addresses, const contract::BalancerReport& report) {
  {
    const std::scoped_lock lock(mutex_);
    report_ = report;
  }
  // A node that has been revoked loses its connection too.
  std::string trusted = read_text(kAuthoritiesFile).value_or("") + read_text(kRevocationsFile).value_or("");
  const bool trusts_others = trusted != trusted_;
  trusted_ = std::move(trusted);
  std::erase_if(lines_, [&](const auto& entry) {
    const bool is_gone = trusts_others || std::ranges::find(addresses, entry.first) == addresses.end();
    if (is_gone) end(*entry.second);
    return is_gone;
  });
  for (const std::string& address : addresses) {
    if (lines_.contains(address)) continue;
    Line& line = *lines_.emplace(address, std::make_unique<Line>()).first->second;
    line.thread = std::thread([this, address, &line] { serve(address, line); });
  }
}

Reporters::Heard Reporters::heard() {
  Heard heard;
  const std::scoped_lock lock(mutex_);
  for (const auto& [address, line] : lines_) {
    if (!line->latest) continue;
    const Answer<contract::BalancerConfiguration>& latest = *line->latest;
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

void Reporters::serve(const std::string& address, Line& line) {
  std::unique_lock lock(mutex_);
  while (!line.has_ended) {
    const auto next = std::chrono::steady_clock::now() + limits::kBalancerReportInterval;
    const Question request = signed_by(self_, to(contract::kReportBalancer).with(report_));
    lock.unlock();
    Answer<contract::BalancerConfiguration> answer(line.client.ask("https://" + address, request));
    lock.lock();
    line.latest = std::move(answer);
    ended_.wait_until(lock, next, [&] { return line.has_ended; });
  }
}

void Reporters::end(Line& line) {
  {
    const std::scoped_lock lock(mutex_);
    line.has_ended = true;
  }
  line.client.end_by(std::chrono::steady_clock::now());
  ended_.notify_all();
  line.thread.join();
}

}  // namespace patronus::ctl::balancer
