// When the events of a watch are sent. Time passes only where a test says so, so no timer sends an event that
// was forgotten.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "io/base/limits.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::watch_delivery_test {
namespace {

using namespace std::chrono_literals;

size_t count(const std::string& text, const std::string& part) {
  size_t found = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++found;
  return found;
}

class WatchDelivery : public ::testing::Test {
 protected:
  // Returns the first bytes of the stream.
  std::string watch(const std::string& query = {}) {
    conn_ = api_.send("GET /api/v1/state/app/watch" + query);
    return api_.output(conn_);
  }
  // Returns the revision.
  std::string put(const std::string& key, const std::string& value = "x") {
    return api_.ask("PUT /api/v1/state/app/" + key, value).text("mod_revision");
  }
  // Returns what is sent meanwhile.
  std::string pass(Duration time) {
    std::string sent;
    for (; time > 0s; time -= 100ms) {
      api_.node.pass(100ms);
      sent += api_.output(conn_);
    }
    return sent;
  }
  static std::string progress(const std::string& revision) {
    return "event: progress\ndata: {\"revision\":" + revision + "}\nid: " + revision + "\n\n";
  }

  test::ApiNode api_;
  ConnId conn_ = 0;
};

TEST_F(WatchDelivery, TheFirstEventSaysFromWhereToResume) {
  const std::string first = put("a");
  const std::string second = put("b");
  EXPECT_EQ(count(watch(), progress(second)), 1U);
  const std::string resumed = watch("?from_revision=" + second);
  EXPECT_EQ(count(resumed, progress(first)), 1U);
  EXPECT_EQ(resumed.find("event: "), resumed.find(progress(first)));
}

TEST_F(WatchDelivery, AChangeIsSentAtOnce) {
  (void)watch();
  const std::string revision = put("a");
  EXPECT_EQ(count(api_.output(conn_), "\nid: " + revision + "\n"), 1U);
  const test::MutantGuard mutant("kForgetLag");
  (void)put("b");
  EXPECT_EQ(api_.output(conn_), "");
}

TEST_F(WatchDelivery, AClientThatHasMissedMuchCatchesUpAtOnce) {
  constexpr size_t kChanges = 24;
  const std::string value(limits::kStreamUnwrittenMax / 8, 'w');
  const std::string first = put("a", value);
  for (size_t i = 1; i < kChanges; ++i) (void)put("a", value);
  std::string sent = watch("?from_revision=" + first);
  // As in the event loop, another turn follows only if the server asks for it.
  for (size_t i = 0; i < kChanges && api_.dispatcher().deadline() <= api_.node.now().mono; ++i)
    sent += api_.output(conn_);
  EXPECT_EQ(count(sent, "event: put\n"), kChanges);
}

TEST_F(WatchDelivery, AKeyExpiresWithoutAnyRequest) {
  (void)put("brief?ttl_seconds=2");
  (void)watch();
  EXPECT_EQ(pass(1900ms), "");
  EXPECT_EQ(count(pass(1s), "event: delete\ndata: {\"key\":\"brief\""), 1U);
  EXPECT_EQ(api_.ask("GET /api/v1/state/app/brief").outcome(), "404 key_not_found");
}

// Proxies cut streams that are silent for long.
TEST_F(WatchDelivery, AnIdleWatchGetsProgressEvents) {
  (void)watch("?prefix=other");
  const std::string revision = put("a");
  EXPECT_EQ(count(pass(2 * limits::kWatchProgressInterval + 500ms), progress(revision)), 2U);
}

TEST_F(WatchDelivery, ANodeThatDrainsSaysWhereToGoOnAndEndsTheResponse) {
  (void)watch();
  const std::string revision = put("a");
  (void)api_.output(conn_);
  api_.dispatcher().set_draining(true);
  EXPECT_TRUE(api_.output(conn_).ends_with(progress(revision) + "\r\n0\r\n\r\n"));
}

}  // namespace
}  // namespace patronus::api::watch_delivery_test
