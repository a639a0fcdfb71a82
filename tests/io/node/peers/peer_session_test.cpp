// One link between two nodes, with bytes in pieces of any size: which nodes are accepted, which messages
// arrive, and what ends the link.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/version.h"
#include "io/node/limits.h"
#include "io/node/peers/limits.h"
#include "io/node/peers/session.h"

namespace patronus::peer::peer_session_test {
namespace {

constexpr ClusterId kCluster{{1, 2}};

PeerIdentity identity(const NodeId& id, uint64_t incarnation, ClusterId cluster = kCluster) {
  return {id, Incarnation{incarnation}, cluster, id + ":7443", id + ":8081", "0.1.0"};
}

Session dialler(NodeId expected = "b", PeerIdentity self = identity("a", 1)) {
  return Session(Side::kDialler, std::move(self), std::move(expected), Instant{0});
}
Session acceptor(PeerIdentity self = identity("b", 2)) {
  return Session(Side::kAcceptor, std::move(self), "", Instant{0});
}

// In pieces of random size, as from a socket.
void feed_in_pieces(Session& session, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto size = *rc::gen::inRange<size_t>(1, bytes.size() + 1);
    session.feed(bytes.substr(0, size));
    bytes.remove_prefix(size);
  }
}

void shake_hands(Session& from, Session& to) {
  to.feed(from.take_output());
  from.feed(to.take_output());
}

struct Link {
  Session from = dialler();
  Session to = acceptor();
  Link() { shake_hands(from, to); }
};

Message message(uint64_t ticket) { return {kCluster, Term{3}, ReadIndexRequest{ticket}}; }

std::vector<uint64_t> tickets(const std::vector<Message>& messages) {
  std::vector<uint64_t> all;
  for (const Message& m : messages) all.push_back(std::get<ReadIndexRequest>(m.body).ticket);
  return all;
}

// A frame as the other end would write it, optionally with a wrong checksum.
std::string frame(uint8_t type, std::string_view payload, uint32_t crc_error = 0) {
  std::string guarded(1, static_cast<char>(type));
  guarded += payload;
  std::string bytes;
  Writer out(bytes);
  out.u32(static_cast<uint32_t>(payload.size()));
  out.u32(crc32c(guarded) ^ crc_error);
  return bytes + guarded;
}

struct Hello {
  uint32_t magic = 0x4e525450;
  protocol::Version newest = protocol::kNewest;
  std::string added;
  PeerIdentity self = identity("a", 1);
  NodeId wanted = "b";

  std::string payload() const {
    std::string bytes;
    Writer out(bytes);
    out.u32(magic);
    out.u16(newest);
    out.bytes(self.id);
    out.u64(self.incarnation.value);
    encode(out, self.cluster_id);
    out.bytes(self.peer_address);
    out.bytes(self.api_address);
    out.bytes(self.version);
    out.boolean(self.rebuilds);
    out.u64(self.boot);
    out.u64(self.process);
    out.bytes(wanted);
    out.u32(0);  // former clusters
    out.u64(0);  // disk epoch
    out.u32(0);  // processes
    out.boolean(self.is_replica);
    out.raw(added);
    return bytes;
  }
};

// The acceptor's reason to refuse this greeting; empty if it accepts.
std::string refusal_of(const Hello& hello, PeerIdentity self = identity("b", 2)) {
  Session session = acceptor(std::move(self));
  session.feed(frame(1, hello.payload()));
  EXPECT_EQ(session.established(), session.failure().empty());
  // A node with the same id gets a greeting, so that it learns whom it has met.
  const bool greets = session.established() || session.met_namesake();
  EXPECT_EQ(session.take_output().empty(), !greets) << "who is refused is not greeted";
  return session.failure();
}

RC_GTEST_PROP(PeerSession, TheHandshakeWorksWhateverThePieces, ()) {
  Session from = dialler();
  Session to = acceptor();
  RC_ASSERT(!from.established());
  feed_in_pieces(to, from.take_output());
  RC_ASSERT(to.established());
  RC_ASSERT(!from.established());
  feed_in_pieces(from, to.take_output());
  RC_ASSERT(from.established());
  RC_ASSERT(to.peer() == identity("a", 1));
  RC_ASSERT(from.peer() == identity("b", 2));
}

TEST(PeerSession, AnAcceptorWaitsToBeGreeted) {
  Session session = acceptor();
  EXPECT_EQ(session.take_output(), "");
}

TEST(PeerSession, TheHandshakeHasADeadline) {
  Link link;
  EXPECT_EQ(dialler().deadline(), Instant{0} + limits::kHandshakeTimeout);
  EXPECT_EQ(acceptor().deadline(), Instant{0} + limits::kHandshakeTimeout);
  EXPECT_EQ(link.from.deadline(), Instant::never());
  EXPECT_EQ(link.to.deadline(), Instant::never());
}

RC_GTEST_PROP(PeerSession, MessagesArriveInOrderWhateverThePieces, ()) {
  Link link;
  const auto sent = *rc::gen::arbitrary<std::vector<uint64_t>>();
  for (const uint64_t ticket : sent) link.from.send(message(ticket));
  feed_in_pieces(link.to, link.from.take_output());
  RC_ASSERT(link.to.failure().empty());
  RC_ASSERT(tickets(link.to.take_messages()) == sent);
  RC_ASSERT(link.to.take_messages().empty());
}

TEST(PeerSession, RelayedBytesAreUnchanged) {
  Link link;
  link.from.relay("");
  link.from.send(message(1));
  link.from.relay(std::string(limits::kRelayedBytesMax, 'x'));
  link.to.feed(link.from.take_output());
  EXPECT_EQ(link.to.take_relayed(),
            (std::vector<std::string>{"", std::string(limits::kRelayedBytesMax, 'x')}));
  EXPECT_TRUE(link.to.take_relayed().empty());
  EXPECT_EQ(tickets(link.to.take_messages()), std::vector<uint64_t>{1});
  link.from.feed(frame(4, "x"));
  EXPECT_EQ(link.from.failure(), "sent a message in the wrong direction on a one-way connection");
}

TEST(PeerSession, AMessageArrivesOnceItIsComplete) {
  Link link;
  link.from.send(message(7));
  EXPECT_GT(link.from.output_bytes(), 0U);
  const std::string bytes = link.from.take_output();
  EXPECT_EQ(link.from.output_bytes(), 0U);
  link.to.feed(std::string_view(bytes).substr(0, bytes.size() - 1));
  EXPECT_TRUE(link.to.take_messages().empty());
  link.to.feed(std::string_view(bytes).substr(bytes.size() - 1));
  EXPECT_EQ(tickets(link.to.take_messages()), std::vector<uint64_t>{7});
}

// The largest append that a leader creates must fit: a single entry of the maximum size.
TEST(PeerSession, ALargeAppendFitsAFrame) {
  Link link;
  AppendRequest append;
  append.entries.push_back(
      {Index{1}, Term{1}, EntryKind::kCommand, {}, Blob(std::string(limits::kEntryBytesMax, 'x'))});
  link.from.send({kCluster, Term{1}, append});
  link.to.feed(link.from.take_output());
  EXPECT_EQ(link.to.failure(), "");
  EXPECT_EQ(link.to.take_messages().size(), 1U);
}

TEST(PeerSession, AcceptsANodeWithoutACluster) {
  Hello hello;
  hello.self.cluster_id = {};
  EXPECT_EQ(refusal_of(hello), "");
  EXPECT_EQ(refusal_of(Hello{}, identity("b", 2, ClusterId{})), "");
}

TEST(PeerSession, AcceptsANodeThatDialledAnAddress) {
  Hello hello;
  hello.wanted = "";
  EXPECT_EQ(refusal_of(hello), "");
}

TEST(PeerSession, RefusesOtherPrograms) {
  Hello hello;
  hello.magic = 0x20544547;
  EXPECT_EQ(refusal_of(hello), "is not a Patronus node");
}

TEST(PeerSession, RefusesAProtocolThatIsTooOld) {
  Hello hello;
  hello.newest = protocol::kPrevious;
  EXPECT_EQ(refusal_of(hello), "");
  hello.newest = protocol::kPrevious - 1;
  for (const char* remedy : {kPreviousRelease, "stop all nodes"})
    EXPECT_NE(refusal_of(hello).find(remedy), std::string::npos);
}

// A later version may add fields at the end.
TEST(PeerSession, IgnoresFieldsOfLaterVersions) {
  Hello hello;
  hello.newest = protocol::kNewest + 1;
  hello.added = "something new";
  EXPECT_EQ(refusal_of(hello), "");
}

TEST(PeerSession, AHelloNamesTheDiskEpoch) {
  PeerIdentity a = identity("a", 1);
  a.epoch = 7;
  a.processes = {70, 71};
  Session from(Side::kDialler, a, "b", Instant{});
  Session to = acceptor(identity("b", 2));
  to.feed(from.take_output());
  ASSERT_TRUE(to.established()) << to.failure();
  EXPECT_EQ(to.peer().epoch, 7U);
  EXPECT_EQ(to.peer().processes, a.processes);
}

TEST(PeerSession, AnAbandonedClusterLearnsOfItsSuccessor) {
  PeerIdentity old_one = identity("a", 1);
  PeerIdentity successor = identity("b", 2);
  old_one.cluster_id = ClusterId{{1, 1}};
  successor.cluster_id = ClusterId{{2, 2}};
  successor.former = {ClusterId{{9, 9}}, old_one.cluster_id};
  // In either direction, the node of the abandoned cluster learns about the successor.
  Session from(Side::kDialler, old_one, "b", Instant{});
  Session to = acceptor(successor);
  to.feed(from.take_output());
  EXPECT_NE(to.failure().find("was abandoned and replaced by cluster " + successor.cluster_id.hex()),
            std::string::npos);
  EXPECT_FALSE(to.successor());
  from.feed(to.take_output());
  ASSERT_TRUE(from.successor()) << from.failure();
  EXPECT_EQ(from.successor()->cluster_id, successor.cluster_id);
  Session back(Side::kDialler, successor, "a", Instant{});
  Session old_acceptor = acceptor(old_one);
  old_acceptor.feed(back.take_output());
  ASSERT_TRUE(old_acceptor.successor());
  EXPECT_EQ(old_acceptor.successor()->id, "b");
  // Without that relation, it is simply another cluster.
  successor.former.clear();
  Session other(Side::kDialler, successor, "a", Instant{});
  Session third = acceptor(old_one);
  third.feed(other.take_output());
  EXPECT_FALSE(third.successor());
  EXPECT_FALSE(third.failure().empty());
}

TEST(PeerSession, RefusesANodeThatDialledAnother) {
  Hello hello;
  hello.wanted = "c";
  EXPECT_EQ(refusal_of(hello), "expected node c, but this is node b");
}

TEST(PeerSession, RefusesANodeOtherThanTheOneDialled) {
  Session from = dialler("b");
  Session to = acceptor(identity("c", 3));
  Session any = dialler("");
  to.feed(any.take_output());
  ASSERT_TRUE(to.established());
  from.feed(to.take_output());
  EXPECT_EQ(from.failure(), "is node c, not the expected node b");
  EXPECT_FALSE(from.established());
}

TEST(PeerSession, RefusesANamesake) {
  Hello hello;
  hello.self = identity("b", 2);
  hello.self.process = 1;
  EXPECT_TRUE(refusal_of(hello).starts_with(
      "has this node's ID b and a copy of its data directory, and its address is "));
  hello.self = identity("b", 9);
  EXPECT_TRUE(refusal_of(hello).starts_with("has this node's ID b, and its address is "));
}

TEST(PeerSession, RefusesAnotherClusterAndNamesBoth) {
  Hello hello;
  hello.self.cluster_id = {{1, 3}};
  EXPECT_EQ(refusal_of(hello), "belongs to cluster " + hello.self.cluster_id.hex() +
                                   ", but this node belongs to cluster " + kCluster.hex());
}

TEST(PeerSession, RefusesAHelloThatCannotBeRead) {
  const auto with = [](auto change) {
    Hello hello;
    change(hello.self);
    return refusal_of(hello);
  };
  const std::string unreadable = "sent a malformed hello message";
  EXPECT_EQ(with([](PeerIdentity& p) { p.id = ""; }), unreadable);
  EXPECT_EQ(with([](PeerIdentity& p) { p.id = "a b"; }), unreadable);
  EXPECT_EQ(with([](PeerIdentity& p) { p.id = std::string(limits::kNodeIdBytesMax + 1, 'a'); }), unreadable);
  EXPECT_EQ(with([](PeerIdentity& p) { p.incarnation = {}; }), unreadable);
  EXPECT_EQ(with([](PeerIdentity& p) { p.peer_address = std::string(limits::kAddressBytesMax + 1, 'a'); }),
            unreadable);
  EXPECT_EQ(with([](PeerIdentity& p) { p.version = std::string(limits::kVersionBytesMax + 1, '1'); }),
            unreadable);
  Session longer = acceptor();
  longer.feed(frame(1, Hello{}.payload() + "x"));
  EXPECT_EQ(longer.failure(), unreadable);
}

TEST(PeerSession, RefusesEveryTruncatedHello) {
  const std::string whole = Hello{}.payload();
  for (size_t size = 0; size < whole.size(); ++size) {
    Session session = acceptor();
    session.feed(frame(1, std::string_view(whole).substr(0, size)));
    EXPECT_NE(session.failure(), "") << size << " bytes";
  }
}

TEST(PeerSession, RefusesASecondHello) {
  Link link;
  link.to.feed(frame(1, Hello{}.payload()));
  EXPECT_EQ(link.to.failure(), "sent a duplicate hello message");
}

TEST(PeerSession, TheHelloMustComeFirst) {
  for (const int type : {2, 3, 4}) {
    Session session = acceptor();
    session.feed(frame(static_cast<uint8_t>(type), ""));
    EXPECT_EQ(session.failure(), "did not start with a hello message");
    EXPECT_FALSE(session.said_goodbye());
  }
}

TEST(PeerSession, AWrongChecksumEndsIt) {
  Link link;
  link.to.feed(frame(2, "", 1));
  EXPECT_EQ(link.to.failure(), "sent a frame with an invalid checksum");
}

// Flips a random bit of a message's frame. The message must not arrive changed.
RC_GTEST_PROP(PeerSession, EveryFlippedBitIsDetected, ()) {
  Link link;
  link.from.send(message(7));
  std::string bytes = link.from.take_output();
  const auto at = *rc::gen::inRange<size_t>(0, bytes.size());
  bytes[at] = static_cast<char>(bytes[at] ^ (1 << *rc::gen::inRange(0, 8)));
  feed_in_pieces(link.to, bytes);
  RC_ASSERT(link.to.take_messages().empty());
}

// The header announces four gigabytes. It must be refused before any memory is allocated.
TEST(PeerSession, AFrameThatIsTooLargeIsRefusedAtItsHeader) {
  const auto header = [](size_t size) {
    std::string bytes;
    Writer out(bytes);
    out.u32(static_cast<uint32_t>(size));
    out.u32(0);
    out.u8(2);
    return bytes;
  };
  for (const size_t size : {limits::kFrameBytesMax + 1, size_t{0xffffffff}}) {
    Link link;
    link.to.feed(header(size));
    EXPECT_NE(link.to.failure().find(std::to_string(limits::kFrameBytesMax)), std::string::npos);
  }
  Link link;
  link.to.feed(header(limits::kFrameBytesMax));
  EXPECT_EQ(link.to.failure(), "");
  Session unknown_node = acceptor();
  unknown_node.feed(header(4096));
  EXPECT_NE(unknown_node.failure(), "") << "who has not said hello gets less";
}

TEST(PeerSession, AnUnknownTypeEndsIt) {
  for (const int type : {0, 6, 255}) {
    Link link;
    link.to.feed(frame(static_cast<uint8_t>(type), ""));
    EXPECT_EQ(link.to.failure(), "sent a frame of unknown type");
  }
}

TEST(PeerSession, AMessageThatCannotBeReadEndsIt) {
  Link link;
  link.to.feed(frame(2, "nonsense"));
  EXPECT_EQ(link.to.failure(), "sent a malformed message");
}

// Each direction has its own connection. Messages in the other direction violate the protocol.
TEST(PeerSession, ADiallerAcceptsNoMessages) {
  Link link;
  std::string bytes;
  encode_message(bytes, message(1));
  link.from.feed(frame(2, bytes));
  EXPECT_EQ(link.from.failure(), "sent a message in the wrong direction on a one-way connection");
  EXPECT_TRUE(link.from.take_messages().empty());
}

TEST(PeerSession, AfterAFailureNothingIsAccepted) {
  Link link;
  link.from.send(message(1));
  link.to.feed(frame(9, ""));
  link.to.feed(link.from.take_output());
  EXPECT_TRUE(link.to.take_messages().empty());
  EXPECT_FALSE(link.to.established());
}

TEST(PeerSession, EitherEndMayLeaveOnPurpose) {
  Link link;
  link.from.send(message(1));
  link.from.goodbye();
  link.to.feed(link.from.take_output());
  EXPECT_TRUE(link.to.said_goodbye());
  EXPECT_EQ(link.to.failure(), "");
  EXPECT_EQ(tickets(link.to.take_messages()), std::vector<uint64_t>{1}) << "what came before it counts";
  link.to.goodbye();
  link.from.feed(link.to.take_output());
  EXPECT_TRUE(link.from.said_goodbye());
}

TEST(PeerSession, SendsNoGoodbyeBeforeTheHello) {
  Session session = acceptor();
  session.goodbye();
  EXPECT_EQ(session.take_output(), "");
}

RC_GTEST_PROP(PeerSession, SurvivesAnyBytes, (const std::string& bytes)) {
  Session fresh = *rc::gen::arbitrary<bool>() ? acceptor() : dialler();
  feed_in_pieces(fresh, bytes);
  Link link;
  feed_in_pieces(*rc::gen::arbitrary<bool>() ? link.to : link.from, bytes);
}

// Random bytes inside a valid frame get further than random bytes alone.
RC_GTEST_PROP(PeerSession, SurvivesAnyPayload, (const std::string& payload)) {
  Link link;
  const auto type = static_cast<uint8_t>(*rc::gen::inRange(0, 5));
  feed_in_pieces(*rc::gen::arbitrary<bool>() ? link.to : link.from, frame(type, payload));
  Session fresh = acceptor();
  feed_in_pieces(fresh, frame(1, payload));
  RC_ASSERT(!fresh.established());
}

}  // namespace
}  // namespace patronus::peer::peer_session_test
