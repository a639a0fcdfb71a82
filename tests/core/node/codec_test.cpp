// Every encoded message between nodes is decoded to the same value, and everything else is refused.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/limits.h"
#include "core/node/member_reports.h"
#include "core/node/message.h"
#include "tests/core/encodings.h"

namespace patronus::codec_test {
namespace {

using namespace encodings;

// Messages are compared field by field. Comparing only encodings would miss a field that is never encoded.
// The structured binding doesn't compile if a field is missing from the list.
#define FIELDS(Body, ...)          \
  auto fields(const Body& m) {     \
    const auto& [__VA_ARGS__] = m; \
    return std::tie(__VA_ARGS__);  \
  }
FIELDS(PreVoteRequest, next_term, last_index, last_term)
FIELDS(PreVoteResponse, next_term, granted)
FIELDS(VoteRequest, last_index, last_term, transfer)
FIELDS(VoteResponse, granted, wall)
FIELDS(AppendRequest, prev_index, prev_term, commit, entries, wants_ack)
FIELDS(AppendResponse, success, match, prev_index, hint_index, hint_term)
FIELDS(Heartbeat, round, commit, leader_commit, stamp, fresh_as_of, fresh_commit, report)
FIELDS(HeartbeatResponse, round, applied, wall, clock, draining, durable, room, report)
FIELDS(TimeoutNow, cause)
FIELDS(TransferRequest, ticket, target, cause)
FIELDS(TransferRefused, ticket, why)
FIELDS(ForwardWrites, commands)
FIELDS(WritesRefused, why, sequences)
FIELDS(ReadIndexRequest, ticket)
FIELDS(NotMember, configuration_index, removed)
auto fields(const DiskRolledBack&) { return std::tuple<>(); }
FIELDS(LoginFailed, email, address)
auto fields(const MembersRequest&) { return std::tuple<>(); }
FIELDS(MembersResponse, configuration_index, members)
FIELDS(StateReport, hashes)
FIELDS(LogReport, commit, commit_term, leads, rebuild, terms)
FIELDS(WritesDelayed, sequences)
FIELDS(LinkProbe, sent_ns, rows)
FIELDS(LinkProbeResponse, sent_ns)
FIELDS(NodeReport, json)
FIELDS(OfferSnapshot, snapshot)
FIELDS(FetchPart, snapshot, offset)
FIELDS(SnapshotPart, snapshot, offset, bytes)
FIELDS(ReadIndexResponse, ticket, index)
#undef FIELDS

template <typename Body>
bool same(const Body& a, const Body& b) {
  return fields(a) == fields(b);
}
bool same(const Message& a, const Message& b) {
  if (a.cluster_id != b.cluster_id || a.term != b.term || a.body.index() != b.body.index()) return false;
  return std::visit(
      [&](const auto& body) { return same(body, std::get<std::decay_t<decltype(body)>>(b.body)); }, a.body);
}

AppendRequest append(Term message_term) {
  AppendRequest m{Index{*rc::gen::inRange<uint64_t>(0, 1000)}, Term{}, Index{number()}, {}, coin()};
  m.prev_term = Term{*rc::gen::inRange<uint64_t>(0, message_term.value + 1)};
  uint64_t term = std::max<uint64_t>(1, m.prev_term.value);
  const size_t count = few();
  for (size_t i = 1; i <= count; ++i) {
    term = *rc::gen::inRange(term, message_term.value + 1);
    m.entries.push_back(entry(m.prev_index.value + i, term));
  }
  return m;
}

Heartbeat heartbeat() {
  Heartbeat m;
  m.round = Round{number()};
  m.commit = Index{number()};
  m.leader_commit = Index{number()};
  m.stamp = stamp();
  m.fresh_as_of = Instant{static_cast<int64_t>(number())};
  m.fresh_commit = Index{number()};
  std::vector<MemberView> views(few());
  for (MemberView& view : views) {
    view = {node_id(),
            coin(),
            Index{number()},
            Index{number()},
            *rc::gen::arbitrary<int64_t>(),
            coin(),
            *rc::gen::element(LogSpace::kNone, LogSpace::kPlenty),
            {Incarnation{number()}, number(), number()}};
  }
  m.report = encode_views(views);
  return m;
}

Snapshot some_transfer() {
  return {Index{*rc::gen::inRange<uint64_t>(1, 1'000'000)}, number(),
          *rc::gen::inRange<uint64_t>(1, limits::kSnapshotBytesMax)};
}
uint64_t some_offset(const Snapshot& snapshot) {
  return *rc::gen::inRange<uint64_t>(0, snapshot.bytes) / limits::kTransferPartBytes *
         limits::kTransferPartBytes;
}

MessageBody body(size_t kind, Term term) {
  switch (kind) {
    case 0:
      return PreVoteRequest{Term{number()}, Index{number()}, Term{number()}};
    case 1:
      return PreVoteResponse{Term{number()}, coin()};
    case 2:
      return VoteRequest{Index{number()}, Term{number()}, coin()};
    case 3:
      return VoteResponse{coin(), WallTime{static_cast<int64_t>(number())}};
    case 4:
      return append(term);
    case 5:
      return AppendResponse{coin(), Index{number()}, Index{number()}, Index{number()}, Term{number()}};
    case 6:
      return heartbeat();
    case 7:
      return HeartbeatResponse{Round{number()},
                               Index{number()},
                               WallTime{*rc::gen::arbitrary<int64_t>()},
                               Instant{*rc::gen::arbitrary<int64_t>()},
                               coin(),
                               Index{number()},
                               *rc::gen::element(LogSpace::kNone, LogSpace::kPlenty),
                               encode_report({*rc::gen::inRange<uint8_t>(0, limits::kLeaderPriorityMax + 1),
                                              static_cast<uint32_t>(number()),
                                              {Incarnation{number()}, number(), number()},
                                              {Incarnation{number()}, number(), number()}})};
    case 9:
      return ForwardWrites{{blob(), blob(), blob()}};
    case 10:
      return WritesRefused{*rc::gen::element(Outcome::kBusy, Outcome::kFull, Outcome::kWouldBreakQuorum,
                                             Outcome::kLeads, Outcome::kTooOld),
                           *rc::gen::arbitrary<std::vector<uint64_t>>()};
    case 11:
      return ReadIndexRequest{number()};
    case 12:
      return ReadIndexResponse{number(), Index{number()}};
    case 13:
      return TransferRequest{number(), coin() ? node_id() : "",
                             *rc::gen::element(LeaderCause::kTransfer, LeaderCause::kForced)};
    case 14:
      return TransferRefused{number(),
                             *rc::gen::element(TransferFailure::kUnknownNode, TransferFailure::kDraining,
                                               TransferFailure::kNobody)};
    case 15:
      return NotMember{Index{number()}, coin()};
    case 16:
      return OfferSnapshot{some_transfer()};
    case 17: {
      const Snapshot snapshot = some_transfer();
      return FetchPart{snapshot, some_offset(snapshot)};
    }
    case 18: {
      const Snapshot snapshot = some_transfer();
      return SnapshotPart{snapshot, some_offset(snapshot), blob()};
    }
    case 19:
      return DiskRolledBack{};
    case 20:
      return LoginFailed{text().substr(0, limits::kEmailBytesMax),
                         text().substr(0, limits::kSessionAddressBytesMax)};
    case 21:
      return MembersRequest{};
    case 22:
      return MembersResponse{Index{7},
                             {{"n1", Incarnation{*rc::gen::arbitrary<uint64_t>()}}, {"n2", Incarnation{5}}}};
    case 23:
      return NodeReport{text()};
    case 24:
      return StateReport{{{Index{number()}, Term{number()}, number()}}};
    case 25:
      return LogReport{
          Index{number()}, Term{number()}, coin(), coin(), {{Index{number()}, Term{number()}, number()}}};
    case 26:
      return WritesDelayed{{number(), number()}};
    case 27:
      return LinkProbe{*rc::gen::arbitrary<int64_t>(),
                       {{"n1", 3, coin(), 4, {{"n2", LinkState::kSlow, 5, 6, 7}, {"n3"}}}}};
    case 28:
      return LinkProbeResponse{*rc::gen::arbitrary<int64_t>()};
    default:
      return TimeoutNow{*rc::gen::element(LeaderCause::kTransfer, LeaderCause::kDrain, LeaderCause::kForced)};
  }
}

Message message() {
  const Term term{*rc::gen::inRange<uint64_t>(1, 100)};
  const auto kind = *rc::gen::inRange<size_t>(0, std::variant_size_v<MessageBody>);
  return {cluster_id(), term, body(kind, term)};
}

std::string encoded(const Message& m) {
  std::string bytes;
  encode_message(bytes, m);
  return bytes;
}

RC_GTEST_PROP(MessageCodec, DecodesWhatItEncoded, ()) {
  const Message m = message();
  const std::optional<Message> back = decode_message(encoded(m));
  RC_ASSERT(back.has_value());
  RC_ASSERT(same(m, *back));
}

// The property above selects kinds at random. This one covers all of them.
RC_GTEST_PROP(MessageCodec, KnowsEveryKind, ()) {
  for (size_t kind = 0; kind < std::variant_size_v<MessageBody>; ++kind) {
    const Message m{cluster_id(), Term{9}, body(kind, Term{9})};
    RC_ASSERT(m.body.index() == kind);
    const std::optional<Message> back = decode_message(encoded(m));
    RC_ASSERT(back.has_value());
    RC_ASSERT(same(m, *back));
    RC_ASSERT(message_name(m) == message_name(*back));
  }
}

RC_GTEST_PROP(MessageCodec, RefusesAllButTheWhole, ()) {
  refuses_all_but_the_whole(encoded(message()), [](std::string_view bytes) { return decode_message(bytes); });
}

RC_GTEST_PROP(MessageCodec, SurvivesDamage, ()) {
  std::string bytes = encoded(message());
  const auto at = *rc::gen::inRange<size_t>(0, bytes.size());
  bytes[at] = *rc::gen::arbitrary<char>();
  // Some damage results in another valid message. If it is accepted, it must encode to the same bytes.
  if (const std::optional<Message> back = decode_message(bytes)) RC_ASSERT(encoded(*back) == bytes);
}

RC_GTEST_PROP(MessageCodec, SurvivesAnyBytes, (std::string bytes)) {
  if (!bytes.empty() && coin()) bytes[0] = static_cast<char>(*rc::gen::inRange(0, 13));
  if (const std::optional<Message> back = decode_message(bytes)) RC_ASSERT(encoded(*back) == bytes);
}

TEST(MessageCodec, RefusesAnUnknownKind) {
  std::string bytes = encoded({{}, Term{1}, ReadIndexRequest{1}});
  bytes[0] = 12;
  EXPECT_FALSE(decode_message(bytes));
  bytes[0] = '\xff';
  EXPECT_FALSE(decode_message(bytes));
}

bool append_is_taken(uint64_t message_term, uint64_t prev_index, uint64_t prev_term,
                     std::vector<Entry> entries) {
  const AppendRequest request{Index{prev_index}, Term{prev_term}, Index{}, std::move(entries)};
  return decode_message(encoded({{}, Term{message_term}, request})).has_value();
}

TEST(MessageCodec, AcceptsConsecutiveEntriesWhoseTermsDoNotFall) {
  EXPECT_TRUE(append_is_taken(3, 4, 2, {plain_entry(5, 2), plain_entry(6, 3), plain_entry(7, 3)}));
  EXPECT_TRUE(append_is_taken(3, 0, 0, {plain_entry(1, 1)}));
  EXPECT_TRUE(append_is_taken(3, 4, 2, {}));
}

// Such appends would violate the log's assertions, so decoding must refuse them.
TEST(MessageCodec, RefusesAppendsWithGaps) {
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(6, 2)}));
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(4, 2)}));
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(5, 2), plain_entry(7, 2)}));
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(5, 2), plain_entry(5, 2)}));
  EXPECT_FALSE(append_is_taken(3, ~uint64_t{0}, 2, {plain_entry(0, 2)}));
}

TEST(MessageCodec, RefusesAppendsWhoseTermsFall) {
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(5, 1)}));
  EXPECT_FALSE(append_is_taken(3, 4, 1, {plain_entry(5, 2), plain_entry(6, 1)}));
}

TEST(MessageCodec, RefusesEntriesOfTermsAboveTheMessages) {
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(5, 4)}));
  EXPECT_FALSE(append_is_taken(3, 4, 2, {plain_entry(5, 3), plain_entry(6, 4)}));
}

// A count of four billion with no items behind it must be refused before any memory is allocated for it.
TEST(MessageCodec, RefusesCountsAboveTheRemainingBytes) {
  const auto with_last_count = [](const Message& m, uint32_t count) {
    std::string bytes = encoded(m);
    bytes.resize(bytes.size() - 4);
    Writer(bytes).u32(count);
    return bytes;
  };
  for (const uint32_t count : {1U, 4096U, 0xffffffffU}) {
    EXPECT_FALSE(decode_message(with_last_count({{}, Term{1}, AppendRequest{}}, count)));
    EXPECT_FALSE(decode_message(with_last_count({{}, Term{1}, Heartbeat{}}, count)));
    EXPECT_FALSE(decode_message(with_last_count({{}, Term{1}, ForwardWrites{}}, count)));
    EXPECT_FALSE(decode_message(with_last_count({{}, Term{1}, WritesRefused{}}, count)));
  }
}

TEST(MessageCodec, RefusesListsAboveTheirLimits) {
  const auto taken = [](MessageBody m) {
    return decode_message(encoded({{}, Term{1}, std::move(m)})).has_value();
  };
  Heartbeat heartbeat;
  heartbeat.report = encode_views(std::vector<MemberView>(limits::kMembersMax));
  EXPECT_TRUE(taken(heartbeat));
  heartbeat.report = encode_views(std::vector<MemberView>(limits::kMembersMax + 1));
  EXPECT_FALSE(taken(heartbeat));
  EXPECT_TRUE(taken(ForwardWrites{std::vector<Blob>(limits::kWritesInFlightMax)}));
  EXPECT_FALSE(taken(ForwardWrites{std::vector<Blob>(limits::kWritesInFlightMax + 1)}));
  EXPECT_FALSE(taken(WritesRefused{Outcome::kBusy, std::vector<uint64_t>(limits::kWritesInFlightMax + 1)}));
  std::vector<Entry> entries;
  for (uint64_t i = 1; i <= limits::kAppendEntriesMax; ++i) entries.push_back(plain_entry(i, 1));
  EXPECT_TRUE(append_is_taken(1, 0, 0, entries));
  entries.push_back(plain_entry(entries.size() + 1, 1));
  EXPECT_FALSE(append_is_taken(1, 0, 0, entries));
}

RC_GTEST_PROP(EpochsCodec, DecodesWhatItEncoded, ()) {
  EpochRecord epochs{number() + 1, coin(), {number()}, {}};
  for (size_t n = few(); n > 0; --n) epochs.processes.push_back(number());
  for (size_t n = few(); n > 0; --n) epochs.others.push_back({Incarnation{number() + 1}, number(), number()});
  const Blob written = encode_epochs(epochs);
  RC_ASSERT(decode_epochs(written.view()) == epochs);
  RC_ASSERT(written.size() <= limits::kUserRecordBytesMax);
  RC_ASSERT(!decode_epochs(written.view().substr(0, written.size() - 1)));
  EpochRecord many = epochs;
  many.others.resize(limits::kMembersMax + 1, {Incarnation{1}, 1, 1});
  RC_ASSERT(!decode_epochs(encode_epochs(many).view()));
  many = epochs;
  many.processes.resize(limits::kEpochProcessesMax + 1);
  RC_ASSERT(!decode_epochs(encode_epochs(many).view()));
}

// A faulty peer must not be able to use up the terms, or to cause a batch that no log accepts.
TEST(CodecBounds, RefusesImpossiblyHighTerms) {
  const auto taken = [](Term term, MessageBody m) {
    return decode_message(encoded({{}, term, std::move(m)})).has_value();
  };
  EXPECT_TRUE(taken(Term{limits::kCounterMax}, VoteResponse{true, {}}));
  EXPECT_FALSE(taken(Term{limits::kCounterMax + 1}, VoteResponse{true, {}}));
  EXPECT_FALSE(taken(Term{UINT64_MAX}, VoteRequest{Index{1}, Term{1}}));
  EXPECT_FALSE(taken(Term{1}, PreVoteRequest{Term{UINT64_MAX}, Index{1}, Term{1}}));
}

TEST(CodecBounds, RefusesAppendsThatFitNoBatchOfTheLog) {
  AppendRequest request;
  const Blob payload(std::string(limits::kMiB, 'x'));
  for (uint64_t i = 1; i <= 4; ++i)
    request.entries.push_back({Index{i}, Term{1}, EntryKind::kCommand, {}, payload});
  EXPECT_FALSE(decode_message(encoded({{}, Term{1}, request})));
  request.entries.resize(2);
  EXPECT_TRUE(decode_message(encoded({{}, Term{1}, request})));
}

}  // namespace
}  // namespace patronus::codec_test
