// What the operations on applications do.
#pragma once

#include "core/state/applications/application_ops.h"
#include "core/state/kv/transaction.h"
#include "core/state/result.h"

namespace patronus {

WriteResult run(const ApplicationOp& op, Transaction& keys);

}  // namespace patronus
