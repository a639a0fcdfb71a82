#include <algorithm>
#include <type_traits>
#include <utility>

#include "core/base/archive.h"
#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/node/member_reports.h"
#include "core/node/message.h"

namespace patronus {
namespace {

constexpr size_t kRaftKinds = std::variant_size_v<RaftBody>;

bool has_valid_report(const MessageBody& body) {
  if (const auto* heartbeat = std::get_if<Heartbeat>(&body))
    return decode_views(heartbeat->report.view()).has_value();
  const auto* response = std::get_if<HeartbeatResponse>(&body);
  return response == nullptr || decode_report(response->report.view()).has_value();
}

// A string that grows by doubling would copy the commands of a large message again and again.
size_t expected_bytes(const MessageBody& body) {
  size_t bytes = 128;
  if (const auto* append = std::get_if<AppendRequest>(&body)) {
    for (const Entry& entry : append->entries) bytes += entry.encoded_bytes();
  } else if (const auto* writes = std::get_if<ForwardWrites>(&body)) {
    for (const Blob& command : writes->commands) bytes += sizeof(uint32_t) + command.size();
  }
  return bytes;
}

}  // namespace

template <size_t... kPlaces>
constexpr bool begins_with_raft(std::index_sequence<kPlaces...>) {
  return (std::is_same_v<std::variant_alternative_t<kPlaces, RaftBody>,
                         std::variant_alternative_t<kPlaces, MessageBody>> &&
          ...);
}
static_assert(begins_with_raft(std::make_index_sequence<kRaftKinds>()));

bool is_of_the_node(const MessageBody& body) { return body.index() >= kRaftKinds; }

protocol::Version protocol_of(const MessageBody& body) {
  return std::visit(
      []<typename Body>(const Body&) {
        if constexpr (requires { Body::kSince; }) return Body::kSince;
        return protocol::kOldest;
      },
      body);
}

RaftMessage to_raft(Message&& message) {
  PATRONUS_ASSERT(!is_of_the_node(message.body), "the node keeps its own messages for itself");
  return {message.cluster_id, message.term,
          std::visit(
              [](auto&& body) -> RaftBody {
                if constexpr (std::is_constructible_v<RaftBody, decltype(body)>) {
                  return std::forward<decltype(body)>(body);
                } else {
                  return {};
                }
              },
              std::move(message.body))};
}

Message from_raft(RaftMessage&& message) {
  return {message.cluster_id, message.term,
          std::visit([](auto&& body) { return MessageBody(std::forward<decltype(body)>(body)); },
                     std::move(message.body))};
}

std::string_view message_kind_name(size_t kind) {
  static constexpr std::string_view kNames[] = {
      "PreVoteRequest", "PreVoteResponse",  "VoteRequest",       "VoteResponse",     "AppendRequest",
      "AppendResponse", "Heartbeat",        "HeartbeatResponse", "TimeoutNow",       "ForwardWrites",
      "WritesRefused",  "ReadIndexRequest", "ReadIndexResponse", "TransferRequest",  "TransferRefused",
      "NotMember",      "OfferSnapshot",    "FetchPart",         "SnapshotPart",     "DiskRolledBack",
      "LoginFailed",    "MembersRequest",   "MembersResponse",   "NodeReport",       "StateReport",
      "LogReport",      "WritesDelayed",    "LinkProbe",         "LinkProbeResponse"};
  static_assert(std::size(kNames) == std::variant_size_v<MessageBody>);
  return kind < kMessageKinds ? kNames[kind] : "";
}

std::string_view message_name(const Message& message) { return message_kind_name(message.body.index()); }

void encode_message(std::string& bytes, const Message& message) {
  bytes.reserve(bytes.size() + expected_bytes(message.body));
  Writer out(bytes);
  OutputArchive ar(out);
  ar(tag_of(message.body));
  ar(message.cluster_id);
  ar(message.term);
  std::visit(ar, message.body);
  // Every heartbeat and every response has a report, also a response that only tells the sender a later term.
  const auto* heartbeat = std::get_if<Heartbeat>(&message.body);
  const auto* response = std::get_if<HeartbeatResponse>(&message.body);
  if (heartbeat != nullptr && heartbeat->report.empty()) out.raw(encode_views({}).view());
  if (response != nullptr && response->report.empty()) out.raw(encode_report({}).view());
}

std::optional<Message> decode_message(std::string_view bytes) {
  Reader in(bytes);
  InputArchive ar(in);
  Message message;
  const uint8_t tag = in.u8();
  ar(message.cluster_id);
  ar(message.term);
  ar.value_of_tag(tag, message.body);
  if (!in.done() || !has_valid_report(message.body)) return std::nullopt;
  // A term near the end of its range would stop elections for ever, and no honest node counts that far.
  const auto* pre_vote = std::get_if<PreVoteRequest>(&message.body);
  const uint64_t term = std::max(message.term.value, pre_vote != nullptr ? pre_vote->next_term.value : 0);
  // The terms of the entries don't fall, so the last one is the highest.
  const auto* append = std::get_if<AppendRequest>(&message.body);
  const bool is_ahead =
      append != nullptr && !append->entries.empty() && append->entries.back().term > message.term;
  return term > limits::kCounterMax || is_ahead ? std::nullopt : std::optional(std::move(message));
}

}  // namespace patronus
