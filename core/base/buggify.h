// Makes rare events common in the simulator: a limit is reached, a batch is cut short, a retry comes too
// early. Each of them may happen at any time, so no guarantee may depend on it (after FoundationDB's
// BUGGIFY). They exist only in builds with PATRONUS_MUTANTS; elsewhere, BUGGIFY(x) is the constant false.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/test_hook.h"

namespace patronus {

enum class RareTurn : uint8_t {
  kEqualTimeouts,     // elections begin after the shortest possible timeout
  kOneEntryAppend,    // an append carries one entry
  kProposalsFull,     // a leader has the maximum of uncommitted entries
  kLogFull,           // a leader's log has its maximum size
  kReadRoundFull,     // the maximum of reads waits for the leader
  kCompactOneEntry,   // compaction removes one entry at a time
  kTransferTimesOut,  // a leader abandons a transfer although TimeoutNow may be on its way
  kApplyOneEntry,     // one committed entry is applied per turn
  kWritesFull,        // the maximum of writes waits on a node
  kReadsFull,         // the maximum of reads waits on a node
  kTransfersFull,     // the maximum of transfer requests waits on a node
  kForwardAgain,      // a write is forwarded again before it could have been lost
  kCheckpointNow,     // a checkpoint begins before it is due
  kOneRowPiece,       // a piece of a checkpoint or of the database has one row
  kSourceStuck,       // a node that offers a snapshot seems to send nothing
  kPartAgain,         // a part of a snapshot is requested again before it could have been lost
  kOneRestorePiece,   // a restore stages one piece at a time
  kOneWriteBatch,     // a batch in the log file contains the writes of one step
  kPeersFull,         // the maximum of peers is connected
  kPeerClogged,       // a peer doesn't read
  kConnectionsFull,   // the maximum of clients is connected
  kInputFull,         // clients' requests use all memory that they may use
  kPasswordsFull,     // the maximum of passwords is being checked
  kNearMember,        // a member seems to be near, however long it took to acknowledge an append
  kLargeScriptKey,    // a key is too large to be copied for a script's process
};
inline constexpr size_t kRareTurns = static_cast<size_t>(RareTurn::kLargeScriptKey) + 1;

#ifdef PATRONUS_MUTANTS
class Rarities {
 public:
  // True if the event should happen now.
  virtual bool comes(RareTurn turn) = 0;

 protected:
  ~Rarities() = default;
};

// Set for the simulated world that runs on this thread. Null: no rare events.
extern constinit thread_local TestHook<Rarities*> rarities;
#define BUGGIFY(turn) \
  (::patronus::rarities.get() != nullptr && ::patronus::rarities.get()->comes(::patronus::RareTurn::turn))
#else
#define BUGGIFY(turn) false
#endif

}  // namespace patronus
