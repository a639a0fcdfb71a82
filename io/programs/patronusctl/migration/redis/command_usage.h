// Finds in a Redis server's statistics the commands that its clients use and Patronus lacks.
#pragma once

#include <string_view>

#include "io/programs/patronusctl/migration/common/check_report.h"

namespace patronus::ctl::moving {

// `statistics` is the text of INFO commandstats, of Redis 6 or later or of Valkey. Adds the problems
// "functions", "geo" and "commands", or else one finding that all is well. CONFIG SET adds a warning.
void check_command_usage(std::string_view statistics, CheckReport& report);

}  // namespace patronus::ctl::moving
