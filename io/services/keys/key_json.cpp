#include "io/services/keys/key_json.h"

#include <algorithm>
#include <string>

#include "core/state/kv/collections/collection.h"
#include "core/state/kv/collections/long_string.h"

namespace patronus::api {

contract::KeyContent content_of(const KeyView& view, bool with_value) {
  contract::KeyContent content{.key = contract::AnyBytes::of(view.key),
                               .content_type = std::string(view.content_type),
                               .create_revision = view.create_revision,
                               .mod_revision = view.mod_revision,
                               .version = view.version};
  if (view.is_collection()) {
    content.type = type_name(view.type);
    if (!view.head.empty())
      content.size = view.is_string() ? string_size(view) : CollectionHead::of(view.head).size;
  }
  if (with_value && (!view.is_collection() || !view.value.empty()))
    content.value = contract::AnyBytes::of(view.value);
  return content;
}

contract::KeyItem item_of(const KeyView& view, bool with_value, std::optional<int64_t> lease_ms) {
  contract::KeyItem item{content_of(view, with_value)};
  if (!lease_ms) return item;
  item.ttl_seconds.emplace();
  item.lease.emplace();
  // Rounded up, so that a key that still exists has at least a second.
  if (view.expires_lease_ms != 0)
    *item.ttl_seconds = std::max<int64_t>((view.expires_lease_ms - *lease_ms + 999) / 1000, 1);
  if (view.lease) *item.lease = to_hex(view.lease.value);
  return item;
}

std::string_view beginning_of_text(std::string_view text, size_t bytes) {
  constexpr size_t kFollowingBytesMax = 3;
  if (text.size() <= bytes) return text;
  const size_t least = bytes - std::min(bytes, kFollowingBytesMax);
  while (bytes > least && (static_cast<uint8_t>(text[bytes]) & 0xc0U) == 0x80U) --bytes;
  return text.substr(0, bytes);
}

std::optional<Problem> refuse_namespace(const http::Request& request) {
  const std::string& ns = request.path_param("namespace");
  const std::optional<std::string> error = namespace_fault(ns);
  if (!error) return std::nullopt;
  return ns.starts_with('_') ? Problem::forbidden("system_namespace", *error)
                             : Problem::invalid("invalid_namespace", *error);
}

}  // namespace patronus::api
