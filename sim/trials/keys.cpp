// Trials about programs that store keys: after any sequence of operations, a namespace behaves like a simple
// map, at every node.
#include <chrono>
#include <map>

#include "core/base/limits.h"
#include "io/api/limits.h"
#include "io/json/members.h"
#include "sim/trials/writes.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// What a client may rely on when it repeats a request.
std::string gist_of_answer(const HttpAnswer& answer) {
  const std::string status = std::to_string(answer.status) + " ";
  if (answer.status < 400) return status + text_between(answer.headers, "ETag: ", "\r\n") + answer.body;
  return status + text_between(answer.body, "\"code\":", ",\"request_id\"");
}

// Removes a header from complete header lines. Adds it if it isn't there.
void toggle_header(std::string& headers, const std::string& name, const std::string& value) {
  const size_t at = headers.find(name + ": ");
  if (at == std::string::npos) {
    headers += name + ": " + value + "\r\n";
  } else {
    headers.erase(at, headers.find("\r\n", at) + 2 - at);
  }
}

class KeyTrials final : public WritingTrials {
 public:
  using WritingTrials::WritingTrials;
  std::vector<Trial> all() override;

 private:
  struct Writer {
    std::string token;
    uint32_t owner = 0;  // sessions of one user have the same
  };
  struct Keyed {
    Write write;
    std::map<uint32_t, HttpAnswer> answers;  // by owner
  };

  void a_namespace_is_a_map();
  void keys_vanish_together();
  void a_restore_keeps_lifetimes();

  void write_one();
  void repeat_one();
  void reuse_key(const Keyed& keyed, const Writer& writer);
  void read_one();
  void read_with_a_plus();
  void expect_content(const Question& question, const HttpAnswer& answer, const std::string& key,
                      bool has_revisions);
  void expect_ttl(const picojson::value& told, const KeyModel::Known& known);
  void list_some();
  bool may_be_older(std::string& path);
  bool shows_last_write(const HttpAnswer& answer, Instant asked) const;
  void restart_one();
  void restore_and_look();

  std::vector<Writer> writers_;
  std::vector<Keyed> keyed_;
};

}  // namespace

std::vector<Trials::Trial> KeyTrials::all() {
  // Hundreds of keys are too many for a small state, or for checkpoints that are written key by key.
  const bool takes_many = has_usual_limits() && !profile_.restores && profile_.checkpoint_pace.piece_rows > 8;
  return {
      {"a namespace is a map", true, 350, [this] { a_namespace_is_a_map(); }},
      {"keys vanish together", takes_many, 600, [this] { keys_vanish_together(); }},
      {"a restore keeps lifetimes", profile_.restores, 300, [this] { a_restore_keeps_lifetimes(); }},
  };
}

std::unique_ptr<Trials> key_trials(Examination& shared) { return std::make_unique<KeyTrials>(shared); }

// Writes, reads and lists in any order, by several users and a program, at any node.
void KeyTrials::a_namespace_is_a_map() {
  begin_keys();
  write_next_door();
  keyed_.clear();
  const User user = make_user(any(), "operator");
  const Session second = log_in(any(), {"", std::string(kSimEmail), std::string(kSimPassword)});
  const Session other = log_in(any(), user);
  if (second.status != 200 || other.status != 200) {
    if (is_upset()) throw GiveUp{};
    fail("logins are answered " + std::to_string(second.status) + " and " + std::to_string(other.status));
  }
  const HttpAnswer program =
      sure({any(), "POST", "/api/v1/tokens", admin_.token, R"({"name":"writer","role":"operator"})", ""});
  expect(program, 201, "making a token");
  writers_ = {{admin_.token, 0},
              {second.token, 0},
              {other.token, 1},
              {text_between(program.body, "\"token\":\"", "\""), 2}};
  constexpr int kRounds = 60;
  for (int i = 0; i < kRounds; ++i) {
    if (i == kRounds / 2 && tape_.chance(200)) restart_one();
    const uint32_t what = tape_.choose(8);
    if (what < 4) {
      write_one();
    } else if (what == 4) {
      list_some();
    } else if (what == 5) {
      repeat_one();
    } else {
      read_one();
    }
  }
  read_with_a_plus();
  end_keys();
  const std::string token = "/api/v1/tokens/" + text_between(program.body, "\"id\":\"", "\"");
  expect(sure({any(), "DELETE", token, admin_.token, "", ""}), 204, "revoking a token");
  expect(sure({any(), "DELETE", "/api/v1/users/" + user.id, admin_.token, "", ""}), 204, "deleting a user");
}

void KeyTrials::restart_one() {
  Host* one = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  one->crash(false);
  one->start();
  wait_until_ready();
  calm_down();
}

void KeyTrials::write_one() {
  Write write = draw_write();
  const Writer& writer = writers_[tape_.choose(static_cast<uint32_t>(writers_.size()))];
  Question& question = write.question;
  question.node = any();
  question.token = writer.token;
  const bool is_keyed = !profile_.few_responses && tape_.chance(400);
  if (is_keyed) {
    std::string key = "map-" + std::to_string(++users_);
    if (tape_.chance(200)) key.resize(limits::kIdempotencyKeyBytesMax, '~');
    question.headers += "Idempotency-Key: " + key + "\r\n";
  }
  const Instant asked = events_.now();
  const HttpAnswer answer = sure(question);
  judge(write, answer, asked);
  if (is_keyed) keyed_.push_back({write, {{writer.owner, answer}}});
}

// A write that is repeated with its idempotency key gets the same response, and isn't done again. Each user
// and each token has separate keys.
void KeyTrials::repeat_one() {
  if (keyed_.empty()) return;
  Keyed& keyed = keyed_[tape_.choose(static_cast<uint32_t>(keyed_.size()))];
  const Writer& writer = writers_[tape_.choose(static_cast<uint32_t>(writers_.size()))];
  const auto before = keyed.answers.find(writer.owner);
  if (before != keyed.answers.end() && tape_.chance(200)) return reuse_key(keyed, writer);
  Question question = keyed.write.question;
  question.node = any();
  question.token = writer.token;
  const Instant asked = events_.now();
  const HttpAnswer answer = sure(question);
  if (before == keyed.answers.end()) {
    judge(keyed.write, answer, asked);
    keyed.answers[writer.owner] = answer;
  } else if (gist_of_answer(answer) != gist_of_answer(before->second)) {
    fail(question.method + " " + question.path + " " + question.headers + " is answered " +
         gist_of_answer(before->second) + ", and then " + gist_of_answer(answer));
  }
}

// Any difference makes it another request.
void KeyTrials::reuse_key(const Keyed& keyed, const Writer& writer) {
  Question question = keyed.write.question;
  question.node = any();
  question.token = writer.token;
  const uint32_t way = tape_.choose(5);
  if (way == 1 && question.method != "DELETE") {
    question.body += " ";
  } else if (way == 2 && question.method == "PUT") {
    toggle_header(question.headers, "Content-Type", "text/x-other");
  } else if (way == 3 && question.method != "POST") {
    const bool is_new = question.headers.find("If-None-Match") != std::string::npos;
    toggle_header(question.headers, is_new ? "If-None-Match" : "If-Match", "\"7\"");
  } else if (way == 4 && question.method == "DELETE") {
    question.method = "PUT";
  } else {
    question.path += question.path.find('?') == std::string::npos ? "?redirect=0" : "&redirect=0";
  }
  expect_problem(sure(question), 422, "idempotency_key_reused", "another request with a used key");
}

// Adds parameters that say how recent the answer must be. Returns true if it may be older than the last
// write.
bool KeyTrials::may_be_older(std::string& path) {
  const uint32_t way = tape_.choose(6);
  if (way == 2) path += "consistency=linearizable&";
  if (way >= 4) path += "consistency=stale&";
  if (way == 3 || way == 4) path += "min_revision=" + std::to_string(revision_) + "&";
  return way == 5;
}

// A stale answer says how old it may be, and shows everything that was written before that.
bool KeyTrials::shows_last_write(const HttpAnswer& answer, Instant asked) const {
  constexpr std::string_view kAge = "X-Patronus-Staleness-Ms: ";
  if (answer.status == 412) return false;  // doesn't tell its age
  if (answer.headers.find(kAge) == std::string::npos) {
    if (is_upset()) throw GiveUp{};
    fail("a node that is ready does not say how old its answer may be");
  }
  const Duration age = std::chrono::milliseconds(number_after(answer.headers, kAge));
  return asked - written_ > profile_.by_slowest_clock(profile_.by_slowest_clock(age));
}

void KeyTrials::read_one() {
  const std::string key = draw_key();
  const bool has_revisions = tape_.chance(400);
  Question question = get(any(), path_of(key) + "?");
  if (has_revisions) question.path += tape_.chance(500) ? "meta=1&" : "meta&";
  const bool is_older = may_be_older(question.path);
  const KeyModel::Known* known = model_.find(key);
  const std::string tag = "\"" + std::to_string(known == nullptr ? 1 : known->changed) + "\"";
  int status = 200;
  switch (tape_.choose(8)) {
    case 4:
      question.headers = "If-None-Match: \"1\", W/" + tag + "\r\n";
      status = 304;
      break;
    case 5:
      question.headers = "If-None-Match: \"1\"\r\n";
      break;
    case 6:
      question.headers = "If-Match: \"1\", W/" + tag + "\r\n";
      status = 412;
      break;
    case 7:
      question.headers = "If-Match: " + (tape_.chance(500) ? tag : std::string("*")) + "\r\n";
      break;
    default:
      break;
  }
  if (known == nullptr) status = 404;
  if (tape_.chance(250)) question.method = "HEAD";
  const Instant asked = events_.now();
  const HttpAnswer answer = question.method == "HEAD" ? sure_head(question) : sure(question);
  if (is_older && !shows_last_write(answer, asked)) return;
  expect(answer, status, question.method + " " + question.path + " " + question.headers);
  if (status == 200) expect_content(question, answer, key, has_revisions);
  if ((status == 200 || status == 304) && text_between(answer.headers, "ETag: ", "\r\n") != tag)
    fail(question.path + " has another ETag than " + tag + ": " + answer.headers);
}

// It means a space in a query, but not in a path.
void KeyTrials::read_with_a_plus() {
  (void)write_steps(
      {{"put", "x y", "a space", std::string(kTextType)}, {"put", "x+y", "a plus", std::string(kTextType)}});
  for (const auto& [prefix, key] :
       {std::pair{"x+y", "x y"}, {"x%20y", "x y"}, {"%78+", "x y"}, {"x%2By", "x+y"}}) {
    const std::string path = root() + "?prefix=" + prefix;
    const picojson::array items{picojson::value(model_.item(key, true))};
    expect_same(picojson::value(json::array_of(json_in(sure(get(any(), path)), path), "items")),
                picojson::value(items), path);
  }
  if (const HttpAnswer answer = sure(get(any(), root() + "/x+y")); answer.body != "a plus")
    fail("the key x+y is " + answer.body);
}

void KeyTrials::expect_content(const Question& question, const HttpAnswer& answer, const std::string& key,
                               bool has_revisions) {
  const KeyModel::Known& known = *model_.find(key);
  const bool is_head = question.method == "HEAD";
  if (has_revisions) {
    if (is_head) return;
    picojson::value told = json_in(answer, question.path);
    expect_ttl(told, known);
    told.get<picojson::object>().erase("ttl_seconds");
    picojson::object wanted = model_.item(key, true);
    wanted["lease"] = picojson::value();
    return expect_same(told, picojson::value(wanted), question.path);
  }
  if (text_between(answer.headers, "Content-Type: ", "\r\n") != known.type)
    fail(question.path + " was written as " + known.type + " and comes as " + answer.headers);
  const size_t length = is_head ? number_after(answer.headers, "Content-Length: ") : answer.body.size();
  if (length != known.value.size() || (!is_head && answer.body != known.value))
    fail(question.path + " is " + answer.body + ", not " + known.value);
}

void KeyTrials::expect_ttl(const picojson::value& told, const KeyModel::Known& known) {
  const std::string shown = json::text_of(told, "ttl_seconds");
  if (known.ttl_seconds == 0 && shown == "-") return;
  const auto left = static_cast<int64_t>(number_after(shown, ""));
  // Clocks may run a little too fast, and seconds are rounded up.
  const int64_t most_passed = in_ms(events_.now() - known.asked) * 11 / 10 / 1'000 + 1;
  if (known.ttl_seconds == 0 || left > known.ttl_seconds || left < known.ttl_seconds - most_passed)
    fail("a key has " + shown + " seconds left of " + std::to_string(known.ttl_seconds));
}

// The pages of a list, each from another node.
void KeyTrials::list_some() {
  const std::string prefix = tape_.chance(600) ? draw_prefix() : "";
  const bool has_values = !tape_.chance(300);
  const size_t page = tape_.chance(600) ? 1 + tape_.choose(4) : limits::kListItemsDefault;
  const std::vector<std::string> keys = model_.keys(prefix);
  size_t at = 0;
  std::string cursor;
  do {
    std::string how;
    if (may_be_older(how)) how.clear();
    std::string path = root() + "?" + how;
    if (!prefix.empty()) path += "prefix=" + in_query(prefix) + "&";
    if (page != limits::kListItemsDefault) path += "limit=" + std::to_string(page) + "&";
    if (!has_values) path += tape_.chance(500) ? "keys_only=1&" : "keys_only=true&";
    const HttpAnswer answer = sure(get(any(), path + cursor));
    expect(answer, 200, path);
    picojson::array items;
    for (size_t i = 0; i < page && at < keys.size(); ++i)
      items.push_back(picojson::value(model_.item(keys[at++], has_values)));
    const picojson::value told = json_in(answer, path);
    expect_same(picojson::value(json::array_of(told, "items")), picojson::value(items), path + cursor);
    const std::string next = json::text_of(told, "cursor");
    if ((next == "-") != (at == keys.size()))
      fail(path + " has the cursor " + next + " after " + std::to_string(at) + " of " +
           std::to_string(keys.size()) + " keys");
    if (number_after(answer.body, "\"revision\":") < revision_) fail(path + " is older than the last write");
    cursor = "cursor=" + in_query(next);
  } while (at < keys.size());
}

// More keys expire at once than one entry of the log removes. Those that were written together still go
// together.
void KeyTrials::keys_vanish_together() {
  begin_keys();
  constexpr size_t kTogether = 50;
  std::vector<Question> writes;
  for (char group = 'a'; writes.size() < kExaminerHands; ++group) {
    std::string steps;
    for (size_t i = 0; i < kTogether; ++i) {
      steps += (steps.empty() ? "" : ",") +
               std::string(R"({"op":"put","value":"x","ttl_seconds":1,"key":")") + group + std::to_string(i) +
               "\"}";
    }
    writes.push_back({any(), "POST", root() + "/batch", admin_.token, "{\"then\":[" + steps + "]}", ""});
  }
  for (const HttpAnswer& answer : all_sure(writes)) expect(answer, 200, "a batch of keys that expire");
  pass(800ms);
  const Instant limit = events_.now() + profile_.by_slowest_clock(1s) + 2 * profile_.election_timeout + 1s;
  size_t left = 1;
  while (left > 0 && events_.now() < limit) {
    std::vector<Question> lists;
    for (int i = 0; i < 3; ++i) lists.push_back(get(any(), root() + "?keys_only=1&limit=1000"));
    for (const HttpAnswer& answer : all_sure(lists)) {
      expect(answer, 200, "a list");
      left = 0;
      for (char group = 'a'; group < 'a' + static_cast<char>(kExaminerHands); ++group) {
        const std::string item = std::string("\"key\":\"") + group;
        size_t there = 0;
        for (size_t at = answer.body.find(item); at != std::string::npos; at = answer.body.find(item, at + 1))
          ++there;
        if (there != 0 && there != kTogether)
          fail(std::to_string(there) + " of " + std::to_string(kTogether) + " keys are left");
        left += there;
      }
    }
  }
  if (left > 0 && !is_upset()) fail(std::to_string(left) + " keys outlive their second");
}

void KeyTrials::a_restore_keeps_lifetimes() {
  try {
    restore_and_look();
  } catch (const GiveUp&) {
    // Another restore could not be compared with a snapshot that has such keys.
    pass(profile_.by_slowest_clock(35s));
    throw;
  }
}

void KeyTrials::restore_and_look() {
  begin_keys();
  const HostId node = any();
  const auto save = [&] {
    const HttpAnswer made = ask({node, "POST", "/api/v1/snapshots", admin_.token, "", ""});
    if (made.status == 503) throw GiveUp{};  // the checkpoint store is being rewritten
    expect(made, 201, "taking a snapshot");
    return text_between(made.body, "\"id\":\"", "\"");
  };
  // Returns how many keys the snapshot brings back.
  const auto restore = [&](const std::string& snapshot, const std::string& dry_run) {
    const HttpAnswer answer =
        ask({node, "POST", "/api/v1/snapshots/restore", admin_.token,
             R"({"id":")" + snapshot + R"(","keep_sessions":true,"dry_run":)" + dry_run + "}", ""});
    if (answer.status == 409 || answer.status == 503) throw GiveUp{};  // another one is still under way
    expect(answer, dry_run == "true" ? 200 : 202, "a restore");
    return number_after(answer.body, "\"keys\":");
  };
  KeyStep step{"put", "lasting", "value", std::string(kTextType)};
  const uint64_t written = write_steps({step});
  const std::string snapshot = save();
  uint64_t keys = restore(snapshot, "true");
  step.ttl_seconds = 30;
  step.key = "brief";
  (void)write_steps({step});
  if (host(node).node().store().version() >= protocol::kRestoredLifetimes) ++keys;
  if (const uint64_t more = restore(save(), "true"); more != keys)
    fail("with one more key that expires, a snapshot brings back " + std::to_string(more) + " keys, not " +
         std::to_string(keys));
  step.key = "lasting";  // with the value that it has in the snapshot
  (void)write_steps({step});
  (void)restore(snapshot, "false");
  const uint32_t boots = host(node).boots();
  std::string state;
  for (int i = 0; i < 300 && state != "done"; ++i) {
    pass(200ms);
    const HttpAnswer shown = ask(get(node, "/api/v1/snapshots/restore"));
    if (host(node).boots() != boots) throw GiveUp{};  // that has ended the restore
    state = text_between(shown.body, "\"state\":\"", "\"");
    if (state == "failed" || state == "none") fail("a restore comes to nothing: " + shown.body);
  }
  if (state != "done") fail("a restore is " + state + " after a minute");
  const HttpAnswer lasting = sure(get(any(), path_of("lasting") + "?meta=1"));
  expect(lasting, 200, "a key that was restored");
  if (lasting.body.find("\"ttl_seconds\":null") == std::string::npos)
    fail("a key that was restored still expires: " + lasting.body);
  expect(sure(get(any(), path_of("brief"))), 404, "a key that the snapshot doesn't have");
  // Changes don't lead past a restore.
  expect_problem(sure(get(any(), root() + "/watch?from_revision=" + std::to_string(written))), 410,
                 "compacted", "a watch from before a restore");
  expect(sure({any(), "DELETE", path_of("lasting"), admin_.token, "", ""}), 204, "a deletion");
}

}  // namespace patronus::sim
