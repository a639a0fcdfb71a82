// How the agent of a load balancer calls lego, and reads its output.
#include "io/programs/agents/balancer/lego.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace patronus::ctl::balancer::lego_test {
namespace {

using Names = std::vector<std::string>;

contract::AcmeTask task() {
  return {
      .directory = "https://ca.example.org:14000/dir", .email = "me@example.org", .names = {"A.example.org"}};
}

TEST(Lego, EachVersionGetsItsOrderOfArgumentsAndItsPlaceOfTheKey) {
  const auto four = *lego_run(task(), {"lego"}, "/d");
  EXPECT_EQ(four.account_key_file, "/d/accounts/ca.example.org_14000/me@example.org/keys/me@example.org.key");
  EXPECT_EQ(four.result_files, "/d/certificates/a.example.org");
  EXPECT_EQ(four.command.back(), "run");
  const auto five = *lego_run(task(), {"lego", true}, "/d");
  EXPECT_EQ(five.account_key_file, "/d/accounts/ca.example.org_14000/me@example.org/me@example.org.key");
  EXPECT_EQ(five.command.at(1), "run");
}

TEST(Lego, NoTextLeavesTheDirectoryOrBecomesAnOption) {
  std::vector<contract::AcmeTask> tasks(7, task());
  tasks[0].email = "../../me@example.org";
  tasks[1].directory = "https://../dir";
  tasks[2].directory = "http://ca.example.org/dir";
  tasks[3].names = {"a.example.org,b.example.org"};
  tasks[4].names = {"*.example.org"};
  tasks[5].names = {};
  tasks[6].dns_provider = "exec";
  for (const contract::AcmeTask& invalid : tasks) EXPECT_FALSE(lego_run(invalid, {"lego"}, "/d").ok());
}

TEST(Lego, GetsOnlyTheSettingsOfItsDnsProviderAndNoneAsAnArgument) {
  contract::AcmeTask dns = task();
  dns.dns_provider = "pdns";
  const std::string help = "  - \"PDNS_API_KEY\":  API key\n  - \"PDNS_KEY_FILE\":  a file\n";
  for (const char* refused :
       {"LD_PRELOAD=x", "LEGO_DEPLOY_HOOK=x", "PDNS_API=x", "PDNS_KEY_FILE=/etc/shadow"}) {
    dns.dns_settings = {refused};
    EXPECT_FALSE(check_dns_settings(dns, help).ok()) << refused;
  }
  dns.dns_settings = {"PDNS_API_KEY=secret"};
  EXPECT_TRUE(check_dns_settings(dns, help).ok());
  const auto run = *lego_run(dns, {"lego"}, "/d");
  EXPECT_EQ(run.variables.back(), "PDNS_API_KEY=secret");
  for (const std::string& argument : run.command) EXPECT_EQ(argument.find("secret"), std::string::npos);
}

TEST(Lego, TheCauseIsItsLastEntry) {
  EXPECT_EQ(cause_in("2026/01/02 03:04:05 [INFO] acme: Registering account\n!!!! HEADS UP !!!!\n"
                     "2026/01/02 03:04:06 Could not obtain certificates:\n\terror: 403 \x1b[1m\n"),
            "Could not obtain certificates: error: 403 ?[1m");
  EXPECT_EQ(cause_in(R"({"level":"INFO","msg":"Obtaining"})"
                     "\n"
                     R"({"level":"ERROR","msg":"Error","error":"a\nb"})"
                     "\n"),
            "a b");
}

TEST(Lego, AFailedNameIsLeftOutAsFarAsTheClusterAllows) {
  contract::AcmeTask both = task();
  both.names = both.needed_names = {"example.org", "Wiki.example.org"};
  for (const char* cause :
       {"[wiki.example.org] acme: error: 400", "[wiki.example.org: invalid authorization]",
        R"(Cannot issue for "wiki.example.org")"})
    EXPECT_EQ(names_worth_ordering(both, cause), Names{"example.org"}) << cause;
  EXPECT_EQ(names_worth_ordering(both, "rate limited"), Names{});
  EXPECT_EQ(names_worth_ordering(both, "[example.org] a [wiki.example.org] b"), Names{});
  both.kept_names = {"example.org"};
  EXPECT_EQ(names_worth_ordering(both, "[example.org] timeout"), Names{});
  both.needed_names = {"Wiki.example.org"};
  EXPECT_EQ(names_worth_ordering(both, "[wiki.example.org] again"), Names{})
      << "the others have a certificate";
}

}  // namespace
}  // namespace patronus::ctl::balancer::lego_test
