#include "io/etcd/range.h"

#include <algorithm>
#include <utility>

#include "io/etcd/limits.h"
#include "io/etcd/responses.h"

namespace patronus::etcd {
namespace {

// What the response has for each key besides key and value.
constexpr size_t kFieldsBytes = 96;

uint64_t positive(int64_t number) { return number > 0 ? static_cast<uint64_t>(number) : 0; }

// The state has only the present keys. They are the right answer for an earlier revision if nothing in the
// range has changed since.
std::optional<Error> revision_error(const Store& store, const RangeRequest& request) {
  if (request.revision <= 0) return std::nullopt;
  const Index wanted{static_cast<uint64_t>(request.revision)};
  if (wanted > store.applied()) return future_revision();
  const ChangeLog& log = store.change_log();
  if (wanted < log.compacted()) return compacted();
  const KeyRange range = request.range();
  const bool has_changed = std::any_of(log.after(wanted), log.all().end(), [&](const KeyChange& change) {
    return change.ns == kNamespace && range.contains(change.key);
  });
  return has_changed ? std::optional(compacted()) : std::nullopt;
}

bool is_selected(const RangeRequest& request, const Record& record) {
  const auto is_within = [](Index revision, uint64_t min, uint64_t max) {
    return revision.value >= min && (max == 0 || revision.value <= max);
  };
  return is_within(record.mod_revision, request.min_mod, request.max_mod) &&
         is_within(record.create_revision, request.min_create, request.max_create);
}

bool is_less(RangeRequest::Target target, const Found::Key& a, const Found::Key& b) {
  switch (target) {
    case RangeRequest::Target::kVersion:
      return a.record->version < b.record->version;
    case RangeRequest::Target::kCreate:
      return a.record->create_revision < b.record->create_revision;
    case RangeRequest::Target::kMod:
      return a.record->mod_revision < b.record->mod_revision;
    case RangeRequest::Target::kValue:
      return a.record->value.view() < b.record->value.view();
    case RangeRequest::Target::kKey:
      break;
  }
  return a.name < b.name;
}

void arrange(const RangeRequest& request, std::vector<Found::Key>& keys) {
  std::erase_if(keys, [&](const Found::Key& key) { return !is_selected(request, *key.record); });
  const bool descends = request.order == RangeRequest::Order::kDescend;
  std::stable_sort(keys.begin(), keys.end(), [&](const Found::Key& a, const Found::Key& b) {
    return descends ? is_less(request.target, b, a) : is_less(request.target, a, b);
  });
}

}  // namespace

RangeRequest read_range(const Message& in) {
  RangeRequest request;
  request.key = in.bytes("key");
  request.end = in.bytes("range_end");
  request.limit = positive(in.integer("limit"));
  request.revision = in.integer("revision");
  request.order = static_cast<RangeRequest::Order>(in.choice("sort_order", {"NONE", "ASCEND", "DESCEND"}));
  request.target = static_cast<RangeRequest::Target>(
      in.choice("sort_target", {"KEY", "VERSION", "CREATE", "MOD", "VALUE"}));
  request.is_stale = in.boolean("serializable");
  request.keys_only = in.boolean("keys_only");
  request.count_only = in.boolean("count_only");
  request.min_mod = positive(in.integer("min_mod_revision"));
  request.max_mod = positive(in.integer("max_mod_revision"));
  request.min_create = positive(in.integer("min_create_revision"));
  request.max_create = positive(in.integer("max_create_revision"));
  return request;
}

std::variant<Found, Error> find_keys(const Store& store, const RangeRequest& request) {
  if (request.key.empty()) return no_key();
  if (std::optional<Error> error = revision_error(store, request)) return std::move(*error);
  const bool is_page = request.limit != 0 && !request.needs_all() && !request.count_only;
  Found found;
  const bool is_complete = store.kv().for_each(
      kNamespace, request.range(), limits::kEtcdKeysMax, [&](const std::string& key, const Record& record) {
        ++found.count;
        // One more than the limit shows that there are more.
        if (request.count_only || (is_page && found.keys.size() > request.limit)) return true;
        found.keys.push_back({key, &record});
        return true;
      });
  if (request.needs_all()) arrange(request, found.keys);
  if (request.limit != 0 && found.keys.size() > request.limit) found.keys.resize(request.limit + 1);
  size_t bytes = 0;
  for (const Found::Key& key : found.keys)
    bytes += kFieldsBytes + key.name.size() + (request.keys_only ? 0 : key.record->value.size());
  const bool is_full_page = is_page && found.keys.size() > request.limit;
  if ((!is_complete && !is_page) || bytes > limits::kEtcdResponseBytesMax)
    return error(Code::kResourceExhausted, "the range has too many keys for one response; set a lower limit");
  // The response would say that there are no more keys.
  if (!is_complete && !is_full_page) {
    return error(Code::kUnavailable,
                 "the range has many expired keys, which are being removed; set a lower limit or try again");
  }
  return found;
}

void put_found(json::Writer& out, const RangeRequest& request, Found&& found) {
  if (request.needs_all()) arrange(request, found.keys);
  const bool has_more = request.limit != 0 && found.keys.size() > request.limit;
  if (has_more) found.keys.resize(request.limit);
  if (!request.count_only && !found.keys.empty()) {
    out.begin_array("kvs");
    for (const Found::Key& key : found.keys) {
      out.begin_object();
      put_key(out, key.name, *key.record, !request.keys_only);
      out.end();
    }
    out.end();
  }
  put_flag(out, "more", has_more);
  put_number(out, "count", found.count);
}

}  // namespace patronus::etcd
