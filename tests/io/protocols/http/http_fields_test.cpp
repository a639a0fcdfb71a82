// Grammars of single fields: authority, media type, entity tags, chunk extensions, and parsed targets.
#include <gtest/gtest.h>

#include <string>

#include "io/protocols/http/authority.h"
#include "io/protocols/http/entity_tag.h"
#include "io/protocols/http/media_type.h"
#include "io/protocols/http/syntax.h"
#include "io/protocols/http/target.h"

namespace patronus::http::http_fields_test {
namespace {

std::string authority(std::string_view text) {
  const auto parsed = parse_authority(text);
  if (!parsed) return "invalid";
  return std::string(parsed->host) + " " + (parsed->port ? std::to_string(*parsed->port) : "-");
}

TEST(Authority, IsAHostWithAnOptionalPort) {
  EXPECT_EQ(authority(""), " -") << "a Host header may be empty";
  EXPECT_EQ(authority("h"), "h -");
  EXPECT_EQ(authority("example.org:8443"), "example.org 8443");
  EXPECT_EQ(authority("example.org:"), "example.org -");
  EXPECT_EQ(authority("h:00080"), "h 80");
  EXPECT_EQ(authority("192.0.2.1:1"), "192.0.2.1 1");
  EXPECT_EQ(authority("[::1]:80"), "[::1] 80");
  EXPECT_EQ(authority("[::ffff:192.0.2.1]"), "[::ffff:192.0.2.1] -");
  EXPECT_EQ(authority("[v1.fe80::a]"), "[v1.fe80::a] -");
  EXPECT_EQ(authority("a%20b"), "a%20b -");
  for (const char* text :
       {"u@h", "h/a", "a b", "::1", "[::1", "[::1]80", "[]", "[1.2.3.4]", "[:::]", "[fe80::1%25e]", "[v.a]",
        "[v1.]", "h:65536", "h:8a", "h:-1", "h:1:2", "a%2", "a%zz", "\xc3\xa9"}) {
    EXPECT_EQ(authority(text), "invalid") << text;
  }
  EXPECT_EQ(authority(std::string(256, 'a')), "invalid");
}

TEST(MediaType, IsReadWithItsParameters) {
  const auto parsed = parse_media_type(R"( Text/HTML ; Charset="UTF-8";x=a"b )");
  EXPECT_FALSE(parsed);
  const auto type = parse_media_type("Text/HTML ; Charset=\"U\\TF-8; \";;\tx=y ;");
  ASSERT_TRUE(type);
  EXPECT_EQ(type->type, "text/html");
  ASSERT_EQ(type->parameters.size(), 2U);
  EXPECT_EQ(type->parameters[0].name, "charset");
  EXPECT_EQ(type->parameters[0].value, "UTF-8; ");
  EXPECT_EQ(type->parameters[1].value, "y");
  for (const char* text :
       {"", "text", "text/", "/html", "text /html", "text/html x", "text/html; x",
        "text/html; x=", "text/html; x =y", "text/html; x=\"y", "text/html, text/plain", "a/b/c"}) {
    EXPECT_FALSE(parse_media_type(text)) << text;
  }
}

TEST(MediaType, JsonIsUtf8) {
  for (const char* text : {"application/json", "Application/JSON", "application/json;charset=utf-8",
                           "application/json ; Charset=\"UTF-8\"", "application/json; x=y"}) {
    EXPECT_TRUE(is_json(text)) << text;
  }
  for (const char* text : {"", "application/jsonx", "application/json-patch+json", "text/json",
                           "application/jso", "application/json; charset=latin1",
                           "application/json; charset=utf-16", "application/json, text/plain"}) {
    EXPECT_FALSE(is_json(text)) << text;
  }
}

std::string tags(std::string_view text) {
  const auto parsed = parse_entity_tags(text);
  if (!parsed) return "invalid";
  std::string out = parsed->is_any ? "*" : "";
  for (const EntityTag& tag : parsed->tags) out += (tag.is_weak ? "W" : "") + tag.text;
  return out;
}

TEST(EntityTags, AreAListOrAStar) {
  EXPECT_EQ(tags("*"), "*");
  EXPECT_EQ(tags("\"17\""), "\"17\"");
  EXPECT_EQ(tags(" W/\"a\" ,, \"b,c\",\"\" "), "W\"a\"\"b,c\"\"\"") << "a tag may have commas";
  EXPECT_EQ(tags(""), "");
  for (const char* text : {"17", "\"17", "17\"", "w/\"17\"", "W/ \"17\"", "\"1\" \"2\"", "\"a b\"",
                           "*, \"1\"", "\"1\", *", "\"a\x7f\""}) {
    EXPECT_EQ(tags(text), "invalid") << text;
  }
}

TEST(EntityTags, WeakOnesMatchOnlyWeakly) {
  const auto parsed = parse_entity_tags("W/\"1\", \"2\"");
  ASSERT_TRUE(parsed);
  EXPECT_TRUE(parsed->has_weak("\"1\""));
  EXPECT_FALSE(parsed->has_strong("\"1\""));
  EXPECT_TRUE(parsed->has_strong("\"2\""));
  EXPECT_FALSE(parsed->has_weak("\"3\""));
  EXPECT_TRUE(parse_entity_tags("*")->has_strong("\"3\""));
}

TEST(ChunkExtension, FollowsItsGrammar) {
  for (const char* text : {"", ";a", ";a=b", " ; a = b\t;c", ";a=\"x;\\\"y\"", ";a;b=\" \""})
    EXPECT_TRUE(is_chunk_extension(text)) << text;
  for (const char* text :
       {" ", ";", ";a;", ";a ", "a", ";=b", ";a=", ";a=\"b", ";a=\"\x01\"", ";a b", ";a=b c"})
    EXPECT_FALSE(is_chunk_extension(text)) << text;
}

Request parsed(std::string target) {
  Request request;
  request.target = std::move(target);
  const auto refusal = parse_target(request);
  EXPECT_FALSE(refusal) << refusal->detail;
  return request;
}

// As browsers, curl --data-urlencode and the form encoding of HTTP libraries write them.
TEST(Target, AQueryFollowsTheRulesOfForms) {
  const Request request = parsed("/a+b?name=New+York&sum=1%2B1&a+b=c%20d");
  EXPECT_EQ(request.segments, std::vector<std::string>{"a+b"}) << "a path does not";
  EXPECT_EQ(*request.param("name"), "New York");
  EXPECT_EQ(*request.param("sum"), "1+1");
  EXPECT_EQ(*request.param("a b"), "c d");
}

TEST(Target, AnAbsoluteOneIsThePathOfThisServer) {
  EXPECT_EQ(parsed("http://elsewhere:80/a/b?x=1").target, "/a/b?x=1");
  EXPECT_EQ(parsed("HTTPS://[::1]/a").segments, std::vector<std::string>{"a"});
  EXPECT_EQ(parsed("http://h").target, "/");
  EXPECT_EQ(parsed("http://h?x=http://i/").target, "/?x=http://i/");
}

}  // namespace
}  // namespace patronus::http::http_fields_test
