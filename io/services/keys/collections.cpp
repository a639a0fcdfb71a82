#include "io/services/keys/collections.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "core/state/kv/collections/collection.h"
#include "core/state/kv/collections/stream_rows.h"
#include "core/state/redis/families/streams.h"
#include "core/state/redis/redis_ops.h"
#include "core/state/redis/text.h"
#include "core/state/redis/values.h"
#include "io/base/json/base64.h"
#include "io/contract/limits.h"
#include "io/node/operations/record_type.h"
#include "io/node/operations/responses.h"
#include "io/protocols/http/syntax.h"
#include "io/services/keys/key_json.h"

namespace patronus::api {
namespace {

// A member may be too long for a URL. So a cursor has only a prefix of the next row's key, plus the number of
// earlier rows with the same prefix.
std::string element_cursor(const Tree& rows, size_t rank) {
  const std::string_view start = rows.at(rank).key.substr(0, kElementNameBytesMax);
  return json::base64url_encode(start) + "." + std::to_string(rank - rows.rank(start));
}

std::optional<size_t> element_rank(const Tree& rows, std::string_view cursor) {
  if (cursor.empty()) return 0;
  const size_t dot = cursor.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::optional<std::string> start = json::base64url_decode(cursor.substr(0, dot));
  const std::optional<uint64_t> alike = http::parse_number(cursor.substr(dot + 1));
  if (!start || !alike) return std::nullopt;
  const size_t first = rows.rank(*start);
  return first + std::min<uint64_t>(*alike, rows.size() - first);
}

contract::CollectionElement element_of(ValueType type, const Tree::Entry& row) {
  const bool is_truncated = std::max(row.key.size(), row.value.size()) > limits::kElementBytesMax;
  size_t bytes = 0;
  const auto formatted = [&](std::string_view text) {
    bytes += text.size();
    return contract::AnyBytes::of(is_truncated ? beginning_of_text(text, limits::kTruncatedTextBytes) : text);
  };
  contract::CollectionElement element;
  if (type == ValueType::kHash) {
    const Collection::Named field = Collection::named(row);
    element.field = formatted(field.name);
    element.value = formatted(redis::Field::of(field.payload, protocol::kNewest).value);
  } else if (type == ValueType::kSet) {
    element.member = formatted(Collection::named(row).name);
  } else if (type == ValueType::kSortedSet) {
    element.member = formatted(row.key.substr(kScoreBytes));
    element.score = redis::real_text(redis::score_in(row.key));
  } else if (type == ValueType::kList) {
    element.value = formatted(row.value);
  } else {
    element.id = redis::id_text(redis::id_in(row.key));
    redis::Unpacker packed(row.value);
    const redis::Words fields = packed.next();
    for (size_t i = 0; i + 1 < fields.size(); i += 2) {
      if (is_truncated && element.fields.size() == limits::kTruncatedFields) {
        bytes += fields[i].size() + fields[i + 1].size();
      } else {
        element.fields.push_back({formatted(fields[i]), formatted(fields[i + 1])});
      }
    }
  }
  if (is_truncated) element.truncated_from = bytes;
  return element;
}

}  // namespace

KeyView typed_view(const StateView& store, std::string_view ns, std::string_view key, const Record& record) {
  KeyView view = view_of(key, record);
  view.type = apparent_type(record);
  if (!view.is_collection()) return view;
  const std::optional<KeyView> present = store.kv().find(ns, key);
  if (present && present->mod_revision == view.mod_revision) view.type = present->type;
  return view;
}

std::vector<KeyView> typed_views(const StateView& store, std::string_view ns, const ListPage& page,
                                 Index revision) {
  std::vector<KeyView> views;
  views.reserve(page.items.size());
  for (const ListItem& item : page.items) views.push_back(typed_view(store, ns, item.key, item.record));
  if (std::ranges::none_of(views, &KeyView::is_collection)) return views;
  const std::string end = page.items.back().key + '\0';
  const std::optional<KeysAt> keys = store.keys_at(ns, {page.items.front().key, end}, revision);
  if (!keys) return views;
  auto next = views.begin();
  keys->scan([&](const KeyView& stored, bool exists) {
    while (next != views.end() && next->key < stored.key) ++next;
    if (next == views.end()) return false;
    if (exists && next->key == stored.key) {
      next->type = stored.type;
      next->head = stored.head;
    }
    return true;
  });
  return views;
}

Step collection_response(const StateView& store, std::string_view ns, const KeyView& view,
                         const PageWanted& page, int64_t lease_ms) {
  contract::WholeKey body{item_of(view, false, lease_ms)};
  body.elements.emplace();
  body.cursor.emplace();
  const std::optional<KeyView> present = store.kv().find(ns, view.key);
  if (present && present->mod_revision == view.mod_revision) {
    const Collection& all = store.kv().elements().of(CollectionHead::of(view.head).id);
    const Tree& rows = view.type == ValueType::kSortedSet ? all.by_score : all.rows;
    const std::optional<size_t> first = element_rank(rows, page.after);
    if (!first)
      return Problem::bad_request(
          "bad_parameter", "invalid cursor: use the value returned with the previous page of the collection");
    const size_t length = length_of(view.type, all);
    size_t next = std::min(*first, length);
    size_t bytes = 0;
    auto& elements = body.elements->emplace();
    rows.for_each(next, std::min(length, next + page.limit), false, [&](const Tree::Entry& row) {
      // All fields of a stream entry are unpacked, even if only a few are returned.
      const size_t word_count = view.type == ValueType::kStream ? redis::words_of_entry(row.value) : 0;
      store.kv().meter().add(word_count);
      bytes +=
          std::max(word_count, contract::to_json(elements.emplace_back(element_of(view.type, row))).size());
      ++next;
      return bytes < limits::kElementPageBytes;
    });
    if (next < length) *body.cursor = element_cursor(rows, next);
  }
  http::Response response = respond_with(body);
  response.headers.push_back({"ETag", etag(view.mod_revision)});
  response.headers.push_back({std::string(kTypeHeader.name), std::string(type_name(view.type))});
  return response;
}

}  // namespace patronus::api
