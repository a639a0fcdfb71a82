// Keys that are hashes, sets, lists, sorted sets or streams, as the HTTP API shows them.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/state/kv/item.h"
#include "core/state/kv/listing.h"
#include "core/state/state_view.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"

namespace patronus::api {

// Like view_of(), with the type but not the size of a collection.
[[nodiscard]] KeyView typed_view(const StateView& store, std::string_view ns, std::string_view key,
                                 const Record& record);
// The items of a page that was read at this revision, with the types and sizes of collections.
[[nodiscard]] std::vector<KeyView> typed_views(const StateView& store, std::string_view ns,
                                               const ListPage& page, Index revision);

// Responds with the key and a page of its elements. The elements are null if the key has changed since `view`
// was read.
[[nodiscard]] Step collection_response(const StateView& store, std::string_view ns, const KeyView& view,
                                       const PageWanted& page, int64_t lease_ms);

inline constexpr Parameter kTypeHeader{"X-Patronus-Type", kText,
                                       "The collection type. Present only for collections."};

}  // namespace patronus::api
