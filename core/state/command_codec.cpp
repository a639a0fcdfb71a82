#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/command.h"

namespace patronus {
namespace {

using namespace limits;

// Skips what is before the operation without copying anything. True if that is of this kind.
template <typename Op>
bool skip_to(InputArchive& ar) {
  ar.skip_texts(true);
  Command().serialize_head(ar);
  ar.skip_texts(false);
  return ar.reader().u8() == kTagOf<Op>;
}

// Reads the operation if it is of this kind.
template <typename Op>
std::optional<Op> decode_only(std::string_view bytes) {
  Reader in(bytes);
  InputArchive ar(in, in.u8());
  if (!skip_to<Op>(ar)) return std::nullopt;
  Op op;
  ar(op);
  return in.done() ? std::optional(std::move(op)) : std::nullopt;
}

// The log keeps an encoded command as it is, so a string that has grown by doubling would waste memory. 0 for
// operations that carry no values.
size_t expected_bytes(const WriteOp& op) {
  constexpr size_t kOthers = 128;  // numbers, and the ids of a user and a session
  if (const auto* put = std::get_if<PutOp>(&op))
    return put->ns.size() + put->key.size() + put->content_type.size() + put->value.size() + kOthers;
  if (const auto* commands = std::get_if<RedisOp>(&op)) {
    size_t bytes = commands->application.size() + kOthers;
    for (const redis::Unit& unit : commands->units) bytes += unit.bytes();
    return bytes;
  }
  if (const auto* piece = std::get_if<StagePieceOp>(&op))
    return piece->application.size() + piece->bytes.size() + kOthers;
  const auto* batch = std::get_if<BatchOp>(&op);
  if (batch == nullptr) return 0;
  size_t bytes = batch->ns.size() + kOthers;
  for (const BatchStep& step : batch->then)
    bytes += step.key.size() + step.content_type.size() + step.value.size() + kBatchStepBytesMin;
  return bytes;
}

}  // namespace

std::string encode_command(const Command& command, bool* is_valid) {
  std::string bytes;
  bytes.reserve(expected_bytes(command.op));
  // The version decides which fields there are, and the fields decide the version.
  for (protocol::Version version = protocol::kOldest;;) {
    bytes.assign(1, static_cast<char>(version));
    OutputArchive archive{Writer(bytes), version};
    archive(command);
    if (is_valid != nullptr) *is_valid = archive.is_valid();
    if (archive.needed() <= version) return bytes;
    version = archive.needed();
  }
}

std::optional<Command> decode_command(std::string_view bytes) {
  Reader in(bytes);
  const protocol::Version version = in.u8();
  Command command;
  InputArchive archive{in, version};
  archive(command);
  // So every command has exactly one encoding.
  if (!in.done() || archive.needed() != version) return std::nullopt;
  return command;
}

bool corrects_time(const WriteOp& op) {
  return std::get_if<CorrectTimeOp>(std::get_if<AccountOp>(&op)) != nullptr;
}

bool corrects_time(std::string_view bytes) {
  const std::optional<AccountOp> op = decode_only<AccountOp>(bytes);
  return op && corrects_time(WriteOp(*op));
}

bool continues_long_write(std::string_view bytes) { return decode_only<LongStepOp>(bytes).has_value(); }

bool finishes_restore(std::string_view bytes) {
  const std::optional<RestoreOp> op = decode_only<RestoreOp>(bytes);
  return op && std::holds_alternative<FinishRestoreOp>(*op);
}

protocol::Version protocol_of_command(std::string_view bytes) {
  return bytes.empty() ? protocol::kOldest : static_cast<uint8_t>(bytes.front());
}

std::optional<Origin> decode_origin(std::string_view bytes) {
  Reader in(bytes);
  (void)in.u8();  // the version
  Origin origin;
  InputArchive{in}(origin);
  return in.ok() ? std::optional(origin) : std::nullopt;
}

std::optional<MemberOp> decode_membership(std::string_view bytes) { return decode_only<MemberOp>(bytes); }

std::optional<RedisOp> decode_redis_head(std::string_view bytes) {
  Reader in(bytes);
  InputArchive ar(in, in.u8());
  if (!skip_to<RedisOp>(ar)) return std::nullopt;
  RedisOp op;
  op.serialize_head(ar);
  return in.ok() ? std::optional(std::move(op)) : std::nullopt;
}

bool raises_version(std::string_view bytes) { return decode_only<RaiseVersionOp>(bytes).has_value(); }

bool changes_hold(std::string_view bytes) {
  const std::optional<BatchOp> batch = decode_only<BatchOp>(bytes);
  return batch && batch->ns == kUpgradeNamespace;
}

}  // namespace patronus
