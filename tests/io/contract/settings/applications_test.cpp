// Settings for logins at other applications.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/contract/settings/config.h"

namespace patronus::applications_test {
namespace {

LoadedConfig load(const std::string& url, const std::string& hosts) {
  Sources sources;
  sources.flags = {{"NODE_ID", "a"},
                   {"LISTEN_PLAIN", "127.0.0.1:8081"},
                   {"CLUSTER_SECRET", "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"},
                   {"PUBLIC_URL", url},
                   {"APP_HOSTS", hosts}};
  return make_config(sources);
}

TEST(Applications, HostsAreAsInUrls) {
  const LoadedConfig loaded = load("https://Dashboard.example.org:443/patronus/",
                                   "App.example.org, wiki.example.org:8443,git.example.org:443");
  ASSERT_TRUE(loaded.errors.empty()) << loaded.errors[0];
  EXPECT_EQ(loaded.config.live.values.public_url, "https://dashboard.example.org/patronus");
  EXPECT_EQ(loaded.config.live.values.application_hosts,
            (std::vector<std::string>{"app.example.org", "wiki.example.org:8443", "git.example.org"}));
  EXPECT_TRUE(load("", "").errors.empty());
  EXPECT_TRUE(load("https://dashboard.example.org", "").errors.empty());
}

TEST(Applications, AWrongValueIsOneError) {
  const std::string url = "https://dashboard.example.org";
  for (const char* hosts : {"https://app.example.org", "app.example.org/", "a;b", "app.example.org:0", "*"})
    EXPECT_EQ(load(url, hosts).errors.size(), 1U) << hosts;
  for (const char* wrong : {"", "http://dashboard.example.org", "dashboard.example.org", "https://",
                            "https://a.example/?x", "https://a.example/\"><script>", "https://a@b"})
    EXPECT_EQ(load(wrong, "app.example.org").errors.size(), 1U) << wrong;
}

}  // namespace
}  // namespace patronus::applications_test
