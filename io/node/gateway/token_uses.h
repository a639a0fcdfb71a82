// When each token of a program was last used. A node remembers the uses that it sees, and writes them to the
// state at most once in kTokenUsePrecision for each token, so a busy program costs no further writes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"

namespace patronus {

class TokenUses {
 public:
  void note(const std::string& token_id, int64_t wall_ms) { uses_[token_id].wall_ms = wall_ms; }
  // The latest use that this node knows of; 0 if there was none.
  [[nodiscard]] int64_t last(const StateView& store, const std::string& token_id) const;
  // A write that stores the uses that the state lacks; nullopt if none is due. The write also removes the
  // records of revoked tokens.
  [[nodiscard]] std::optional<BatchOp> take_write(const StateView& store, int64_t wall_ms);
  // Limits how often a user's use of an application is proposed, since the record stays due until its entry
  // is applied. Returns true at most once per kTokenUseRetry for each name.
  [[nodiscard]] bool may_propose(std::string name, int64_t wall_ms);

 private:
  struct Use {
    int64_t wall_ms = 0;
    int64_t proposed_wall_ms = 0;
  };
  std::map<std::string, Use> uses_;
  std::set<std::string> proposed_;
  int64_t proposed_since_ms_ = 0;
};

}  // namespace patronus
