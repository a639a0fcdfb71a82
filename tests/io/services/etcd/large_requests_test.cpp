// Lists, transactions and deletions of etcd's clients that take many turns of the event loop.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "io/base/json/base64.h"
#include "io/base/json/value.h"
#include "io/services/etcd/limits.h"
#include "io/services/etcd/range_cursor.h"
#include "tests/io/services/etcd/grpc_node.h"

namespace patronus::etcd::large_requests_test {
namespace {

using Json = picojson::value;
constexpr const char* kAll = R"("key":"AA==","range_end":"AA==")";

class LargeRequests : public test::GrpcNode {
 protected:
  const Store& store() { return (*api.node).store(); }
  // With the keys k100000 and so on. Their values repeat, and have a long common beginning.
  void fill(size_t count, size_t value_bytes = 10) {
    BatchOp op{"etcd", {}, {}, {}};
    for (size_t i = 0; i < count; ++i) {
      const std::string value = std::string(value_bytes, 'v') + std::to_string(i * 7 % 1'000);
      op.then.push_back({StepKind::kPut, "k" + std::to_string(100'000 + i), Blob(value), ""});
      if (op.then.size() < 1'000 && i + 1 < count) continue;
      ASSERT_EQ(api.node.write(op).value().outcome, Outcome::kOk);
      op.then.clear();
    }
  }
  // No turn may be long.
  void work_in_small_turns() {
    for (int quiet = 0; quiet < 2;) {
      const Work before = store().meter().done();
      quiet = turn() ? 0 : quiet + 1;
      EXPECT_LT(store().meter().done() - before, 3 * limits::kEtcdRangeWork);
    }
  }
  static std::vector<Json> messages_of(Call& call) {
    std::vector<Json> all;
    while (const std::optional<std::string> message = call.take_message())
      picojson::parse(all.emplace_back(), *message);
    return all;
  }
  static const picojson::array& list(const Json& message, const std::string& name) {
    return message.get(name).get<picojson::array>();
  }
  static std::string names(const Json& range) {
    std::string text;
    for (const Json& key : list(range, "kvs")) text += json::base64_decode(key.get("key").to_str()).value();
    return text;
  }
  static std::string repeated(const std::string& part, size_t count) {
    std::string text = part;
    while (--count > 0) text += "," + part;
    return text;
  }
};

TEST_F(LargeRequests, ACursorFindsEveryOrderAtItsRevisionWhileKeysChange) {
  constexpr size_t kKeys = limits::kEtcdSortedAtOnce + 2'000;
  fill(kKeys);
  std::vector<Item> all;
  for (const Item& item : store().kv().space("etcd").items) all.push_back(item);
  ReadView view(store(), "etcd");
  view.keep();
  using enum RangeRequest::Target;
  size_t changed = 0;
  for (const auto& [target, limit] :
       {std::pair{kKey, size_t{0}}, {kKey, 5'000}, {kMod, 0}, {kValue, kKeys - 1'500}}) {
    RangeRequest request{
        .key = "k", .end = "l", .limit = limit, .order = RangeRequest::Order::kDescend, .target = target};
    request.min_mod = all[1'000].mod_revision().value;
    std::vector<KeyView> expected;
    for (size_t i = 1'000; i < kKeys; ++i) expected.push_back(all[i].view());
    std::ranges::stable_sort(expected, [&](const KeyView& a, const KeyView& b) {
      if (request.target == kMod) return a.mod_revision > b.mod_revision;
      return request.target == kKey ? a.key > b.key : a.value > b.value;
    });
    RangeCursor cursor(view, request);
    size_t found = 0;
    for (Progress progress; !progress.is_done;) {
      const Work before = store().meter().done();
      progress = cursor.advance([&](const Item&, const KeyView& key) {
        EXPECT_TRUE(key.key == expected.at(found).key && key.value == expected.at(found).value) << found;
        return ++found % 4'000 != 0;
      });
      ASSERT_FALSE(progress.error || HasFailure());
      EXPECT_LT(store().meter().done() - before, 2 * limits::kEtcdRangeWork);
      const std::string key(all[++changed * 997 % kKeys].key());
      put(changed % 2 == 0 ? key : key + "new");
      if (changed % 3 == 0) (void)api.node.write(DeleteOp{"etcd", key, {}});
    }
    EXPECT_EQ(found, limit == 0 ? expected.size() : limit);
    EXPECT_EQ(cursor.count(), kKeys);
    EXPECT_EQ(cursor.has_more(), limit != 0);
  }
}

TEST_F(LargeRequests, ATransactionThatReadsHasAnySizeOneRevisionAndNoEntry) {
  for (const char* key : {"a", "b", "c", "d", "e", "f"}) put(key, 800'000);
  const Index revision = store().applied();
  const std::string down = R"({"request_range":{"sort_order":"DESCEND",)" + std::string(kAll) + "}}";
  const std::string txn =
      R"({"compare":[{"version":1,)" + std::string(kAll) + R"(}],"success":[)" +
      R"({"request_range":{"key":"YQ=="}},{"request_txn":{"compare":[{"key":"YQ=="}],"failure":[)" + down +
      R"(]}},{"request_range":{"key":"Yg=="}}]})";
  Call call = begin(connect({"192.0.2.7"}, 500'000), "/v3/kv/txn");
  call.send(txn, true);
  for (int i = 0; i < 5; ++i) turn();
  ASSERT_FALSE(call.status());
  EXPECT_EQ(store().applied(), revision);
  put("b", 1);
  put("bb");
  work();
  const std::vector<Json> messages = messages_of(call);
  ASSERT_EQ(messages.size(), 1U);
  EXPECT_EQ(messages[0].get("header").get("revision").to_str(), std::to_string(revision.value));
  const picojson::array& responses = list(messages[0], "responses");
  EXPECT_EQ(names(list(responses.at(1).get("response_txn"), "responses").at(0).get("response_range")),
            "fedcba");
  EXPECT_EQ(list(responses.at(2).get("response_range"), "kvs").at(0).get("version").to_str(), "1");
}

TEST_F(LargeRequests, TheRightToReadIsEnoughUnlessSomeBranchWrites) {
  api.token = api.ask("POST /api/v1/tokens", R"({"name":"confd","role":"viewer","namespaces":["etcd"]})")
                  .text("token");
  Peer& peer = connect();
  const std::string read = R"({"success":[{"request_range":{"key":"YQ=="}}])";
  EXPECT_EQ(ask(peer, "/v3/kv/txn", read + "}"), R"({"responses":[{"response_range":{}}],"succeeded":true})");
  EXPECT_EQ(ask(peer, "/v3/kv/txn",
                read + R"(,"failure":[{"request_txn":{"success":[{"request_put":{"key":"YQ=="}}]}}]})"),
            "7 etcdserver: permission denied");
}

TEST_F(LargeRequests, TheClusterSetsHowManyOperationsATransactionHas) {
  Peer& peer = connect();
  const auto txn = [&](size_t count, const std::string& last = "") {
    const std::string deletions = repeated(R"({"request_delete_range":{"key":"YQ=="}})", count);
    Call call = send(peer, "/v3/kv/txn", R"({"success":[)" + deletions + last + "]}");
    const std::vector<Json> messages = messages_of(call);
    return messages.empty() ? said(call) : std::to_string(list(messages[0], "responses").size());
  };
  const std::string too_many = "3 etcdserver: too many operations in txn request";
  EXPECT_EQ(txn(129), too_many);
  for (const char* wrong : {"127", "10001", "many"})
    EXPECT_EQ(api.ask("PATCH /api/v1/cluster/config", R"({"etcd_max_txn_ops":")" + std::string(wrong) + "\"}")
                  .status,
              422);
  ASSERT_EQ(api.ask("PATCH /api/v1/cluster/config", R"({"etcd_max_txn_ops":"10000"})").status, 200);
  EXPECT_EQ(txn(10'000), "10000");
  EXPECT_EQ(txn(10'001), too_many);
  EXPECT_EQ(txn(9'999, R"(,{"request_txn":{"compare":[{"key":"YQ=="}]}})"), "10000")
      << "an inner transaction counts by itself";
}

TEST_F(LargeRequests, WatchesGetALongDeletionAsOneMessageOrInFragments) {
  constexpr size_t kKeys = 12'000;
  fill(kKeys, 150);
  const std::string watch = R"({"create_request":{"prev_kv":true,)" + std::string(kAll);
  Peer& slow = connect({"192.0.2.7"}, 100'000);
  Call both = send(slow, "/v3/watch", watch + "}}");
  both.send(watch + R"(,"fragment":true}})", false);
  const ConnId of_http = api.send("GET /api/v1/state/etcd/watch");
  work();
  (void)messages_of(both);
  slow.reads = false;
  Call deletion = begin(connect(), "/v3/kv/deleterange");
  deletion.send(R"({"prev_kv":true,)" + std::string(kAll) + "}", true);
  work();  // the test's node applies all steps of a write at once
  const std::vector<Json> deleted = messages_of(deletion);
  ASSERT_EQ(deleted.size(), 1U);
  EXPECT_EQ(list(deleted[0], "prev_kvs").size(), kKeys);
  // Neither their responses nor later events may get into a message.
  both.send(R"({"progress_request":{}})", false);
  both.send(R"({"cancel_request":{"watch_id":0}})", false);
  put("later");
  slow.reads = true;
  work_in_small_turns();
  std::vector<std::string> shapes(2);
  for (const Json& message : messages_of(both)) {
    if (!message.contains("events")) continue;
    const picojson::array& events = list(message, "events");
    shapes.at(message.contains("watch_id") ? 1 : 0) +=
        std::to_string(events.size()) + (message.contains("fragment") ? "+" : " ");
    if (events.size() > 1) {
      EXPECT_EQ(events.back().get("kv").get("mod_revision"), deleted[0].get("header").get("revision"));
    }
  }
  EXPECT_TRUE(shapes[0].starts_with("12000 ")) << shapes[0];
  const size_t first = std::stoul(shapes[1]);
  EXPECT_EQ(shapes[1], std::to_string(first) + "+" + std::to_string(kKeys - first) + " 1 ");
  std::string text = api.output(of_http);
  while (api.dispatcher().deadline() == Instant{}) text += api.output(of_http);
  size_t events = 0;
  for (size_t at = 0; (at = text.find("event: delete", at)) != std::string::npos; ++at) ++events;
  EXPECT_EQ(events, kKeys);
}

}  // namespace
}  // namespace patronus::etcd::large_requests_test
