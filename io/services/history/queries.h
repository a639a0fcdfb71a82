// Requests for what this node has measured over the last 30 days.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <variant>

#include "io/base/json/writer.h"
#include "io/node/operations/parameters.h"
#include "io/storage/history/limits.h"
#include "io/storage/history/query.h"

namespace patronus::api {

inline constexpr Parameter kHistoryFrom{"from", kTime,
                                        "Start of the time range. Defaults to one hour before `to`."};
inline constexpr Parameter kHistoryTo{"to", kTime, "End of the time range. Defaults to the current time."};
inline constexpr Parameter kHistoryPoints{
    "points", integer(3, limits::kHistoryPointsMax, limits::kHistoryPointsDefault),
    "The maximum number of samples."};

// Whether the request has one of these parameters.
[[nodiscard]] bool wants_history(const http::Request& request);
// The query without its tracks. `now_ms`: the cluster's time.
Checked<history::Query> history_query(const http::Request& request, int64_t now_ms);

// Writes the range, and the samples of one track.
void write_history(json::Writer& out, const history::Answer& answer, const std::string& track,
                   std::span<const history::Column> columns);
// The value of a parameter that has bounds and a default; nullopt if it is invalid.
[[nodiscard]] std::optional<int64_t> number_in(const http::Request& request, const Parameter& parameter);

}  // namespace patronus::api
