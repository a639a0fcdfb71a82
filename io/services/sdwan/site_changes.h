// Changes the tags or the maintenance of many sites in one write.
#pragma once

#include "io/node/operations/call.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {

[[nodiscard]] Step change_sites(SdwanService& node, Call& call, Now now);

}  // namespace patronus::api
