// Keys as JSON, and errors of writes to them: for single keys, batches and watches.
#pragma once

#include <optional>
#include <string_view>

#include "core/state/kv/item.h"
#include "io/base/json/writer.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// Adds the field `name` if the bytes are valid UTF-8, and otherwise `coded_name` with them in base64.
void put_bytes(json::Writer& out, std::string_view name, std::string_view coded_name, std::string_view bytes);
// Adds a key's name to an object. Valid UTF-8 is sent as text, other bytes in base64; so are values.
void put_name(json::Writer& out, std::string_view key);
// Adds create_revision, mod_revision and version.
void put_revisions(json::Writer& out, const KeyView& one);
// Adds the key's content and revisions. A collection has its type and size instead of a value.
void put_content(json::Writer& out, const KeyView& one, bool with_value);
// Adds ttl_seconds, as of this lease time, and lease.
void put_life(json::Writer& out, const KeyView& one, int64_t lease_ms);

// What is wrong with the namespace in the path, /api/v1/state/{namespace}.
[[nodiscard]] std::optional<Problem> refuse_namespace(const http::Request& request);

}  // namespace patronus::api
