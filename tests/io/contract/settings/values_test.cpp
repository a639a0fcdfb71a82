// Values as people type or save them mean what clean ones mean, or are refused.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "io/base/time_text.h"
#include "io/base/values/address.h"
#include "io/base/values/duration.h"
#include "io/base/values/path.h"
#include "io/base/values/size.h"
#include "io/base/values/switch.h"
#include "io/contract/settings/config.h"

namespace patronus::values_test {
namespace {

using namespace std::chrono_literals;

Config with(const std::string& name, const std::string& value) {
  Sources sources;
  sources.flags = {{"NODE_ID", "a"},
                   {"LISTEN_PLAIN", "127.0.0.1:8081"},
                   {"CLUSTER_SECRET", "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"}};
  sources.flags[name] = value;
  const LoadedConfig loaded = make_config(sources);
  EXPECT_EQ(loaded.errors, std::vector<std::string>{});
  return loaded.config;
}

TEST(Values, Durations) {
  EXPECT_EQ(parse_duration("7d"), 168h);
  for (const char* text : {"1h30m", "1.5h", " 90 min ", "1H 30m", "5400"})
    EXPECT_EQ(parse_duration(text), 90min) << text;
  for (const char* text : {"", "h", "1h30", "1,5h", "-1s", "1.0001s", "1y", "1e3"})
    EXPECT_EQ(parse_duration(text), std::nullopt) << text;
  EXPECT_EQ(spell_duration(90min), "1h30m");
}

TEST(Values, Sizes) {
  EXPECT_EQ(parse_size("256MB"), 256'000'000U);
  for (const char* text : {"256MiB", "256 mib", "256Mi", "0.25GiB"})
    EXPECT_EQ(parse_size(text), 256U << 20U) << text;
  for (const char* text : {"", "MB", "-1MB", "1 MB B"}) EXPECT_EQ(parse_size(text), std::nullopt) << text;
  EXPECT_EQ(rounded_size(1'023), "1023 B");
  EXPECT_EQ(rounded_size(2'000'000'000), "1.9 GiB");
  EXPECT_EQ(rounded_size((64U << 20U) - 1), "64 MiB");
}

TEST(Values, Times) {
  const auto midnight = parse_time("2030-01-31T00:00:00Z");
  ASSERT_TRUE(midnight);
  for (const char* text : {"2030-01-31", "2030-01-31 01:00 +0100", "2030-01-31 00:00:00 UTC\n"})
    EXPECT_EQ(parse_time(text), midnight) << text;
  for (const char* text : {"2030-02-31", "01/02/2030", "2030-01-31T12:00:00"})
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
}

TEST(Values, SwitchesAndAddresses) {
  for (const char* text : {"true", "ON", "yes", "1"}) EXPECT_EQ(parse_switch(text), true) << text;
  for (const char* text : {"false", "OFF", "no", "0"}) EXPECT_EQ(parse_switch(text), false) << text;
  EXPECT_EQ(parse_switch(""), std::nullopt);
  EXPECT_EQ(parse_address(":8443", "0.0.0.0"), (Address{"0.0.0.0", 8443}));
}

TEST(Values, Paths) {
  ::setenv("HOME", "/home/someone", 1);  // NOLINT(concurrency-mt-unsafe): there is one thread
  for (const char* text : {"~/data", "$HOME/data", "${HOME}/data"})
    EXPECT_EQ(parse_path(text).path, "/home/someone/data") << text;
  EXPECT_NE(parse_path("$OTHER/data").error, "");
  std::string odd = ::testing::TempDir() + "patronus-a$b-XXXXXX";
  EXPECT_NE(parse_path(odd + "/data").error, "");
  ASSERT_NE(::mkdtemp(odd.data()), nullptr);
  EXPECT_EQ(parse_path(odd + "/data").path, odd + "/data");
  std::filesystem::remove(odd);
}

TEST(Values, InSettings) {
  EXPECT_EQ(with("DB_PATH", "OFF").database_path, "");
  EXPECT_EQ(with("LOG_LEVEL", "warning").live.values.log_level,
            with("LOG_LEVEL", "warn").live.values.log_level);
  EXPECT_EQ(with("LOG_LEVEL", "INFO").live.values.log_level, "info");
  EXPECT_FALSE(with("AUTO_JOIN", "false").auto_join);
  EXPECT_EQ(with("PEERS", "a=127.0.0.1:7443, b=127.0.0.1:2, c=127.0.0.1:3,").peers.size(), 2U);
  EXPECT_TRUE(with("TRUSTED_PROXIES", "10.0.0.1 10.0.0.2,")
                  .live.values.trusted_proxies.contains(parse_ip("10.0.0.2").value()));
}

}  // namespace
}  // namespace patronus::values_test
