#include "io/redis/reads.h"

#include <algorithm>
#include <optional>

#include "core/base/number_text.h"
#include "io/redis/limits.h"

namespace patronus::redis {
namespace {

std::string_view type_name(ValueType type) {
  switch (type) {
    case ValueType::kBytes:
      break;
  }
  return "string";
}

void put_value(const std::optional<KeyView>& record, ReplyWriter& out) {
  if (!record) return out.null();
  out.text(record->value);
}

void answer_mget(const std::vector<std::string>& words, const ReadView& view, ReplyWriter& out) {
  std::vector<std::optional<KeyView>> found;
  size_t bytes = 0;
  for (size_t i = 1; i < words.size(); ++i) {
    found.push_back(view.store.get(view.ns, words[i]));
    bytes += found.back() ? found.back()->value.size() : 0;
  }
  if (bytes > limits::kRedisReplyBytesMax) {
    return out.error("ERR these values have more than " + std::to_string(limits::kRedisReplyBytesMax) +
                     " bytes together; ask for fewer keys at once");
  }
  out.array(found.size());
  for (const std::optional<KeyView>& record : found) put_value(record, out);
}

int64_t ttl_ms(const std::optional<KeyView>& record, const ReadView& view) {
  if (!record) return kNoKey;
  const int64_t end = view.store.leases().end_of(*record);
  // An entry of the log removes it, perhaps a moment later.
  return end == 0 ? kNeverExpires : std::max<int64_t>(end - view.lease_ms, 0);
}

// Both ends belong to the part. Negative ones count from the end of the value, where -1 is its last byte.
void answer_getrange(const std::vector<std::string>& words, const ReadView& view, ReplyWriter& out) {
  const std::optional<int64_t> first = exact_number(words[2]);
  const std::optional<int64_t> last = exact_number(words[3]);
  if (!first || !last) return out.error(kNoInteger);
  const std::optional<KeyView> record = view.store.get(view.ns, words[1]);
  const std::string_view value = !record ? std::string_view() : record->value;
  const auto size = static_cast<int64_t>(value.size());
  // What is before the value counts as its first byte, as in Redis 7.0.
  const int64_t begin = std::max<int64_t>(*first < 0 ? size + *first : *first, 0);
  const int64_t end = std::min(std::max<int64_t>(*last < 0 ? size + *last : *last, 0), size - 1);
  const bool is_reversed = *first < 0 && *last < 0 && *first > *last;
  out.text(is_reversed || begin > end
               ? std::string_view()
               : value.substr(static_cast<size_t>(begin), static_cast<size_t>(end - begin + 1)));
}

}  // namespace

void answer_read(const CommandInfo& info, const std::vector<std::string>& words, const ReadView& view,
                 ReplyWriter& out) {
  if (info.command == Command::kScan) return answer_scan(words, view.store, view.ns, view.cursors, out);
  if (info.command == Command::kKeys) return answer_keys(words[1], view.store, view.ns, out);
  if (info.command == Command::kDbsize)
    return out.number(static_cast<int64_t>(view.store.kv().count(view.ns)));
  if (info.command == Command::kMget) return answer_mget(words, view, out);
  if (info.command == Command::kGetrange) return answer_getrange(words, view, out);
  if (info.command == Command::kExists) {
    return out.number(std::count_if(words.begin() + 1, words.end(), [&](const std::string& key) {
      return view.store.get(view.ns, key).has_value();
    }));
  }
  const std::optional<KeyView> record = view.store.get(view.ns, words[1]);
  switch (info.command) {
    case Command::kStrlen:
      return out.number(!record ? 0 : static_cast<int64_t>(record->value.size()));
    case Command::kType:
      return out.simple(record ? type_name(record->type) : "none");
    case Command::kPttl:
      return out.number(ttl_ms(record, view));
    case Command::kTtl:
      return out.number(in_seconds(ttl_ms(record, view)));
    default:
      return put_value(record, out);
  }
}

}  // namespace patronus::redis
