// What a node tells Redis clients about itself: INFO, CONFIG, ROLE and WAIT. A Sentinel's replies share the
// parts that are declared here.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/node/gateway/gateway.h"
#include "io/services/redis/command_table.h"

namespace patronus::redis {

using Fields = std::vector<std::pair<std::string, std::string>>;
using InfoSection = std::pair<std::string_view, Fields>;

void reply_fields(const Fields& fields, ReplyWriter& out);
// The reply of INFO, with those of the sections that the client has asked for.
void reply_sections(const Asked& request, std::span<const InfoSection> sections);

[[nodiscard]] size_t voters_of(const StateView& store);
[[nodiscard]] std::string run_id(const Gateway& gateway, const NodeId& node);

}  // namespace patronus::redis
