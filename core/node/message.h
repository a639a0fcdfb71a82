// Messages between nodes: those of consensus, and those that nodes handle themselves. Every message carries
// the sender's term and cluster. The link says who sent it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/node/links/link_row.h"
#include "core/raft/message.h"
#include "core/raft/transfer_failure.h"
#include "core/snapshot/snapshot.h"
#include "core/state/accounts/limits.h"
#include "core/state/result.h"

namespace patronus {

// Writes of the sender's clients, each an encoded command. There is no response: the sender sees its sequence
// numbers when it applies the log.
struct ForwardWrites {
  static constexpr uint8_t kTag = 9;
  std::vector<Blob> commands;

  void serialize(auto& ar) { ar(commands, limits::kWritesInFlightMax, 4, limits::kEntryBytesMax); }
};
// The leader did not append these writes to its log, and won't try again by itself.
struct WritesRefused {
  static constexpr uint8_t kTag = 10;
  Outcome why = Outcome::kBusy;
  std::vector<uint64_t> sequences;

  void serialize(auto& ar) {
    ar(why, Outcome::kTooOld);
    ar.check(is_refusal(why));
    ar(sequences, limits::kWritesInFlightMax, 8);
  }
};
// These writes wait at the leader for scripts, so their node should go on waiting too.
struct WritesDelayed {
  static constexpr uint8_t kTag = 26;
  std::vector<uint64_t> sequences;

  void serialize(auto& ar) { ar(sequences, limits::kWritesInFlightMax, 8); }
};
// An operator at the sender wants another leader: the target, or the most suitable node if it is empty. It is
// meant only for the leader of the message's term. The only response is a refusal: the sender sees the next
// leader's first entry in the log.
struct TransferRequest {
  static constexpr uint8_t kTag = 13;
  uint64_t ticket = 0;
  NodeId target;
  LeaderCause cause = LeaderCause::kForced;

  void serialize(auto& ar) {
    ar(ticket);
    ar(target, limits::kNodeIdBytesMax);
    ar.check(target.empty() || is_node_id(target));
    ar(cause, LeaderCause::kForced);
  }
};
struct TransferRefused {
  static constexpr uint8_t kTag = 14;
  uint64_t ticket = 0;
  TransferFailure why = TransferFailure::kNobody;

  void serialize(auto& ar) {
    ar(ticket);
    ar(why, TransferFailure::kNobody);
  }
};
struct ReadIndexRequest {
  static constexpr uint8_t kTag = 11;
  uint64_t ticket = 0;

  void serialize(auto& ar) { ar(ticket); }
};
struct ReadIndexResponse {
  static constexpr uint8_t kTag = 12;
  uint64_t ticket = 0;
  Index index;

  void serialize(auto& ar) {
    ar(ticket);
    ar(index);
  }
};

// The sender's committed configuration, which has this index, doesn't contain the receiver's data directory.
struct NotMember {
  static constexpr uint8_t kTag = 15;
  Index configuration_index;
  bool removed = false;  // the replicated state lists it as removed, which is final

  void serialize(auto& ar) {
    ar(configuration_index);
    ar(removed);
  }
};

// The receiver needs entries that the leader has compacted, so it should fetch this snapshot.
struct OfferSnapshot {
  static constexpr uint8_t kTag = 16;
  Snapshot snapshot;

  void serialize(auto& ar) { ar(snapshot); }
};
// Requests the part that starts at `offset`. All parts but the last have the same size.
struct FetchPart {
  static constexpr uint8_t kTag = 17;
  Snapshot snapshot;
  uint64_t offset = 0;

  void serialize(auto& ar) {
    ar(snapshot);
    ar(offset);
    ar.check(snapshot.has_part_at(offset));
  }
};
// Without bytes: the sender doesn't have that snapshot, or no longer has it.
struct SnapshotPart {
  static constexpr uint8_t kTag = 18;
  Snapshot snapshot;
  uint64_t offset = 0;
  Blob bytes;

  void serialize(auto& ar) {
    ar(snapshot);
    ar(offset);
    ar.check(snapshot.has_part_at(offset));
    ar(bytes, limits::kTransferPartBytes);
  }
};

// The receiver's disk was rolled back: it has forgotten votes or entries that others rely on.
struct DiskRolledBack {
  static constexpr uint8_t kTag = 19;
  void serialize(auto&) {}
};

// A client at this address gave the sender a wrong password for this user. All nodes count it, so that nobody
// gets more guesses by asking another node.
struct LoginFailed {
  static constexpr uint8_t kTag = 20;
  std::string email;
  std::string address;

  void serialize(auto& ar) {
    ar(email, limits::kEmailBytesMax);
    ar(address, limits::kSessionAddressBytesMax);
  }
};

// Asks who the members are by the receiver's log. Only nodes of release 20a673b send it.
struct MembersRequest {
  static constexpr uint8_t kTag = 21;
  void serialize(auto&) {}
};
struct MemberName {
  NodeId id;
  Incarnation incarnation;

  void serialize(auto& ar) {
    ar(id, limits::kNodeIdBytesMax);
    ar.check(is_node_id(id));
    ar(incarnation);
  }
  friend bool operator==(const MemberName& a, const MemberName& b) {
    return a.incarnation == b.incarnation && a.id == b.id;
  }
};
// The members of the sender's latest configuration, which has this index.
struct MembersResponse {
  static constexpr uint8_t kTag = 22;
  Index configuration_index;
  std::vector<MemberName> members;

  void serialize(auto& ar) {
    ar(configuration_index);
    ar(members, limits::kMembersMax, 12);
  }
};

// What a node says about its own health, for operators: a JSON object that the shell writes and reads.
struct NodeReport {
  static constexpr uint8_t kTag = 23;
  std::string json;

  void serialize(auto& ar) { ar(json, limits::kNodeReportBytesMax); }
};

// The hash of a state that has applied the log up to this entry.
struct StateHash {
  Index index;
  Term term;
  uint64_t hash = 0;

  void serialize(auto& ar) {
    ar(index);
    ar(term);
    ar(hash);
  }
  friend bool operator==(const StateHash&, const StateHash&) = default;
};
// The sender's latest hashes, the oldest first (core/node/comparison/state_comparison.h).
struct StateReport {
  static constexpr uint8_t kTag = 24;
  std::vector<StateHash> hashes;

  void serialize(auto& ar) { ar(hashes, limits::kStateHashesMax, 24); }
};

// The entry with which a leader began its term.
struct TermStart {
  Index index;
  Term term;
  uint64_t hash = 0;  // of the leader's id and the entry's stamp

  void serialize(auto& ar) {
    ar(index);
    ar(term);
    ar(hash);
  }
  friend bool operator==(const TermStart&, const TermStart&) = default;
};
// An outline of the sender's log (core/node/belonging/log_comparison.h).
struct LogReport {
  static constexpr uint8_t kTag = 25;
  Index commit;
  Term commit_term;
  bool leads = false;
  bool rebuild = false;          // an operator wants the receiver's data directory to be rebuilt
  std::vector<TermStart> terms;  // the latest ones, committed or not, the oldest first

  void serialize(auto& ar) {
    ar(commit);
    ar(commit_term);
    ar(leads);
    ar(rebuild);
    ar(terms, limits::kHistoryLeadersMax, 24);
  }
};

// Measures the link to the receiver, which responds at once (core/node/links/link_probes.h).
struct LinkProbe {
  static constexpr uint8_t kTag = 27;
  int64_t sent_ns = 0;             // by the sender's monotonic clock
  std::vector<LinkRow> rows = {};  // the sender's own, and those of members that can't reach the receiver

  void serialize(auto& ar) {
    ar(sent_ns);
    ar(rows, limits::kMembersMax, 17);
  }
};
struct LinkProbeResponse {
  static constexpr uint8_t kTag = 28;
  int64_t sent_ns = 0;  // of the probe

  void serialize(auto& ar) { ar(sent_ns); }
};

// Messages of consensus come first, in the order of RaftBody. A message that the previous release lacks
// declares a kSince, and is sent only to nodes that speak that version.
using MessageBody =
    std::variant<PreVoteRequest, PreVoteResponse, VoteRequest, VoteResponse, AppendRequest, AppendResponse,
                 Heartbeat, HeartbeatResponse, TimeoutNow, ForwardWrites, WritesRefused, ReadIndexRequest,
                 ReadIndexResponse, TransferRequest, TransferRefused, NotMember, OfferSnapshot, FetchPart,
                 SnapshotPart, DiskRolledBack, LoginFailed, MembersRequest, MembersResponse, NodeReport,
                 StateReport, LogReport, WritesDelayed, LinkProbe, LinkProbeResponse>;

struct Message {
  ClusterId cluster_id;
  Term term;
  MessageBody body;
};

// True for messages that the node handles itself; the others go to consensus.
[[nodiscard]] bool is_of_the_node(const MessageBody& body);
// The version that its receiver must speak.
[[nodiscard]] protocol::Version protocol_of(const MessageBody& body);
// Convert between the message types of the node and of consensus. to_raft() must not get a message for which
// is_of_the_node() is true.
[[nodiscard]] RaftMessage to_raft(Message&& message);
[[nodiscard]] Message from_raft(RaftMessage&& message);

// Names of the kinds, by their position in MessageBody; for logs and traces.
inline constexpr size_t kMessageKinds = std::variant_size_v<MessageBody>;
[[nodiscard]] std::string_view message_kind_name(size_t kind);
std::string_view message_name(const Message& message);

void encode_message(std::string& out, const Message& message);
// nullopt if the bytes are not exactly one valid message.
[[nodiscard]] std::optional<Message> decode_message(std::string_view bytes);

}  // namespace patronus
