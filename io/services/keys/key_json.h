// Keys as JSON, and errors of writes to them: for single keys, batches and watches.
#pragma once

#include <optional>

#include "core/state/kv/item.h"
#include "io/contract/keys/keys.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// A collection has its type and size instead of a value. So has a long string, but it also has the value if
// the view was given one.
[[nodiscard]] contract::KeyContent content_of(const KeyView& one, bool with_value);
// With `lease_ms`, it also says when the key ends, as of this lease time.
[[nodiscard]] contract::KeyItem item_of(const KeyView& one, bool with_value, std::optional<int64_t> lease_ms);

// What is wrong with the namespace in the path, /api/v1/state/{namespace}.
[[nodiscard]] std::optional<Problem> refuse_namespace(const http::Request& request);

// At most so many bytes. It doesn't end within a character of UTF-8.
[[nodiscard]] std::string_view beginning_of_text(std::string_view text, size_t bytes);

}  // namespace patronus::api
