#include "io/protocols/sdwan/site_invitation.h"
#include "core/base/result.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>

namespace patronus::auth::site_invitation_test {
namespace {

SiteInvitationText sample() {
  return {std::string(kSiteInvitationSecretBytes, 's'),
          {"https://[2001:db8::1]:8443", "https://dashboard.example.org"},
          "-----BEGIN CERTIFICATE-----\n" + std::string(64, 'A') + "\nAAEC\n-----END CERTIFICATE-----\n"};
}

TEST(SiteInvitationWord, SurvivesLineBreaksAndQuotes) {
  std::string word = format_site_invitation(sample());
  EXPECT_EQ(word.find_first_of("[]:/=+ "), std::string::npos);
  EXPECT_EQ(*parse_site_invitation(word), sample());
  word.insert(70, "\r\n  ");
  EXPECT_EQ(*parse_site_invitation(" '" + word + "'\n"), sample());
}

TEST(SiteInvitationWord, NeverCarriesAKey) {
  SiteInvitationText with_key = sample();
  with_key.authorities += "-----BEGIN PRIVATE KEY-----\nAAEC\n-----END PRIVATE KEY-----\n";
  EXPECT_EQ(format_site_invitation(with_key), format_site_invitation(sample()));
}

TEST(SiteInvitationWord, IsRefusedIfItIsCutOrMistyped) {
  const std::string word = format_site_invitation(sample());
  for (size_t at = 0; at < word.size(); ++at) {
    std::string mistyped = word;
    mistyped[at] = word[at] == 'x' ? 'y' : 'x';
    EXPECT_FALSE(parse_site_invitation(mistyped).ok()) << at;
    EXPECT_FALSE(parse_site_invitation(word.substr(0, at)).ok()) << at;
  }
}

}  // namespace
}  // namespace patronus::auth::site_invitation_test
