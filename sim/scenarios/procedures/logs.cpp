// Trials about the log: large entries, and entries that are needed no more. In small worlds of their own.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/log.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class LogTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void large_values_reach_everybody();
  void old_entries_make_room();
  void a_log_is_a_list();

  void write_without(const Host& away, int count);
  void expect_short_logs();

  // A log, and what it should hold.
  struct Listed {
    Log log{std::vector<Entry>{}};
    std::vector<Entry> all;                              // also those that were removed at the front
    std::vector<std::pair<PersistId, uint64_t>> writes;  // under way, and up to where each makes it durable
    uint64_t removed = 0;
    uint64_t applied = 0;
    uint64_t durable = 0;
    uint64_t term = 1;
    PersistId last_write;
  };
  Entry some_entry(uint64_t index, uint64_t term);
  void append_some(Listed& one);
  void replace_some(Listed& one);
  void end_some_writes(Listed& one);
  void recover(Listed& one);
  void compare(const Listed& one);
  void compare_configurations(const Listed& one);
};

constexpr size_t kKeptBytes = 24 * limits::kKiB;  // of the log, while a node lacks them
constexpr size_t kSomeBytes = 600;                // of a value

}  // namespace

std::vector<Trials::Trial> LogTrials::all() {
  return {
      {"large values reach everybody", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.segment_bytes = limits::kWalSegmentBytes;
         profile.checkpoint_pace = {};
         profile.log_retention = {};
         profile.ceilings = {};
         try_apart(profile, Special{}, &LogTrials::large_values_reach_everybody);
       }},
      {"old entries make room", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.segment_bytes = 16 * limits::kKiB;
         profile.checkpoint_pace = {.bytes = 2 * limits::kKiB, .interval = tape_.between(100ms, 1s)};
         profile.log_retention = {
             .tail_bytes = 4 * limits::kKiB, .tail_entries = 20, .bytes_max = kKeptBytes};
         profile.ceilings = {};
         try_apart(profile, Special{}, &LogTrials::old_entries_make_room);
       }},
      {"a log is a list", true, [this] { a_log_is_a_list(); }},
  };
}

std::unique_ptr<Trials> log_trials(Examination& shared) { return std::make_unique<LogTrials>(shared); }

// An entry with the largest value is longer than what is sent or written at a time otherwise.
void LogTrials::large_values_reach_everybody() {
  mend();
  Host& away = host(one_of(others(leader()->id())));
  const bool is_away = tape_.chance(400);
  if (is_away) away.crash(tape_.chance(500));
  std::string value(limits::kValueBytesMax - tape_.choose(2) * tape_.choose(1'000), 'v');
  for (size_t i = 0; i < value.size(); i += 997) value[i] = static_cast<char>('a' + tape_.choose(26));
  const Instant since = events_.now();
  expect_written(ask(put(one_of(others(away.id())), "large", value)), "the largest value");
  if (const Duration took = events_.now() - since; took > most_for(14, 8) + 1s)
    fail("the largest value is written only after " + said(took));
  expect_written(ask(put(one_of(others(away.id())), "small", "x")), "a write after a large one");
  away.start();
  wait_until_ready();
  expect_one_state();
  Host& one = host(any());
  restart(one);
  const HttpAnswer kept = insist(get(one.id(), "/api/v1/state/exam/large"), 200, "the largest value");
  if (kept.body != value)
    fail(one.name() + " has another value of " + std::to_string(kept.body.size()) + " bytes, not of " +
         std::to_string(value.size()));
}

void LogTrials::write_without(const Host& away, int count) {
  for (int i = 0; i < count; ++i)
    expect_written(
        ask(put(one_of(others(away.id())), "some" + std::to_string(i % 4), std::string(kSomeBytes, 's'))),
        "a write while one node is down");
  // Nodes may have removed by then what they want to remove.
  pass(profile_.checkpoint_pace.interval + 2 * profile_.heartbeat_interval + most_for(8, 12));
}

// Once all nodes have the entries, and a checkpoint too, only the latest ones stay.
void LogTrials::expect_short_logs() {
  for (const Host* one : nodes_) {
    const auto is_short = [&] {
      const Log& log = one->node().raft().log();
      return log.last_index().value - log.stored_base().value <= profile_.log_retention.tail_entries &&
             log.stored_bytes() <= profile_.log_retention.tail_bytes && one->disk().segments() <= 4;
    };
    if (!within(10s, is_short))
      fail(one->name() + " keeps " + std::to_string(one->node().raft().log().size()) + " entries in " +
           std::to_string(one->disk().segments()) + " segments, which nobody needs");
  }
}

// A node that was down for a moment gets what it missed, and not the whole state. If it is down for long, the
// others don't keep everything for it.
void LogTrials::old_entries_make_room() {
  mend();
  Host& away = host(one_of(others(leader()->id())));
  away.crash(tape_.chance(500));
  const Index had{away.disk().durable_terms().size()};
  const uint64_t installs = away.installs();
  write_without(away, 16);
  for (const HostId other : others(away.id())) {
    const Log& log = host(other).node().raft().log();
    if (log.stored_base() > had && log.stored_bytes() <= kKeptBytes)
      fail(host(other).name() + " removes entries up to " + std::to_string(log.stored_base().value) +
           ", and " + away.name() + " has only " + std::to_string(had.value));
  }
  away.start();
  wait_until_ready();
  expect_one_state();
  if (away.installs() != installs) fail(away.name() + " gets the whole state, and lacked only a little");
  expect_short_logs();
  if (tape_.chance(400)) return;

  away.crash(tape_.chance(500));
  write_without(away, 45);
  for (const HostId other : others(away.id())) {
    const Log& log = host(other).node().raft().log();
    // The writes can end before the leader counts the node as absent.
    if (!within(profile_.election_timeout, [&] { return log.bytes() <= kKeptBytes; }))
      fail(host(other).name() + " keeps " + std::to_string(log.bytes()) + " bytes of its log, and may keep " +
           std::to_string(kKeptBytes));
  }
  away.start();
  world().wait_until(away.name() + " was away for long, and is not brought up to date", 60s, [&] {
    return has_vote(away) && away.node().store().applied() >= leader()->node().raft().commit();
  });
  wait_until_ready();
  expect_one_state();
  expect_short_logs();
}

// Some are configurations, of one or two members.
Entry LogTrials::some_entry(uint64_t index, uint64_t term) {
  const Stamp stamp{static_cast<int64_t>(index * 10), static_cast<int64_t>(tape_.choose(1'000))};
  if (!tape_.chance(200)) {
    return {Index{index}, Term{term}, EntryKind::kCommand, stamp, Blob(std::string(tape_.choose(60), 'e'))};
  }
  Configuration configuration{{{1, 2}}, {{"n1", Incarnation{1}, "n1:7443", "n1:8443", MemberState::kVoter}}};
  if (tape_.chance(600)) {
    const MemberState state = tape_.chance(500) ? MemberState::kVoter : MemberState::kLearner;
    configuration.members.push_back({"n2", Incarnation{2}, "n2:7443", "n2:8443", state});
  }
  return {Index{index}, Term{term}, EntryKind::kConfiguration, stamp,
          Blob(encode_configuration(configuration))};
}

void LogTrials::append_some(Listed& one) {
  std::vector<Entry> more;
  for (uint32_t left = 1 + tape_.choose(4); left > 0; --left)
    more.push_back(some_entry(one.all.size() + more.size() + 1, one.term));
  one.last_write = one.last_write.next();
  one.log.append(more, one.last_write);
  one.all.insert(one.all.end(), more.begin(), more.end());
  one.writes.emplace_back(one.last_write, one.all.size());
}

// Another leader has other entries. What was applied stays.
void LogTrials::replace_some(Listed& one) {
  const auto open = static_cast<uint32_t>(one.all.size() - one.applied);
  const uint64_t kept = one.applied + tape_.choose(open + 1);
  one.log.truncate_from(Index{kept + 1});
  one.all.resize(kept);
  one.durable = std::min(one.durable, kept);
  for (auto& [id, last] : one.writes) last = std::min(last, kept);
  ++one.term;
  append_some(one);
}

void LogTrials::end_some_writes(Listed& one) {
  if (one.writes.empty()) return;
  const uint32_t count = 1 + tape_.choose(static_cast<uint32_t>(one.writes.size()));
  one.log.persisted(one.writes[count - 1].first);
  for (uint32_t i = 0; i < count; ++i) one.durable = std::max(one.durable, one.writes[i].second);
  one.writes.erase(one.writes.begin(), one.writes.begin() + count);
}

// The process starts again, and finds entries from before its checkpoint too. The first of them only tells
// the term before the next one.
void LogTrials::recover(Listed& one) {
  Base base;
  for (uint64_t i = 0; i < one.applied; ++i) advance(base, one.all[i]);
  const uint64_t first = one.removed + tape_.choose(static_cast<uint32_t>(one.applied - one.removed + 1));
  one.log = Log({one.all.begin() + static_cast<std::ptrdiff_t>(first), one.all.end()}, base);
  one.removed = first > 0 && first < one.applied ? first + 1 : first;
  one.writes.clear();
  one.durable = one.all.size();
}

void LogTrials::compare(const Listed& one) {
  const Log& log = one.log;
  const uint64_t end = one.all.size();
  const auto term_of = [&](uint64_t index) { return index == 0 ? Term{} : one.all[index - 1].term; };
  size_t bytes = 0;
  for (uint64_t i = one.removed; i < end; ++i) bytes += one.all[i].encoded_bytes();
  if (log.base_index() != Index{one.removed} || log.last_index() != Index{end} || log.bytes() != bytes ||
      log.size() != end - one.removed || log.durable() != Index{one.durable} || log.empty() != (end == 0))
    fail("a log is not as long as it should be");
  if (log.last_term() != term_of(end) || (end > 0 && log.last_stamp() != one.all.back().stamp) ||
      log.term_at(Index{one.removed}) != term_of(one.removed) || log.term_at(Index{end + 1}) ||
      (one.removed > 0 && log.term_at(Index{one.removed - 1})))
    fail("a log has other terms than its entries");
  if (end == one.removed) return;
  const uint64_t index = one.removed + 1 + tape_.choose(static_cast<uint32_t>(end - one.removed));
  if (log.at(Index{index}) != one.all[index - 1] || log.term_at(Index{index}) != term_of(index))
    fail("a log has another entry than was appended");
  const size_t bytes_max = tape_.choose(400);
  const size_t entries_max = 1 + tape_.choose(6);
  std::vector<Entry> wanted;
  size_t taken = 0;
  for (uint64_t i = index; i <= end && wanted.size() < entries_max; ++i) {
    taken += one.all[i - 1].encoded_bytes();
    if (taken > bytes_max && !wanted.empty()) break;
    wanted.push_back(one.all[i - 1]);
  }
  if (log.slice(Index{index}, bytes_max, entries_max) != wanted) fail("a log gives other entries than asked");
  const auto write = std::find_if(one.writes.begin(), one.writes.end(),
                                  [&](const auto& under_way) { return under_way.second >= index; });
  if (log.write_of(Index{index}) != (index <= one.durable ? PersistId{} : write->first))
    fail("a log waits for another write than that of its entry");
}

void LogTrials::compare_configurations(const Listed& one) {
  uint64_t latest = 0;
  uint64_t with_second = 0;  // the latest one that has this member
  bool may_vote = false;
  for (const Entry& entry : one.all) {
    if (entry.kind != EntryKind::kConfiguration) continue;
    const Configuration configuration = decode_configuration(entry.payload.view()).value();
    latest = entry.index.value;
    if (configuration.is_member("n2", Incarnation{2})) with_second = latest;
    // Each one that is applied replaces those before it.
    may_vote = configuration.is_voter("n2", Incarnation{2}) || (may_vote && latest > one.applied);
  }
  const Log& log = one.log;
  if (log.configuration_index() != Index{latest} || (log.configuration().empty()) != (latest == 0) ||
      (latest > 0 && encode_configuration(log.configuration()) != one.all[latest - 1].payload.view()))
    fail("a log has another configuration than its last one");
  if (with_second > one.removed && log.latest_membership("n2", Incarnation{2}) != Index{with_second})
    fail("a log does not know when somebody was a member");
  if (log.may_vote("n2", Incarnation{2}, Index{one.applied}) != may_vote ||
      log.may_vote("n2", Incarnation{3}, Index{one.applied}))
    fail("a log does not know who may vote");
}

// Entries are added, replaced and removed, while writes to the disk end late.
void LogTrials::a_log_is_a_list() {
  Listed one;
  for (int step = 0; step < 300; ++step) {
    const uint32_t what = tape_.choose(20);
    if (what < 6) append_some(one);
    if (what >= 6 && what < 9) replace_some(one);
    if (what >= 9 && what < 13) end_some_writes(one);
    if (what >= 13 && what < 15)
      one.applied +=
          tape_.choose(static_cast<uint32_t>(std::max(one.durable, one.applied) - one.applied + 1));
    if (what >= 15 && what < 19 && one.removed < std::min(one.applied, one.durable)) {
      one.log.compact_first();
      ++one.removed;
    }
    if (what == 19) recover(one);
    compare(one);
    compare_configurations(one);
  }
}

}  // namespace patronus::sim
