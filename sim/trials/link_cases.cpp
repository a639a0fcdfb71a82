// Trials about the links of a single node (link_bench.h), in networks that no simulated cluster has: nodes
// with many addresses, names without a node behind them, cloned machines, and processes that restart again
// and again.
#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/limits.h"
#include "sim/trials/link_bench.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// What a copy of a machine has of its own.
enum class Difference : uint8_t { kProcess, kStart, kDisk };

class LinkCaseTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void every_address_of_a_node_is_tried();
  void nobody_behind_a_name_delays_the_founding();
  void a_shared_id_is_told_while_it_is_shared();
  void clones_are_told_apart(Difference difference);
  void the_end_of_a_process_is_noticed_each_time();
  void a_name_is_looked_up_as_often_as_it_helps();
  void addresses_of_the_same_node_are_told();

  // An event at node b, which this node is linked to.
  void let_it_end(LinkBench& bench, ConnId& call, uint64_t& process);
  void lose_only_streams(LinkBench& bench, ConnId& call, uint64_t process);
  void link_again(LinkBench& bench, ConnId& call, uint64_t process);
  void expect_gone(const LinkBench& bench, size_t times, const std::string& event) const;
  void expect_namesake(LinkBench& bench, bool is_shared, const std::string& when) const;
  void expect_look_ups(LinkBench& bench, Duration least, Duration most, const std::string& when) const;
};

BenchPlace place_of_node(const NodeId& id, uint64_t process = 1) {
  return {bench_identity(id, process), false};
}

// Adds the node's usual address.
void put_node(LinkBench& bench, const NodeId& id, uint64_t process = 1) {
  bench.places[id + ":7443"] = place_of_node(id, process);
}

}  // namespace

// All of them together take less time than most other trials, and so each seed that draws them tries
// everything.
std::vector<Trials::Trial> LinkCaseTrials::all() {
  return quick({{"a node finds the others in any network", true, 120, [this] {
                   every_address_of_a_node_is_tried();
                   nobody_behind_a_name_delays_the_founding();
                   a_shared_id_is_told_while_it_is_shared();
                   for (const Difference one : {Difference::kProcess, Difference::kStart, Difference::kDisk})
                     clones_are_told_apart(one);
                   the_end_of_a_process_is_noticed_each_time();
                   a_name_is_looked_up_as_often_as_it_helps();
                   addresses_of_the_same_node_are_told();
                 }}});
}

std::unique_ptr<Trials> link_case_trials(Examination& shared) {
  return std::make_unique<LinkCaseTrials>(shared);
}

// The first address is the configured one. Others are tried only when no node answered there for a while, and
// then all of them, until the node is found.
void LinkCaseTrials::every_address_of_a_node_is_tried() {
  const uint32_t others = 1 + tape_.choose(4);
  std::vector<PeerAddress> known;
  for (uint32_t i = 0; i <= others; ++i) known.push_back({"b", "b" + std::to_string(i) + ":7443"});
  const bool is_configured = tape_.chance(500);
  LinkBench bench(is_configured ? std::vector{known[0]} : std::vector<PeerAddress>(), tape_.chance(500));
  const bool was_linked = tape_.chance(500);
  if (was_linked) bench.places[known[0].address] = place_of_node("b");
  bench.begin();
  bench.links().set_targets(known, bench.clock());
  bench.pass(100ms);
  if (was_linked) {
    if (!bench.is_linked("b")) fail("a node is not linked at its first address");
    bench.places.clear();
    bench.cut("b", LinkEnd::kReset);
  }
  bench.dials.clear();
  bench.pass(limits::kOtherAddressPatience - 200ms);
  if (bench.dials.size() != bench.dials_of(known[0].address) || bench.dials.size() < 15)
    fail("a node that may be starting is dialled " + std::to_string(bench.dials.size()) + " times, " +
         std::to_string(bench.dials_of(known[0].address)) + " of them at its own address");
  // No node answers, so all addresses take turns.
  bench.pass((others + 2) * limits::kRedialDelayMax);
  for (const PeerAddress& one : known) {
    if (bench.dials_of(one.address) == 0) fail("a node is never dialled at " + one.address);
  }
  const std::string& right = known[tape_.choose(others + 1)].address;
  bench.places[right] = place_of_node("b");
  bench.pass((others + 2) * limits::kRedialDelayMax);
  if (!bench.is_linked("b")) fail("a node is not found at " + right);
  bench.cut("b", LinkEnd::kEndOfFile);
  bench.pass(10ms);
  if (!bench.is_linked("b")) fail("a node is not dialled again where it was, at " + right);
}

// A DNS name may return addresses that no node has. A cluster waits for them only for a moment.
void LinkCaseTrials::nobody_behind_a_name_delays_the_founding() {
  LinkBench bench({}, tape_.chance(500), Address{"nodes.test", 7443});
  for (const char* id : {"a", "b", "c"}) {
    put_node(bench, id);
    bench.records.push_back(std::string(id) + ":7443");
  }
  const uint32_t unused = tape_.choose(3);
  for (uint32_t i = 0; i < unused; ++i) {
    bench.records.push_back("unused" + std::to_string(i) + ":7443");
    if (tape_.chance(500)) bench.places[bench.records.back()] = BenchPlace{};  // silent
  }
  bench.dns_failure = "no such name";
  bench.begin();
  if (bench.links().sought(bench.clock()).find("no such name") == std::string::npos)
    fail("a cluster doesn't wait for its name, which can't be looked up");
  bench.dns_failure.clear();
  for (int i = 0; i < 500 && bench.look_ups.size() < 2; ++i) bench.pass(10ms);
  if (bench.look_ups.size() < 2) fail("a name that couldn't be looked up isn't looked up again");
  const Instant known = bench.look_ups.back();
  for (int i = 0; i < 60; ++i) {
    const std::string waits_for = bench.links().sought(bench.clock());
    const bool may_wait = unused > 0 && bench.clock() - known < limits::kBootstrapPatience;
    if (may_wait != !waits_for.empty())
      fail(std::to_string(in_ms(bench.clock() - known)) +
           " ms after its nodes were known, a cluster waits for " +
           (waits_for.empty() ? "nobody" : waits_for));
    bench.pass(tape_.between(1ms, 400ms));
  }
  if (!bench.is_linked("b") || !bench.is_linked("c")) fail("nodes behind a name are not linked");
}

void LinkCaseTrials::expect_namesake(LinkBench& bench, bool is_shared, const std::string& when) const {
  const std::string told = bench.links().namesake(bench.clock());
  if (told.empty() == is_shared)
    fail("of nodes with the same id a node says " + (told.empty() ? "nothing" : told) + " " + when);
}

// Another machine has this node's id, until an operator changes that.
void LinkCaseTrials::a_shared_id_is_told_while_it_is_shared() {
  LinkBench bench({{"", "b:7443"}}, tape_.chance(500));
  bench.places["b:7443"] = place_of_node(kBenchNode, 2);
  expect_namesake(bench, false, "at first");
  bench.begin();
  const int64_t minutes = 1 + tape_.choose(6);
  for (int64_t i = 0; i < minutes * 6; ++i) {
    expect_namesake(bench, true, "while two have it");
    bench.pass(10s);
  }
  if (bench.dials.size() > 8 + static_cast<size_t>(minutes) ||
      bench.dials.size() < static_cast<size_t>(minutes))
    fail("a node with the same id is dialled " + std::to_string(bench.dials.size()) + " times in " +
         std::to_string(minutes) + " minutes");
  put_node(bench, "b");
  const bool calls = tape_.chance(500);
  if (calls) (void)bench.call(bench_identity("b"));
  bench.pass(calls ? 10ms : limits::kNamesakeDelayMax);
  if (!bench.is_linked("b")) fail("a node that got an id of its own is not linked");
  bench.pass(2 * limits::kNamesakeDelayMax);
  expect_namesake(bench, false, "long after it was changed");
  // The other one may also be the one that dials.
  if (bench.is_open(bench.call(bench_identity(kBenchNode, 3)))) fail("a node with the same id is accepted");
  expect_namesake(bench, true, "when another one dials");
  bench.pass(2 * limits::kNamesakeDelayMax);
  expect_namesake(bench, false, "long after another one has dialled");
}

// A copy of a machine differs from it only in one thing. Restarts are no copies: the former process never
// comes back.
void LinkCaseTrials::clones_are_told_apart(Difference difference) {
  LinkBench bench({{"b", "b:7443"}}, tape_.chance(500));
  put_node(bench, "b");
  bench.begin();
  const PeerIdentity one = bench_identity("b");
  PeerIdentity other = one;
  if (difference == Difference::kProcess) ++other.process;
  if (difference == Difference::kStart) ++other.boot;
  if (difference == Difference::kDisk) ++other.incarnation.value;
  ConnId last = bench.call(one);
  for (uint32_t i = tape_.choose(4); i > 0; --i) {
    bench.pass(tape_.between(1ms, 2s));
    const ConnId next = bench.call(one);
    if (!bench.is_open(next) || bench.is_open(last)) fail("a node that dials again is refused");
    last = next;
  }
  for (int i = 0; i < 3; ++i) {
    const ConnId second = bench.call(other);
    bench.pass(tape_.between(1ms, 5s));
    if (bench.is_open(second)) fail("of two machines with the same id, both are accepted");
    if (!bench.is_open(last) || !bench.is_linked("b")) fail("a copy of a machine displaces the original");
    expect_namesake(bench, true, "when a copy runs");
  }
  // When the other one answers at the address, it is the node.
  bench.places["b:7443"].node = other;
  bench.cut("b", LinkEnd::kReset);
  const ConnId second = bench.call(other);
  bench.pass(10ms);
  if (!bench.is_open(second) || bench.is_open(last)) fail("a node is refused because of a copy that is off");
  bench.pass(2 * limits::kNamesakeDelayMax);
  expect_namesake(bench, false, "long after the copy was off");
}

void LinkCaseTrials::expect_gone(const LinkBench& bench, size_t times, const std::string& event) const {
  if (bench.gone.size() != times)
    fail("the end of a process was noticed " + std::to_string(bench.gone.size()) + " times, not " +
         std::to_string(times) + ", after " + event);
}

void LinkCaseTrials::link_again(LinkBench& bench, ConnId& call, uint64_t process) {
  const size_t gone = bench.gone.size();
  put_node(bench, "b", process);
  if (tape_.chance(500)) bench.pass(limits::kRedialDelayMax);
  call = bench.call(bench_identity("b", process));
  bench.pass(limits::kRedialDelayMax);
  if (!bench.is_linked("b") || !bench.is_open(call)) fail("a node is not linked again");
  expect_gone(bench, gone, "its return");
}

// Its streams end in any order, and the first dials may still be accepted.
void LinkCaseTrials::let_it_end(LinkBench& bench, ConnId& call, uint64_t& process) {
  const size_t gone = bench.gone.size();
  const bool on_purpose = tape_.chance(300);
  const LinkEnd how = on_purpose          ? LinkEnd::kGoodbye
                      : tape_.chance(500) ? LinkEnd::kReset
                                          : LinkEnd::kEndOfFile;
  const bool speaks_longer = tape_.chance(500);
  if (!speaks_longer) bench.hang_up(call);
  if (tape_.chance(300)) {
    bench.places["b:7443"].is_ending = true;
    bench.cut("b", how);
    bench.pass(tape_.between(1ms, 60ms));
  } else {
    bench.cut("b", how);
  }
  bench.places.clear();
  bench.pass(60ms);
  if (speaks_longer) {
    expect_gone(bench, gone, "a node couldn't be dialled that still speaks");
    bench.hang_up(call);
  }
  expect_gone(bench, gone + 1, "a process ended");
  if (bench.gone.back() != std::pair{NodeId{"b"}, on_purpose})
    fail(std::string("a process that ended ") + (on_purpose ? "on purpose" : "by accident") +
         " is taken for another one");
  bench.pass(tape_.between(1ms, 3s));
  expect_gone(bench, gone + 1, "a process ended some time ago");
  ++process;
}

// The process lives, and all its streams end.
void LinkCaseTrials::lose_only_streams(LinkBench& bench, ConnId& call, uint64_t process) {
  const size_t gone = bench.gone.size();
  const bool is_silent = tape_.chance(300);
  bench.cut("b", is_silent ? LinkEnd::kTimeout : LinkEnd::kReset);
  bench.hang_up(call);
  expect_gone(bench, gone, "streams ended");
  bench.pass(limits::kRedialDelayMax);
  expect_gone(bench, gone, "a node was dialled again");
  link_again(bench, call, process);
}

void LinkCaseTrials::the_end_of_a_process_is_noticed_each_time() {
  LinkBench bench({{"b", "b:7443"}}, tape_.chance(500));
  uint64_t process = 1;
  ConnId call = 0;
  bench.begin();
  link_again(bench, call, process);
  for (int i = 0; i < 8; ++i) {
    if (i % 2 == 0 || tape_.chance(300)) {
      let_it_end(bench, call, process);
      link_again(bench, call, process);
    } else {
      lose_only_streams(bench, call, process);
    }
  }
}

void LinkCaseTrials::expect_look_ups(LinkBench& bench, Duration least, Duration most,
                                     const std::string& when) const {
  bench.look_ups.clear();
  bench.pass(1min);
  for (size_t i = 1; i < bench.look_ups.size(); ++i) {
    const Duration pause = bench.look_ups[i] - bench.look_ups[i - 1];
    if (pause < least || pause > most + 1ms)
      fail("a name is looked up again after " + std::to_string(in_ms(pause)) + " ms " + when);
  }
  if (bench.look_ups.size() < 2) fail("a name is not looked up " + when);
}

void LinkCaseTrials::a_name_is_looked_up_as_often_as_it_helps() {
  LinkBench bench({}, tape_.chance(500), Address{"nodes.test", 7443});
  for (const char* id : {"a", "b"}) {
    put_node(bench, id);
    bench.records.push_back(std::string(id) + ":7443");
  }
  bench.begin();
  bench.pass(30s);
  // This node's own address is dialled again after a while, in case another node has it by then.
  expect_look_ups(bench, limits::kNameInterval, limits::kNameIntervalIdle, "while all nodes are linked");
  if (bench.look_ups.size() > 8) fail("a name is looked up too often while all nodes are linked");
  // A new node connects. Its address comes from the DNS name.
  put_node(bench, "c");
  bench.records.push_back("c:7443");
  (void)bench.call(bench_identity("c"));
  bench.pass(limits::kNameInterval + 10ms);
  if (!bench.is_linked("c")) fail("a new node behind a name is not linked soon");
  bench.places.erase("c:7443");
  bench.cut("c", LinkEnd::kReset);
  bench.pass(1s);
  expect_look_ups(bench, limits::kNameInterval, limits::kNameIntervalMax, "while a node is missing");
  const auto faults = [&bench] {
    return std::count_if(bench.notices.begin(), bench.notices.end(),
                         [](const Notice& one) { return one.kind == NoticeKind::kNameFault; });
  };
  if (faults() != 0) fail("a name that leads to nodes is complained of");
  bench.dns_failure = "no such name";
  bench.pass(3min);
  if (faults() != 1) fail("a name that can't be looked up is told " + std::to_string(faults()) + " times");
  if (!bench.is_linked("b")) fail("a node is forgotten because its name can't be looked up");
  bench.dns_failure.clear();
  put_node(bench, "c");
  bench.pass(limits::kNameIntervalMax + 10ms);
  if (!bench.is_linked("c") || !bench.links().sought(bench.clock()).empty())
    fail("a name that can be looked up again isn't used");
}

// An operator has listed a node twice, or this node itself. Otherwise a node would be missing when the
// cluster is bootstrapped.
void LinkCaseTrials::addresses_of_the_same_node_are_told() {
  LinkBench bench({{"", "x:7443"}, {"", "y:7443"}, {"", "z:7443"}}, tape_.chance(500));
  const bool is_itself = tape_.chance(500);
  const NodeId twice = is_itself ? kBenchNode : "b";
  const std::vector<std::string> all = {"x:7443", "y:7443", "z:7443"};
  const size_t other = tape_.choose(3);
  for (size_t i = 0; i < all.size(); ++i) bench.places[all[i]] = place_of_node(i == other ? "c" : twice);
  bench.begin();
  bench.pass(3s);
  if (bench.links().lists_itself() != is_itself)
    fail(is_itself ? "a node that is listed doesn't know it" : "a node thinks that it is listed");
  const std::string told = bench.links().sought(bench.clock());
  for (size_t i = 0; i < all.size(); ++i) {
    if ((told.find(all[i]) == std::string::npos) != (i == other))
      fail("of three addresses, of which " + all[other] + " is another node's, is said: " + told);
  }
}

}  // namespace patronus::sim
