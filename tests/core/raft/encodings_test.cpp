// Every encoded entry, hard state, configuration and leader record is decoded to the same value, and
// everything else is refused.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/raft/configuration.h"
#include "core/raft/leader_record.h"
#include "core/raft/log_space.h"
#include "tests/core/encodings.h"

namespace patronus::encodings_test {
namespace {

using namespace encodings;

Configuration configuration() {
  Configuration c{{{*rc::gen::inRange<uint64_t>(1, 1000), number()}}, {}};
  const auto count = *rc::gen::inRange<size_t>(1, limits::kMembersMax + 1);
  for (size_t i = 0; i < count; ++i) {
    const std::string id = "n" + std::to_string(i) + node_id().substr(0, 20);
    c.members.push_back({id, Incarnation{*rc::gen::inRange<uint64_t>(1, 1000)}, text(), text(),
                         i == 0 ? MemberState::kVoter : static_cast<MemberState>(*rc::gen::inRange(1, 5))});
  }
  return c;
}

std::optional<Entry> read_entry(std::string_view bytes) {
  Reader in(bytes);
  Entry e = decode<Entry>(in);
  return in.done() ? std::optional(e) : std::nullopt;
}

std::optional<HardState> read_hard_state(std::string_view bytes) {
  Reader in(bytes);
  HardState hard = decode<HardState>(in);
  return in.done() ? std::optional(hard) : std::nullopt;
}

RC_GTEST_PROP(EntryCodec, DecodesWhatItEncoded, ()) {
  const Entry e = entry(*rc::gen::inRange<uint64_t>(1, 1000), *rc::gen::inRange<uint64_t>(1, 1000));
  std::string bytes;
  Writer out(bytes);
  encode(out, e);
  RC_ASSERT(bytes.size() == e.encoded_bytes());
  RC_ASSERT(read_entry(bytes) == e);
  refuses_all_but_the_whole(bytes, read_entry);
}

TEST(EntryCodec, RefusesImpossibleEntries) {
  const auto taken = [](Entry e) {
    std::string bytes;
    Writer out(bytes);
    encode(out, e);
    return read_entry(bytes).has_value();
  };
  Entry e = plain_entry(1, 1);
  EXPECT_TRUE(taken(e));
  e.kind = static_cast<EntryKind>(4);
  EXPECT_FALSE(taken(e));
  e.kind = static_cast<EntryKind>(0);
  EXPECT_FALSE(taken(e));
  EXPECT_FALSE(taken(plain_entry(0, 1)));
  EXPECT_FALSE(taken(plain_entry(1, 0)));
  EXPECT_FALSE(taken(plain_entry(limits::kCounterMax + 1, 1)));
  for (const int64_t ms : {int64_t{-1}, limits::kStampMax, limits::kStampMax + 1}) {
    for (const Stamp stamp : {Stamp{ms, 0}, Stamp{0, ms}})
      EXPECT_EQ(taken({Index{1}, Term{1}, EntryKind::kCommand, stamp, {}}), ms == limits::kStampMax) << ms;
  }
  e = plain_entry(1, 1);
  e.payload = Blob(std::string(limits::kEntryBytesMax, 'x'));
  EXPECT_TRUE(taken(e));
  e.payload = Blob(std::string(limits::kEntryBytesMax + 1, 'x'));
  EXPECT_FALSE(taken(e));
}

RC_GTEST_PROP(HardStateCodec, DecodesWhatItEncoded, ()) {
  const HardState hard{Term{number()}, coin() ? node_id() : "", cluster_id(), number()};
  std::string bytes;
  Writer out(bytes);
  encode(out, hard);
  RC_ASSERT(read_hard_state(bytes) == hard);
  refuses_all_but_the_whole(bytes, read_hard_state);
}

TEST(HardStateCodec, RefusesAVoteForAnInvalidId) {
  std::string bytes;
  Writer out(bytes);
  encode(out, HardState{Term{1}, "not a node", {}, 1});
  EXPECT_FALSE(read_hard_state(bytes));
}

RC_GTEST_PROP(ConfigurationCodec, DecodesWhatItEncoded, ()) {
  const Configuration c = configuration();
  const std::string bytes = encode_configuration(c);
  RC_ASSERT(decode_configuration(bytes) == c);
  refuses_all_but_the_whole(bytes, decode_configuration);
}

RC_GTEST_PROP(ConfigurationCodec, SurvivesAnyBytes, (const std::string& bytes)) {
  if (const auto back = decode_configuration(bytes)) RC_ASSERT(encode_configuration(*back) == bytes);
}

TEST(ConfigurationCodec, RefusesImpossibleConfigurations) {
  const Member a{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter};
  const Member b{"b", Incarnation{2}, "b:1", "b:2", MemberState::kVoter};
  const auto taken = [](Configuration c) {
    return decode_configuration(encode_configuration(c)).has_value();
  };
  EXPECT_TRUE(taken({{{1, 2}}, {a, b}}));
  EXPECT_FALSE(taken({{{0, 0}}, {a, b}}));
  EXPECT_FALSE(taken({{{1, 2}}, {}}));
  EXPECT_FALSE(taken({{{1, 2}}, {b, a}}));
  EXPECT_FALSE(taken({{{1, 2}}, {a, a}}));
  Member odd = a;
  for (const MemberState none : {MemberState::kLearner, MemberState::kJoining, MemberState::kLeaving}) {
    odd.state = none;
    EXPECT_FALSE(taken({{{1, 2}}, {odd}})) << "somebody must vote in either half";
    EXPECT_TRUE(taken({{{1, 2}}, {odd, b}}));
  }
  odd.state = static_cast<MemberState>(0);
  EXPECT_FALSE(taken({{{1, 2}}, {odd, b}}));
  odd.state = static_cast<MemberState>(5);
  EXPECT_FALSE(taken({{{1, 2}}, {odd, b}}));
  odd = a;
  odd.incarnation = Incarnation{};
  EXPECT_FALSE(taken({{{1, 2}}, {odd}}));
  odd = a;
  odd.id = "a b";
  EXPECT_FALSE(taken({{{1, 2}}, {odd}}));
  odd = a;
  odd.peer_address = odd.api_address = std::string(limits::kAddressBytesMax, 'a');
  EXPECT_TRUE(taken({{{1, 2}}, {odd}}));
  odd.api_address += 'a';
  EXPECT_FALSE(taken({{{1, 2}}, {odd}}));
  Configuration many{{{1, 2}}, {}};
  for (size_t i = 0; i <= limits::kMembersMax; ++i) {
    many.members.push_back({"n" + std::to_string(i), Incarnation{i + 1}, "", "", MemberState::kVoter});
  }
  EXPECT_FALSE(taken(many));
}

RC_GTEST_PROP(LeaderRecordCodec, DecodesWhatItEncoded, ()) {
  const LeaderRecord r{node_id(), static_cast<LeaderCause>(*rc::gen::inRange(1, 7))};
  const std::string bytes = serialized(r);
  const auto back = deserialized<LeaderRecord>(bytes);
  RC_ASSERT(back.has_value());
  RC_ASSERT(back->leader == r.leader);
  RC_ASSERT(back->cause == r.cause);
  refuses_all_but_the_whole(bytes, deserialized<LeaderRecord>);
}

TEST(RaftNames, BelongToTheirValues) {
  using enum LeaderCause;
  using enum LogSpace;
  std::string names;
  for (const auto cause : {kStart, kTimeout, kCrash, kTransfer, kDrain, kForced})
    names.append(cause_name(cause)) += ' ';
  for (const auto space : {kNone, kLow, kUnknown, kPlenty}) names.append(log_space_name(space)) += ' ';
  EXPECT_EQ(names, "start timeout crash transfer drain forced none low unknown plenty ");
}

}  // namespace
}  // namespace patronus::encodings_test
