// Trials about messages between nodes: the receiver decodes exactly what the sender encoded, also with each
// field at its longest and largest. They need neither nodes nor time.
#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/node/member_reports.h"
#include "io/limits.h"
#include "io/peer/session.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

namespace {

using PeerSession = peer::Session;
using peer::Side;

class MessageTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return {
        {"messages arrive as they were sent", true, 350, [this] { messages_arrive_as_sent(); }},
        {"strangers are told from friends", true, 200, [this] { strangers_are_told_from_friends(); }},
    };
  }

 private:
  void messages_arrive_as_sent();
  void strangers_are_told_from_friends();

  // Often the smallest or the largest value.
  uint64_t number(uint64_t most = UINT64_MAX) {
    const uint32_t way = tape_.choose(4);
    return way == 0 || most == 0 ? 0 : way == 1 ? most : tape_.word() % most;
  }
  int64_t any_signed() { return static_cast<int64_t>(number()); }
  size_t size(size_t most) { return static_cast<size_t>(number(most)); }
  bool flag() { return tape_.chance(500); }
  template <typename Enum>
  Enum one_up_to(Enum last) {
    return static_cast<Enum>(1 + tape_.choose(static_cast<uint32_t>(last)));
  }
  std::string text(size_t most) { return std::string(size(most), static_cast<char>(tape_.choose(256))); }
  NodeId name() { return "n" + std::string(size(limits::kNodeIdBytesMax - 1), flag() ? '-' : 'z'); }
  // No other one is the same.
  uint64_t unique() { return tape_.word() << 20 | ++users_; }
  ClusterId cluster() { return {{unique(), tape_.word()}}; }
  Incarnation incarnation() { return Incarnation{unique()}; }
  DiskEpoch epoch() { return {Incarnation{number()}, number(), number()}; }
  Snapshot snapshot() {
    return {Index{1 + number(limits::kCounterMax - 1)}, number(), 1 + number(limits::kSnapshotBytesMax - 1)};
  }
  uint64_t offset_in(const Snapshot& one) {
    return number(one.bytes - 1) / limits::kTransferPartBytes * limits::kTransferPartBytes;
  }
  AppendRequest append(Term term);
  Heartbeat heartbeat();
  HeartbeatResponse heartbeat_response();
  std::vector<MessageBody> of_consensus(Term term);
  std::vector<MessageBody> of_nodes();
  PeerIdentity identity();
  // Lets one end read what the other end has said, in pieces.
  void carry(PeerSession& from, PeerSession& to);
};

// All fields of a message. If one is added, this doesn't compile until it is here.
auto fields(const PreVoteRequest& m) {
  const auto& [next_term, last_index, last_term] = m;
  return std::tie(next_term, last_index, last_term);
}
auto fields(const PreVoteResponse& m) {
  const auto& [next_term, granted] = m;
  return std::tie(next_term, granted);
}
auto fields(const VoteRequest& m) {
  const auto& [last_index, last_term, transfer] = m;
  return std::tie(last_index, last_term, transfer);
}
auto fields(const VoteResponse& m) {
  const auto& [granted, wall] = m;
  return std::tie(granted, wall);
}
auto fields(const AppendRequest& m) {
  const auto& [prev_index, prev_term, commit, entries, wants_ack] = m;
  return std::tie(prev_index, prev_term, commit, entries, wants_ack);
}
auto fields(const AppendResponse& m) {
  const auto& [success, match, prev_index, hint_index, hint_term] = m;
  return std::tie(success, match, prev_index, hint_index, hint_term);
}
auto fields(const Heartbeat& m) {
  const auto& [round, commit, leader_commit, stamp, fresh_as_of, fresh_commit, report] = m;
  return std::tie(round, commit, leader_commit, stamp, fresh_as_of, fresh_commit, report);
}
auto fields(const HeartbeatResponse& m) {
  const auto& [round, applied, wall, clock, draining, durable, room, report] = m;
  return std::tie(round, applied, wall, clock, draining, durable, room, report);
}
auto fields(const TimeoutNow& m) {
  const auto& [cause] = m;
  return std::tie(cause);
}
auto fields(const ForwardWrites& m) {
  const auto& [commands] = m;
  return std::tie(commands);
}
auto fields(const WritesRefused& m) {
  const auto& [why, sequences] = m;
  return std::tie(why, sequences);
}
auto fields(const ReadIndexRequest& m) {
  const auto& [ticket] = m;
  return std::tie(ticket);
}
auto fields(const ReadIndexResponse& m) {
  const auto& [ticket, index] = m;
  return std::tie(ticket, index);
}
auto fields(const TransferRequest& m) {
  const auto& [ticket, target, cause] = m;
  return std::tie(ticket, target, cause);
}
auto fields(const TransferRefused& m) {
  const auto& [ticket, why] = m;
  return std::tie(ticket, why);
}
auto fields(const NotMember& m) {
  const auto& [configuration_index, removed] = m;
  return std::tie(configuration_index, removed);
}
auto fields(const OfferSnapshot& m) {
  const auto& [snapshot] = m;
  return std::tie(snapshot);
}
auto fields(const FetchPart& m) {
  const auto& [snapshot, offset] = m;
  return std::tie(snapshot, offset);
}
auto fields(const SnapshotPart& m) {
  const auto& [snapshot, offset, bytes] = m;
  return std::tie(snapshot, offset, bytes);
}
auto fields(const DiskRolledBack&) { return true; }
auto fields(const LoginFailed& m) {
  const auto& [email, address] = m;
  return std::tie(email, address);
}
auto fields(const MembersRequest&) { return true; }
auto fields(const MembersResponse& m) {
  const auto& [configuration_index, members] = m;
  return std::tie(configuration_index, members);
}
auto fields(const StateReport& m) {
  const auto& [hashes] = m;
  return std::tie(hashes);
}
auto fields(const LogReport& m) {
  const auto& [commit, commit_term, leads, rebuild, terms] = m;
  return std::tie(commit, commit_term, leads, rebuild, terms);
}
auto fields(const NodeReport& m) {
  const auto& [json] = m;
  return std::tie(json);
}

bool is_same(const Message& a, const Message& b) {
  const auto is_same_body = [&](const auto& body) {
    const auto* other = std::get_if<std::decay_t<decltype(body)>>(&b.body);
    return other != nullptr && fields(body) == fields(*other);
  };
  return a.cluster_id == b.cluster_id && a.term == b.term && std::visit(is_same_body, a.body);
}

}  // namespace

std::unique_ptr<Trials> message_trials(Examination& shared) {
  return std::make_unique<MessageTrials>(shared);
}

AppendRequest MessageTrials::append(Term term) {
  AppendRequest m{
      Index{number(limits::kCounterMax / 2)}, Term{number(term.value)}, Index{number()}, {}, flag()};
  Index index = m.prev_index;
  for (uint32_t left = tape_.choose(5); left > 0; --left) {
    index = index.next();
    const Stamp stamp{static_cast<int64_t>(number(limits::kStampMax)),
                      static_cast<int64_t>(number(limits::kStampMax))};
    const size_t most = tape_.chance(20) ? limits::kEntryBytesMax / 4 : 300;
    m.entries.push_back({index, term, one_up_to(EntryKind::kCommand), stamp, Blob(text(most))});
  }
  return m;
}

Heartbeat MessageTrials::heartbeat() {
  Heartbeat m{
      Round{number()},
      Index{number()},
      Index{number()},
      {static_cast<int64_t>(number(limits::kStampMax)), static_cast<int64_t>(number(limits::kStampMax))},
      Instant{static_cast<int64_t>(number(INT64_MAX))},
      Index{number()},
      {}};
  std::vector<MemberView> views;
  for (size_t left = size(limits::kMembersMax); left > 0; --left)
    views.push_back({name(), flag(), Index{number()}, Index{number()}, any_signed(), flag(),
                     one_up_to(LogSpace::kPlenty), epoch()});
  m.report = encode_views(views);
  if (decode_views(m.report.view()).value().size() != views.size()) fail("a report lacks members");
  return m;
}

HeartbeatResponse MessageTrials::heartbeat_response() {
  HeartbeatResponse m{Round{number()}, Index{number()}, WallTime{any_signed()}, Instant{any_signed()},
                      flag(),          Index{},         LogSpace::kPlenty,      {}};
  FollowerReport report{static_cast<uint8_t>(number(limits::kLeaderPriorityMax)),
                        static_cast<uint32_t>(number(UINT32_MAX)),
                        {},
                        {}};
  m.durable = Index{number()};
  m.room = one_up_to(LogSpace::kPlenty);
  report.disk = epoch();
  report.known = epoch();
  m.report = encode_report(report);
  if (decode_report(m.report.view()) != report) fail("a node's report is read otherwise than written");
  return m;
}

std::vector<MessageBody> MessageTrials::of_consensus(Term term) {
  return {PreVoteRequest{Term{number(limits::kCounterMax)}, Index{number()}, Term{number()}},
          PreVoteResponse{Term{number()}, flag()},
          VoteRequest{Index{number()}, Term{number()}, flag()},
          VoteResponse{flag(), WallTime{any_signed()}},
          append(term),
          AppendResponse{flag(), Index{number()}, Index{number()}, Index{number()}, Term{number()}},
          heartbeat(),
          heartbeat_response(),
          TimeoutNow{one_up_to(LeaderCause::kForced)}};
}

std::vector<MessageBody> MessageTrials::of_nodes() {
  ForwardWrites writes;
  for (size_t left = tape_.choose(5); left > 0; --left)
    writes.commands.emplace_back(
        text(writes.commands.empty() && tape_.chance(50) ? limits::kEntryBytesMax : 300));
  using enum patronus::Outcome;
  static constexpr patronus::Outcome kRefusals[] = {kBusy, kFull, kWouldBreakQuorum, kLeads, kTooOld};
  WritesRefused refused{kRefusals[tape_.choose(5)], {}};
  for (size_t left = size(limits::kWritesInFlightMax); left > 0; --left)
    refused.sequences.push_back(left * 7);
  MembersResponse members{Index{number()}, {}};
  for (size_t left = size(limits::kMembersMax); left > 0; --left)
    members.members.push_back({name(), Incarnation{number()}});
  const Snapshot wanted = snapshot();
  const Snapshot sent = snapshot();
  return {
      writes,
      refused,
      ReadIndexRequest{number()},
      ReadIndexResponse{number(), Index{number()}},
      TransferRequest{number(), flag() ? name() : NodeId{}, one_up_to(LeaderCause::kForced)},
      TransferRefused{number(), one_up_to(TransferFailure::kNobody)},
      NotMember{Index{number()}, flag()},
      OfferSnapshot{snapshot()},
      FetchPart{wanted, offset_in(wanted)},
      SnapshotPart{sent, offset_in(sent), Blob(text(limits::kTransferPartBytes))},
      DiskRolledBack{},
      LoginFailed{text(limits::kEmailBytesMax), text(limits::kSessionAddressBytesMax)},
      MembersRequest{},
      members,
      NodeReport{text(limits::kNodeReportBytesMax)},
      StateReport{{{Index{number()}, Term{number()}, number()}}},
      LogReport{
          Index{number()}, Term{number()}, flag(), flag(), {{Index{number()}, Term{number()}, number()}}}};
}

PeerIdentity MessageTrials::identity() {
  PeerIdentity one{name() + "1",
                   incarnation(),
                   {},
                   text(limits::kAddressBytesMax),
                   text(limits::kAddressBytesMax),
                   text(limits::kVersionBytesMax),
                   flag(),
                   number(),
                   number()};
  one.id.resize(std::min(one.id.size(), limits::kNodeIdBytesMax));
  if (tape_.chance(250)) one.protocol = protocol::kNewest + 1;
  for (size_t left = size(limits::kFormerClustersKept); left > 0; --left) one.former.push_back(cluster());
  one.epoch = number();
  for (size_t left = size(limits::kEpochProcessesMax); left > 0; --left) one.processes.push_back(number());
  return one;
}

void MessageTrials::carry(PeerSession& from, PeerSession& to) {
  const std::string bytes = from.take_output();
  const size_t piece_max = 1 + bytes.size() / (1 + tape_.choose(8));
  for (size_t at = 0; at < bytes.size();) {
    const size_t piece = 1 + size(piece_max);
    to.feed(std::string_view(bytes).substr(at, piece));
    at += piece;
  }
}

void MessageTrials::messages_arrive_as_sent() {
  const PeerIdentity here = identity();
  PeerIdentity there = identity();
  there.id.front() = 'm';
  there.cluster_id = here.cluster_id;
  PeerSession asks(Side::kDialler, here, flag() ? there.id : NodeId{}, events_.now());
  PeerSession answers(Side::kAcceptor, there, {}, events_.now());
  carry(asks, answers);
  carry(answers, asks);
  if (!asks.established() || !answers.established())
    fail("two nodes do not understand each other: " + answers.failure() + "; " + asks.failure());
  if (asks.peer() != there || answers.peer() != here) fail("a node introduces itself as another one");

  const Term term{1 + number(limits::kCounterMax - 1)};
  std::vector<Message> sent;
  for (const std::vector<MessageBody>& some : {of_consensus(term), of_nodes()}) {
    for (const MessageBody& body : some) sent.push_back({cluster(), term, body});
  }
  if (sent.size() != kMessageKinds) fail("some kind of message is not tried");
  for (const Message& message : sent) {
    asks.send(message);
    if (flag()) carry(asks, answers);
  }
  asks.goodbye();
  carry(asks, answers);
  const std::vector<Message> heard = answers.take_messages();
  for (size_t i = 0; i < sent.size(); ++i) {
    const bool is_there = i < heard.size() && heard[i].body.index() == sent[i].body.index();
    if (!is_there || !is_same(heard[i], sent[i]))
      fail(std::string(message_name(sent[i])) +
           (is_there ? " arrives with other content" : " is not read: ") + answers.failure());
  }
  if (heard.size() != sent.size() || !answers.said_goodbye()) fail("a goodbye is not understood");
}

// A greeting with this node's id, from another cluster, or for another node.
void MessageTrials::strangers_are_told_from_friends() {
  for (uint32_t kind = 0; kind < 6; ++kind) {
    PeerIdentity here = identity();
    PeerIdentity there = identity();
    there.id.front() = 'm';
    here.cluster_id = there.cluster_id = cluster();
    here.former.resize(std::min<size_t>(here.former.size(), limits::kFormerClustersKept - 1));
    there.former.resize(std::min<size_t>(there.former.size(), limits::kFormerClustersKept - 1));
    if (kind < 3) there.cluster_id = cluster();
    if (kind == 1) there.former.push_back(here.cluster_id);
    if (kind == 2) here.former.push_back(there.cluster_id);
    if (kind == 3) there.id = here.id;
    if (kind == 4) there = here;
    PeerSession asks(Side::kDialler, here, kind == 5 ? "somebody" : "", events_.now());
    PeerSession answers(Side::kAcceptor, there, {}, events_.now());
    carry(asks, answers);
    carry(answers, asks);
    const bool is_right = !asks.established() && !answers.established() && !answers.failure().empty() &&
                          asks.met_itself() == (kind == 4) && answers.met_itself() == (kind == 4) &&
                          asks.met_namesake() == (kind == 3) && answers.met_namesake() == (kind == 3) &&
                          asks.successor() == (kind == 1 ? std::optional(there) : std::nullopt) &&
                          answers.successor() == (kind == 2 ? std::optional(here) : std::nullopt);
    if (!is_right)
      fail("a stranger of kind " + std::to_string(kind) + " is taken for another: " + answers.failure() +
           "; " + asks.failure());
  }
}

}  // namespace patronus::sim
