// Trials about requests that are wrong or too large. What is just within a limit passes, and what is just
// above it is refused with the documented status and code, and changes nothing.
#include <algorithm>

#include "core/base/limits.h"
#include "io/api/limits.h"
#include "sim/trials/writes.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// Status and code of a refusal; for a status below 400 there is no code.
struct Expectation {
  int status = 0;
  std::string_view code{};
};
constexpr Expectation kBadParameter{400, "bad_parameter"};
constexpr Expectation kBadHeader{400, "bad_header"};
constexpr Expectation kBadTarget{400, "bad_target"};
constexpr Expectation kMalformedBatch{400, "malformed_batch"};
constexpr Expectation kInvalidBatch{422, "invalid_batch"};
constexpr Expectation kInvalidKey{422, "invalid_key"};
constexpr Expectation kWrongType{415, "unsupported_media_type"};
constexpr Expectation kWrongMethod{405, "method_not_allowed"};

class LimitTrials final : public WritingTrials {
 public:
  using WritingTrials::WritingTrials;
  std::vector<Trial> all() override;

 private:
  void what_is_wrong_is_refused();
  void the_largest_values();
  void a_full_budget_says_when();
  void others_find_space();

  void try_parameters();
  void try_names();
  void try_headers();
  void try_batches();
  void try_redirects();
  // `target` follows the namespace in the path.
  void ask_for(const std::string& method, const std::string& target, const Expectation& wanted,
               const std::string& headers = {}, const std::string& body = {});
  // The steps of a batch, or all of its body if that begins with a space.
  void ask_batch(const std::string& steps, const Expectation& wanted);
  HttpAnswer write_keyed(const std::string& token);
};

}  // namespace

std::vector<Trials::Trial> LimitTrials::all() {
  const bool takes_large = has_usual_limits() && profile_.segment_bytes == limits::kWalSegmentBytes;
  return {
      {"what is wrong is refused", true, 250, [this] { what_is_wrong_is_refused(); }},
      {"the largest values", takes_large, 500, [this] { the_largest_values(); }},
      {"a full budget says when", profile_.few_responses, 400, [this] { a_full_budget_says_when(); }},
  };
}

std::unique_ptr<Trials> limit_trials(Examination& shared) { return std::make_unique<LimitTrials>(shared); }

void LimitTrials::ask_for(const std::string& method, const std::string& target, const Expectation& wanted,
                          const std::string& headers, const std::string& body) {
  const Question question{any(), method, root() + target, admin_.token, body, headers};
  const HttpAnswer answer = sure(question);
  const std::string what = method + " " + target.substr(0, 100) + " " + headers + body.substr(0, 200);
  if (wanted.status < 400) return expect(answer, wanted.status, what);
  expect_problem(answer, wanted.status, wanted.code, what);
  if (wanted.status == 405 && answer.headers.find("Allow: GET, HEAD") == std::string::npos)
    fail(what + " is refused without the methods that there are: " + answer.headers);
}

void LimitTrials::ask_batch(const std::string& steps, const Expectation& wanted) {
  const bool is_whole = steps.starts_with(' ');
  ask_for("POST", "/batch", wanted, "Content-Type: application/json\r\n",
          is_whole ? steps : " {\"then\":[" + steps + "]}");
}

// In the end only the key is there that was written first.
void LimitTrials::what_is_wrong_is_refused() {
  begin_keys();
  (void)write_steps({{"put", "k", "value", std::string(kTextType)}});
  switch (tape_.choose(5)) {
    case 0:
      try_parameters();
      break;
    case 1:
      try_names();
      break;
    case 2:
      try_headers();
      break;
    case 3:
      try_batches();
      break;
    default:
      try_redirects();
  }
  end_keys();
}

void LimitTrials::try_parameters() {
  for (const char* wrong :
       {"meta=2", "meta=1&meta=1", "consistency=fresh", "min_revision=", "min_revision=-1", "min_revision=x"})
    ask_for("GET", std::string("/k?") + wrong, kBadParameter);
  for (const char* wrong : {"limit=0", "limit=1001", "limit=1x", "cursor=", "cursor=%21", "keys_only=2"})
    ask_for("GET", std::string("?") + wrong, kBadParameter);
  for (const char* right :
       {"limit=1000", "limit=1&&", "keys_only=0", "keys_only=yes", "keys_only", "prefix="})
    ask_for("GET", std::string("?") + right, {200});
  for (const char* wrong : {"from_revision=0", "from_revision=x", "from_revision=", "prefix=a&prefix=b"})
    ask_for("GET", std::string("/watch?") + wrong, kBadParameter);
  ask_for("GET", "/watch", kBadParameter, "Last-Event-ID: x\r\n");
  for (const std::string& wrong : {std::string("0"), std::string("-1"), std::string("1.5"), std::string(),
                                   std::to_string(limits::kKeyTtlSecondsMax + 1)})
    ask_for("PUT", "/k?ttl_seconds=" + wrong, kBadParameter, "", "x");
  // A snapshot with keys that expire would not be what its restore brings back.
  if (!profile_.restores)
    ask_for("PUT", "/k?ttl_seconds=" + std::to_string(limits::kKeyTtlSecondsMax), {200}, "", "x");
  for (const char* target : {"/k?limit=1", "?meta=1", "/watch?limit=1"})
    ask_for("GET", target, {400, "unknown_parameter"});
  for (const char* method : {"PUT", "DELETE"})
    ask_for(method, "/k?consistency=stale", {400, "unknown_parameter"});
  ask_for("POST", "/batch?ttl_seconds=1", {400, "unknown_parameter"}, "", R"({"then":[]})");
}

void LimitTrials::try_names() {
  const std::string longest(limits::kKeyBytesMax, 'k');
  ask_for("GET", "/" + longest, {404, "key_not_found"});
  ask_for("GET", "/" + longest + "k", kInvalidKey);
  ask_for("PUT", "/%01", kInvalidKey, "", "x");
  ask_for("PUT", "/a%7f", kInvalidKey, "", "x");
  ask_for("GET", "/%20", {404, "key_not_found"});
  for (const char* wrong :
       {"/%00", "/%", "/%2", "/%g0", "/%ff", "//k", "/k/", "/.", "/%2e.", "/k#x", "?prefix=%c3", "?%zz=1"})
    ask_for("GET", wrong, kBadTarget);
  ask_for("GET", "/k/k", {404, "no_such_path"});
  ask_for("POST", "/k", kWrongMethod);
  ask_for("POST", "", kWrongMethod);
  ask_for("DELETE", "", kWrongMethod);
  ask_for("PATCH", "/k", kWrongMethod, "", "x");
  const auto list = [&](const std::string& name) { return sure(get(any(), "/api/v1/state/" + name)); };
  expect(list(std::string(limits::kNamespaceBytesMax, 'n')), 200, "a namespace with a long name");
  expect_problem(list(std::string(limits::kNamespaceBytesMax + 1, 'n')), 422, "invalid_namespace",
                 "a namespace with too long a name");
  expect_problem(list("a~b"), 422, "invalid_namespace", "a namespace with an odd name");
  for (const char* name : {"_tokens", "_tokens/x"})
    expect_problem(list(name), 403, "system_namespace", "a namespace of the system");
  expect_problem(list("_tokens/watch"), 400, "bad_parameter", "a watch of a namespace of the system");
}

void LimitTrials::try_headers() {
  const std::string type = "Content-Type: ";
  for (const std::string& wrong : {std::string("text"), std::string("text/"), std::string("text/plain; x"),
                                   "a/" + std::string(limits::kContentTypeBytesMax - 1, 't')})
    ask_for("PUT", "/k", {422, "invalid_content_type"}, type + wrong + "\r\n", "x");
  const std::string name = "Idempotency-Key: ";
  for (const std::string& wrong :
       {std::string(), std::string("a b"), std::string("ü"), std::string("a\r\n") + name + "a",
        std::string(limits::kIdempotencyKeyBytesMax + 1, 'i')})
    ask_for("PUT", "/k", kBadHeader, name + wrong + "\r\n", "x");
  for (const char* wrong : {"If-Match: *", "If-Match: \"x\"", "If-Match: \"1\", \"2\"", "If-Match: \"0\"",
                            "If-Match: 1x", "If-None-Match: \"1\"", "If-None-Match: *\r\nIf-Match: \"1\"",
                            "If-Unmodified-Since: Sun, 06 Nov 1994 08:49:37 GMT", "Range: bytes=0-1",
                            "Content-Range: bytes 0-0/2"}) {
    ask_for("PUT", "/k", kBadHeader, wrong + std::string("\r\n"), "x");
    ask_for("DELETE", "/k", kBadHeader, wrong + std::string("\r\n"));
  }
  ask_for("PUT", "/k", {412, "precondition_failed"}, "If-Match: W/\"1\"\r\n", "x");
  ask_for("PUT", "/k", {415, "unsupported_content_coding"}, "Content-Encoding: gzip\r\n", "x");
  ask_for("POST", "/batch", kBadHeader, "If-Match: \"1\"\r\n", R"({"then":[]})");
  ask_for("POST", "/batch", {200}, "Content-Encoding: Identity\r\n", R"({"then":[]})");
  for (const char* wrong : {"If-None-Match: 1x", "If-Match: \"1"})
    ask_for("GET", "/k", kBadHeader, wrong + std::string("\r\n"));
  ask_for("GET", "/k", {200}, "Range: bytes=0-1\r\n");
}

void LimitTrials::try_batches() {
  for (const char* wrong :
       {"Content-Type: text/plain\r\n", "Content-Type: application/json; charset=latin1\r\n", ""})
    ask_for("POST", "/batch", kWrongType, wrong, R"( {"then":[]})");
  ask_batch(R"( {"then":[)", {400, "malformed_json"});
  for (const char* wrong : {" {}", R"( [])", R"( {"then":{}})", R"( {"then":[],"than":[]})",
                            R"( {"then":[],"else":1})", R"({"op":"get"})", R"({"key":"k"})",
                            R"({"op":"get","key":"k","value":"x"})", R"({"op":"put","key":"k"})",
                            R"({"op":"put","key":"k","value":5})", R"({"op":"put","key":5,"value":"x"})", "5",
                            R"( {"compare":[{"key":"k","target":"exists","op":"=","value":1}],"then":[]})",
                            R"( {"compare":[{"key":"k","target":"version","op":"=","value":"1"}],"then":[]})",
                            R"( {"compare":[{"key":"k","target":"version","op":"="}],"then":[]})"})
    ask_batch(wrong, kMalformedBatch);
  for (const char* wrong :
       {R"({"op":"mix","key":"k"})", R"({"op":"get","key":""})", R"({"op":"get","key":"a\u0001"})",
        R"({"op":"put","key":".","value":"x"})", R"({"op":"put","key":"..","value":"x"})",
        R"({"op":"put","key":"k","value":"x","value_base64":"eA=="})",
        R"({"op":"put","key":"k","value_base64":"eA"})",
        R"({"op":"put","key":"k","value":"x","ttl_seconds":0})",
        R"({"op":"put","key":"k","value":"x","content_type":""})",
        R"({"op":"put","key":"k","value":"x","content_type":"text"})",
        R"( {"compare":[{"key":"k","target":"size","op":"=","value":1}],"then":[]})",
        R"( {"compare":[{"key":"k","target":"version","op":"==","value":1}],"then":[]})",
        R"( {"compare":[{"key":"k","target":"version","op":"=","value":-1}],"then":[]})"})
    ask_batch(wrong, kInvalidBatch);
  std::string steps = R"({"op":"get","key":"."})";
  for (size_t i = 1; i < limits::kBatchOpsMax; ++i) steps += R"(,{"op":"get","key":"-"})";
  ask_batch(steps, {200});
  ask_batch(steps + R"(,{"op":"get","key":"-"})", kInvalidBatch);
  // A field that is null is as good as missing.
  const std::string unmet =
      R"( {"compare":[{"key":"k","target":"exists","op":"=","value":false}],"then":[],"else":)";
  ask_batch(unmet + "null}", {409, "compare_failed"});
  ask_batch(unmet + "[]}", {200});
}

// A client that asks for the leader itself is redirected there. This node doesn't do the write.
void LimitTrials::try_redirects() {
  const Host* first = leader();
  for (const Host* one : nodes_) {
    const std::string target = path_of("k") + "?redirect=1";
    const HttpAnswer answer = sure({one->id(), "DELETE", target, admin_.token, "", "If-Match: \"1\"\r\n"});
    // A new leader may not have told all nodes its address yet.
    const Member* known = one->node().raft().log().configuration().find(first->name());
    if (is_upset() || known == nullptr || known->api_address.empty()) throw GiveUp{};
    expect(answer, one == first ? 412 : 307, "a write at " + one->name() + " that may be redirected");
    const std::string place = text_between(answer.headers, "Location: ", "\r\n");
    const bool is_leaders = place.starts_with("http://" + first->name() + ":") && place.ends_with(target);
    if (one != first && !is_leaders) fail(first->name() + " leads, and a write is sent to " + place);
  }
}

// Log entries, messages and responses have room for the largest write.
void LimitTrials::the_largest_values() {
  begin_keys();
  const std::string half(limits::kValueBytesMax, 'v');
  ask_for("PUT", "/large", {201}, "", half);
  ask_for("PUT", "/large", {413, "value_too_large"}, "", half + "v");
  const std::string type(kBytesType);
  const std::string head = R"({"then":[{"op":"put","key":"a","content_type":")" + type + R"(","value":")";
  const std::string middle = R"("},{"op":"put","key":"b","content_type":")" + type + R"(","value":")";
  // Keys and types count, too.
  const std::string rest(limits::kBatchBytesMax - limits::kValueBytesMax - 2 * (type.size() + 1), 'w');
  const std::string batch = head + half + middle + rest;
  ask_for("POST", "/batch", {200}, "", batch + "\"}]}");
  ask_for("POST", "/batch", {413, "batch_too_large"}, "", batch + "w\"}]}");
  const std::string otherwise =
      R"("}],"else":[{"op":"put","key":"b","content_type":")" + type + R"(","value":")";
  ask_for("POST", "/batch", {413, "batch_too_large"}, "", head + half + otherwise + rest + "w\"}]}");
  for (const Host* one : nodes_) {
    for (const auto& [key, value] : {std::pair{"large", &half}, {"a", &half}, {"b", &rest}}) {
      const HttpAnswer answer = sure(get(one->id(), path_of(key)));
      expect(answer, 200, "a large value");
      if (answer.body != *value)
        fail(one->name() + " has " + std::to_string(answer.body.size()) + " bytes of " +
             std::to_string(value->size()));
    }
  }
  // Two of them fill a page, and are too much for the answer to a batch.
  const HttpAnswer page = sure(get(any(), root()));
  expect(page, 200, "a list of large values");
  if (page.body.find("\"cursor\":null") != std::string::npos)
    fail("a page has " + std::to_string(page.body.size()) + " bytes");
  if (items_of(root(), limits::kListItemsMax).size() != 3)
    fail("the pages of large values are not all of them");
  ask_batch(R"({"op":"get","key":"a"},{"op":"get","key":"b"})", {200});
  ask_batch(R"({"op":"get","key":"a"},{"op":"get","key":"large"})", {422, "batch_result_too_large"});
  if (!profile_.few_responses) {
    // Answers to writes with such a key are kept, so they must be short.
    const std::string name = "Idempotency-Key: large-" + std::to_string(++users_) + "\r\n";
    ask_for("POST", "/batch", {422, "batch_result_too_large"}, name, R"({"then":[{"op":"get","key":"a"}]})");
  }
  ask_batch(R"({"op":"delete_prefix","key":""})", {200});
}

HttpAnswer LimitTrials::write_keyed(const std::string& token) {
  return sure(
      {any(), "PUT", path_of("k"), token, "x", "Idempotency-Key: when-" + std::to_string(++users_) + "\r\n"});
}

// If a request is refused for lack of space, the response says when to try again, and then there is space.
void LimitTrials::a_full_budget_says_when() {
  begin_keys();
  (void)write_steps({{"put", "k", "value", std::string(kTextType)}});
  HttpAnswer answer;
  int asked = 0;
  for (; asked < 60 && answer.status != 429; ++asked) answer = write_keyed(admin_.token);
  if (answer.status != 429) return end_keys();  // answers are forgotten too soon to fill it
  const auto told = static_cast<int64_t>(number_after(answer.headers, "Retry-After: "));
  const int64_t kept_ms = profile_.responses.kept_min_ms;
  // The oldest answer is not older than this world. Clocks may run a little too fast.
  const int64_t past_ms = in_ms(events_.now() - Instant{}) * 11 / 10;
  const int64_t least = std::max<int64_t>((kept_ms - past_ms) / 1'000, 1);
  const int64_t most = std::max<int64_t>((kept_ms + 999) / 1'000, 1);
  if (told < least || told > most)
    fail("answers are kept for " + std::to_string(kept_ms) + " ms, and there is space again in " +
         std::to_string(told) + " s");
  if (profile_.short_responses) {
    pass(profile_.by_slowest_clock(profile_.by_slowest_clock(told * 1s)) + 100ms);
    const HttpAnswer later = write_keyed(admin_.token);
    if (later.status == 429 && !is_upset())
      fail("there is no space after the " + std::to_string(told) + " s that were told: " + later.body);
  } else if (asked > 1) {
    others_find_space();
  }
  end_keys();
}

// However much one user writes, some space is left for others. The last response that still fitted was a
// short one.
void LimitTrials::others_find_space() {
  // In a smaller budget, even that may take all that is left.
  constexpr size_t kRoomForOthers = 6'000;
  if (profile_.responses.bytes_max < kRoomForOthers) return;
  const User user = make_user(any(), "operator");
  const Session session = log_in(any(), user);
  if (session.status != 200) throw GiveUp{};
  const HttpAnswer answer = write_keyed(session.token);
  if (answer.status == 429) fail("one user's writes leave no space for others: " + answer.body);
  expect(sure({any(), "DELETE", "/api/v1/users/" + user.id, admin_.token, "", ""}), 204, "deleting a user");
}

}  // namespace patronus::sim
