// Trials about clients of etcd's API. Random requests go to changing nodes, and every response and every
// event of a watch must be that of a model (etcd_model.h).
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/json/base64.h"
#include "io/json/members.h"
#include "sim/trials/etcd_model.h"
#include "sim/trials/talks.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class EtcdTrials final : public TalkTrials {
 public:
  using TalkTrials::TalkTrials;
  std::vector<Trial> all() override;

 private:
  using Json = EtcdModel::Json;
  using Fields = EtcdModel::Fields;
  using Names = std::vector<std::string>;
  struct Watch {
    Json request;
    std::unique_ptr<Stream> stream;
  };
  static constexpr int64_t kLeaseSeconds = 600;

  void keys_are_as_in_etcd();
  void wrong_requests_are_refused();
  void clients_learn_about_the_cluster();

  static Names all_names() { return {"a", "a/1", "a/2", "b", "b/1", "c"}; }
  std::string pick(const Names& names) { return names[tape_.choose(static_cast<uint32_t>(names.size()))]; }
  Json small(uint32_t bound) { return Json(int64_t{tape_.choose(bound)}); }
  Json recent_revision() { return Json(static_cast<int64_t>(revision_) - tape_.choose(4)); }
  void maybe(Fields& fields, const std::string& flag, uint32_t permille) {
    if (tape_.chance(permille)) fields[flag] = Json(true);
  }
  Fields draw_keys();
  Fields draw_range();
  Fields draw_put(const std::string& key);
  Json draw_compare();
  // Writes only keys that it takes out of `unwritten`, since etcd refuses to write one twice.
  Fields draw_txn(Names& unwritten, int depth);

  void use_keys();
  void use_a_lease();
  void look_at_a_lease(int64_t id);
  Watch begin_watch(uint32_t hand, uint64_t from);
  void expect_events(const Watch& watch);

  HttpAnswer post(const std::string& path, const std::string& body, const std::string& token);
  // Sends the message. A write that is done must have a later revision than any before.
  EtcdModel::Answer call(const std::string& path, const Fields& message, bool writes);
  void expect_answer(const EtcdModel::Answer& got, const EtcdModel::Answer& wanted) const;
  // Converts the fields that are bytes to base64, or back. Headers are left out.
  static Json recoded(const Json& message, bool to_base64, bool is_bytes = false);

  EtcdModel model_;
  uint64_t revision_ = 0;  // of the last response
  std::string asked_;      // last, for messages
};

}  // namespace

std::vector<Trials::Trial> EtcdTrials::all() {
  const auto apart = [this](void (EtcdTrials::*trial)()) {
    return [this, trial] {
      Profile profile = calm_profile(tape_.chance(500) ? 3 : 1);
      profile.ceilings = {};  // so that watches find all changes
      try_apart(profile, Special{}, trial);
    };
  };
  return {
      {"etcd keys are as in etcd", true, 200, apart(&EtcdTrials::keys_are_as_in_etcd)},
      {"wrong etcd requests are refused", true, 60, apart(&EtcdTrials::wrong_requests_are_refused)},
      {"etcd clients learn about the cluster", true, 60, apart(&EtcdTrials::clients_learn_about_the_cluster)},
  };
}

std::unique_ptr<Trials> etcd_trials(Examination& shared) { return std::make_unique<EtcdTrials>(shared); }

EtcdTrials::Json EtcdTrials::recoded(const Json& message, bool to_base64, bool is_bytes) {
  if (message.is<picojson::array>()) {
    picojson::array all;
    for (const Json& one : message.get<picojson::array>()) all.push_back(recoded(one, to_base64, is_bytes));
    return Json(std::move(all));
  }
  if (message.is<Fields>()) {
    Fields all;
    for (const auto& [name, one] : message.get<Fields>()) {
      const bool has_bytes = name == "key" || name == "keys" || name == "value" || name == "range_end";
      if (name != "header") all[name] = recoded(one, to_base64, has_bytes);
    }
    return Json(std::move(all));
  }
  if (!is_bytes || !message.is<std::string>()) return message;
  const auto& text = message.get<std::string>();
  return Json(to_base64 ? json::base64_encode(text) : json::base64_decode(text).value_or("not base64"));
}

HttpAnswer EtcdTrials::post(const std::string& path, const std::string& body, const std::string& token) {
  HttpAnswer answer = ask({any(), "POST", "/v3/" + path, token, body, ""});
  // A node that fetches the whole state refuses clients some time before it restarts.
  if (answer.status >= 500 && within(5s, [&] { return is_upset(); })) throw GiveUp{};
  return answer;
}

EtcdModel::Answer EtcdTrials::call(const std::string& path, const Fields& message, bool writes) {
  asked_ = path + " " + Json(message).serialize();
  const HttpAnswer answer = post(path, recoded(Json(message), true).serialize(), admin_.token);
  if (answer.status != 200) return {answer.status, {}};
  const uint64_t revision = number_after(answer.body, R"("revision":")");
  expect_that(revision >= revision_ + (writes ? 1 : 0), asked_ + " is answered with an old revision");
  revision_ = revision;
  return {200, recoded(read(answer), false).get<Fields>()};
}

void EtcdTrials::expect_answer(const EtcdModel::Answer& got, const EtcdModel::Answer& wanted) const {
  if (got.status == wanted.status && got.fields == wanted.fields) return;
  fail(asked_ + " is answered " + std::to_string(got.status) + " " + Json(got.fields).serialize() + ", not " +
       std::to_string(wanted.status) + " " + Json(wanted.fields).serialize());
}

EtcdTrials::Fields EtcdTrials::draw_keys() {
  const std::string key = pick(all_names());
  const std::string end = pick({"", "", key + "0", "d", std::string(1, '\0')});
  if (end.empty()) return {{"key", Json(key)}};
  return {{"key", Json(key)}, {"range_end", Json(end)}};
}

EtcdTrials::Fields EtcdTrials::draw_range() {
  Fields request = draw_keys();
  if (tape_.chance(400)) request["limit"] = small(4);
  if (tape_.chance(400)) request["sort_order"] = Json(pick({"NONE", "ASCEND", "DESCEND"}));
  if (tape_.chance(400)) request["sort_target"] = Json(pick({"KEY", "VERSION", "CREATE", "MOD", "VALUE"}));
  for (const char* bound :
       {"min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"}) {
    if (tape_.chance(100)) request[bound] = recent_revision();
  }
  maybe(request, "keys_only", 200);
  maybe(request, "count_only", 100);
  return request;
}

EtcdTrials::Fields EtcdTrials::draw_put(const std::string& key) {
  Fields request{{"key", Json(key)}};
  maybe(request, "prev_kv", 400);
  maybe(request, "ignore_value", 100);
  maybe(request, "ignore_lease", 100);
  if (!request.contains("ignore_value")) request["value"] = Json(pick({"", "x", "y", "xy"}));
  if (!request.contains("ignore_lease") && tape_.chance(300)) request["lease"] = small(3);
  return request;
}

EtcdTrials::Json EtcdTrials::draw_compare() {
  Fields compare = draw_keys();
  compare["result"] = Json(pick({"EQUAL", "GREATER", "LESS", "NOT_EQUAL"}));
  const std::string target = pick({"VERSION", "CREATE", "MOD", "VALUE", "LEASE"});
  compare["target"] = Json(target);
  if (target == "VERSION") compare["version"] = small(3);
  if (target == "CREATE") compare["create_revision"] = tape_.chance(500) ? recent_revision() : small(1);
  if (target == "MOD") compare["mod_revision"] = recent_revision();
  if (target == "VALUE") compare["value"] = Json(pick({"", "x", "y"}));
  if (target == "LEASE") compare["lease"] = small(3);
  return Json(std::move(compare));
}

EtcdTrials::Fields EtcdTrials::draw_txn(Names& unwritten, int depth) {
  picojson::array compares;
  for (uint32_t left = tape_.choose(3); left > 0; --left) compares.push_back(draw_compare());
  Fields request{{"compare", Json(std::move(compares))}};
  for (const char* side : {"success", "failure"}) {
    picojson::array ops;
    for (uint32_t left = tape_.choose(4); left > 0; --left) {
      const uint32_t kind = tape_.choose(6);
      if (kind == 5 && depth < 2) {
        ops.emplace_back(Fields{{"request_txn", Json(draw_txn(unwritten, depth + 1))}});
      } else if (kind >= 3 || unwritten.empty()) {
        ops.emplace_back(Fields{{"request_range", Json(draw_range())}});
      } else {
        const std::string key = pick(unwritten);
        std::erase(unwritten, key);
        const Fields deletion{{"key", Json(key)}, {"prev_kv", Json(tape_.chance(500))}};
        ops.emplace_back(kind == 2 ? Fields{{"request_delete_range", Json(deletion)}}
                                   : Fields{{"request_put", Json(draw_put(key))}});
      }
    }
    request[side] = Json(std::move(ops));
  }
  return request;
}

void EtcdTrials::use_keys() {
  const std::string kind = pick({"put", "put", "put", "range", "range", "txn", "txn", "delete_range"});
  Names unwritten = all_names();
  Fields request = kind == "put"     ? draw_put(pick(unwritten))
                   : kind == "range" ? draw_range()
                   : kind == "txn"   ? draw_txn(unwritten, 0)
                                     : draw_keys();
  if (kind == "delete_range") maybe(request, "prev_kv", 500);
  const EtcdModel::Answer got =
      call(kind == "delete_range" ? "kv/deleterange" : "kv/" + kind, request, kind != "range");
  expect_answer(got, model_.apply(Json(Fields{{"request_" + kind, Json(request)}}), revision_));
}

void EtcdTrials::use_a_lease() {
  const int64_t id = 1 + tape_.choose(2);
  const Fields named{{"ID", Json(std::to_string(id))}};
  Fields granted = named;
  granted["TTL"] = Json(std::to_string(kLeaseSeconds));
  const std::string kind = pick({"grant", "grant", "revoke", "keepalive", "timetolive", "leases"});
  if (kind == "timetolive") return look_at_a_lease(id);
  const EtcdModel::Answer got = call("lease/" + kind, kind == "grant" ? granted : named, kind != "leases");
  EtcdModel::Answer wanted;
  if (kind == "grant") {
    wanted = model_.grant(id) ? EtcdModel::Answer{200, granted} : EtcdModel::Answer{412, {}};
  } else if (kind == "revoke") {
    wanted.status = model_.revoke(id, revision_) ? 200 : 404;
  } else if (kind == "keepalive") {
    wanted.fields["result"] = Json(model_.leases().contains(id) ? granted : named);
  } else if (!model_.leases().empty()) {
    picojson::array leases;
    for (const int64_t one : model_.leases()) leases.emplace_back(Fields{{"ID", Json(std::to_string(one))}});
    wanted.fields["leases"] = Json(std::move(leases));
  }
  expect_answer(got, wanted);
}

void EtcdTrials::look_at_a_lease(int64_t id) {
  const bool with_keys = tape_.chance(700);
  const EtcdModel::Answer got =
      call("lease/timetolive", {{"ID", Json(id)}, {"keys", Json(with_keys)}}, false);
  Fields wanted{{"ID", Json(std::to_string(id))}, {"TTL", Json("-1")}};
  if (model_.leases().contains(id)) {
    // No trial takes a minute.
    const auto left = static_cast<int64_t>(number_after(Json(got.fields).serialize(), R"("TTL":")"));
    wanted["TTL"] = Json(std::to_string(std::clamp(left, kLeaseSeconds - 60, kLeaseSeconds)));
    wanted["grantedTTL"] = Json(std::to_string(kLeaseSeconds));
    if (with_keys && !model_.keys_of(id).empty()) wanted["keys"] = Json(model_.keys_of(id));
  }
  expect_answer(got, {200, wanted});
}

EtcdTrials::Watch EtcdTrials::begin_watch(uint32_t hand, uint64_t from) {
  Fields request = draw_keys();
  request["start_revision"] = Json(static_cast<int64_t>(from));
  maybe(request, "prev_kv", 500);
  maybe(request, "progress_notify", 300);
  if (tape_.chance(300)) request["filters"] = Json(picojson::array{Json(pick({"NOPUT", "NODELETE"}))});
  const std::string body = recoded(Json(Fields{{"create_request", Json(request)}}), true).serialize();
  Watch watch{Json(request), follow(hand, {any(), "POST", "/v3/watch", admin_.token, body, ""})};
  const auto is_created = [&] { return watch.stream->text().find(R"("created":true)") != std::string::npos; };
  if (within(5s, is_created)) return watch;
  if (is_upset()) throw GiveUp{};
  fail("a watch is answered " + watch.stream->text());
}

void EtcdTrials::expect_events(const Watch& watch) {
  picojson::array events;
  const std::string& text = watch.stream->text();
  for (size_t at = text.find(R"({"result")"); at != std::string::npos;
       at = text.find(R"({"result")", at + 1)) {
    const Json message = recoded(read({200, "", text.substr(at, text.find('\n', at) - at)}), false);
    for (const Json& event : json::array_of(message.get("result"), "events")) events.push_back(event);
  }
  const picojson::array wanted = model_.events(watch.request);
  if (events == wanted) return;
  if (watch.stream->has_ended() && is_upset()) throw GiveUp{};
  fail("the watch " + watch.request.serialize() + " gets " + Json(events).serialize() + ", not " +
       Json(wanted).serialize());
}

// One watch follows the writes, and one begins afterwards, in the past.
void EtcdTrials::keys_are_as_in_etcd() {
  calm_down();
  expect_answer(call("lease/leases", {}, false), {});
  const uint64_t first = revision_ + 1;
  const Watch live = begin_watch(1, tape_.chance(500) ? first + tape_.choose(10) : 0);
  for (uint32_t left = 10 + tape_.choose(50); left > 0; --left)
    tape_.chance(250) ? use_a_lease() : use_keys();
  const Watch late = begin_watch(2, first + tape_.choose(10));
  expect_one_state();
  pass(profile_.heartbeat_interval + 100ms);
  expect_events(live);
  expect_events(late);
}

void EtcdTrials::wrong_requests_are_refused() {
  struct Wrong {
    const char* path;
    std::string body;
    const char* words;  // of the error
  };
  const std::string put = R"({"request_put":{"key":"YQ=="}})";
  std::string many = put;
  for (size_t i = 0; i < limits::kBatchOpsMax; ++i) many += "," + put;
  calm_down();
  expect_answer(call("kv/put", {{"key", Json("a")}}, true), {});
  const std::string before = std::to_string(revision_ - 1);
  const Wrong wrongs[] = {
      {"kv/put", "{", "at byte"},
      {"kv/put", "[]", "JSON object"},
      {"kv/put", "", "key is not provided"},
      {"kv/put", R"({"key":"!"})", "base64"},
      {"kv/put", R"({"key":1})", "a text"},
      {"kv/put", R"({"key":"/w=="})", "UTF-8"},
      {"kv/put", R"({"key":"AQ=="})", "can't be stored"},
      {"kv/put", R"({"key":"YQ==","lease":"x"})", "whole number"},
      {"kv/put", R"({"key":"YQ==","prevKv":1})", "true or false"},
      {"kv/put", R"({"key":"YQ==","value":"YQ==","ignore_value":true})", "value is provided"},
      {"kv/put", R"({"key":"YQ==","lease":1,"ignore_lease":true})", "lease is provided"},
      {"kv/range", "{}", "key is not provided"},
      {"kv/range", R"({"key":"YQ==","sort_order":3})", "known choice"},
      {"kv/range", R"({"key":"YQ==","revision":99999999})", "future revision"},
      {"kv/range", R"({"key":"YQ==","revision":)" + before + "}", "compacted"},
      {"kv/deleterange", R"({"key":")" + std::string(600, 'Y') + R"("})", "at most"},
      {"kv/txn", R"({"success":{}})", "a list"},
      {"kv/txn", R"({"success":[{}]})", "key not found"},
      {"kv/txn", R"({"success":[)" + many + "]}", "too many operations"},
      {"kv/txn", R"({"success":[)" + put + "," + put + "]}", "duplicate key"},
      {"kv/txn", R"({"failure":[)" + put + R"(,{"request_txn":{"success":[)" + put + "]}}]}",
       "duplicate key"},
      {"kv/txn", R"({"success":[{"request_delete_range":{"key":"YQ=="}},)" + put + "]}", "duplicate key"},
      {"kv/txn", R"({"compare":[{"key":"YQ==","version":-1}]})", "negative"},
      {"kv/compaction", R"({"revision":99999999})", "future revision"},
      {"lease/grant", R"({"TTL":9000000001})", "too large lease TTL"},
      {"watch", "{}", "create_request"},
      {"watch", R"({"create_request":{"key":"Yg==","range_end":"YQ=="}})", "range is empty"},
      {"auth/authenticate", R"({"name":"nobody","password":"x"})", "authentication failed"},
  };
  const EtcdModel::Answer state = call("kv/range", {{"key", Json("a")}, {"range_end", Json("z")}}, false);
  for (const Wrong& wrong : wrongs) {
    const HttpAnswer answer = post(wrong.path, wrong.body, admin_.token);
    const std::string what = wrong.path + (" " + wrong.body.substr(0, 100));
    expect(answer, 400, what);
    expect_that(json::text_of(read(answer), "message").find(wrong.words) != std::string::npos,
                what + " is refused with " + answer.body);
  }
  const Fields as_of_then{{"key", Json("a")}, {"revision", Json(std::to_string(revision_))}};
  expect_answer(call("kv/range", as_of_then, false), state);
  expect_answer(call("kv/compaction", {{"revision", Json(std::to_string(revision_))}}, false), {});
}

// As Patroni does when it starts.
void EtcdTrials::clients_learn_about_the_cluster() {
  calm_down();
  const HttpAnswer made = insist(
      ask_as_admin(any(), "POST", "/api/v1/tokens", R"({"name":"pg","role":"viewer","namespaces":["etcd"]})"),
      201, "making a token");
  const std::string secret = json::text_of(read(made), "token");
  expect_that(
      json::text_of(read(ask({any(), "GET", "/version", "", "", ""})), "etcdserver").starts_with("3."),
      "the version is not that of etcd 3");
  expect(post("auth/authenticate", R"({"name":"other","password":")" + secret + R"("})", ""), 400,
         "a secret with another name");
  const HttpAnswer login = post("auth/authenticate", R"({"name":"pg","password":")" + secret + R"("})", "");
  expect(login, 200, "authenticating");
  const std::string token = json::text_of(read(login), "token");
  expect(post("kv/range", R"({"key":"YQ=="})", token), 200, "a viewer's read");
  expect(post("kv/put", R"({"key":"YQ=="})", token), 403, "a viewer's write");
  expect(post("kv/range", R"({"key":"YQ=="})", ""), 401, "a read without a token");
  const Json members = read(post("cluster/member/list", "", ""));
  const Json status = read(post("maintenance/status", "", token));
  std::string leads;
  for (const Json& member : json::array_of(members, "members")) {
    if (json::text_of(member, "ID") == json::text_of(status, "leader")) leads = json::text_of(member, "name");
  }
  if (is_upset()) throw GiveUp{};
  expect_that(json::array_of(members, "members").size() == nodes_.size() && leads == leader()->name(),
              "the cluster is shown as " + members.serialize() + " and " + status.serialize());
}

}  // namespace patronus::sim
