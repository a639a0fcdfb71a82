// Copies the setting notify-keyspace-events, on which an application's subscribers may depend.
#pragma once

#include "io/programs/patronusctl/migration/common/check_report.h"
#include "io/programs/patronusctl/migration/redis/side.h"

namespace patronus::ctl::moving {

// Adds findings to `report` that describe what copy_key_events() would do.
void check_key_events(Side& from, Side& to, bool replaces, CheckReport& report);
// Unless `replaces`, a destination that has another setting keeps it. Prints what it did, or a warning.
void copy_key_events(Side& from, Side& to, bool replaces);

}  // namespace patronus::ctl::moving
