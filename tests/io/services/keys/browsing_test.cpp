// Lists of keys with folders, patterns and shortened values.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tests/io/services/api_node.h"

namespace patronus::api::browsing_test {
namespace {

using Names = std::vector<std::string>;

class KeyBrowsing : public ::testing::Test {
 protected:
  void put(const std::string& key, const std::string& value = "x") {
    ASSERT_EQ(api_.node.write(PutOp{"app", key, Blob(std::string(value)), "a/b", {}})->outcome, Outcome::kOk);
  }
  test::ApiAnswer list(const std::string& query, const std::string& headers = "") {
    return api_.ask("GET /api/v1/state/app?" + query, "", headers);
  }
  // A folder's name is followed by its number of keys.
  Names all_pages(const std::string& query) {
    Names names;
    pages_ = 0;
    for (std::string cursor;;) {
      const picojson::value page = list(query + cursor).json();
      ++pages_;
      for (const picojson::value& item : page.get("items").get<picojson::array>())
        names.push_back(item.get("key").to_str() +
                        (item.contains("folder") ? item.get("keys").to_str() : ""));
      if (page.contains("matches")) matches_ += page.get("matches").get<int64_t>();
      if (page.get("cursor").is<picojson::null>()) return names;
      cursor = "&cursor=" + page.get("cursor").to_str();
    }
  }

  test::ApiNode api_;
  size_t pages_ = 0;
  int64_t matches_ = 0;
};

TEST_F(KeyBrowsing, FoldersEndAtAColonOrASlashWhateverThePageSize) {
  for (const char* key : {"a", "a/x", "a/y/z", "a0", "a:", "a:1", "a:2:name", "a;", "b"}) put(key);
  for (const std::string limit : {"1", "2", "100"}) {
    EXPECT_EQ(all_pages("folders=1&limit=" + limit), (Names{"a", "a/2", "a0", "a:3", "a;", "b"}));
    EXPECT_EQ(all_pages("folders=1&prefix=a:&limit=" + limit), (Names{"a:", "a:1", "a:2:1"}));
  }
}

TEST_F(KeyBrowsing, APatternFindsKeysInAllFolders) {
  for (const char* key : {"user:1:name", "user:1:mail", "user:2:name", "users", "v:1:name"}) put(key);
  EXPECT_EQ(all_pages("match=user:*&limit=2"), (Names{"user:1:mail", "user:1:name", "user:2:name"}));
  EXPECT_EQ(all_pages("match=*:name&prefix=u"), (Names{"user:1:name", "user:2:name"}));
  EXPECT_EQ(all_pages("match=v*&prefix=u"), Names{});
  EXPECT_EQ(all_pages("match=*:1:*&count_only=1"), Names{});
  EXPECT_EQ(matches_, 3);
}

TEST_F(KeyBrowsing, APageEndsAfterBoundedWorkEvenIfNothingMatched) {
  const std::string filling(400, 'k');
  for (int i = 100; i < 400; ++i) put(std::to_string(i) + filling);
  put("z" + std::string(200, 'y'));
  EXPECT_EQ(all_pages("match=*" + std::string(200, 'y')).size(), 1U);
  EXPECT_GT(pages_, 2U);
}

TEST_F(KeyBrowsing, AShortenedValueKeepsWholeCharactersAndItsSize) {
  put("k", "aäb");
  const picojson::value item = list("value_bytes=2").json().get("items").get(0);
  EXPECT_EQ(item.get("value").to_str(), "a");
  EXPECT_EQ(item.get("size").get<int64_t>(), 4);
}

TEST_F(KeyBrowsing, RefusesWhatItCannotCombine) {
  for (const char* query : {"match=a*&revision=1", "folders=1&match=a*", "match=", "value_bytes=-1"})
    EXPECT_EQ(list(query).outcome(), "400 bad_parameter") << query;
}

TEST_F(KeyBrowsing, APrivateNamespaceShowsNeitherNamesNorCounts) {
  put("secret:1");
  api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "password", false});
  api_.write(OpenSessionOp{"of-v", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  const std::string viewer = "Authorization: Bearer " + api_.token_of("v", "of-v", "viewer") + "\r\n";
  EXPECT_EQ(list("folders=1", viewer).outcome(), "200");
  const BatchStep step{StepKind::kPut, "app", Blob(serialized(NamespaceSettings{.is_private = true})), ""};
  ASSERT_EQ(api_.node.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}})->outcome, Outcome::kOk);
  for (const char* query : {"folders=1", "match=s*", "count_only=1"})
    EXPECT_EQ(list(query, viewer).outcome(), "403 forbidden") << query;
}

}  // namespace
}  // namespace patronus::api::browsing_test
