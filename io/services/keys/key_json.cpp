#include "io/services/keys/key_json.h"

#include <algorithm>
#include <string>

#include "core/state/kv/collection.h"
#include "io/base/json/base64.h"
#include "io/base/json/utf8.h"

namespace patronus::api {

void put_bytes(json::Writer& out, std::string_view name, std::string_view coded_name,
               std::string_view bytes) {
  if (json::is_valid_utf8(bytes)) {
    out.field(name, bytes);
  } else {
    out.field(coded_name, json::base64_encode(bytes));
  }
}

void put_name(json::Writer& out, std::string_view key) { put_bytes(out, "key", "key_base64", key); }

void put_revisions(json::Writer& out, const KeyView& one) {
  out.field("create_revision", one.create_revision.value)
      .field("mod_revision", one.mod_revision.value)
      .field("version", one.version);
}

void put_content(json::Writer& out, const KeyView& one, bool with_value) {
  if (one.is_collection()) {
    out.field("type", type_name(one.type));
    if (!one.head.empty()) out.field("size", CollectionHead::of(one.head).size);
  } else if (with_value) {
    put_bytes(out, "value", "value_base64", one.value);
  }
  out.field("content_type", one.content_type);
  put_revisions(out, one);
}

void put_life(json::Writer& out, const KeyView& one, int64_t lease_ms) {
  out.key("ttl_seconds");
  if (one.expires_lease_ms == 0) {
    out.null();
  } else {
    // Rounded up, so that a key that still exists has at least a second.
    out.value(std::max<int64_t>((one.expires_lease_ms - lease_ms + 999) / 1000, 1));
  }
  json::text_or_null(out, "lease", one.lease ? to_hex(one.lease.value) : std::string());
}

std::optional<Problem> refuse_namespace(const http::Request& request) {
  const std::string& ns = request.segments[3];
  const std::optional<std::string> fault = namespace_fault(ns);
  if (!fault) return std::nullopt;
  return ns.starts_with('_') ? Problem::forbidden("system_namespace", *fault)
                             : Problem::invalid("invalid_namespace", *fault);
}

}  // namespace patronus::api
