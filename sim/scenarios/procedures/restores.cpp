// Trials about snapshots that are restored into a running cluster. They run in small worlds without other
// writes, so that the result can be compared with what was saved.
#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "core/base/ceiling.h"
#include "core/node/message.h"
#include "core/state/rows.h"
#include "io/base/json/members.h"
#include "io/contract/limits.h"
#include "sim/checkers/key_reader.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kRestore = "/api/v1/snapshots/restore";

// A key, site or policy.
struct SavedItem {
  std::string text;
  uint64_t revision = 0;
  bool expires = false;

  friend bool operator==(const SavedItem&, const SavedItem&) = default;
};
using SavedItems = std::map<std::string, SavedItem>;

std::string text_of_site(const SiteFields& site) {
  std::string text = site.name;
  for (const SiteEndpoint& endpoint : site.endpoints)
    text += ", " + endpoint.address + " by " + endpoint.interface_type;
  return text;
}

// What a restore replaces.
SavedItems items_to_restore(const Host& one) {
  const Store& store = one.node().store();
  SavedItems content;
  KeyReader keys;
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    const std::string bytes = value.text();
    const std::optional<KeyView> row = keys.read(key, bytes);
    if (!row) return;
    content[std::string(key)] = {std::string(row->content_type) + " " + std::string(row->value),
                                 row->mod_revision.value, row->is_temporary()};
  });
  for (const auto& [id, site] : store.tables().sites())
    content["site " + id] = {text_of_site(site.fields), site.mod_revision.value, false};
  for (const auto& [id, policy] : store.tables().policies()) {
    const PolicyFields& fields = policy.fields;
    content["policy " + id] = {fields.name + " from " + fields.source_site + " to " + fields.destination_site,
                               policy.mod_revision.value, false};
  }
  return content;
}

SavedItems plan_in(SavedItems items) {
  std::erase_if(items, [](const auto& one) {
    return !one.first.starts_with("site ") && !one.first.starts_with("policy ");
  });
  return items;
}

class RestoreTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  struct Saved {
    HostId node = 0;
    std::string id;
    SavedItems content;
    size_t closures = 0;  // which are sent along, so that their namespaces stay private
  };
  struct Counts {
    uint64_t put = 0;
    uint64_t deleted = 0;
    uint64_t unchanged = 0;
  };

  void what_was_saved_comes_back();
  void a_restore_is_done_or_not();

  // With limits so small that a few keys reach them.
  Profile with_small_pieces() const;
  void change_keys();
  void change_plan();
  void make_site();
  void make_policy(const std::string& from, const std::string& to);
  std::string new_site();
  Saved save(HostId node);
  void refuse_mistakes(HostId node, const Saved& saved);
  void try_restore(HostId node, const Saved& saved);
  void restore(HostId node, const Saved& saved);
  void lose_a_write(HostId node);
  HttpAnswer wait_until_restored(HostId node);
  static SavedItems after_restore(const SavedItems& saved, const SavedItems& now, uint64_t revision,
                                  Counts& counts);
  void expect_content(const SavedItems& wanted) const;
  bool strike_restore(HostId node, const User& by);
};

}  // namespace

std::vector<Trials::Trial> RestoreTrials::all() {
  return {
      {"what was saved comes back", true,
       [this] { try_apart(with_small_pieces(), {}, &RestoreTrials::what_was_saved_comes_back); }},
      {"a restore is done or not", true,
       [this] { try_apart(with_small_pieces(), {}, &RestoreTrials::a_restore_is_done_or_not); }},
  };
}

std::unique_ptr<Trials> restore_trials(Examination& shared) {
  return std::make_unique<RestoreTrials>(shared);
}

Profile RestoreTrials::with_small_pieces() const {
  Profile profile = calm_profile(3);
  const auto set = [&](Ceiling which, size_t limit) { profile.ceilings[static_cast<size_t>(which)] = limit; };
  set(Ceiling::kStagedPieceRows, 3);  // as many as a simulated node reads at a time
  set(Ceiling::kStagedPieceBytes, 100);
  set(Ceiling::kPiecesDropped, 2);
  return profile;
}

// From the node where it was taken, or from another one that has got it from there.
void RestoreTrials::what_was_saved_comes_back() {
  change_keys();
  change_plan();
  const Saved saved = save(any());
  HostId node = saved.node;
  if (tape_.chance(600)) {
    node = others(node)[tape_.choose(2)];
    expect(
        ask(ask_as_admin(node, "PUT", "/api/v1/snapshots/" + saved.id, *host(saved.node).snapshot(saved.id))),
        201, "bringing a snapshot to another node");
  }
  refuse_mistakes(node, saved);
  for (int round = 0; round < 3; ++round) {
    // The last time, nothing has changed since the time before, or the restore only deletes something.
    const bool is_last = round == 2;
    if (!is_last) change_keys();
    if (!is_last) change_plan();
    if (is_last && tape_.chance(600)) make_site();
    try_restore(node, saved);
    restore(node, saved);
  }
  restart(host(any()));
  expect_one_state();
}

// Few keys and values, so that some are the same later.
void RestoreTrials::change_keys() {
  for (int i = 0; i < 20; ++i) {
    const std::string path = std::string("/api/v1/state/") + (tape_.chance(500) ? "exam" : "other") + "/k" +
                             std::to_string(tape_.choose(9));
    if (tape_.chance(250)) {
      const HttpAnswer gone = ask(ask_as_admin(any(), "DELETE", path));
      if (gone.status != 404) expect(gone, 204, "a deletion");
      continue;
    }
    const std::string type = tape_.chance(300) ? "Content-Type: text/plain\r\n" : "";
    const std::string life = tape_.chance(150) ? "?ttl_seconds=1000" : "";
    const std::string value = "value " + std::to_string(tape_.choose(3));
    expect_written(ask({any(), "PUT", path + life, admin_.token, value, type}), "a write");
  }
}

std::string RestoreTrials::new_site() {
  return R"({"name":"site )" + std::to_string(++users_) + R"(","endpoints":[{"address":"192.0.2.)" +
         std::to_string(1 + tape_.choose(200)) + R"(:7000","interface_type":"lte"}]})";
}

void RestoreTrials::make_site() {
  (void)insist(ask_as_admin(any(), "POST", "/api/v1/sites", new_site()), 201, "a site");
}

void RestoreTrials::make_policy(const std::string& from, const std::string& to) {
  const std::string body = R"({"name":"policy )" + std::to_string(++users_) + R"(","source_site":")" + from +
                           R"(","destination_site":")" + to + "\"}";
  (void)insist(ask_as_admin(any(), "POST", "/api/v1/policies", body), 201, "a policy");
}

void RestoreTrials::change_plan() {
  for (int i = 0; i < 2; ++i) make_site();
  expect_one_state();  // also the leader has them then
  const Tables& tables = leader()->node().store().tables();
  const std::string first = tables.sites().begin()->first;
  const std::string last = tables.sites().rbegin()->first;
  if (tables.policies().empty()) {
    make_policy(first, last);
  } else {
    const std::string policy = tables.policies().begin()->first;
    (void)insist(ask_as_admin(any(), "DELETE", "/api/v1/policies/" + policy), 204, "deleting a policy");
    (void)insist(ask_as_admin(any(), "DELETE", "/api/v1/sites/" + last), 204, "deleting a site");
  }
  (void)insist(ask_as_admin(any(), "PUT", "/api/v1/sites/" + first, new_site()), 200, "changing a site");
}

RestoreTrials::Saved RestoreTrials::save(HostId node) {
  expect_one_state();
  const HttpAnswer made = insist(ask_as_admin(node, "POST", "/api/v1/snapshots"), 201, "taking a snapshot");
  return {node, json::text_of(read(made), "id"), items_to_restore(host(node)),
          host(node).node().store().kv().count(kClosureNamespace)};
}

void RestoreTrials::refuse_mistakes(HostId node, const Saved& saved) {
  const auto try_it = [&](const std::string& body) {
    return ask(ask_as_admin(node, "POST", kRestore, body));
  };
  expect_problem(try_it(R"({"id":"mine"})"), 422, "bad_snapshot", "restoring anything");
  expect_problem(try_it(R"({"id":"1-0123456789abcdef"})"), 404, "no_such_snapshot", "restoring nothing");
  expect(try_it(R"({"keep_sessions":true})"), 400, "restoring without saying what");
  expect(try_it(R"({"id":")" + saved.id + R"(","dry":true})"), 400, "restoring with an unknown wish");
  const User user = make_user(any(), "operator");
  expect(ask({node, "POST", kRestore, log_in(any(), user).token, R"({"id":")" + saved.id + "\"}", ""}), 403,
         "a restore by an operator");
}

// Says what a restore would do, and does nothing.
void RestoreTrials::try_restore(HostId node, const Saved& saved) {
  const bool keeps = tape_.chance(500);
  expect_one_state();
  const SavedItems now = items_to_restore(host(node));
  const auto count = [](const SavedItems& content, const std::string& kind) {
    return std::to_string(std::count_if(content.begin(), content.end(), [&](const auto& one) {
      const bool is_key = !one.first.starts_with("site ") && !one.first.starts_with("policy ");
      return kind.empty() ? is_key : one.first.starts_with(kind);
    }));
  };
  const size_t sessions = host(node).node().store().accounts().session_count();
  const HttpAnswer tried =
      insist(ask_as_admin(node, "POST", kRestore,
                          R"({"id":")" + saved.id + R"(","dry_run":true,"keep_sessions":)" +
                              (keeps ? "true}" : "false}")),
             200, "trying a restore");
  const picojson::value told = read(tried);
  for (const auto& [member, wanted] : {std::pair{"id", saved.id},
                                       {"same_cluster", std::string("true")},
                                       {"revision", saved.id.substr(0, saved.id.find('-'))},
                                       {"keys", count(saved.content, "")},
                                       {"sites", count(saved.content, "site ")},
                                       {"policies", count(saved.content, "policy ")},
                                       {"keys_now", count(now, "")},
                                       {"sites_now", count(now, "site ")},
                                       {"policies_now", count(now, "policy ")},
                                       {"sessions_end", std::to_string(keeps ? 0 : sessions - 1)}}) {
    if (const std::string is = json::text_of(told, member); is != wanted)
      fail("before a restore " + std::string(member) + " is " + is + ", not " + wanted);
  }
  pass(200ms);
  expect_content(now);
}

SavedItems RestoreTrials::after_restore(const SavedItems& saved, const SavedItems& now, uint64_t revision,
                                        Counts& counts) {
  SavedItems after;
  for (const auto& [name, item] : saved) {
    const auto there = now.find(name);
    const bool is_same =
        there != now.end() && !item.expires && !there->second.expires && there->second.text == item.text;
    ++(is_same ? counts.unchanged : counts.put);
    after[name] = {item.text, is_same ? there->second.revision : revision, item.expires};
  }
  for (const auto& [name, item] : now) counts.deleted += after.contains(name) ? 0U : 1U;
  return after;
}

void RestoreTrials::expect_content(const SavedItems& wanted) const {
  for (const Host* one : nodes_) {
    const SavedItems now = items_to_restore(*one);
    const auto [differs, other] = std::mismatch(now.begin(), now.end(), wanted.begin(), wanted.end());
    if (differs == now.end() && other == wanted.end()) continue;
    fail(one->name() + " has " + std::to_string(now.size()) + " keys, sites and policies, not the " +
         std::to_string(wanted.size()) + " that it should have; the first that differs is " +
         (differs == now.end() ? other->first + ", which is missing" : differs->first));
  }
}

HttpAnswer RestoreTrials::wait_until_restored(HostId node) {
  HttpAnswer shown;
  world().wait_until("a restore does not get done", 60s, [&] {
    shown = ask(get(node, kRestore));
    expect(shown, 200, "how far a restore is");
    const std::string state = json::text_of(read(shown), "state");
    if (state == "failed" || state == "none") fail("a restore comes to nothing: " + shown.body);
    return state == "done";
  });
  return shown;
}

// A message to the leader gets lost, so that the pieces behind it come too early, and must be tried again.
void RestoreTrials::lose_a_write(HostId node) {
  const size_t writes = MessageBody(ForwardWrites{}).index();
  const auto until_lost = std::make_shared<uint32_t>(1 + tape_.choose(3));
  network_.set_filter([node, writes, until_lost](HostId from, HostId, size_t kind) {
    if (from != node || kind != writes || *until_lost == 0) return true;
    return --*until_lost > 0;
  });
}

void RestoreTrials::restore(HostId node, const Saved& saved) {
  const bool keeps = tape_.chance(500);
  const Session visitor = log_in(any(), make_user(any(), "viewer"));
  expect_one_state();
  const SavedItems before = items_to_restore(host(node));
  // The part that measures lines looks only at this, to learn of other sites and policies.
  const auto version = [](const Host& one) {
    return std::pair(one.boots(), one.node().store().tables().version());
  };
  std::map<const Host*, std::pair<uint32_t, uint64_t>> versions;
  for (const Host* one : nodes_) versions[one] = version(*one);
  const size_t sessions = host(node).node().store().accounts().session_count();
  const std::string body = R"({"id":")" + saved.id + R"(","keep_sessions":)" + (keeps ? "true}" : "false}");
  (void)insist(ask_as_admin(node, "POST", kRestore, body), 202, "a restore");
  // From now on, the node reads rows to stage.
  host(node).refuse_snapshot_queries(tape_.choose(4));
  if (tape_.chance(600)) lose_a_write(node);
  const HttpAnswer shown = wait_until_restored(node);
  network_.set_filter({});
  host(node).refuse_snapshot_queries(0);
  expect_one_state();
  const picojson::value told = read(shown);
  const uint64_t revision = number_after(shown.body, "\"revision\":");
  Counts counts;
  const SavedItems wanted = after_restore(saved.content, before, revision, counts);
  expect_content(wanted);
  for (const auto& [member, number] : {std::pair{"keys_put", counts.put},
                                       {"keys_deleted", counts.deleted},
                                       {"keys_unchanged", counts.unchanged},
                                       {"rows_done", uint64_t{wanted.size() + saved.closures}},
                                       {"rows_total", uint64_t{wanted.size() + saved.closures}},
                                       {"sessions_ended", uint64_t{keeps ? 0 : sessions - 1}}}) {
    if (json::text_of(told, member) != std::to_string(number))
      fail("after a restore " + std::string(member) + " should be " + std::to_string(number) + ": " +
           shown.body);
  }
  if (json::text_of(told, "id") != saved.id) fail("another snapshot was restored: " + shown.body);
  for (const Host* one : nodes_) {
    if (version(*one) == versions[one] && plan_in(before) != plan_in(wanted))
      fail(one->name() + " does not notice that a restore has changed sites or policies");
    const HttpAnswer elsewhere = ask(get(one->id(), kRestore));
    if (number_after(elsewhere.body, "\"revision\":") != revision)
      fail(one->name() + " does not know of the restore: " + elsewhere.body);
    if (json::text_of(read(elsewhere), "by") != json::text_of(told, "by") ||
        (one->id() != node && json::is_true(read(elsewhere), "driven_here")))
      fail(one->name() + " does not know whose restore it was: " + elsewhere.body);
    (void)insist({one->id(), "GET", "/api/v1/auth/me", visitor.token, "", ""}, keeps ? 200 : 401,
                 "the session of somebody else after a restore");
  }
}

// After any fault, the state is either the one before or the saved one, and the next restore succeeds.
void RestoreTrials::a_restore_is_done_or_not() {
  change_keys();
  change_plan();
  const Saved saved = save(any());
  change_keys();
  const User user = make_user(any(), "admin");
  const Session other = log_in(saved.node, user);
  expect_one_state();
  const SavedItems before = items_to_restore(host(saved.node));
  for (Host* one : nodes_) one->set_disk_slowness(profile_.election_timeout / 20);
  const std::string body = R"({"id":")" + saved.id + R"(","keep_sessions":true})";
  expect(ask({saved.node, "POST", kRestore, other.token, body, ""}), 202, "a restore");
  pass(tape_.between(0ms, 200ms));
  const bool was_told = strike_restore(saved.node, user);
  for (Host* one : nodes_) {
    one->set_disk_slowness(Duration{0});
    one->start();
  }
  world().wait_until_ready();
  const auto last = [&] { return host(saved.node).node().store().staging().last(); };
  world().wait_until("a restore is neither done nor given up", limits::kRestorePatience + 20s, [&] {
    if (!host(saved.node).is_up()) return false;
    const bool is_over = !last() || last()->stage != RestoreStage::kStaging;
    if (!is_over || !was_told) return is_over;
    const std::string state = json::text_of(read(ask(get(saved.node, kRestore))), "state");
    return state == "done" || state == "failed";
  });
  expect_one_state();
  Counts counts;
  const bool is_done = last() && last()->stage == RestoreStage::kDone;
  expect_content(is_done ? after_restore(saved.content, before, last()->revision.value, counts) : before);
  const picojson::value told = read(ask(get(saved.node, kRestore)));
  if (last() && (json::text_of(told, "state") != (is_done ? "done" : "failed") ||
                 (json::text_of(told, "error") == "-") != is_done))
    fail("a restore that was " + std::string(is_done ? "" : "not ") + "done is described as " +
         told.serialize());
  world().wait_until("what was staged for a restore is kept", 20s,
                     [&] { return host(saved.node).node().store().staging().pieces().empty(); });
  restore(saved.node, saved);
}

// Returns false if the node has forgotten that it restores.
bool RestoreTrials::strike_restore(HostId node, const User& by) {
  Host* struck = &host(node);
  switch (tape_.choose(3)) {
    case 0:
      (void)insist(ask_as_admin(any(), "PUT", "/api/v1/users/" + by.id, R"({"disabled":true})"), 200,
                   "disabling a user");
      return true;
    case 1:
      struck = leader();
      break;
    default:
      break;
  }
  struck->crash(true);
  if (struck->id() != node) return true;
  const Host& witness = host(others(node)[0]);
  const std::optional<Restoration>& last = witness.node().store().staging().last();
  if (!last || last->stage != RestoreStage::kStaging) return false;
  const HttpAnswer second =
      ask(ask_as_admin(witness.id(), "POST", kRestore, R"({"id":"1-0123456789abcdef"})"));
  // What the node had sent may have finished it meanwhile.
  if (second.status != 503 && last->stage == RestoreStage::kStaging)
    expect_problem(second, 409, "restore_under_way", "a restore while another one is under way");
  return false;
}

}  // namespace patronus::sim
