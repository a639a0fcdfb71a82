#include "io/services/etcd/range.h"

#include <algorithm>
#include <utility>

#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

// What the response has for each key besides key and value.
constexpr size_t kFieldsBytes = 96;

uint64_t positive(int64_t number) { return number > 0 ? static_cast<uint64_t>(number) : 0; }

bool is_selected(const RangeRequest& request, const KeyView& record) {
  const auto is_within = [](Index revision, uint64_t min, uint64_t max) {
    return revision.value >= min && (max == 0 || revision.value <= max);
  };
  return is_within(record.mod_revision, request.min_mod, request.max_mod) &&
         is_within(record.create_revision, request.min_create, request.max_create);
}

bool is_less(RangeRequest::Target target, const KeyView& a, const KeyView& b) {
  switch (target) {
    case RangeRequest::Target::kVersion:
      return a.version < b.version;
    case RangeRequest::Target::kCreate:
      return a.create_revision < b.create_revision;
    case RangeRequest::Target::kMod:
      return a.mod_revision < b.mod_revision;
    case RangeRequest::Target::kValue:
      return a.value < b.value;
    case RangeRequest::Target::kKey:
      break;
  }
  return a.key < b.key;
}

void arrange(const RangeRequest& request, std::vector<KeyView>& keys) {
  std::erase_if(keys, [&](const KeyView& key) { return !is_selected(request, key); });
  const bool descends = request.order == RangeRequest::Order::kDescend;
  std::stable_sort(keys.begin(), keys.end(), [&](const KeyView& a, const KeyView& b) {
    return descends ? is_less(request.target, b, a) : is_less(request.target, a, b);
  });
}

}  // namespace

RangeRequest read_range(const Message& in) {
  RangeRequest request;
  request.key = in.bytes({1, "key"});
  request.end = in.bytes({2, "range_end"});
  request.limit = positive(in.integer({3, "limit"}));
  request.revision = in.integer({4, "revision"});
  request.order =
      static_cast<RangeRequest::Order>(in.choice({5, "sort_order"}, {"NONE", "ASCEND", "DESCEND"}));
  request.target = static_cast<RangeRequest::Target>(
      in.choice({6, "sort_target"}, {"KEY", "VERSION", "CREATE", "MOD", "VALUE"}));
  request.is_stale = in.boolean({7, "serializable"});
  request.keys_only = in.boolean({8, "keys_only"});
  request.count_only = in.boolean({9, "count_only"});
  request.min_mod = positive(in.integer({10, "min_mod_revision"}));
  request.max_mod = positive(in.integer({11, "max_mod_revision"}));
  request.min_create = positive(in.integer({12, "min_create_revision"}));
  request.max_create = positive(in.integer({13, "max_create_revision"}));
  return request;
}

std::variant<Found, TooMany, Error> find_keys(const StateView& store, std::string_view ns,
                                              const RangeRequest& request) {
  if (request.key.empty()) return no_key();
  const Index revision{positive(request.revision)};
  if (revision > store.applied()) return future_revision();
  const std::optional<KeysAt> keys = store.keys_at(ns, request.range(), revision);
  if (!keys) return compacted();
  const bool is_page = request.limit != 0 && !request.needs_all() && !request.count_only;
  Found found;
  const bool is_complete = keys->for_each(limits::kEtcdKeysMax, [&](const KeyView& one) {
    ++found.count;
    // One more than the limit shows that there are more.
    if (!request.count_only && (!is_page || found.keys.size() <= request.limit)) found.keys.push_back(one);
    return true;
  });
  if (request.needs_all()) arrange(request, found.keys);
  if (request.limit != 0 && found.keys.size() > request.limit) found.keys.resize(request.limit + 1);
  size_t bytes = 0;
  for (const KeyView& one : found.keys)
    bytes += kFieldsBytes + one.key.size() + (request.keys_only ? 0 : one.value.size());
  const bool is_full_page = is_page && found.keys.size() > request.limit;
  if ((is_complete || is_full_page) && bytes <= limits::kEtcdResponseBytesMax) return found;
  if (!request.needs_all()) return TooMany{};
  return error(Code::kResourceExhausted,
               "the range has too many keys to sort or select them; read it in the order of keys");
}

void put_found(Out& out, const RangeRequest& request, Found&& found) {
  if (request.needs_all()) arrange(request, found.keys);
  const bool has_more = request.limit != 0 && found.keys.size() > request.limit;
  if (has_more) found.keys.resize(request.limit);
  if (request.count_only) found.keys.clear();
  out.messages(kRangeKeys, found.keys, [&](const KeyView& key) { put_key(out, key, !request.keys_only); });
  put_count(out, has_more, found.count);
}

void put_count(Out& out, bool has_more, uint64_t count) {
  out.flag({3, "more"}, has_more);
  out.number({4, "count"}, count);
}

}  // namespace patronus::etcd
