// What the export reads from the cluster, over the HTTP API. All functions throw Failure.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "io/base/json/value.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl::postgres {

// Converts an error response to a temporary or permanent Failure.
[[nodiscard]] Failure failure_of(const HttpReply& reply);
// An integer field of a response.
[[nodiscard]] uint64_t integer_of(const picojson::value& object, const std::string& field);

// Also makes `cluster` prefer the endpoints that answer at this moment.
[[nodiscard]] std::string cluster_id_of(Cluster& cluster);

// Calls `take` with the items of each page, until it returns false. `path` must have a query. Returns false
// if the history doesn't reach back to the revision that the query names.
using TakePage = std::function<bool(const picojson::array& items)>;
[[nodiscard]] bool read_pages(Cluster& cluster, const std::string& path, const TakePage& take);

// A key that the exporter writes to define the revision of a round. Once a watch has delivered this key, it
// has delivered all earlier changes.
struct Marker {
  std::string ns;
  std::string key;
  uint64_t revision = 0;
};

// `item` is the data of a watch's event.
using TakeChange = std::function<void(const std::string& ns, const picojson::value& item, bool is_deleted)>;
// Calls `take` with each change after the revision `seen` up to the marker's, in order. Returns the revision
// that it has reached, which is below the marker's if the needed history was compacted.
[[nodiscard]] uint64_t read_changes(Cluster& cluster, const std::set<std::string>& namespaces, uint64_t seen,
                                    const Marker& marker, const TakeChange& take);

}  // namespace patronus::ctl::postgres
