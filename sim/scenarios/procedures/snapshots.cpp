// Trials about snapshots as files that operators take, list, download and upload, and about snapshots that
// nodes send each other. They run in small worlds without other writes.
#include <algorithm>
#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/snapshot/limits.h"
#include "core/state/rows.h"
#include "io/base/json/members.h"
#include "io/contract/limits.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/limits.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kSnapshots = "/api/v1/snapshots";
constexpr const char* kRestorePath = "/api/v1/snapshots/restore";

class SnapshotTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void snapshots_are_the_state();
  void a_snapshot_fails();
  void what_does_not_fit_is_not_sent_again();
  void a_failed_restore_is_no_obstacle();

  void lose_rights(const User& user);
  void wait_for_restore(HostId node, const std::string& end);
  std::string save(HostId node);
  std::string download(HostId node, const std::string& id);
  void expect_whole_state(const Host& one, const std::string& bytes) const;
  void bring(HostId node, const std::string& id, const std::string& bytes);
};

}  // namespace

std::vector<Trials::Trial> SnapshotTrials::all() {
  return {
      {"snapshots are the state", true,
       [this] { try_apart(calm_profile(3), {}, &SnapshotTrials::snapshots_are_the_state); }},
      {"a snapshot fails", true,
       [this] { try_apart(calm_profile(1), {}, &SnapshotTrials::a_snapshot_fails); }},
      {"a failed restore is no obstacle", true,
       [this] { try_apart(calm_profile(3), {}, &SnapshotTrials::a_failed_restore_is_no_obstacle); }},
      {"what does not fit is not sent again", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.segment_bytes = 16 * limits::kKiB;
         profile.log_retention = {1'000, 10, 4'000};
         profile.checkpoint_pace.bytes = 1'000;
         profile.checkpoint_pace.interval = 100ms;
         try_apart(profile, {}, &SnapshotTrials::what_does_not_fit_is_not_sent_again);
       }},
  };
}

std::unique_ptr<Trials> snapshot_trials(Examination& shared) {
  return std::make_unique<SnapshotTrials>(shared);
}

// Each node can take one, and send it to another one in parts.
void SnapshotTrials::snapshots_are_the_state() {
  for (int round = 0; round < 3; ++round) {
    const uint32_t keys = tape_.choose(20);
    for (uint32_t i = 0; i < keys; ++i)
      expect_written(
          ask(put(any(), "k" + std::to_string(tape_.choose(30)), std::string(tape_.choose(300), 'v'))),
          "a write");
    const HostId from = any();
    const HostId to = others(from)[tape_.choose(2)];
    const std::string id = save(from);
    const std::string bytes = download(from, id);
    // It may be there already, if that node has saved the same state.
    if (host(to).snapshot(id) == nullptr) bring(to, id, bytes);
    if (download(to, id) != bytes) fail("a snapshot that was brought to a node is another one");
  }
}

std::string SnapshotTrials::save(HostId node) {
  expect_one_state();
  const auto wall_ms = [&] { return static_cast<uint64_t>(host(node).clock().wall.unix_ms); };
  const uint64_t earliest_ms = wall_ms();
  const HttpAnswer made = insist(ask_as_admin(node, "POST", kSnapshots), 201, "taking a snapshot");
  const std::string id = json::text_of(read(made), "id");
  const uint64_t made_ms = number_after(made.body, "\"made_ms\":");
  if (json::text_of(read(made), "revision") != id.substr(0, id.find('-')) || made_ms < earliest_ms ||
      made_ms > wall_ms())
    fail("a snapshot that was taken after " + std::to_string(earliest_ms) + " is described as " + made.body);
  const std::string listed = ask(get(node, kSnapshots)).body;
  if (listed.find(made.body) == std::string::npos) fail(made.body + " is not among the snapshots " + listed);
  const std::string& bytes = *host(node).snapshot(id);
  if (json::text_of(read(made), "bytes") != std::to_string(bytes.size()))
    fail("a snapshot of " + std::to_string(bytes.size()) + " bytes is described as " + made.body);
  expect_whole_state(host(node), bytes);
  return id;
}

std::string SnapshotTrials::download(HostId node, const std::string& id) {
  const std::string path = std::string(kSnapshots) + "/" + id;
  std::string bytes;
  for (uint64_t total = 1; bytes.size() < total;) {
    const std::string offset =
        bytes.empty() && tape_.chance(500) ? "" : "?offset=" + std::to_string(bytes.size());
    const HttpAnswer part = ask(get(node, path + offset));
    expect(part, 200, "a part of a snapshot");
    total = number_after(part.headers, "X-Patronus-Snapshot-Bytes: ");
    bytes += part.body;
    if (part.body.empty() || bytes.size() > total) fail("a snapshot's parts are not as long as the snapshot");
  }
  if (bytes != *host(node).snapshot(id)) fail("a snapshot that is read in parts is another one");
  expect(ask(get(node, path + "?offset=" + std::to_string(bytes.size()))), 404, "a part after the last");
  expect(ask(get(node, path + "?offset=first")), 400, "a part that is no number");
  expect(ask(get(node, std::string(kSnapshots) + "/1-0123456789abcdef")), 404, "an unknown snapshot");
  return bytes;
}

// The same state has the same rows, in every snapshot.
void SnapshotTrials::expect_whole_state(const Host& one, const std::string& bytes) const {
  std::map<std::string, std::string> saved;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view row) -> Result<> {
    saved.emplace(key, row);
    return {};
  });
  Result<> read = decoder.feed(bytes);
  if (read.ok()) read = decoder.finish();
  if (!read.ok()) fail("a snapshot can't be read: " + read.message());
  const Store& store = one.node().store();
  if (store.applied() != decoder.end()->base.index) return;
  std::map<std::string, std::string> rows;
  store.for_each_row([&](std::string_view key, const RowValue& value) { rows.emplace(key, value.text()); });
  if (saved != rows)
    fail("a snapshot has " + std::to_string(saved.size()) + " rows, which are not the state's " +
         std::to_string(rows.size()));
}

// Uploads it to another node, after some attempts that fail.
void SnapshotTrials::bring(HostId node, const std::string& id, const std::string& bytes) {
  const std::string path = std::string(kSnapshots) + "/" + id;
  const auto put_part = [&](const std::string& at, std::string part) {
    return ask({node, "PUT", at, admin_.token, std::move(part), ""});
  };
  std::string damaged = bytes;
  damaged.back() = static_cast<char>(damaged.back() ^ 1);
  expect_problem(put_part(path, damaged), 422, "damaged_snapshot", "a damaged snapshot");
  std::string misnamed = path;
  misnamed.back() = misnamed.back() == '0' ? '1' : '0';
  expect_problem(put_part(misnamed, bytes), 422, "damaged_snapshot", "a snapshot with another's name");
  expect_problem(put_part(std::string(kSnapshots) + "/mine", bytes), 422, "bad_snapshot",
                 "a snapshot with any name");
  expect(put_part(path, ""), 422, "an empty part");
  if (tape_.chance(200))
    expect_problem(put_part(path, std::string(limits::kSnapshotPartBytes + 1, 's')), 413, "body_too_large",
                   "a part that is too large");
  for (size_t at = 0; at < bytes.size();) {
    const std::string part = bytes.substr(at, 1 + tape_.choose(4'000));
    if (tape_.chance(300)) {
      const HttpAnswer wrong = put_part(path + "?offset=" + std::to_string(at + 1), part);
      expect_problem(wrong, 409, "wrong_offset", "a part that does not come next");
      if (number_after(wrong.headers, "X-Patronus-Snapshot-Offset: ") != at)
        fail("the next part begins at " + std::to_string(at) + ", not as in " + wrong.headers);
    }
    const HttpAnswer kept = put_part(path + "?offset=" + std::to_string(at), part);
    at += part.size();
    const bool is_last = at == bytes.size();
    expect(kept, is_last ? 201 : 202, "a part of a snapshot");
    if (number_after(kept.body, is_last ? "\"bytes\":" : "\"offset\":") != at)
      fail(std::to_string(at) + " bytes have come, and the answer is " + kept.body);
  }
}

// The next one is made as if nothing had happened, and so are two at a time, one after the other.
void SnapshotTrials::a_snapshot_fails() {
  const Question wish = ask_as_admin(any(), "POST", kSnapshots);
  for (int round = 0; round < 3; ++round) {
    host(wish.node).special().failing_snapshots = 1;
    expect_problem(ask(wish), 503, "snapshot_failed", "a snapshot on a disk that fails");
    expect(ask(wish), 201, "a snapshot after one that failed");
    (void)insist(put(wish.node, "more", "value " + std::to_string(round)), round == 0 ? 201 : 200, "a write");
    const std::vector<HttpAnswer> both = ask_all({wish, wish});
    const auto made =
        std::count_if(both.begin(), both.end(), [](const HttpAnswer& one) { return one.status == 201; });
    for (const HttpAnswer& one : both) {
      if (one.status != 201) expect_problem(one, 503, "busy", "a second snapshot at the same time");
    }
    if (made == 0) fail("of two snapshots at the same time none is made");
  }
}

void SnapshotTrials::lose_rights(const User& user) {
  const std::string path = "/api/v1/users/" + user.id;
  const uint32_t how = tape_.choose(3);
  if (how == 0) return (void)insist(ask_as_admin(any(), "DELETE", path), 204, "deleting a user");
  const std::string change = how == 1 ? R"({"disabled":true})" : R"({"role":"operator"})";
  (void)insist(ask_as_admin(any(), "PUT", path, change), 200, "changing a user");
}

void SnapshotTrials::wait_for_restore(HostId node, const std::string& end) {
  world().wait_until("a restore is not " + end, limits::kRestorePatience + 20s, [&] {
    const HttpAnswer shown = ask(get(node, kRestorePath));
    const std::string state = json::text_of(read(shown), "state");
    if (state != end && (state == "done" || state == "failed" || state == "none"))
      fail("a restore should be " + end + ": " + shown.body);
    return state == end;
  });
}

// The user loses the role for it before the last rows are read. Nothing has changed then, and the same node
// can restore the next time.
void SnapshotTrials::a_failed_restore_is_no_obstacle() {
  for (int i = 0; i < 12; ++i) expect_written(ask(put(any(), "k" + std::to_string(i), "saved")), "a write");
  const HostId node = any();
  const std::string wish = R"({"id":")" + save(node) + R"(","keep_sessions":true})";
  const auto expect_value = [&](const std::string& value) {
    expect_one_state();
    if (const std::string is = ask(get(any(), "/api/v1/state/exam/k5")).body; is != value)
      fail("after a restore a key is '" + is + "', not '" + value + "'");
  };
  for (int round = 0; round < 2; ++round) {
    expect_written(ask(put(any(), "k5", "changed")), "a write");
    const User user = make_user(any(), "admin");
    expect(ask({node, "POST", kRestorePath, log_in(node, user).token, wish, ""}), 202, "a restore");
    host(node).refuse_snapshot_queries(10'000);
    lose_rights(user);
    expect_one_state();
    const std::optional<Restoration>& last = host(node).node().store().staging().last();
    const bool was_quick = last && last->by == user.id && last->stage == RestoreStage::kDone;
    host(node).refuse_snapshot_queries(0);
    if (was_quick) continue;
    wait_for_restore(node, "failed");
    expect_value("changed");
    (void)insist(ask_as_admin(node, "POST", kRestorePath, wish), 202, "a restore after one that failed");
    wait_for_restore(node, "done");
    expect_value("saved");
  }
}

// A node has been away for long and needs a snapshot, for which its disk has no room.
void SnapshotTrials::what_does_not_fit_is_not_sent_again() {
  Host& one = host(others(leader()->id())[0]);
  one.crash(true);
  const Index last{one.disk().durable_terms().size()};
  const auto needs_all = [&] { return leader()->node().raft().log().stored_base() > last; };
  for (int i = 0; i < 400 && !needs_all(); ++i)
    (void)ask(put(leader()->id(), "fill" + std::to_string(i % 5), std::string(200, 'f')));
  if (!needs_all()) throw GiveUp{};
  one.set_disk_full(true);
  one.start();
  const uint64_t& refused = one.special().parts_refused;
  world().wait_until(one.name() + " is not sent the state", 30s, [&] { return refused > 0; });
  pass(200ms);
  const uint64_t before = refused;
  pass(limits::kSnapshotRetry - 1s);
  if (refused != before)
    fail(one.name() + " has no room for the state, and asks for it " + std::to_string(refused - before) +
         " times more within " + std::to_string(in_ms(limits::kSnapshotRetry)) + " ms");
  one.set_disk_full(false);
  world().wait_until(one.name() + " has room again, and does not catch up", 2 * limits::kSnapshotRetry, [&] {
    return one.is_up() && one.node().store().applied() >= leader()->node().raft().commit();
  });
  world().wait_until_ready();
}

}  // namespace patronus::sim
