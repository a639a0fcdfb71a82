// A snapshot file's content, for tests.
#pragma once

#include <string>
#include <utility>

#include "core/state/store.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/snapshot/format.h"

namespace patronus {

// A snapshot of a state with this number of keys, and its id.
inline std::pair<std::string, std::string> some_snapshot(int keys) {
  Store store;
  const Configuration alone{{{1, 2}}, {{"a", Incarnation{1}, "a:1", "a:2", MemberState::kVoter}}};
  (void)store.apply({Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(alone))});
  for (int i = 0; i < keys; ++i) {
    const Command put{{Incarnation{1}, static_cast<uint64_t>(i) + 1, 1},
                      {},
                      PutOp{"n", "key" + std::to_string(i), Blob(std::string(1000, 'v')), "text/plain", {}}};
    (void)store.apply({store.applied().next(), Term{1}, EntryKind::kCommand, {}, Blob(encode_command(put))});
  }
  std::string bytes;
  snapshot::Encoder encoder({store.base(), store.hash()}, bytes);
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { encoder.add(key, value.text(), bytes); });
  encoder.finish(bytes);
  return {std::move(bytes), snapshot_id(encoder.snapshot())};
}

}  // namespace patronus
