// Trials at a node that lacks the latest entries of the log. Clients that have written elsewhere can read
// their writes there, and permissions are the same there. They run in small worlds, where the trial alone
// decides which node lags.
#include <algorithm>
#include <utility>

#include "core/node/message.h"
#include "io/auth/join_token.h"
#include "io/json/base64.h"
#include "io/json/members.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr size_t kNarrowAppendBytes = 64 * limits::kKiB;
constexpr std::string_view kRolesByRank[] = {"viewer", "operator", "admin"};  // each may do more

class LagTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  struct Somebody {
    std::string id;
    std::string token;
    uint32_t role = 0;  // in kRolesByRank
    bool is_program = false;
    std::string scope;  // the only namespace of a program; empty: it may do all that its role permits
  };
  struct Wish {
    Question question;
    uint32_t role = 0;
    bool is_for_keys = false;
  };

  void own_writes_are_seen_anywhere();
  void new_rights_count_anywhere();
  void requests_see_earlier_writes();
  void a_narrow_link_suffices();

  // From now on, a node that doesn't lead gets no entries, until let_go().
  HostId hold_back_one(HostId first);
  void let_go() { network_.set_filter({}); }
  // Asks a node that is held back, and lets it go once the questions have arrived.
  std::vector<HttpAnswer> ask_held_back(const std::vector<Question>& questions);
  // The log isn't compacted, and appends are small.
  Profile narrow_profile() const;
  std::string draw_recency(uint64_t revision);
  Somebody make_somebody(HostId node);
  static bool may(const Somebody& one, const Wish& wish);
};

}  // namespace

std::vector<Trials::Trial> LagTrials::all() {
  return {
      {"own writes are seen anywhere", true,
       [this] { try_apart(calm_profile(3), {}, &LagTrials::own_writes_are_seen_anywhere); }},
      {"new rights count anywhere", true,
       [this] { try_apart(calm_profile(3), {}, &LagTrials::new_rights_count_anywhere); }},
      {"news count anywhere", true,
       [this] { try_apart(calm_profile(3), {}, &LagTrials::requests_see_earlier_writes); }},
      {"a narrow link suffices", true,
       [this] { try_apart(narrow_profile(), {}, &LagTrials::a_narrow_link_suffices); }},
  };
}

std::unique_ptr<Trials> lag_trials(Examination& shared) { return std::make_unique<LagTrials>(shared); }

HostId LagTrials::hold_back_one(HostId first) {
  expect_one_state();
  const HostId held = others(first)[tape_.choose(2)];
  const size_t entries = MessageBody(AppendRequest{}).index();
  network_.set_filter(
      [held, entries](HostId, HostId to, size_t kind) { return to != held || kind != entries; });
  return held;
}

std::vector<HttpAnswer> LagTrials::ask_held_back(const std::vector<Question>& questions) {
  for (uint32_t hand = 0; hand < questions.size(); ++hand) begin(hand, questions[hand]);
  pass(4 * profile_.latency_max + 1ms);
  let_go();
  std::vector<HttpAnswer> answers;
  for (uint32_t hand = 0; hand < questions.size(); ++hand) answers.push_back(finish(hand));
  return answers;
}

Profile LagTrials::narrow_profile() const {
  Profile profile = calm_profile(3);
  profile.log_retention = {};
  profile.checkpoint_pace = {};
  profile.segment_bytes = 512 * limits::kKiB;
  profile.ceilings = {};
  profile.ceilings[static_cast<size_t>(Ceiling::kAppendBytes)] = kNarrowAppendBytes;
  return profile;
}

// A node lacks much, and its link needs more than a heartbeat interval for each append. What waits in the
// link is not lost: if the leader sent it again, it would only make the node wait longer.
void LagTrials::a_narrow_link_suffices() {
  constexpr size_t kValueBytes = 20'000;
  constexpr size_t kWrites = 48;
  const HostId first = leader()->id();
  const HostId held = hold_back_one(first);
  for (size_t i = 0; i < kWrites; ++i)
    expect_written(ask(put(first, "large", std::string(kValueBytes, static_cast<char>('a' + i % 26)))),
                   "a large value");
  const Duration heartbeat = profile_.heartbeat_interval;
  const uint64_t bytes_per_second =
      kNarrowAppendBytes * 2'000 / (3 * static_cast<uint64_t>(in_ms(heartbeat)));
  network_.narrow(first, held, bytes_per_second);
  let_go();
  const Duration needed = std::chrono::milliseconds(kWrites * kValueBytes * 1'000 / bytes_per_second);
  const Index last = leader()->node().raft().commit();
  world().wait_until("a node does not catch up over a narrow link", 3 * needed / 2 + 10 * heartbeat,
                     [&] { return host(held).node().store().applied() >= last; });
}

// One of the ways to ask for an answer that isn't older than this revision.
std::string LagTrials::draw_recency(uint64_t revision) {
  const std::string least = "min_revision=" + std::to_string(revision);
  switch (tape_.choose(5)) {
    case 3:
      return "?" + least;
    case 4:
      return "?consistency=linearizable";
    default:
      return "?consistency=stale&" + least;
  }
}

void LagTrials::own_writes_are_seen_anywhere() {
  const auto site = [](const std::string& name) {
    return R"({"name":")" + name + R"(","endpoints":[{"address":"192.0.2.7:7000","interface_type":"lte"}]})";
  };
  const auto id_of = [&](const HttpAnswer& made) { return json::text_of(read(made), "id"); };
  const auto make_site = [&](const std::string& name) {
    return id_of(insist(ask_as_admin(any(), "POST", "/api/v1/sites", site(name)), 201, "a site"));
  };
  const std::string ends =
      R"(","source_site":")" + make_site("here") + R"(","destination_site":")" + make_site("there") + "\"}";
  for (int round = 0; round < 4; ++round) {
    const HostId first = leader()->id();
    const HostId held = hold_back_one(first);
    const std::string name = "news " + std::to_string(++users_);
    const std::vector<HttpAnswer> written =
        ask_all({put(first, "news", name), ask_as_admin(first, "POST", "/api/v1/sites", site(name)),
                 ask_as_admin(first, "POST", "/api/v1/policies", R"({"name":")" + name + ends)});
    uint64_t revision = 0;
    for (const HttpAnswer& answer : written) {
      expect_written(answer, "a write");
      revision = std::max(revision, number_after(answer.headers, "X-Patronus-Revision: "));
    }
    static constexpr const char* kOthers[] = {"/api/v1/paths", "/api/v1/cluster/history",
                                              "/api/v1/metrics/summary"};
    std::vector<Question> questions;
    for (const std::string& path : {std::string("/api/v1/state/exam/news"), std::string("/api/v1/state/exam"),
                                    std::string("/api/v1/sites"), "/api/v1/sites/" + id_of(written[1]),
                                    std::string("/api/v1/policies"), "/api/v1/policies/" + id_of(written[2]),
                                    std::string("/api/v1/audit"), std::string(kOthers[tape_.choose(3)])})
      questions.push_back(get(held, path + draw_recency(revision)));
    const std::vector<HttpAnswer> answers = ask_held_back(questions);
    for (size_t i = 0; i < answers.size(); ++i) {
      const std::string& path = questions[i].path;
      expect(answers[i], 200, path);
      if (const uint64_t shown = number_after(answers[i].headers, "X-Patronus-Revision: "); shown < revision)
        fail(path + " is answered from revision " + std::to_string(shown) + ", after a write at " +
             std::to_string(revision));
      // The last one doesn't show names.
      if (i + 1 < answers.size() && answers[i].body.find(name) == std::string::npos)
        fail(path + " does not show '" + name + "', which was written before: " + answers[i].body);
    }
  }
}

LagTrials::Somebody LagTrials::make_somebody(HostId node) {
  static constexpr const char* kScopes[] = {"elsewhere", "exam", ""};
  Somebody one;
  one.role = tape_.choose(3);
  one.is_program = tape_.chance(600);
  const std::string role(kRolesByRank[one.role]);
  if (!one.is_program) {
    const User user = make_user(node, role);
    const Session session = log_in(node, user);
    if (session.status != 200) fail("a new user can't log in: " + std::to_string(session.status));
    one.id = user.id;
    one.token = session.token;
    return one;
  }
  one.scope = kScopes[tape_.choose(3)];
  const std::string scope = one.scope.empty() ? "" : R"(,"namespaces":[")" + one.scope + "\"]";
  const HttpAnswer made = ask(ask_as_admin(node, "POST", "/api/v1/tokens",
                                           R"({"name":"program","role":")" + role + "\"" + scope + "}"));
  expect(made, 201, "making a token");
  one.id = json::text_of(read(made), "id");
  one.token = json::text_of(read(made), "token");
  return one;
}

bool LagTrials::may(const Somebody& one, const Wish& wish) {
  return one.role >= wish.role && (one.scope.empty() || (wish.is_for_keys && one.scope == "exam"));
}

// The node doesn't know this user yet. It must fetch the user first, and then still check the permission.
void LagTrials::new_rights_count_anywhere() {
  for (int round = 0; round < 4; ++round) {
    const HostId first = leader()->id();
    const HostId held = hold_back_one(first);
    const Somebody one = make_somebody(first);
    const Wish wishes[] = {
        {{held, "GET", "/api/v1/state/exam", one.token, "", ""}, 0, true},
        {{held, "GET", "/api/v1/state/exam?consistency=stale", one.token, "", ""}, 0, true},
        {{held, "PUT", "/api/v1/state/exam/k", one.token, "x", ""}, 1, true},
        {{held, "POST", "/api/v1/state/exam/batch", one.token, R"({"then":[]})", ""}, 1, true},
        {{held, "GET", "/api/v1/sites", one.token, "", ""}, 0, false},
        {{held, "GET", "/api/v1/audit", one.token, "", ""}, 2, false},
        {{held, "GET", "/api/v1/users", one.token, "", ""}, 2, false},
    };
    std::vector<Question> questions;
    for (const Wish& wish : wishes) questions.push_back(wish.question);
    questions.push_back(get(held, one.is_program ? "/api/v1/tokens" : "/api/v1/users/" + one.id));
    const std::vector<HttpAnswer> answers = ask_held_back(questions);
    const std::string who = "a new " + std::string(kRolesByRank[one.role]) +
                            (one.is_program ? "'s token for '" + one.scope + "'" : std::string()) + ": ";
    for (size_t i = 0; i < std::size(wishes); ++i) {
      const std::string what = who + questions[i].method + " " + questions[i].path;
      if (!may(one, wishes[i])) {
        expect_problem(answers[i], 403, "forbidden", what);
      } else {
        expect_written(answers[i], what);
      }
    }
    expect(answers.back(), 200, "who is new");
    if (answers.back().body.find(one.id) == std::string::npos)
      fail("a node does not know who is new: " + answers.back().body);
  }
}

// Requests that don't just read must see what was written before too: a snapshot holds it, a new password
// counts and the old one doesn't, and a machine can join that was invited a moment ago.
void LagTrials::requests_see_earlier_writes() {
  Host& signer = host(any());
  signer.special().authority =
      api::NodeAuthority{"authority", "key", "roots", std::string(auth::kPinBytes, 'p'), 1LL << 40};
  restart(signer);
  world().wait_until("nobody knows who signs certificates", 10s,
                     [&] { return ask({leader()->id(), "GET", "/pki/ca.crt", "", "", ""}).status == 200; });
  for (int round = 0; round < 4; ++round) {
    const HostId first = leader()->id();
    const HostId held = hold_back_one(first);
    const User user = make_user(first, "viewer");
    const std::string password = "nine brown owls sleep";
    expect(ask(ask_as_admin(first, "PUT", "/api/v1/users/" + user.id, R"({"password":")" + password + "\"}")),
           200, "a new password");
    const HttpAnswer invited = ask(ask_as_admin(first, "POST", "/api/v1/cluster/join-tokens"));
    expect(invited, 201, "inviting a machine");
    const auto token = auth::parse_join_token(json::text_of(read(invited), "token"));
    if (const auto* why = std::get_if<std::string>(&token)) fail("an invitation " + *why);
    const HttpAnswer written = ask(put(first, "news", std::to_string(round)));
    expect_written(written, "a write");
    const auto log_in_with = [&](const std::string& word) {
      return Question{held,
                      "POST",
                      "/api/v1/auth/login",
                      "",
                      R"({"email":")" + user.email + R"(","password":")" + word + "\"}",
                      ""};
    };
    const std::string secret = json::base64url_encode(std::get<auth::JoinToken>(token).secret);
    const std::string machine =
        R"({"id":"machine-)" + std::to_string(round) + R"(","certificate_request":"key"})";
    const std::vector<HttpAnswer> answers = ask_held_back(
        {ask_as_admin(held, "POST", "/api/v1/snapshots"),
         log_in_with(password),
         log_in_with(user.password),
         {held, "POST", "/api/v1/cluster/join", "", machine, "Authorization: Join " + secret + "\r\n"}});
    expect(answers[0], 201, "a snapshot");
    const uint64_t revision = number_after(written.headers, "X-Patronus-Revision: ");
    if (const uint64_t saved = number_after(answers[0].body, "\"revision\":"); saved < revision)
      fail("a snapshot of revision " + std::to_string(saved) + " was taken after a write at " +
           std::to_string(revision));
    expect(answers[1], 200, "logging in with a new password");
    expect(answers[2], 401, "logging in with the old password");
    expect(answers[3], 200, "joining with a new invitation");
  }
}

}  // namespace patronus::sim
