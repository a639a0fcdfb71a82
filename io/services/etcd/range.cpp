#include "io/services/etcd/range.h"

#include <algorithm>

namespace patronus::etcd {
namespace {

uint64_t positive(int64_t number) { return number > 0 ? static_cast<uint64_t>(number) : 0; }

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
  std::erase_if(keys, [&](const KeyView& key) { return !request.selects(key); });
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

bool RangeRequest::selects(const KeyView& one) const {
  const auto is_within = [](Index of_key, uint64_t min, uint64_t max) {
    return of_key.value >= min && (max == 0 || of_key.value <= max);
  };
  return is_within(one.mod_revision, min_mod, max_mod) &&
         is_within(one.create_revision, min_create, max_create);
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
