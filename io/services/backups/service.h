// The dependencies and in-memory state of the snapshot and backup handlers.
#pragma once

#include "io/node/operations/view.h"
#include "io/services/backups/archiver.h"
#include "io/services/backups/backups.h"
#include "io/services/backups/restores.h"

namespace patronus::api {

struct BackupService : View {
  RestoreHandler restore;
  Archiver archiver;
  BackupView backup = {.archiver = &archiver};
  backup::Requests backup_requests = {};  // the latest requests to `patronusctl backup run`
  // The last replay: its ticket with the archiver, and its number for clients.
  uint64_t replay_ticket = 0;
  uint64_t replay_request = 0;
};

void add_duties(BackupService& node, const Node& core, Duties& duties);

}  // namespace patronus::api
