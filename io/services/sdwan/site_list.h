// The handler that lists sites, with filtering, sorting and paging.
#pragma once

#include "io/node/operations/call.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {

[[nodiscard]] Step list_sites(SdwanService& node, const http::Request& request, const ReadResult& read,
                              Now now);

}  // namespace patronus::api
