// Replaces the revisions and lease ids in a client's request by the log's indexes and the stored ids
// (core/state/etcd/numbering.h). Responses are translated by Out.
#pragma once

#include <cstdint>
#include <utility>

#include "core/state/kv/key_ops.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/range.h"

namespace patronus::etcd {

// An etcd import changes how a namespace's revisions and lease ids are mapped. A lagging node may not have
// applied an import that the client has seen on another node. These return false if such an import could
// change the meaning of a number.
[[nodiscard]] bool knows_revision(const Responder& client, uint64_t revision);
[[nodiscard]] bool knows_lease(const Responder& client, LeaseId lease);
[[nodiscard]] bool knows_numbers(const Responder& client, const BatchOp& batch);
[[nodiscard]] bool knows_numbers(const Responder& client, const RangeRequest& range);
// Continues at once if `knows`, and otherwise when this node has caught up.
template <typename Then>
[[nodiscard]] api::Step when_known(bool knows, Then then) {
  if (knows) return then();
  return read_then(Consistency::kLinearizable, [then = std::move(then)](Now) mutable { return then(); });
}

void translate_numbers(const EtcdNumbering& numbering, BatchOp& batch);
void translate_numbers(const EtcdNumbering& numbering, RangeRequest& range);

// Translates a batch as soon as this node knows its numbers, and calls `then` with the client and the batch.
template <typename Then>
[[nodiscard]] api::Step run_translated(Client client, BatchOp batch, Then then) {
  const bool knows = knows_numbers(client, batch);
  return when_known(knows,
                    [client = std::move(client), batch = std::move(batch), then = std::move(then)]() mutable {
                      translate_numbers(client.numbering(), batch);
                      return then(client, std::move(batch));
                    });
}

}  // namespace patronus::etcd
