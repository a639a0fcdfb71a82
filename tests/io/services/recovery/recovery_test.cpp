// The file of a recovery kit, and the search for a cluster's latest descendant.
#include <gtest/gtest.h>

#include <regex>

#include "io/services/recovery/kit.h"
#include "io/services/recovery/lineage.h"

namespace patronus::recovery::recovery_test {
namespace {

constexpr const char* kPassphrase = "correct horse battery staple";

Kit sample() {
  return {.cluster = std::string(32, 'a'),
          .made_ms = 1'700'000'000'000,
          .fingerprint = "1.2",
          .targets = {{"s3://box/p", {"KEY", "the key's secret"}, "7"}},
          .secrets = {"0123456789abcdefghijklmnopqrstuv"},
          .authority = {{"ca.key", "private"}},
          .addresses = {"https://192.0.2.1:8443"}};
}

Result<Kit> opened(const std::string& text, const std::string& passphrase = kPassphrase) {
  return parse_kit(text, [&] { return passphrase; });
}

TEST(RecoveryKit, NeedsItsPassphrase) {
  const std::string text = *kit_text(sample(), kPassphrase);
  EXPECT_EQ(opened(text)->targets.at(0).credentials.secret, "the key's secret");
  EXPECT_TRUE(opened(text, "another one").is(ErrorKind::kDenied));
  EXPECT_EQ(opened(*kit_text(sample(), ""), "is not asked for")->file("ca.key"), "private");
}

TEST(RecoveryKit, OfTheFirstFormatOpens) {
  const Result<Kit> kit = opened(R"(
-----BEGIN PATRONUS RECOVERY KIT-----
AQGgxZebxHdKAJD2B07XCGvMPgEAAFBUUk5BUkNIAQAAAAwAAAByZWNvdmVyeS1r
aXQMAAAAcmVjb3Zlcnkta2l08TvVGML1JibszgHtGs+KKMegv6HhtAwnnI0boDYr
CtESM+RqP0N3uEvYWhwBR2nryO9aG2Ec43QPZnGC00T6ERYqjfcopIOx/3TFDirX
P3jzJ8TrUW3iDOpabpkiyA9CkUQ4MOGjB5uqDEjClR5YQLQGFfGHWvWBkxcEU0+V
wlfifiqhMUH8x5Smtt6qrw2nM1RVMlpFxayVFHFK0y6jjI9aIqzxi8OnbYV2BjAg
RQ0mRZ+7ppgg4EwZuyCg7e5d9be5dbyH1rl9bDjrk32uunw5ZmmIzH4ppRbgQF0q
+czdWg066Ht2obqZ8gWNfPDZuM+sxMZESykMyTO6ZHPg6QYHfqN9319mOCyyFBJz
1Cafd5l9KV0=
-----END PATRONUS RECOVERY KIT-----
)");
  ASSERT_TRUE(kit.ok()) << kit.message();
  EXPECT_EQ(kit->secrets.size(), 1U);
  EXPECT_EQ(kit->targets.size(), 1U);
}

TEST(RecoveryKit, SurvivesMailAndEditors) {
  const std::string text = *kit_text(sample(), "");
  for (const char* line_end : {"\r\n", "\n> ", "\n\xC2\xA0\xC2\xA0", " ", "\n\n"}) {
    const Result<Kit> kit = opened("\xEF\xBB\xBF" + std::regex_replace(text, std::regex("\n"), line_end));
    ASSERT_TRUE(kit.ok()) << kit.message();
    EXPECT_EQ(kit->secrets, sample().secrets);
  }
}

TEST(RecoveryKit, ThatIsDamagedSaysSo) {
  const std::string text = *kit_text(sample(), "");
  const size_t block = text.find("KIT-----\n") + 9;
  for (size_t at = block; at < block + 64; ++at) {
    std::string changed = text;
    changed[at] = changed[at] == 'A' ? 'B' : 'A';
    EXPECT_TRUE(opened(changed).is(ErrorKind::kCorrupt)) << at;
  }
  EXPECT_TRUE(opened(text.substr(0, block + 70)).is(ErrorKind::kCorrupt));
  EXPECT_TRUE(opened(text + text).is(ErrorKind::kInvalid));
  EXPECT_TRUE(opened("0123456789abcdef").is(ErrorKind::kInvalid));
}

ClusterId id(uint64_t number) { return ClusterId{{number, number}}; }

Generation ran(uint64_t number, int64_t from_minute, int64_t until_minute,
               std::vector<ClusterId> ancestors = {}) {
  return {id(number), from_minute * 60'000, until_minute * 60'000, Index{1}, true, std::move(ancestors),
          Index{1}};
}

// The numbers of the line, or 0 if an operator must choose.
std::vector<uint64_t> line_from(uint64_t origin, const std::vector<Generation>& all) {
  const Result<std::vector<Generation>> line = line_of_descent(all, id(origin));
  if (line.is(ErrorKind::kInvalid)) return {0};
  std::vector<uint64_t> numbers;
  for (const Generation& generation : *line) {
    for (uint64_t number = 1; number < 9; ++number) {
      if (generation.id == id(number)) numbers.push_back(number);
    }
  }
  return numbers;
}

using Line = std::vector<uint64_t>;

TEST(Lineage, LeadsToTheLatestDescendantPastStrangers) {
  const std::vector all{ran(1, 0, 10), ran(7, 5, 50), ran(2, 11, 20, {id(1)}),
                        ran(3, 21, 30, {id(1), id(2)})};
  EXPECT_EQ(line_from(1, all), (Line{1, 2, 3}));
  EXPECT_EQ(line_from(2, all), (Line{2, 3}));
  EXPECT_EQ(line_from(0, all), Line{0});
  EXPECT_EQ(line_from(1, {all[3]}), Line{3}) << "the earlier archives may be deleted";
}

TEST(Lineage, NeedsAChoiceUnlessThereIsOneLine) {
  EXPECT_EQ(line_from(1, {ran(1, 0, 10), ran(2, 11, 20, {id(1)}), ran(3, 21, 30, {id(1)})}), Line{0});
  EXPECT_EQ(line_from(1, {ran(1, 0, 30), ran(2, 11, 20, {id(1)})}), Line{0}) << "the original went on";
  Generation unreadable = ran(2, 11, 20);
  unreadable.is_readable = false;
  EXPECT_EQ(line_from(1, {ran(1, 0, 10), unreadable}), Line{0}) << "its secret was switched";
  EXPECT_EQ(line_from(1, {{.id = id(2), .last = Index{1'000'000'009}}, ran(1, 0, 10)}), Line{0})
      << "it was restored, and has only whole copies";
  EXPECT_EQ(line_from(1, {{.id = id(2), .last = Index{9}}, ran(1, 0, 10)}), Line{1});
}

}  // namespace
}  // namespace patronus::recovery::recovery_test
