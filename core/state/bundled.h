// Registers the state of the bundled application, which is the SD-WAN. No other file of the core names it.
//
// Its components are ordinary ones (component.h) that also have these functions:
//
//   follow(version)                 called before and after each entry, with the cluster's version
//   fits(op, room)                  whether the quota has room for one of its operations
//   describe_changes(op)            optional: what the operation is about to change, for its audit record
//   count_work_in(meter)            where an entry's work is counted; null after the entry
//   settle(version, at, stamp)      called after its operations, a restore, and a rise of the version
//   add_derived_key_inputs(inputs)  of its keys that must outlast the cluster secret (SecretRecord::kept)
//
// and these for restores:
//
//   is_restored(kind)               whether a restore replaces such rows
//   for_each_named_row(visit)       those rows
//   restored_bytes()                their part of quota_bytes()
//   become(restored, at, counts)    replaces them by those of another component
//   outdates(key, earlier)          whether another row of an earlier state doesn't fit them any more
#pragma once

#include <tuple>
#include <type_traits>
#include <variant>

#include "core/state/sdwan/operations.h"
#include "core/state/sdwan/tables.h"

namespace patronus {

template <typename... Components>
using WithBundledComponents = std::tuple<Components..., Tables>;
template <typename... Ops>
using WithBundledOps = std::variant<Ops..., TableOp, SiteAgentOp>;
constexpr auto bundled_operations() { return sdwan_operations(); }
// StateView inherits these.
struct BundledAccessors {
  const Tables& tables(this const auto& state) { return state.template of<Tables>(); }
};

// Visits the bundled application's components among those of a tuple.
template <typename Components, typename Visit>
void each_bundled(Components& components, const Visit& visit) {
  [&]<typename... Bundled>(std::type_identity<std::tuple<Bundled...>>) {
    (visit(std::get<Bundled>(components)), ...);
  }(std::type_identity<WithBundledComponents<>>{});
}

}  // namespace patronus
