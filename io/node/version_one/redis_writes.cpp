#include "io/node/version_one/redis_writes.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "core/state/kv/key_ops.h"
#include "core/state/redis/text.h"

namespace patronus::redis {
namespace {

constexpr int64_t kMsPerSecond = 1'000;
constexpr int64_t kNoKey = -2;
constexpr std::string_view kOldWrites =
    " append decr decrby del expire expireat getdel getex getset incr incrby mset persist pexpire pexpireat "
    "psetex "
    "set setex setnx unlink ";

// What is wrong with a command, as its client is told; nullopt if nothing is.
using Error = std::optional<std::string>;

Error key_error(std::string_view key) {
  if (const auto fault = new_key_fault(key)) return "ERR this key can't be stored: " + *fault;
  return std::nullopt;
}

Error value_error(std::string_view value) {
  if (value.size() <= limits::kWideValueBytesMax) return std::nullopt;
  return "ERR string exceeds maximum allowed size (" + std::to_string(limits::kWideValueBytesMax) + " bytes)";
}

std::string bad_expiry(const CommandInfo& info) {
  return "ERR invalid expire time in '" + std::string(info.name) + "' command";
}

// A time as a client gives it: in seconds or milliseconds, from now on or since 1970.
struct EditTimeUnit {
  bool is_seconds = true;
  bool is_absolute = false;
};

// Reads a time into `edit`. Times of the past become 0. Unless `may_be_past`, negative ones are an error.
// Keys live for ten years at most, so later times become that.
Error read_time(const CommandInfo& info, std::string_view text, EditTimeUnit unit, int64_t wall_ms,
                bool may_be_past, Edit& edit) {
  const std::optional<int64_t> number = exact_number(text);
  if (!number) return std::string(kNoInteger);
  if (*number <= 0 && !may_be_past) return bad_expiry(info);
  // Redis refuses what it can't count in milliseconds since 1970.
  int64_t ms = *number;
  int64_t end_ms = 0;
  if ((unit.is_seconds && __builtin_mul_overflow(ms, kMsPerSecond, &ms)) ||
      __builtin_add_overflow(ms, unit.is_absolute ? 0 : wall_ms, &end_ms))
    return bad_expiry(info);
  edit.life = EditLife::kLimited;
  edit.ttl_ms = end_ms <= wall_ms ? 0 : std::min(end_ms - wall_ms, limits::kKeyTtlSecondsMax * kMsPerSecond);
  return std::nullopt;
}

std::optional<EditTimeUnit> time_option(std::string_view word) {
  if (is_word(word, "ex")) return EditTimeUnit{true, false};
  if (is_word(word, "px")) return EditTimeUnit{false, false};
  if (is_word(word, "exat")) return EditTimeUnit{true, true};
  if (is_word(word, "pxat")) return EditTimeUnit{false, true};
  return std::nullopt;
}

// The options of SET and GETEX, from words[at] on.
Error read_options(const CommandInfo& info, const std::vector<std::string>& words, size_t at, int64_t wall_ms,
                   Edit& edit) {
  const bool is_set = info.name == "set";
  bool has_life = false;
  std::optional<std::pair<std::string_view, EditTimeUnit>> time;
  for (; at < words.size(); ++at) {
    const std::string& word = words[at];
    const std::optional<EditTimeUnit> unit = time_option(word);
    const bool is_missing = is_set && is_word(word, "nx") && edit.condition != EditIf::kExists;
    const bool is_there = is_set && is_word(word, "xx") && edit.condition != EditIf::kMissing;
    if (is_missing || is_there) {
      edit.condition = is_missing ? EditIf::kMissing : EditIf::kExists;
    } else if (is_set && is_word(word, "get")) {
      edit.returns_old = true;
    } else if (unit && !has_life && at + 1 < words.size()) {
      has_life = true;
      time = {words[++at], *unit};
    } else if (!has_life && is_word(word, is_set ? "keepttl" : "persist")) {
      has_life = true;
      edit.life = is_set ? EditLife::kKeep : EditLife::kEndless;
    } else {
      return std::string(kSyntaxError);
    }
  }
  if (!time) return std::nullopt;
  return read_time(info, time->first, time->second, wall_ms, false, edit);
}

// The options of EXPIRE and its kin, from words[3] on.
Error read_expire_options(const std::vector<std::string>& words, Edit& edit) {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  for (size_t i = 3; i < words.size(); ++i) {
    bool* flag = is_word(words[i], "nx")   ? &nx
                 : is_word(words[i], "xx") ? &xx
                 : is_word(words[i], "gt") ? &gt
                 : is_word(words[i], "lt") ? &lt
                                           : nullptr;
    if (flag == nullptr) return "ERR Unsupported option " + words[i];
    *flag = true;
  }
  if (nx && (xx || gt || lt)) return "ERR NX and XX, GT or LT options at the same time are not compatible";
  if (gt && lt) return "ERR GT and LT options at the same time are not compatible";
  edit.condition = nx         ? EditIf::kEndless
                   : gt       ? EditIf::kLater
                   : lt && xx ? EditIf::kEndingAndSooner
                   : lt       ? EditIf::kSooner
                   : xx       ? EditIf::kEnding
                              : EditIf::kAlways;
  return std::nullopt;
}

Error read_expire(const CommandInfo& info, const std::vector<std::string>& words, int64_t wall_ms,
                  Edit& edit) {
  edit.kind = EditKind::kKeep;
  if (Error error = read_expire_options(words, edit)) return error;
  const bool is_seconds = info.name == "expire" || info.name == "expireat";
  const bool is_absolute = info.name == "expireat" || info.name == "pexpireat";
  return read_time(info, words[2], {is_seconds, is_absolute}, wall_ms, true, edit);
}

Error read_sum(const CommandInfo& info, const std::vector<std::string>& words, Edit& edit) {
  edit.kind = EditKind::kAdd;
  edit.life = EditLife::kKeep;
  const std::optional<int64_t> number = words.size() == 2 ? 1 : exact_number(words[2]);
  if (!number) return std::string(kNoInteger);
  const bool subtracts = info.name == "decr" || info.name == "decrby";
  if (subtracts && *number == std::numeric_limits<int64_t>::min()) return "ERR decrement would overflow";
  edit.number = subtracts ? -*number : *number;
  return std::nullopt;
}

Error read_getex(const CommandInfo& info, const std::vector<std::string>& words, int64_t wall_ms,
                 Edit& edit) {
  edit.kind = EditKind::kKeep;
  edit.returns_old = true;
  Error error = read_options(info, words, 2, wall_ms, edit);
  if (edit.life == EditLife::kEndless) edit.condition = EditIf::kEnding;
  // Without options it changes nothing. This condition never holds for a key that can be kept.
  if (words.size() == 2) edit.condition = EditIf::kMissing;
  return error;
}

// A read in a transaction. The condition never holds for a key that can be kept.
Error read_look(const CommandInfo& info, size_t words, Edit& edit, ReplyShape& shape) {
  edit.kind = EditKind::kKeep;
  edit.condition = EditIf::kMissing;
  edit.returns_old = info.name == "get";
  shape = info.name == "get"    ? ReplyShape::kOld
          : info.name == "ttl"  ? ReplyShape::kTtl
          : info.name == "pttl" ? ReplyShape::kPttl
                                : ReplyShape::kExists;
  const bool is_possible = shape != ReplyShape::kExists || (info.name == "exists" && words == 2);
  if (is_possible) return std::nullopt;
  return "ERR a transaction that writes can read only with GET, TTL, PTTL or single-key EXISTS until all "
         "nodes are upgraded, not with '" +
         std::string(info.name) + "'; no changes were made";
}

// Reads a command with one key.
Error read_edit(const CommandInfo& info, std::vector<std::string>& words, int64_t wall_ms, Edit& edit,
                ReplyShape& shape) {
  Error error;
  size_t value_at = 2;
  const std::string_view name = info.name;
  shape = ReplyShape::kCount;
  if (name == "set") {
    error = read_options(info, words, 3, wall_ms, edit);
    shape = edit.returns_old ? ReplyShape::kOld : ReplyShape::kOkOrNull;
  } else if (name == "setnx") {
    edit.condition = EditIf::kMissing;
  } else if (name.ends_with("setex")) {
    value_at = 3;
    shape = ReplyShape::kOk;
    error = read_time(info, words[2], {name == "setex", false}, wall_ms, false, edit);
  } else if (name == "append") {
    edit.kind = EditKind::kAppend;
    edit.life = EditLife::kKeep;
    shape = ReplyShape::kNumber;
  } else if (name.starts_with("get")) {
    edit.returns_old = true;
    shape = ReplyShape::kOld;
    if (name != "getset") edit.kind = EditKind::kDelete;
    if (name != "getset") return name == "getex" ? read_getex(info, words, wall_ms, edit) : std::nullopt;
  } else if (name == "persist") {
    edit.kind = EditKind::kKeep;
    edit.condition = EditIf::kEnding;
    return std::nullopt;
  } else if (name.find("expire") != std::string_view::npos) {
    return read_expire(info, words, wall_ms, edit);
  } else {
    shape = ReplyShape::kNumber;
    return read_sum(info, words, edit);
  }
  if (!error) error = value_error(words[value_at]);
  if (!error) edit.value = Blob(std::move(words[value_at]));
  return error;
}

// Reads a command with any number of keys: each is followed by a value if `with_values`.
Error read_edits(std::vector<std::string>& words, bool with_values, std::vector<Edit>& edits) {
  const size_t step = with_values ? 2 : 1;
  if ((words.size() - 1) / step > limits::kEditsMax)
    return "ERR a command accepts at most " + std::to_string(limits::kEditsMax) + " keys";
  for (size_t i = 1; i < words.size(); i += step) {
    Error error = key_error(words[i]);
    if (!error && with_values) error = value_error(words[i + 1]);
    if (error) return error;
    Edit& edit = edits.emplace_back();
    edit.kind = with_values ? EditKind::kSet : EditKind::kDelete;
    edit.key = std::move(words[i]);
    if (with_values) edit.value = Blob(std::move(words[i + 1]));
  }
  return std::nullopt;
}

std::string_view error_of(EditOutcome outcome) {
  switch (outcome) {
    case EditOutcome::kNoNumber:
      return kNoInteger;
    case EditOutcome::kOverflow:
      return "ERR increment or decrement would overflow";
    case EditOutcome::kTooLarge:
      return "ERR string exceeds maximum allowed size (1572864 bytes)";
    case EditOutcome::kQuotaFull:
      return kOutOfMemory;
    case EditOutcome::kDone:
    case EditOutcome::kUnmet:
      break;
  }
  return {};
}
static_assert(limits::kWideValueBytesMax == 1'572'864, "an error above names it");

std::variant<Write, std::string> read_write(const CommandInfo& info, std::vector<std::string>&& words,
                                            int64_t wall_ms) {
  Write write;
  Error error;
  const bool deletes = info.name == "del" || info.name == "unlink";
  if (info.has(kReads) && !info.has(kRunsScripts)) {
    Edit& edit = write.edits.emplace_back();
    error = read_look(info, words.size(), edit, write.shape);
    if (!error) error = key_error(words[1]);
    if (!error) edit.key = std::move(words[1]);
  } else if (kOldWrites.find(' ' + std::string(info.name) + ' ') == std::string_view::npos) {
    error = kNeedsUpgrade;
  } else if (deletes || info.name == "mset") {
    if (!deletes && words.size() % 2 == 0) return wrong_word_count(info.name);
    write.shape = deletes ? ReplyShape::kCount : ReplyShape::kOk;
    error = read_edits(words, !deletes, write.edits);
  } else {
    Edit& edit = write.edits.emplace_back();
    error = read_edit(info, words, wall_ms, edit, write.shape);
    if (!error) error = key_error(words[1]);
    if (!error) edit.key = std::move(words[1]);
  }
  if (error) return std::move(*error);
  return write;
}

void answer_write(ReplyShape shape, std::span<const EditResult> results, ReplyWriter& out) {
  int64_t done = 0;
  for (const EditResult& result : results) {
    if (const std::string_view error = error_of(result.outcome); !error.empty()) return out.error(error);
    if (result.outcome == EditOutcome::kDone) ++done;
  }
  const EditResult& first = results.front();
  switch (shape) {
    case ReplyShape::kOk:
      return out.ok();
    case ReplyShape::kOkOrNull:
      return done > 0 ? out.ok() : out.null();
    case ReplyShape::kOld:
      return first.old ? out.text(first.old->view()) : out.null();
    case ReplyShape::kCount:
      return out.number(done);
    case ReplyShape::kNumber:
    case ReplyShape::kPttl:
      return out.number(first.number);
    case ReplyShape::kTtl:
      return out.number(first.number < 0 ? first.number : (first.number + kMsPerSecond / 2) / kMsPerSecond);
    case ReplyShape::kExists:
      return out.number(first.number == kNoKey ? 0 : 1);
  }
}

}  // namespace

std::variant<std::vector<Write>, std::string> edits_of(const Unit& unit, int64_t wall_ms, bool lacks_room) {
  if (!unit.watched.empty()) return std::string(kNeedsUpgrade);
  std::vector<Write> writes;
  size_t edits = 0;
  int64_t returned = 0;
  Unpacker commands(unit.commands.view());
  for (Words words = commands.next(); !words.empty(); words = commands.next()) {
    std::variant<Write, std::string> read =
        read_write(*find_command(words), {words.begin(), words.end()}, wall_ms);
    if (auto* error = std::get_if<std::string>(&read)) return std::move(*error);
    const Write& write = writes.emplace_back(std::get<Write>(std::move(read)));
    if (lacks_room && std::ranges::any_of(write.edits, stores_value)) return std::string(kOutOfMemory);
    edits += write.edits.size();
    returned += std::ranges::count_if(write.edits, &Edit::returns_old);
  }
  if (returned > 1) {
    return "ERR a transaction that writes can return only one value (from GET, GETDEL, GETEX, GETSET or SET "
           "with GET) until all nodes are upgraded; no changes were made";
  }
  if (edits > limits::kEditsMax)
    return "ERR a transaction can modify at most " + std::to_string(limits::kEditsMax) +
           " keys; no changes were made";
  return writes;
}

bool may_share_entry(const Write& write) {
  const auto is_plain = [](const Edit& edit) {
    return !edit.returns_old && edit.kind != EditKind::kAppend && edit.kind != EditKind::kKeep;
  };
  return write.edits.size() <= limits::kEditsMax / limits::kRedisUnitsMax &&
         std::ranges::all_of(write.edits, is_plain);
}

void answer_edits(const std::vector<Write>& writes, bool is_transaction, std::span<const EditResult>& results,
                  ReplyWriter out) {
  if (is_transaction) out.array(writes.size());
  for (const Write& write : writes) {
    answer_write(write.shape, results.first(write.edits.size()), out);
    results = results.subspan(write.edits.size());
  }
}

}  // namespace patronus::redis
