// The optional port that acts only as a Sentinel. It has no commands for keys, and none of the applications'
// channels, whether or not the client has logged in.
#pragma once

#include "io/services/redis/connection.h"
#include "io/services/redis/task.h"

namespace patronus::redis {

// Parses a command on the Sentinel port into `task`, which must be empty. Such a task never needs another
// node, except to check a password.
void understand_as_sentinel(Words args, Connection& client, Task& task);

}  // namespace patronus::redis
