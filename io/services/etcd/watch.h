// Streams with the watches of etcd's clients. Over gRPC they add and cancel watches at any time. In JSON all
// their messages are in the request, and the stream ends with its last watch.
#pragma once

#include "io/node/operations/call.h"
#include "io/node/operations/view.h"

namespace patronus::etcd {

[[nodiscard]] api::Step watch(api::View& node, api::Call& call, Now now);

}  // namespace patronus::etcd
