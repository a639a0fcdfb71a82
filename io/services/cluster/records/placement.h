// The placement of each member, as recorded in the state: its zone, its client addresses, and its weight
// (share of the clients). Also derives which members should avoid leading, and what happens if a zone fails.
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

// Empty if nothing is recorded for the node.
[[nodiscard]] std::string zone_of(const StateView& store, const NodeId& id);
[[nodiscard]] std::string etcd_address_of(const StateView& store, const NodeId& id);
// Returns the write that stores `text` under the member's id in `ns`, or deletes the key if `text` is empty.
// nullopt if the state is up to date or has no space left.
[[nodiscard]] std::optional<BatchOp> missing_record(const StateView& store, std::string_view ns,
                                                    const NodeId& id, const std::string& text);
// A write that deletes a record or the weight of a node that was removed; nullopt if there is none.
[[nodiscard]] std::optional<BatchOp> outdated_placement(const StateView& store);

[[nodiscard]] uint8_t weight_of(const StateView& store, const NodeId& id);

// While an upgrade is held, a voter is a canary if it has a reduced weight or runs another release than the
// majority. Canaries avoid the leadership. No voter is a canary unless the remaining voters form a majority.
[[nodiscard]] bool is_canary(const NodeContext& node, const NodeId& id);

// Sets Status::zones and zone_tolerance. `status.nodes` begins with the members, in their order.
// `outcome_with` says what happens if only the selected members survive.
using OutcomeWith = std::function<IfLost(const std::function<bool(const Member&)>&)>;
void fill_zones(const Configuration& configuration, const OutcomeWith& outcome_with, Status& status);

}  // namespace patronus::api
