// Which login rules apply to each spelling of a path.
#include "io/services/applications/login_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/base/percent.h"

namespace patronus::api::login_rules_test {
namespace {

const std::vector<LoginRule> kRules = {
    {"/"},         {"/admin"},        {"/admin/help"},   {"/admin.css", true},
    {"/a/b"},      {"/static", true}, {"/static/notes"}, {"/über uns", true},
    {"/übersicht"}};
const std::string kAll = "/ /admin /admin/help /a/b /static/notes /übersicht";

// "public", or the paths of the rules that a user must satisfy.
std::string applied(std::string_view uri, const std::vector<LoginRule>& rules = kRules) {
  const PathRules found = rules_for(rules, uri);
  if (found.is_public) return "public";
  std::string paths;
  for (const LoginRule* rule : found.required) paths += (paths.empty() ? "" : " ") + rule->path;
  return paths;
}

TEST(LoginRules, OnlyTheLongestPathApplies) {
  for (const char* uri : {"/admin", "/admin/", "/admin?x=/static", "/admin/users", "/admin/helper"})
    EXPECT_EQ(applied(uri), "/admin") << uri;
  EXPECT_EQ(applied("/admin/help/faq"), "/admin/help");
  EXPECT_EQ(applied("/static/notes/1"), "/static/notes");
  EXPECT_EQ(applied("/other", {{"/admin"}, {"/static", true}}), "") << "it needs a login and nothing else";
}

TEST(LoginRules, UnusualPathsOfOtherPagesNeedNoOtherRule) {
  for (const char* uri : {"/", "/administrator", "/x/admin", "/?/admin", "/My%20Page", "/%C3%84rger",
                          "/AC%2FDC", "/What%3F", "/100%25", "/;jsessionid=1", "/a;jsessionid=1", "/x//y",
                          "/v1...v2", "/wiki/...And_More", "/files/50%25usage.pdf"})
    EXPECT_EQ(applied(uri), "/") << uri;
}

TEST(LoginRules, ARuleProtectsEverySpelling) {
  for (const char* uri : {"/ADMIN", "/%61dmin", "/admin;x", "/admin.json", "/admin.", "/admin%20",
                          "/%20admin/", "/adm%C4%B1n", "/%EF%BD%81dmin", "/ad%E2%80%8Bmin", "/admin::$DATA",
                          "/Admin/users", "/index.php/admin", "/app.PHP/admin/users"})
    EXPECT_EQ(applied(uri), "/ /admin") << uri;
  for (const char* uri : {"/admin;x/y", "/admin%2Fx", "/admin\\x", "/admin%00", "/admin#x", "/admin%3Fx",
                          "/ad%09min", "/ad%256din", "/admin%EF%BC%8Fx", "/ADMIN/help"})
    EXPECT_EQ(applied(uri), "/ /admin /admin/help") << uri;
  for (const char* uri : {"/a//b", "/a/%252e/b", "/a/%20/b", "/a./b"})
    EXPECT_EQ(applied(uri), "/ /a/b") << uri;
  EXPECT_TRUE(applied("/a;x%2Fy/b").ends_with("/a/b")) << "Tomcat removes the parameter before it decodes";
  for (const char* uri : {"/%C3%9Cbersicht", "/u%CC%88bersicht"})
    EXPECT_EQ(applied(uri), "/ /übersicht") << uri;
}

TEST(LoginRules, APathIsPublicOnlyInItsExactSpelling) {
  for (const char* uri : {"/static", "/static/", "/static/a%20b.css?v=..", "/static/[...slug].js",
                          "/admin.css", "/%C3%BCber%20uns", "/%c3%bcber%20uns/team"})
    EXPECT_EQ(applied(uri), "public") << uri;
  for (const char* uri : {"/Static/a", "/%73tatic/a", "/statics", "/static.json", "/static;x", "/static../a"})
    EXPECT_EQ(applied(uri), "/") << uri;
  EXPECT_EQ(applied("/static%2Fa"), "/ /static/notes");
  for (const char* uri : {"/static/NOTES", "/static//notes", "/static/notes.txt", "/static/%6eotes"})
    EXPECT_EQ(applied(uri), "/static/notes") << uri;
}

TEST(LoginRules, APathThatMayLeadAnywhereNeedsAllRules) {
  for (const char* uri :
       {"", "*", "https://wiki/static", "/static/../x", "/static/%252e%252e/x", "/static/..%20/x",
        "/static/.%09./x", "/static/%c0%ae%c0%ae/x", "/static/%u002e%u002e/x", "/static/..#",
        "/static/%EF%BC%8E%EF%BC%8E/x", "/static/%E2%80%A5/x", "/static/x%5c..%5c..%5cx",
        "/static/%25252525252e", "/static/.../x", "/%2561dmin"})
    EXPECT_EQ(applied(uri), kAll) << uri;
  EXPECT_EQ(applied("", {{"/static", true}}), "");
  EXPECT_EQ(applied("", {{"/", true}}), "public") << "no path needs a login";
}

TEST(LoginRules, EncodingAnyByteKeepsARuleInForce) {
  const std::vector<LoginRule> rules = {{"/", true}, {"/shop/admin"}};
  const std::string path = "/shop/admin/users";
  for (size_t at = 1; at < path.size(); ++at) {
    constexpr std::string_view kHex = "0123456789abcdef";
    const auto byte = static_cast<unsigned char>(path[at]);
    std::string escape{'%', kHex[byte / 16], kHex[byte % 16]};
    for (int times = 1; times < 8; ++times, escape = percent_encoded(escape)) {
      const std::string uri = std::string(path).replace(at, 1, escape);
      EXPECT_EQ(applied(uri, rules), "/shop/admin") << uri;
    }
  }
}

}  // namespace
}  // namespace patronus::api::login_rules_test
