// The limits of messages and those of a link fit together: the largest hellos and messages arrive.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/member_reports.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "io/node/peers/session.h"

namespace patronus::largest_messages_test {
namespace {

using namespace limits;

std::string text(size_t bytes) { return std::string(bytes, 'x'); }

PeerIdentity largest_identity(char letter) {
  return {std::string(kNodeIdBytesMax, letter),
          Incarnation{UINT64_MAX},
          {{1, 2}},
          text(kAddressBytesMax),
          text(kAddressBytesMax),
          text(kVersionBytesMax),
          true,
          UINT64_MAX,
          UINT64_MAX - 1,
          protocol::kNewest + 1,
          std::vector(kFormerClustersKept, ClusterId{{3, 4}}),
          UINT64_MAX - 2,
          std::vector<uint64_t>(kEpochProcessesMax, UINT64_MAX)};
}

struct Link {
  Link(const PeerIdentity& dialler, const PeerIdentity& acceptor)
      : from(peer::Side::kDialler, dialler, acceptor.id, {}), to(peer::Side::kAcceptor, acceptor, "", {}) {
    to.feed(from.take_output());
    from.feed(to.take_output());
  }
  peer::Session from;
  peer::Session to;
};

TEST(LargestMessages, CrossALink) {
  Link link(largest_identity('a'), largest_identity('b'));
  ASSERT_TRUE(link.from.established()) << link.to.failure() << link.from.failure();
  EXPECT_EQ(link.to.peer(), largest_identity('a'));
  EXPECT_EQ(link.from.peer(), largest_identity('b'));
  const NodeId id = text(kNodeIdBytesMax);
  const MemberView view{id, true, Index{UINT64_MAX}, {}, -1, true, LogSpace::kPlenty, {}};
  const Snapshot snapshot{Index{kCounterMax}, UINT64_MAX, kSnapshotBytesMax};
  const MessageBody bodies[] = {
      Heartbeat{
          {}, {}, {}, {kStampMax, kStampMax}, Instant{INT64_MAX}, {}, encode_views({kMembersMax, view})},
      PreVoteRequest{Term{kCounterMax}, Index{UINT64_MAX}, Term{UINT64_MAX}},
      ForwardWrites{{Blob(text(kEntryBytesMax)), Blob(text(300))}},
      WritesRefused{Outcome::kBusy, std::vector<uint64_t>(kWritesInFlightMax)},
      TransferRequest{UINT64_MAX, id, LeaderCause::kForced},
      SnapshotPart{snapshot, kSnapshotBytesMax - kTransferPartBytes, Blob(text(kTransferPartBytes))},
      LoginFailed{text(kEmailBytesMax), text(kSessionAddressBytesMax)},
      MembersResponse{{}, {kMembersMax, {id, Incarnation{1}}}},
      NodeReport{text(kNodeReportBytesMax)}};
  for (const MessageBody& body : bodies) {
    link.from.send({{{1, 2}}, Term{kCounterMax}, body});
    link.to.feed(link.from.take_output());
    ASSERT_EQ(link.to.take_messages().size(), 1U) << body.index() << ": " << link.to.failure();
  }
}

TEST(LargestMessages, BothEndsTellTheirOwnHelloFromThatOfAnotherNodeWithTheirId) {
  for (const bool is_itself : {true, false}) {
    PeerIdentity other = largest_identity('a');
    if (!is_itself) other.incarnation = Incarnation{5};
    const Link link(largest_identity('a'), other);
    for (const peer::Session* end : {&link.from, &link.to}) {
      EXPECT_FALSE(end->established() || end->successor());
      EXPECT_EQ(std::pair(end->met_itself(), end->met_namesake()), std::pair(is_itself, !is_itself));
    }
  }
}

}  // namespace
}  // namespace patronus::largest_messages_test
