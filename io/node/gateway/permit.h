// Whether a stream's client may still read: a stream can outlive its session.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "io/node/gateway/caller.h"
#include "io/node/gateway/gateway.h"
#include "io/node/gateway/identifier.h"

namespace patronus {

class Permit {
 public:
  enum class State : uint8_t {
    kValid,
    kOver,     // the session or token has ended, or the caller lacks the role or a second factor
    kUnknown,  // this node is cut off from the cluster, so the client should try another node
  };

  // Lets a stream continue as long as the caller has this role.
  Permit(Gateway& gateway, Caller caller, UserRole role = UserRole::kViewer)
      : gateway_(gateway), caller_(std::move(caller)), role_(role) {}

  // If the session is valid, this also restarts its idle timeout.
  [[nodiscard]] State check(Now now) const {
    if (!gateway_.vouches(now)) return State::kUnknown;
    if (is_over(now)) return State::kOver;
    gateway_.keep_alive(caller_);
    return State::kValid;
  }
  // True if the caller has lost access according to this node's state, even if that state is stale.
  [[nodiscard]] bool is_over(Now now) const {
    const StateView& store = gateway_.store();
    if (store.check(caller_.authority(role_), gateway_.cluster_stamp(now)) != Outcome::kOk) return true;
    return !caller_.is_program() && lacks_factor(*store.accounts().user(caller_.user), store.registry());
  }
  [[nodiscard]] bool may_read(std::string_view ns) const {
    return gateway_.authorize(caller_, Action::kRead, ns) == Permission::kGiven;
  }

 private:
  Gateway& gateway_;
  Caller caller_;
  UserRole role_;
};

}  // namespace patronus
