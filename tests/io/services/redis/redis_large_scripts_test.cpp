// Scripts whose arguments, calls, reply or work are too much for one entry.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_large_scripts_test {

using namespace fixture;

std::string eval(const std::string& script, const std::string& argument = "") {
  return array({text("EVAL"), text(script), text("0"), text(argument)});
}

const std::string kLarge(2 * limits::kMiB, 'v');
// Three values of 1 MiB.
const std::string kWritesMuch =
    "for i = 1, 3 do redis.call('set', 'k' .. i, ('v'):rep(2^20)) end return redis.call('incr', 'n')";
// Few bytes, but the work of several entries.
const std::string kWorksMuch =
    "redis.call('set', 'a', ('v'):rep(2^20)) "
    "for i = 1, 150 do redis.call('setrange', 'a', i, 'x') redis.call('getrange', 'a', 0, -1) end "
    "return redis.call('incr', 'n')";

class LargeScripts : public RedisFixture {
 protected:
  // The leader frees a large overlay from time to time.
  std::string run(const std::string& bytes, ConnId conn = kConn) {
    std::string replies = send(bytes, conn);
    pass(std::chrono::milliseconds(100));
    return replies + heard(conn);
  }
  // Calls it once, when the state has a piece of a request.
  void during_staging(std::function<void()> what) {
    node_.on_effect = [this, pass_on = node_.on_effect,
                       once = std::move(what)](const Effect& effect) mutable {
      if (once && gateway_.store().staged_requests().count() > 0) std::exchange(once, nullptr)();
      pass_on(effect);
    };
  }
};

TEST_F(LargeScripts, TakeLargeArgumentsAndGiveLargeReplies) {
  EXPECT_EQ(run(eval("return #ARGV[1]", kLarge)), number(2 * limits::kMiB));
  EXPECT_TRUE(run(eval("return ARGV[1]", kLarge)) == text(kLarge));
  EXPECT_EQ(gateway_.store().staged_requests().count(), 0U);
}

TEST_F(LargeScripts, TakeEffectOnceAndInTheOrderOfThePipeline) {
  const std::string counts = eval("return redis.call('incr', 'n')");
  EXPECT_EQ(run(counts + eval(kWritesMuch) + counts + eval(kWritesMuch) + "STRLEN k3\r\n"),
            number(1) + number(2) + number(3) + number(4) + number(limits::kMiB));
}

TEST_F(LargeScripts, MayDoTheWorkOfSeveralEntries) {
  EXPECT_EQ(run(eval(kWorksMuch)), number(1));
  EXPECT_EQ(say("GETRANGE a 149 151"), text("xxv"));
}

TEST_F(LargeScripts, RunAgainIfTheirDeferredWritesAreTooMuchForOneTurn) {
  (void)run(eval("for i = 1, 20000 do redis.call('sadd', 'all', i) end"));
  EXPECT_EQ(
      run(eval("redis.call('incr', 'n')\nfor i = 1, 8 do\nredis.call('sunionstore', 'copy', 'all')\nend\n"
               "return redis.call('scard', 'copy') + redis.call('get', 'n')")),
      number(20'001));
}

TEST_F(LargeScripts, OtherWritesWaitUntilTheResultIsStagedAndDone) {
  log_in(2);
  log_in(3);
  during_staging([&] { node_.holds_writes = true; });
  EXPECT_EQ(send(eval(kWritesMuch)), "");
  EXPECT_EQ(say("INCR n", 2), "");
  EXPECT_EQ(send(eval("return redis.call('incr', 'n')"), 3), "");
  const size_t requests = core_requests_;
  node_.holds_writes = false;
  (void)node_.write(PutOp{"other", "k", {}, "", {}});
  EXPECT_EQ(run(""), number(1));
  EXPECT_EQ(heard(2), number(2));
  EXPECT_EQ(heard(3), number(3));
  EXPECT_EQ(core_requests_, requests) << "none ran twice";
}

TEST_F(LargeScripts, RunAgainIfWhatTheyReadHasChanged) {
  during_staging([&] { node_.holds_writes = true; });
  EXPECT_EQ(send(eval(kWritesMuch)), "");
  node_.holds_writes = false;
  (void)node_.write(PutOp{"redis", "n", Blob("10"), "", {}});
  EXPECT_EQ(run(""), number(11));
}

TEST_F(LargeScripts, DoNothingBeyondTheirLimits) {
  for (const char* rest : {"for i = 1, 33 do redis.call('echo', s) end",
                           "local t = {} for i = 1, 33 do t[i] = s end return t"}) {
    EXPECT_EQ(run(eval(std::string("redis.call('set', 'k', 1) local s = ('v'):rep(2^20) ") + rest)),
              error("ERR a script's calls and its reply have at most 32 MiB each, so nothing was done"));
  }
  EXPECT_EQ(say("EXISTS k"), number(0));
}

TEST_F(LargeScripts, AReaderGetsALargeReplyButOnlyTheWorkOfOneEntry) {
  log_in(2, make_token("reader", UserRole::kViewer));
  EXPECT_EQ(run(eval(kWritesMuch)), number(1));
  EXPECT_GT(run(eval("return redis.call('mget', 'k1', 'k2', 'k3')"), 2).size(), 3 * limits::kMiB);
  EXPECT_TRUE(
      run(eval("for i = 1, 70 do redis.call('get', 'k1') end"), 2).starts_with("-ERR this is too much"));
}

}  // namespace patronus::redis::redis_large_scripts_test
