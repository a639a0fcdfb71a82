// What exporters to PostgreSQL have reported about themselves (io/contract/cluster/export_record.h).
#pragma once

#include "core/state/state_view.h"
#include "io/base/json/writer.h"
#include "io/node/operations/schemas.h"

namespace patronus::api {

inline const Object kExport{
    "",
    {{"key", kText, "Of its record in the namespace postgres-export."},
     {"place", kText},
     {"revision", kInteger, "That PostgreSQL had at the last report."},
     {"age_seconds", kInteger, "Of that report. Time without a leader doesn't count."},
     {"lags", kBoolean, "The next report is overdue."}}};

// Adds the array "exports" to an object, unless there are none.
void put_exports(json::Writer& out, const StateView& store, const Stamp& now);

}  // namespace patronus::api
