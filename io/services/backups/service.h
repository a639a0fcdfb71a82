// What the handlers of snapshots and backups use and keep.
#pragma once

#include "io/node/operations/view.h"
#include "io/services/backups/backups.h"
#include "io/services/backups/restores.h"

namespace patronus::api {

struct BackupService : View {
  RestoreHandler restore;
  BackupView backup = {};
  backup::Requests backup_requests = {};  // the latest
};

}  // namespace patronus::api
