// Random bytes for the decoders of log entries and of messages between nodes. What is accepted must be the
// only encoding of its value. Otherwise nodes with equal content could have different bytes, and different
// hashes.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/node/message.h"
#include "core/raft/configuration.h"
#include "core/raft/leader_record.h"
#include "core/state/command.h"

namespace {

using namespace patronus;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

std::string encode_to_string(const Message& message) {
  std::string bytes;
  encode_message(bytes, message);
  return bytes;
}

// Encoding and decoding again shows that the encoding is stable. The comparison with the input shows that no
// other bytes have the same meaning: readers refuse other booleans than 0 and 1, unknown enumerators and
// trailing bytes.
template <typename Decode, typename Encode>
auto check_round_trip(std::string_view bytes, Decode decode, Encode encode) {
  const auto first = decode(bytes);
  if (first) {
    const std::string once = encode(*first);
    const auto second = decode(std::string_view(once));
    require(second.has_value());
    require(encode(*second) == once);
    require(once == bytes);
  }
  return first;
}

void check_message(std::string_view bytes) {
  const std::optional<Message> message =
      check_round_trip(bytes, [](std::string_view text) { return decode_message(text); }, encode_to_string);
  if (!message) return;
  require(!message_name(*message).empty());
  const auto* append = std::get_if<AppendRequest>(&message->body);
  if (append == nullptr) return;
  // The log appends these entries without further checks.
  Index index = append->prev_index;
  Term term = append->prev_term;
  for (const Entry& entry : append->entries) {
    require(entry.index == index.next() && entry.term >= term && entry.term <= message->term);
    index = entry.index;
    term = entry.term;
  }
}

void check_command(std::string_view bytes) {
  const std::optional<Command> command =
      check_round_trip(bytes, decode_command, [](const Command& one) { return encode_command(one); });
  const std::optional<Origin> origin = decode_origin(bytes);
  if (!command) return;
  // A node that forwards a command reads only its origin. That must be the origin of the applied command.
  require(origin.has_value() && *origin == command->origin);
}

void check_result(std::string_view bytes) {
  const std::optional<WriteResult> result = check_round_trip(bytes, decode_result, encode_result);
  // Outcomes and fields that only a waiting node can set are never in the log.
  if (result) require(result->outcome < Outcome::kNoLeader && !result->maybe_applied);
}

void check_configuration(std::string_view bytes) {
  const std::optional<Configuration> configuration =
      check_round_trip(bytes, decode_configuration, encode_configuration);
  if (!configuration) return;
  require(configuration->voters(Half::kOutgoing) > 0 && configuration->voters(Half::kIncoming) > 0);
  for (const Member& member : configuration->members) require(configuration->find(member.id) == &member);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 5) {
    case 0:
      check_message(bytes);
      break;
    case 1:
      check_command(bytes);
      break;
    case 2:
      check_result(bytes);
      break;
    case 3:
      check_configuration(bytes);
      break;
    default:
      check_round_trip(bytes, deserialized<LeaderRecord>,
                       [](const LeaderRecord& record) { return serialized(record); });
      break;
  }
  return 0;
}
