// Trials about operators, who drain, stop, move and rebuild nodes, and take and restore snapshots.
#include <algorithm>

#include "core/base/ceiling.h"
#include "core/base/number_text.h"
#include "core/state/kv/key_rows.h"
#include "core/state/rows.h"
#include "io/contract/limits.h"
#include "io/storage/snapshot/format.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class OperatorTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  enum class Trouble : uint8_t { kNone, kSlowDisks, kCutOff };
  HttpAnswer drain(HostId asked, const std::string& query);
  void the_last_node_is_not_drained();
  void a_snapshot_has_what_was_confirmed();
  void a_restore_gets_done();
  void a_slow_restore_gets_done();
  void a_cut_off_restore_gets_done();
  void restore(int keys, Trouble trouble);
  void a_node_stops_soon();
  void nobody_breaks_the_quorum();
  void only_one_rebuilds();
  void a_node_moves();
  void any_node_passes_requests_on();
};

}  // namespace

std::vector<Trials::Trial> OperatorTrials::all() {
  const bool three = nodes_.size() >= 3;
  const bool exactly_three = nodes_.size() == 3;
  return {
      {"the last node is not drained", true, [this] { the_last_node_is_not_drained(); }},
      {"a snapshot has what was confirmed", true, [this] { a_snapshot_has_what_was_confirmed(); }},
      {"a restore gets done", profile_.restores, [this] { a_restore_gets_done(); }},
      {"a slow restore gets done", profile_.restores && profile_.election_timeout >= 500ms,
       [this] { a_slow_restore_gets_done(); }},
      {"a cut off restore gets done", profile_.restores && three, [this] { a_cut_off_restore_gets_done(); }},
      {"a node stops soon", three, [this] { a_node_stops_soon(); }},
      {"nobody breaks the quorum", exactly_three, [this] { nobody_breaks_the_quorum(); }},
      {"only one is rebuilt", exactly_three, [this] { only_one_rebuilds(); }},
      {"a node moves", three, [this] { a_node_moves(); }},
      {"any node passes requests on", three && !profile_.versions, [this] { any_node_passes_requests_on(); }},
  };
}

std::unique_ptr<Trials> operator_trials(Examination& shared) {
  return std::make_unique<OperatorTrials>(shared);
}

// Asks once more if the refusal says that this may help.
HttpAnswer OperatorTrials::drain(HostId asked, const std::string& query) {
  const auto try_it = [&] {
    return ask({asked, "POST", "/api/v1/admin/drain" + query, admin_.token, "", ""});
  };
  HttpAnswer answer = try_it();
  if (answer.status != 409 || answer.body.find("\"retryable\":true") == std::string::npos) return answer;
  pass(profile_.by_slowest_clock(profile_.election_timeout));
  return try_it();
}

void OperatorTrials::the_last_node_is_not_drained() {
  for (const Host* one : nodes_) {
    const HttpAnswer answer = drain(one->id(), "");
    expect(answer, one == nodes_.back() ? 409 : 200, "draining " + one->name());
    pass(profile_.by_slowest_clock(2 * profile_.election_timeout) + 100ms);  // all nodes know about the drain
    const HttpAnswer written = ask(put(nodes_.back()->id(), "meanwhile", "x"));
    if (written.status != 200 && written.status != 201)
      fail("with " + one->name() + " drained a write is answered " + written.body);
  }
  for (const Host* one : nodes_)
    expect(ask({one->id(), "POST", "/api/v1/admin/undrain", admin_.token, "", ""}), 200,
           "taking a node in again");
}

// Also the snapshot right after one that failed because the disk was full.
void OperatorTrials::a_snapshot_has_what_was_confirmed() {
  const HostId node = any();
  if (tape_.chance(500)) {
    host(node).set_disk_full(true);
    begin(1, {node, "POST", "/api/v1/snapshots", admin_.token, "", ""});
    pass(1s);
    host(node).set_disk_full(false);
    (void)finish(1);
  }
  const std::string value = "written " + std::to_string(++users_);
  const HttpAnswer written = ask(put(any(), "kept", value));
  if (written.status != 200 && written.status != 201) fail("a write is answered " + written.body);
  HttpAnswer made;
  for (int i = 0; i < 5 && made.status != 201; ++i) {
    if (i > 0) pass(1s);
    made = ask({node, "POST", "/api/v1/snapshots", admin_.token, "", ""});
  }
  expect(made, 201, "taking a snapshot");
  const std::string* bytes = host(node).snapshot(text_between(made.body, "\"id\":\"", "\""));
  if (bytes == nullptr) fail("a snapshot is not there: " + made.body);
  bool is_there = false;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view row) -> Result<> {
    if (static_cast<RowKind>(key.front()) == RowKind::kKey && key.ends_with("kept"))
      is_there = decode_key_row(key, row).value().value == value;
    return {};
  });
  if (const auto fault = decoder.feed(*bytes).failure()) fail("a snapshot can't be read: " + fault->message);
  if (!is_there) fail("a snapshot lacks what was confirmed before it");
}

// Meanwhile the restoring node refuses some queries about its snapshots.
void OperatorTrials::a_restore_gets_done() { restore(20, Trouble::kNone); }

// With slow disks on all nodes.
void OperatorTrials::a_slow_restore_gets_done() { restore(160, Trouble::kSlowDisks); }

// The node that restores is isolated for a while, so it doesn't learn the results of its writes. Disks are
// slow here too.
void OperatorTrials::a_cut_off_restore_gets_done() { restore(160, Trouble::kCutOff); }

void OperatorTrials::restore(int keys, Trouble trouble) {
  const HostId node = nodes_.front()->id();  // n1 returns one row at a time
  for (int i = 0; i < keys; ++i) {
    const HttpAnswer written = ask(put(node, "many" + std::to_string(i), "x"));
    if (written.status != 200 && written.status != 201) fail("a write is answered " + written.body);
  }
  const HttpAnswer made = ask({node, "POST", "/api/v1/snapshots", admin_.token, "", ""});
  if (made.status == 503)
    throw GiveUp{};  // another snapshot is being made, or the checkpoint store is being rewritten
  expect(made, 201, "taking a snapshot");
  const Duration slowness = profile_.election_timeout / 5;
  for (Host* one : nodes_) one->set_disk_slowness(trouble == Trouble::kNone ? Duration{0} : slowness);
  host(node).refuse_snapshot_queries(3);
  const std::string body =
      R"({"id":")" + text_between(made.body, "\"id\":\"", "\"") + R"(","keep_sessions":true})";
  const HttpAnswer begun = ask({node, "POST", "/api/v1/snapshots/restore", admin_.token, body, ""});
  if (begun.status == 409) throw GiveUp{};  // an earlier restore is still under way
  expect(begun, 202, "a restore");
  const uint32_t boots = host(node).boots();
  if (trouble == Trouble::kCutOff) {
    pass(tape_.between(10ms, 500ms));
    for (const HostId other : others(node)) network_.cut(other, node);
    pass(limits::kRestoreWriteTimeout + 500ms);
    network_.heal_all();
  }
  std::string state;
  Duration patience = 90s;
  for (Duration waited{}; waited < patience && state != "done"; waited += 1s) {
    pass(1s);
    const HttpAnswer shown = ask({node, "GET", "/api/v1/snapshots/restore", admin_.token, "", ""});
    if (host(node).boots() != boots)
      throw GiveUp{};  // it restarted with a whole state, and so ended the restore
    state = text_between(shown.body, "\"state\":\"", "\"");
    if (state == "failed" || state == "none") fail("a slow restore comes to nothing: " + shown.body);
    // One large value can have a thousand rows, and each row needs a write to the slow disks.
    const int64_t rows = exact_number(text_between(shown.body, "\"rows_total\":", ",")).value_or(0);
    if (trouble != Trouble::kNone) patience = std::max(patience, rows * slowness);
  }
  for (Host* one : nodes_) one->set_disk_slowness(Duration{0});
  if (state != "done") fail("a restore is " + state + " after " + std::to_string(in_ms(patience)) + " ms");
}

void OperatorTrials::a_node_stops_soon() {
  Host* one = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  one->drain(Duration{0}, [] {});
  const Duration patience = 4 * profile_.election_timeout + 3s;
  const Instant limit = events_.now() + patience;
  while (one->is_up() && events_.now() < limit) pass(20ms);
  if (one->is_up())
    fail(one->name() + " still runs " + std::to_string(in_ms(patience)) + " ms after it was told to stop");
}

void OperatorTrials::nobody_breaks_the_quorum() {
  Host* down = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  down->crash(true);
  pass(profile_.by_slowest_clock(4 * profile_.election_timeout) + 2s);
  const Host* first = leader();
  for (const Host* one : nodes_) {
    if (one == down) continue;
    const Question remove{first->id(),  "DELETE", "/api/v1/cluster/nodes/" + one->name(),
                          admin_.token, "",       ""};
    HttpAnswer refused = ask(remove);
    // A leader that has just begun doesn't know yet what is committed.
    for (int i = 0; i < 40 && refused.status == 503; ++i) {
      pass(50ms);
      refused = ask(remove);
    }
    expect(refused, 409, "taking out one of two nodes that are left of three");
  }
  down->start();
}

void OperatorTrials::only_one_rebuilds() {
  const std::vector<HostId> followers = others(leader()->id());
  Host& first = host(followers[0]);
  Host& second = host(followers[1]);
  const uint64_t before = first.disks_quarantined();
  first.expect_to_rebuild();
  const HttpAnswer told =
      ask({leader()->id(), "POST", "/api/v1/admin/reinit/" + first.name(), admin_.token, "", ""});
  // The node has become the leader, or the leader is new and can't change the members yet.
  if (told.status == 409 || told.status == 503) throw GiveUp{};
  expect(told, 202, "rebuilding a node");
  const HttpAnswer refused =
      ask({leader()->id(), "POST", "/api/v1/admin/reinit/" + second.name(), admin_.token, "", ""});
  expect(refused, 409, "rebuilding a second node meanwhile");
  for (int i = 0; i < 1'000 && first.disks_quarantined() == before; ++i) pass(20ms);
  if (first.disks_quarantined() == before) fail(first.name() + "is not rebuilt");
}

void OperatorTrials::a_node_moves() {
  Host* one = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  one->crash(false);
  one->set_api_port(9443);
  one->start();
  wait_until_ready();
  const std::string address = one->name() + ":9443";
  for (const Host* other : nodes_) {
    for (const char* path : {"/api/v1/cluster/status", "/api/v1/cluster/nodes"}) {
      std::string shown;
      for (int i = 0; i < 40 && shown.find(address) == std::string::npos; ++i) {
        if (i > 0) pass(500ms);
        shown = ask({other->id(), "GET", path, admin_.token, "", ""}).body;
      }
      if (shown.find(address) == std::string::npos)
        fail(other->name() + " does not show where " + one->name() + " is now: " + shown);
    }
  }
}

// Behind a load balancer, operators can't choose the node that they ask. While the node that they name hangs,
// they get an answer all the same.
void OperatorTrials::any_node_passes_requests_on() {
  const std::vector<HostId> followers = others(leader()->id());
  Host& named = host(followers[tape_.choose(static_cast<uint32_t>(followers.size()))]);
  const std::vector<HostId> rest = others(named.id());
  const HostId asked = rest[tape_.choose(static_cast<uint32_t>(rest.size()))];
  const std::string node = "?node=" + named.name();
  // A link may still be dialled after a fault, or once more when the nodes' name gets its first answer.
  const auto once_linked = [&](const auto& try_it) {
    HttpAnswer answer = try_it();
    for (int i = 0; i < 40 && answer.status == 503; ++i) {
      pass(250ms);
      answer = try_it();
    }
    return answer;
  };
  const HttpAnswer status = once_linked([&] { return ask(get(asked, "/api/v1/backup/status" + node)); });
  expect(status, 200, "the backup of another node");
  if (text_between(status.body, "\"node\":\"", "\"") != named.name())
    fail("asked for " + named.name() + ", " + host(asked).name() + " answers " + status.body);
  const User viewer = make_user(asked, "viewer");
  const Session session = log_in(asked, viewer);
  expect(ask({asked, "POST", "/api/v1/admin/drain" + node, session.token, "", ""}), 403,
         "draining another node as a viewer");
  expect(once_linked([&] { return drain(asked, node); }), 200, "draining another node");
  expect(ask({named.id(), "GET", "/health/ready", "", "", ""}), 404, "the health of a drained node");
  const Question undrain{asked, "POST", "/api/v1/admin/undrain" + node, admin_.token, "", ""};
  expect(once_linked([&] { return ask(undrain); }), 200, "taking another node in again");
  expect(ask(get(asked, "/api/v1/backup/status?node=nobody")), 404, "the backup of an unknown node");
  named.freeze();
  const HttpAnswer silent = ask(get(asked, "/api/v1/backup/status" + node));
  named.thaw();
  expect(silent, 503, "the backup of a node that hangs");
}

}  // namespace patronus::sim
