#include "io/programs/sdwan/routing/router.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "io/base/worker.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/sdwan/routing/cluster_addresses.h"
#include "io/programs/sdwan/routing/keeper.h"
#include "io/programs/sdwan/routing/kernel_table.h"
#include "io/programs/sdwan/routing/route_program.h"
#include "io/programs/sdwan/routing/underlay.h"

namespace patronus::ctl::routing {
namespace {

using CheckClock = std::chrono::steady_clock;

constexpr auto kRouteProgramTimeLimit = std::chrono::seconds(30);
constexpr CheckClock::duration kStaticRoutesKept = std::chrono::seconds(15);
constexpr size_t kLogLinesPerBatchMax = 40;  // a dry run has no limit

RunProgram runner_until(const std::atomic<bool>& is_stopping) {
  return [&is_stopping](const std::vector<std::string>& command, std::string_view input) {
    return run_with_input(command, input, kRouteProgramTimeLimit, is_stopping);
  };
}

std::string path_of_ip() {
  const std::string ip = find_program("ip");
  return ip.empty() ? "/sbin/ip" : ip;
}

std::unique_ptr<RouteTarget> target_for(const RoutingOptions& options, RunProgram run) {
  if (!options.program.empty()) return std::make_unique<RouteProgram>(options, std::move(run));
  return std::make_unique<KernelTable>(options, path_of_ip(), std::move(run));
}

std::vector<Network> connected_networks() {
  std::vector<Network> all;
  for (const Interface& interface : interfaces_here()) {
    Network network = interface.address;
    if (network.length == 0) network.length = network.full_length();
    all.push_back(network.masked());
  }
  return all;
}

}  // namespace

class Router::Threads {
 public:
  struct Shared {
    std::optional<Wanted> wanted;
    bool has_skipped = false;  // the thread missed an earlier `wanted`, which may have dropped pairs
    std::map<PairKey, PathInUse> switches;  // path changes to apply after `wanted`
    RouterProgress progress;
  };

  Threads(RoutingOptions options, std::function<void()> notify)
      : options_(std::move(options)), worker_(std::move(notify), [this] { work(); }) {}
  Worker<Shared>& worker() { return worker_; }

 private:
  void work() {
    const auto has_work = [](const Shared& shared) { return shared.wanted || !shared.switches.empty(); };
    remove_unused_table();
    if (!worker_.wait([](const Shared& shared) { return shared.wanted.has_value(); })) return;
    const std::unique_ptr<RouteTarget> target = target_for(options_, runner_until(worker_.is_stopping()));
    RouteKeeper keeper(options_.mode(), *target);
    if (options_.uses_kernel())
      underlay_.emplace(options_, path_of_ip(), runner_until(worker_.is_stopping()));
    CheckPace pace;
    auto next_check = CheckClock::now() + CheckPace::kIntervalMin;
    while (worker_.wait_until(next_check, has_work)) {
      auto [desired, switches] = worker_.locked([&](Shared& shared) {
        if (std::exchange(shared.has_skipped, false)) keeper.forget_outcomes();
        return std::pair(std::exchange(shared.wanted, std::nullopt), std::exchange(shared.switches, {}));
      });
      if (desired) {
        MachineNetworks machine = machine_for(*desired);
        keeper.follow(std::move(*desired), std::move(machine));
      }
      bool needs_underlay = desired.has_value();
      for (auto& [pair, path] : switches)
        needs_underlay = keeper.switch_path(pair, std::move(path)) || needs_underlay;
      if (needs_underlay) keep_underlay(keeper);
      publish(keeper.apply());
      const auto began = CheckClock::now();
      if (began < next_check) continue;
      keeper.set_machine(machine_for(keeper.wanted()));
      keep_underlay(keeper);
      keeper.check();
      publish(keeper.apply());
      const auto ended = CheckClock::now();
      next_check = ended + pace.interval_after(ended - began);
    }
  }

  // Call this before applying routes: they need the tunnel devices and their blocks in the guard table.
  void keep_underlay(const RouteKeeper& keeper) {
    if (!underlay_) return;
    UnderlayState state = underlay_->apply(keeper.wanted(), keeper.layout(), keeper.has_unresolved_name());
    if (state == underlay_state_) return;
    RouterProgress progress{{}, {}, state};
    underlay_state_ = std::move(state);
    publish(std::move(progress));
  }

  // Errors are ignored: an agent that doesn't route may lack ip, or the right to use it.
  void remove_unused_table() {
    if (options_.dry_run || options_.uses_kernel()) return;
    KernelTable table(options_, find_program("ip"), runner_until(worker_.is_stopping()));
    publish({{}, table.apply({.is_complete = true}).log});
  }

  MachineNetworks machine_for(const Wanted& desired) {
    MachineNetworks machine;
    if (options_.mode() == RoutingMode::kOff) return machine;
    for (const std::string& text : options_.networks) {
      if (const auto network = Network::parse(text)) machine.allowed.push_back(network->masked());
    }
    machine.connected = connected_networks();
    ClusterAddresses::Found cluster = cluster_.of(desired.cluster_hosts);
    machine.cluster = std::move(cluster.addresses);
    machine.has_unresolved_cluster = cluster.has_unresolved;
    if (underlay_ && CheckClock::now() >= statics_until_) {
      statics_ = underlay_->static_routes();
      statics_until_ = CheckClock::now() + kStaticRoutesKept;
    }
    machine.statics = statics_;
    return machine;
  }

  void publish(RouterProgress progress) {
    if (worker_.is_stopping() || (progress.outcomes.empty() && progress.log.empty() && !progress.underlay))
      return;
    if (const size_t lines = progress.log.size(); lines > kLogLinesPerBatchMax && !options_.dry_run) {
      // The last lines have the errors.
      progress.log.erase(progress.log.begin(), progress.log.end() - kLogLinesPerBatchMax);
      progress.log.insert(progress.log.begin(),
                          std::to_string(lines - kLogLinesPerBatchMax) + " route log lines omitted");
    }
    worker_.publish([&](Shared& shared) {
      std::ranges::move(progress.outcomes, std::back_inserter(shared.progress.outcomes));
      std::ranges::move(progress.log, std::back_inserter(shared.progress.log));
      if (progress.underlay) shared.progress.underlay = std::move(progress.underlay);
    });
  }

  const RoutingOptions options_;
  ClusterAddresses cluster_;
  std::optional<Underlay> underlay_;
  UnderlayState underlay_state_;
  std::vector<Network> statics_;
  CheckClock::time_point statics_until_;
  Worker<Shared> worker_;
};

Router::Router(RoutingOptions options, std::function<void()> notify)
    : threads_(std::make_unique<Threads>(std::move(options), std::move(notify))) {}

Router::~Router() = default;

void Router::follow(Wanted desired) {
  threads_->worker().submit([&](Threads::Shared& shared) {
    // A pair without a path keeps its latest one, which the thread may not have seen yet.
    std::map<PairKey, PathInUse> unseen = std::exchange(shared.switches, {});
    for (size_t i = 0; shared.wanted && i < shared.wanted->pairs.size(); ++i) {
      DesiredPair& pair = shared.wanted->pairs[i];
      if (pair.path) unseen.try_emplace(std::move(pair.key), std::move(*pair.path));
    }
    for (DesiredPair& pair : desired.pairs) {
      if (!pair.path && unseen.contains(pair.key)) pair.path = unseen.at(pair.key);
    }
    shared.has_skipped = shared.wanted.has_value();
    shared.wanted = std::move(desired);
  });
}

void Router::switch_path(const PairKey& pair, PathInUse path) {
  threads_->worker().submit(
      [&](Threads::Shared& shared) { shared.switches.insert_or_assign(pair, std::move(path)); });
}

RouterProgress Router::take_progress() {
  return threads_->worker().locked(
      [](Threads::Shared& shared) { return std::exchange(shared.progress, {}); });
}

Result<> remove_routes(const RoutingOptions& options) {
  // The kernel's table may be left from before a dry run. Without routing, the machine may lack ip.
  const bool has_routed = options.mode() == RoutingMode::kOn;
  const RoutingOptions used = has_routed ? options : RoutingOptions{.table_number = options.table_number};
  const std::atomic<bool> never = false;
  BatchResult result = target_for(used, runner_until(never))->apply({.is_complete = true});
  if (options.uses_kernel() && result.error.empty())
    result.error = Underlay(options, path_of_ip(), runner_until(never)).apply({}, {}, false).problem;
  if (result.error.empty() || !has_routed) return {};
  return Error::invalid(result.error);
}

}  // namespace patronus::ctl::routing
