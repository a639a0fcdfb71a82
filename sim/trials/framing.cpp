// Trials about the text of requests. However they are written, split and pipelined on a connection, each is
// answered like any other, in order. A malformed or too large request ends the connection.
#include <array>
#include <charconv>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "io/api/limits.h"
#include "io/limits.h"
#include "sim/trials/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kExamKeys = "/api/v1/state/exam/";

// Requests that the connection itself refuses, in part, with the status.
using WrongPart = std::pair<const char*, int>;
constexpr WrongPart kWrongLines[] = {
    {"GET / HTTP/2.0", 505},         {"GET / HTTP/1.2", 505},         {"GET /", 505},
    {"GET / HTTP/1.10", 400},        {"GET / http/1.1", 400},         {"GET  / HTTP/1.1", 400},
    {"GET /  HTTP/1.1", 400},        {"GET\t/ HTTP/1.1", 400},        {" GET / HTTP/1.1", 400},
    {"GE(T / HTTP/1.1", 400},        {"BREW / HTTP/1.1", 501},        {"get / HTTP/1.1", 501},
    {"TRACE / HTTP/1.1", 501},       {"CONNECT h:1 HTTP/1.1", 501},   {"GET * HTTP/1.1", 400},
    {"GET http:///a HTTP/1.1", 400}, {"GET ftp://h/a HTTP/1.1", 400}, {"GET //a HTTP/1.1", 400},
    {"GET /a// HTTP/1.1", 400},      {"GET /%2e%2E/b HTTP/1.1", 400}, {"GET /a%2 HTTP/1.1", 400},
    {"GET /?a=%00 HTTP/1.1", 400},   {"GET /%e9 HTTP/1.1", 400},      {"GET /a#b HTTP/1.1", 400},
    {"GET /\x7f HTTP/1.1", 400},
};
constexpr WrongPart kWrongHeaders[] = {
    {"A : b", 400},
    {"A", 400},
    {": b", 400},
    {"A(b): c", 400},
    {"A: b\r\n c", 400},
    {"A: b\x01", 400},
    {"A: b\rc", 400},
    {"A: b\nC: d", 400},
    {"Host: sim", 400},
    {"Expect: cake", 417},
    {"Expect: 100-continue, cake", 417},
    {"Content-Length: 5\r\nContent-Length: 5", 400},
    {"Content-Length: 5, 5", 400},
    {"Content-Length: +5", 400},
    {"Content-Length:", 400},
    {"Content-Length: 18446744073709551621", 400},
    {"Content-Length: 1572865", 413},
    {"Content-Length: 5\r\nTransfer-Encoding: chunked", 400},
    {"Transfer-Encoding: gzip", 501},
    {"Transfer-Encoding: gzip, chunked", 501},
    {"Transfer-Encoding: chunked, chunked", 501},
    {"Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked", 501},
};
constexpr WrongPart kWrongBodies[] = {
    {"5\r\nhellohello\r\n0\r\n\r\n", 400},
    {"\r\nhello\r\n0\r\n\r\n", 400},
    {"5\nhello\r\n0\r\n\r\n", 400},
    {"5\r\nhello\n0\r\n\r\n", 400},
    {"5 \r\nhello\r\n0\r\n\r\n", 400},
    {"5;\r\nhello\r\n0\r\n\r\n", 400},
    {"5;a=\"b\r\nhello\r\n0\r\n\r\n", 400},
    {"0x5\r\nhello\r\n0\r\n\r\n", 400},
    {"-5\r\n", 400},
    {"10000000000000005\r\n", 400},
    {"FFFFFFFFFFFFFFFF\r\n", 413},
    {"0\r\nA\r\n\r\n", 400},
    {"0\r\nA: b\r\n c\r\n\r\n", 400},
    {"0\r\nA: b\n\r\n", 400},
};

constexpr const char* kHosts[] = {"Host: sim ", "hOST:sim", "Host:", "Host: sim:65535",
                                  "Host: [2001:db8::1]:"};
constexpr const char* kWrongHosts[] = {"h:65536", "h:x",  "h:-1",    "a b", "a@b",
                                       "a%2",     "[::1", "[1.2.3]", "[]"};

// A request, and what its answer must be.
struct KnownRequest {
  std::string text;
  std::string id;  // X-Request-Id
  int status = 200;
  bool is_head = false;
  std::optional<std::string> body{};
  std::string header{};  // a line of the answer
};

// Writes requests about a few keys in many ways, and knows the answers.
class RequestWriter {
 public:
  RequestWriter(Track& tape, std::string authority) : tape_(tape), authority_(std::move(authority)) {}

  KnownRequest next();
  // The node must close the connection after this one.
  KnownRequest last();
  const std::map<std::string, std::string>& keys() const { return keys_; }

 private:
  std::string head(const std::string& method, const std::string& target, const std::string& headers = {});
  std::string with_body(const std::string& body);
  std::string path_of(std::string key);
  KnownRequest put(const std::string& key);
  KnownRequest elsewhere();

  Track& tape_;
  std::string authority_;
  std::map<std::string, std::string> keys_;
  uint64_t written_ = 0;
  std::string id_;  // of the last request
};

std::string RequestWriter::head(const std::string& method, const std::string& target,
                                const std::string& headers) {
  id_ = "Request_" + std::to_string(++written_) + ".x-9";
  // An empty line before a request is ignored, and so is the host of a complete address.
  return (tape_.chance(100) ? "\r\n" : "") + method + " " + (tape_.chance(100) ? "http://other:8443" : "") +
         target + " HTTP/1.1\r\n" + kHosts[tape_.choose(std::size(kHosts))] + "\r\n" + "X-Request-ID: \t" +
         id_ + " \r\n" + authority_ + headers;
}

std::string RequestWriter::with_body(const std::string& body) {
  if (tape_.chance(400)) return "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  static constexpr std::array<const char*, 3> kExtensions{"", ";a=b", " ; a = \"b;c\" ; d"};
  static constexpr std::array<const char*, 3> kTrailers{"", "Digest: none\r\n", "A:\r\nB: c\r\n"};
  std::string text = "Transfer-Encoding: Chunked\r\n\r\n";
  for (size_t at = 0; at < body.size();) {
    const std::string chunk = body.substr(at, 1 + tape_.choose(400));
    std::array<char, 16> digits{};
    char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), chunk.size(), 16).ptr;
    text += std::string(tape_.choose(5), '0') + std::string(digits.data(), end) +
            kExtensions.at(tape_.choose(3)) + "\r\n" + chunk + "\r\n";
    at += chunk.size();
  }
  return text + "0\r\n" + kTrailers.at(tape_.choose(3)) + "\r\n";
}

// Any character may be written as its number.
std::string RequestWriter::path_of(std::string key) {
  if (tape_.chance(200)) key.replace(0, 1, tape_.chance(500) ? "%6b" : "%6B");
  return kExamKeys + key;
}

KnownRequest RequestWriter::put(const std::string& key) {
  const bool is_there = keys_.contains(key);
  const bool creates_only = tape_.chance(200);
  const std::string value = std::to_string(written_) + std::string(tape_.choose(1'200), 'v');
  KnownRequest request;
  request.text = head("PUT", path_of(key), creates_only ? "If-None-Match: *\r\n" : "") + with_body(value);
  request.id = id_;
  request.status = !is_there ? 201 : creates_only ? 412 : 200;
  if (request.status != 412) keys_[key] = value;
  return request;
}

KnownRequest RequestWriter::elsewhere() {
  struct Other {
    const char* method;
    const char* target;
    int status;
    const char* header;
  };
  static constexpr Other kOthers[] = {
      {"GET", "/health/live", 200, "Content-Type: application/json\r\n"},
      {"GET", "/health/live?unknown=1", 400, ""},
      {"GET", "/api/v1/nothing", 404, ""},
      {"PATCH", "/health", 405, "Allow: GET, HEAD\r\n"},
      {"DELETE", "/api/v1/auth/login", 405, "Allow: POST\r\n"},
      {"HEAD", "/api/v1/auth/login", 405, "Allow: POST\r\n"},
      {"OPTIONS", "/api/v1/state/exam/key", 405, "Allow: GET, HEAD, PUT, DELETE\r\n"},
      {"PROPFIND", "/api/v1/sites", 405, "Allow: GET, HEAD, POST\r\n"},
  };
  const Other& other = kOthers[tape_.choose(std::size(kOthers))];
  KnownRequest request;
  request.text = head(other.method, other.target) + "\r\n";
  request.id = id_;
  request.status = other.status;
  request.header = other.header;
  request.is_head = std::string_view(other.method) == "HEAD";
  // An HTTP/1.0 client must ask if the connection should stay open.
  if (other.status == 200 && tape_.chance(300))
    request.text =
        "GET /health/live HTTP/1.0\r\nConnection: a, Keep-Alive\r\nX-Request-Id: " + id_ + "\r\n\r\n";
  return request;
}

KnownRequest RequestWriter::next() {
  const uint32_t kind = tape_.choose(9);
  const std::string key = "key" + std::to_string(tape_.choose(3));
  const auto known = keys_.find(key);
  const bool is_there = known != keys_.end();
  if (kind < 3) return put(key);
  if (kind == 3) return elsewhere();
  KnownRequest request;
  request.is_head = kind == 4;
  const char* const method = kind == 4 ? "HEAD" : kind == 5 ? "DELETE" : "GET";
  request.text = head(method, path_of(key)) + "\r\n";
  request.id = id_;
  request.status = !is_there ? 404 : kind == 5 ? 204 : 200;
  if (kind == 5) {
    if (is_there) keys_.erase(known);
  } else if (is_there) {
    request.header = "Content-Length: " + std::to_string(known->second.size()) + "\r\n";
    if (!request.is_head) request.body = known->second;
  }
  return request;
}

KnownRequest RequestWriter::last() {
  KnownRequest request;
  request.text = head("GET", "/health/live", "Connection: x , Close\r\n") + "\r\n";
  request.id = id_;
  request.header = "Connection: close\r\n";
  // An older client must ask if the connection shall stay open.
  if (tape_.chance(500)) request.text = "GET /health/live HTTP/1.0\r\nX-Request-Id: " + id_ + "\r\n\r\n";
  return request;
}

class FramingTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  void any_mix_is_answered_in_turn();
  void nothing_hides_behind_a_wrong_request();
  void a_request_may_be_so_large();
  void who_waits_is_told_to_send();

  void judge(const HttpAnswer& answer, const KnownRequest& request, const Host& node);
  std::pair<std::string, int> wrong_request();
  void ask_for_a_body(const Host& node, const std::string& line, const std::string& headers, int status);

  uint64_t revision_ = 0;  // the latest that a node has told on the current connection
};

}  // namespace

std::vector<Trials::Trial> FramingTrials::all() {
  const auto apart = [this](void (FramingTrials::*trial)()) {
    return [this, trial] {
      Profile profile = calm_profile(tape_.chance(300) ? 3 : 1);
      profile.chunks = tape_.chance(500);
      try_apart(profile, Special{}, trial);
    };
  };
  return {
      {"any mix is answered in turn", true, 400, apart(&FramingTrials::any_mix_is_answered_in_turn)},
      {"nothing hides behind a wrong request", true, 250,
       apart(&FramingTrials::nothing_hides_behind_a_wrong_request)},
      {"a request may be so large", true, 200, apart(&FramingTrials::a_request_may_be_so_large)},
      {"who waits is told to send", true, 200, apart(&FramingTrials::who_waits_is_told_to_send)},
  };
}

std::unique_ptr<Trials> framing_trials(Examination& shared) {
  return std::make_unique<FramingTrials>(shared);
}

void FramingTrials::judge(const HttpAnswer& answer, const KnownRequest& request, const Host& node) {
  const std::string what = request.text.substr(0, 100) + "... (" + request.id + ")";
  expect_whole(answer, request.status, node, what, request.id);
  if (request.body && answer.body != *request.body)
    fail(what + " returns " + answer.body.substr(0, 200) + ", not " + request.body->substr(0, 200));
  if (answer.headers.find("\r\n" + request.header) == std::string::npos)
    fail(what + " is answered without " + request.header + ": " + answer.headers);
  const std::string leads = text_between(answer.headers, "X-Patronus-Leader: ", "\r\n");
  if (leads != leader()->name()) fail(what + " is answered with the leader " + leads);
  const uint64_t revision = number_after(answer.headers, "X-Patronus-Revision: ");
  if (std::exchange(revision_, revision) > revision) fail(what + " is answered with an older revision");
}

// Far more requests than may wait, on one connection, each about what those before it have done.
void FramingTrials::any_mix_is_answered_in_turn() {
  const Host& node = host(any());
  RequestWriter writer(tape_, bearer());
  const bool is_by_byte = tape_.chance(150);
  std::vector<KnownRequest> requests;
  for (uint32_t left = 1 + tape_.choose(is_by_byte ? 4 : 50); left > 0; --left)
    requests.push_back(writer.next());
  enum class Ending : uint8_t { kNone, kLastRequest, kHalfClosed };
  const auto ending = static_cast<Ending>(tape_.choose(3));
  if (ending == Ending::kLastRequest) requests.push_back(writer.last());
  std::string text;
  for (const KnownRequest& request : requests) text += request.text;
  if (ending == Ending::kLastRequest)
    text += plain("PUT /api/v1/state/exam/late", bearer() + "Content-Length: 0\r\n");
  Talk talk(client(1), node.id(), "");
  speak(talk, text, is_by_byte ? 1 : tape_.chance(500) ? 900 : text.size());
  if (ending == Ending::kHalfClosed) talk.end_output();
  revision_ = 0;
  for (const KnownRequest& request : requests) judge(hear(talk, request.id, request.is_head), request, node);
  if (ending != Ending::kNone) {
    expect_end(talk, "the last of " + std::to_string(requests.size()) + " requests");
  } else {
    pass_on_the_way();
    if (talk.has_ended() || !talk.heard().empty()) fail("a connection ends or goes on by itself");
  }
  for (const char* key : {"key0", "key1", "key2", "late"}) {
    const auto known = writer.keys().find(key);
    const HttpAnswer read = ask(get(any(), std::string(kExamKeys) + key));
    expect(read, known == writer.keys().end() ? 404 : 200, std::string("in the end, the key ") + key);
    if (known != writer.keys().end() && read.body != known->second)
      fail("a key has another value in the end");
  }
}

// A request that the connection itself refuses, and the status.
std::pair<std::string, int> FramingTrials::wrong_request() {
  const uint32_t which = tape_.choose(4);
  if (which == 3) {
    const std::string wrong_host = kWrongHosts[tape_.choose(std::size(kWrongHosts))];
    return {"GET / HTTP/1.1\r\n" + (tape_.chance(200) ? "" : "Host: " + wrong_host + "\r\n") + "\r\n", 400};
  }
  const WrongPart wrong = which == 0   ? kWrongLines[tape_.choose(std::size(kWrongLines))]
                          : which == 1 ? kWrongHeaders[tape_.choose(std::size(kWrongHeaders))]
                                       : kWrongBodies[tape_.choose(std::size(kWrongBodies))];
  const std::string text = wrong.first;
  if (which == 0) return {text + "\r\nHost: sim\r\n\r\n", wrong.second};
  if (which == 1) return {plain("GET /", text + "\r\n"), wrong.second};
  return {plain("POST /api/v1/auth/login", "Transfer-Encoding: chunked\r\n") + text, wrong.second};
}

// Otherwise an attacker could hide a request from a load balancer that parses the text differently.
void FramingTrials::nothing_hides_behind_a_wrong_request() {
  const Host& node = host(any());
  const std::string hidden =
      plain("PUT /api/v1/state/exam/hidden", bearer() + "Content-Length: 6\r\n") + "hidden";
  for (int round = 0; round < 15; ++round) {
    const auto [wrong, status] = wrong_request();
    const std::string text = plain("GET /health/live") + wrong + hidden;
    Talk talk(client(1), node.id(), "");
    speak(talk, text, tape_.chance(500) ? 40 : text.size());
    expect_whole(hear(talk, "a request before " + wrong), 200, node, "a request before " + wrong);
    const HttpAnswer refused = hear(talk, wrong);
    expect_whole(refused, status, node, wrong);
    if (refused.headers.find("\r\nConnection: close\r\n") == std::string::npos)
      fail("the refusal of " + wrong + " does not say that it is the last answer");
    expect_end(talk, wrong);
    expect(ask(get(any(), "/api/v1/state/exam/hidden")), 404, "a key that is written only behind " + wrong);
  }
}

// What is just within a limit is served, and what is just above it is refused.
void FramingTrials::a_request_may_be_so_large() {
  static const std::string kBody =
      R"({"email":")" + std::string(kSimEmail) + R"(","password":")" + std::string(kSimPassword) + R"("})";
  static const std::string kSize = "40";  // of the body, in hexadecimal digits
  const auto log_in_with = [](const std::string& headers, const std::string& body) {
    return plain("POST /api/v1/auth/login", "Content-Type: application/json\r\n" + headers) + body;
  };
  const auto in_chunks = [&](const std::string& size, const std::string& trailers) {
    return log_in_with("Transfer-Encoding: chunked\r\n",
                       size + "\r\n" + kBody + "\r\n0\r\n" + trailers + "\r\n");
  };
  const auto lines = [](size_t count) {
    std::string all;
    for (size_t i = 0; i < count; ++i) all += "A: b\r\n";
    return all;
  };
  struct Limit {
    const char* what;
    size_t most;
    int served;
    int refused;
    std::function<std::string(size_t)> request;
  };
  const std::vector<Limit> all{
      {"bytes of a target", limits::kHttpTargetBytesMax, 404, 414,
       [](size_t size) { return plain("GET /" + std::string(size - 1, 'a')); }},
      {"bytes of headers", limits::kHttpHeaderBytesMax, 200, 431,
       [](size_t size) {
         const size_t others = std::string_view("Host: sim\r\nA: \r\n\r\n").size();
         return plain("GET /health", "A: " + std::string(size - others, 'a') + "\r\n");
       }},
      {"headers", limits::kHttpHeadersMax, 200, 431,
       [&](size_t size) { return plain("GET /health", lines(size - 1)); }},
      {"bytes of a body from somebody unknown", limits::kAccountBodyBytesMax, 200, 413,
       [&](size_t size) {
         return log_in_with("Content-Length: " + std::to_string(size) + "\r\n",
                            kBody + std::string(size - kBody.size(), ' '));
       }},
      {"digits of a chunk's size", 16, 200, 400,
       [&](size_t size) { return in_chunks(std::string(size - kSize.size(), '0') + kSize, ""); }},
      {"bytes of a chunk's extensions", limits::kHttpHeaderBytesMax, 200, 413,
       [&](size_t size) { return in_chunks(kSize + ";" + std::string(size - 1, 'a'), ""); }},
      {"bytes of trailers", limits::kHttpHeaderBytesMax, 200, 431,
       [&](size_t size) { return in_chunks(kSize, "A: " + std::string(size - 7, 'a') + "\r\n"); }},
      {"trailers", limits::kHttpHeadersMax, 200, 431,
       [&](size_t size) { return in_chunks(kSize, lines(size)); }},
  };
  const Host& node = host(any());
  for (const Limit& limit : all) {
    for (const size_t size : {limit.most - tape_.choose(2), limit.most + 1 + tape_.choose(2)}) {
      Talk talk(client(1), node.id(), limit.request(size));
      const std::string what = std::to_string(size) + " " + limit.what;
      expect_whole(hear(talk, what), size <= limit.most ? limit.served : limit.refused, node, what);
    }
  }
}

// A body that will be refused anyway is not asked for.
void FramingTrials::ask_for_a_body(const Host& node, const std::string& line, const std::string& headers,
                                   int status) {
  const std::string body = std::to_string(++users_) + std::string(status == 201 ? 3'000 : 20'000, 'b');
  const std::string earlier = tape_.chance(500) ? plain("GET /health/live") : "";
  Talk talk(client(1), node.id(),
            earlier + plain(line, headers + "Expect: 100-Continue\r\nContent-Length: " +
                                      std::to_string(body.size()) + "\r\n"));
  if (!earlier.empty()) expect_whole(hear(talk, "a request"), 200, node, "a request");
  if (status != 201) {
    expect_whole(hear(talk, line), status, node, line + " with a body that is not there yet");
    return expect_end(talk, line);
  }
  expect(hear(talk, line), 100, line + " with a body that is not there yet");
  speak(talk, body, 1'000);
  expect_whole(hear(talk, line), 201, node, line);
  talk.say(plain("GET " + line.substr(line.find('/')), headers));
  const HttpAnswer read = hear(talk, "reading what was written");
  if (read.body != body) fail("what a client sent when it was told to is " + read.body.substr(0, 200));
}

void FramingTrials::who_waits_is_told_to_send() {
  const Host& node = host(any());
  const Session viewer = log_in(node.id(), make_user(node.id(), "viewer"));
  expect(ask({node.id(), "GET", "/api/v1/auth/me", viewer.token, "", ""}), 200, "a viewer");
  const std::string may_read = "Authorization: Bearer " + viewer.token + "\r\n";
  ask_for_a_body(node, "PUT /api/v1/state/exam/asked", bearer(), 201);
  ask_for_a_body(node, "PUT /api/v1/state/exam/asked", "", 401);
  ask_for_a_body(node, "PUT /api/v1/state/exam/asked", may_read, 403);
  ask_for_a_body(node, "PUT /api/v1/nothing", bearer(), 404);
  ask_for_a_body(node, "POST /health", bearer(), 405);
  ask_for_a_body(node, "POST /api/v1/auth/login", "", 413);
  ask_for_a_body(node, "GET /health", "", 413);
}

}  // namespace patronus::sim
