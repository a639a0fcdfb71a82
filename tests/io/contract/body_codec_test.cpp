#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/base/json/json.h"
#include "io/contract/codec.h"

namespace patronus::contract::body_codec_test {

enum class Colour : uint8_t { kRed = 1, kGreen, kBlue };

struct Part {
  BODY();
  std::string FIELD(name, text(1, 4));
};

struct Whole : Part {
  BODY("Whole", extends<Part>());
  uint8_t FIELD_OR(count, 7, defaulted(integer(0, 100)));
  Colour FIELD_OR(colour, Colour::kRed, defaulted(one_of("red green blue", Colour::kRed)));
  Time FIELD(at, defaulted(kOrNull));
  std::optional<std::optional<double>> FIELD(cost, kOptional);
  std::vector<Part> FIELD(parts, optional(at_most(2)));
  std::vector<std::string> FIELD(hosts, since(3, kOptional));
  std::map<std::string, bool> FIELD(marks, kOptional);
  Index FIELD(revision, kReadOnly);
};

struct Reading {
  Whole body;
  protocol::Version needs = 0;
  std::string errors;
};

Reading read(const std::string& request) {
  const auto parsed = *json::parse(request);
  json::Fields in(parsed);
  Reading reading;
  reading.needs = read_fields(in, table_of<Whole>(), &reading.body);
  (void)in.finish();
  for (const json::FieldError& error : in.errors()) reading.errors += error.field + " " + error.reason + "; ";
  return reading;
}

TEST(BodyCodec, BlankMembersAreNullOrLeftOut) {
  EXPECT_EQ(to_json(Whole{}), R"({"name":"","count":7,"colour":"red","at":null,"revision":0})");
}

TEST(BodyCodec, ARequestIsWrittenAsItWasRead) {
  const std::string request =
      R"({"name":"a","count":0,"colour":"blue","at":"2030-01-31T12:00:00.000Z","cost":0.5,)"
      R"("parts":[{"name":"b"}],"hosts":["h"],"marks":{"x":false},"revision":0})";
  EXPECT_EQ(read(request).errors, "");
  EXPECT_EQ(to_json(read(request).body), request);
}

TEST(BodyCodec, AllMistakesAreReportedAndChangeNoMember) {
  const Reading wrong =
      read(R"({"count":101,"colour":"red green","at":"soon","parts":[{"name":""},1],"hosts":[1],"x":1})");
  EXPECT_EQ(wrong.errors,
            "name is required; count must be between 0 and 100; colour must be red, green or blue; "
            "at must be a timestamp such as 2030-01-31T12:00:00Z; parts[0].name must not be empty; "
            "parts[1] must be an object; hosts[0] must be a string; x is not a known field; ");
  EXPECT_EQ(wrong.body.count, 7);
  EXPECT_EQ(read(R"({"parts":[1,{"name":"b"}]})").body.parts.at(1).name, "b");
  EXPECT_EQ(read(R"({"name":"a","revision":"5"})").errors, "revision must be an integer; ");
  EXPECT_EQ(read(R"({"name":null,"parts":[{},{},{}]})").errors,
            "name is required; parts must have at most 2 elements; ");
  EXPECT_EQ(read("[]").errors, " must be an object; ");
}

TEST(BodyCodec, MissingAndNullAreToldApart) {
  EXPECT_FALSE(read(R"({"name":"a"})").body.cost.has_value());
  EXPECT_EQ(read(R"({"name":"a","cost":null})").body.cost.value_or(1.0), std::nullopt);
}

TEST(BodyCodec, ARequestCannotSetWhatIsReadOnly) {
  EXPECT_EQ(read(R"({"name":"a","revision":5})").body.revision, Index{});
}

TEST(BodyCodec, OnlyAFieldThatIsUsedNeedsItsVersion) {
  EXPECT_EQ(read(R"({"name":"a","hosts":[]})").needs, 0);
  EXPECT_EQ(read(R"({"name":"a","hosts":["h"]})").needs, 3);
}

TEST(BodyCodec, AnAnswerOfAnotherReleaseIsReadAsFarAsItIsKnown) {
  const auto body = from_json<Whole>(
      std::string(R"({"name":"longer","count":"x","colour":"pink","parts":3,"new":1,"revision":5.0})"));
  EXPECT_EQ(to_json(body), R"({"name":"longer","count":7,"colour":"red","at":null,"revision":5})");
  EXPECT_EQ(to_json(from_json<Whole>(std::string("<html>"))), to_json(Whole{}));
}

RC_GTEST_PROP(BodyCodecProperty, AnAnswerArrivesWhole, (uint8_t count, uint32_t time, uint32_t revision)) {
  Whole sent;
  sent.count = count;
  sent.at = {time};
  sent.revision = Index{revision};
  const auto got = from_json<Whole>(to_json(sent));
  RC_ASSERT(got.count == count && got.at.unix_ms == sent.at.unix_ms && got.revision == sent.revision);
}

}  // namespace patronus::contract::body_codec_test
