// What the state says about each member besides its membership: its zone, its address for gRPC, and its share
// of the clients. And what follows for leadership, and for the loss of a zone.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/context.h"
#include "core/state/state_view.h"
#include "core/state/system_data.h"
#include "io/contract/cluster/status.h"

namespace patronus::api {

// Empty if it has none.
[[nodiscard]] std::string zone_of(const StateView& store, const NodeId& id);
[[nodiscard]] std::string etcd_address_of(const StateView& store, const NodeId& id);
// A write that records this text of the member in one of the two namespaces; nullopt if it is recorded.
[[nodiscard]] std::optional<BatchOp> missing_record(const StateView& store, std::string_view ns,
                                                    const NodeId& id, const std::string& text);
// A write that deletes a record or the weight of a node that was removed; nullopt if there is none.
[[nodiscard]] std::optional<BatchOp> outdated_placement(const StateView& store);

[[nodiscard]] uint8_t weight_of(const StateView& store, const NodeId& id);

// While an upgrade is held, a voter with a reduced weight or another program than most is a canary, and
// leaves leadership to the others. Unless those are no majority.
[[nodiscard]] bool is_canary(const NodeContext& node, const NodeId& id);

// Sets Status::zones and zone_tolerance. `status.nodes` begins with the members, in their order.
// `outcome_with` says what happens if only the selected members survive.
using OutcomeWith = std::function<IfLost(const std::function<bool(const Member&)>&)>;
void fill_zones(const Configuration& configuration, const OutcomeWith& outcome_with, Status& status);

}  // namespace patronus::api
