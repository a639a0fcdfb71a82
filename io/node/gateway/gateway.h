// The one place between the clients' protocols and the node. It identifies callers, decides what they may do
// in a namespace, counts their pending writes, passes their requests to the core and the answers back, and
// knows who watches what. A codec (HTTP, Redis) only translates.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/node/requests/request.h"
#include "core/state/state_view.h"
#include "core/state/system_data.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/credentials.h"
#include "io/node/gateway/identifier.h"
#include "io/node/gateway/token_uses.h"
#include "io/node/gateway/watches.h"
#include "io/node/gateway/work_limits.h"
#include "io/node/gateway/write_queue.h"
#include "io/protocols/auth/crypto.h"

namespace patronus {

using CoreRequest = std::variant<ClientWrite, ClientRead, ClientTransfer>;

// Whether this node runs Lua scripts. The last two are for a node without seccomp.
enum class ScriptService : uint8_t { kOn, kOff, kRefused, kExempt };

class Gateway {
 public:
  struct Options {
    Duration request_timeout{};
    size_t write_bytes = limits::kPendingWriteBytesMax;  // of all pending writes
  };
  // The node's driver.
  class Core {
   public:
    virtual ~Core() = default;
    // answered() follows, unless the request's id is 0.
    virtual void on_request(CoreRequest&& request) = 0;
    virtual void on_session_used(const std::string& id) = 0;
  };
  class Codec {
   public:
    virtual ~Codec() = default;
    virtual void answered(RequestId ticket, const Answer& answer, Now now) = 0;
    // Instead of answered(), for a counted write that has found no room or is abandoned. Nothing was done.
    virtual void turned_away(RequestId ticket, Now now) { answered(ticket, refused(Outcome::kBusy), now); }
    // True if a write that has waited for room needn't be done, since its client's connection is gone.
    [[nodiscard]] virtual bool is_abandoned(RequestId /*ticket*/) const { return false; }
  };
  // Who gets an answer.
  struct Asker {
    Codec* codec = nullptr;  // null: nobody waits for it
    RequestId ticket = {};   // the codec's own number for the request
  };

  Gateway(const Options& options, const Node& node, auth::Crypto& crypto, Core& core);
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // `stale_will_do`: don't ask how old this node's state is, since the node has just caught up, or since the
  // request is to find out why the node can't check tokens.
  [[nodiscard]] Identification identify(const shown::Credentials& credentials, Now now, bool stale_will_do);
  // For a connection that shows its token only once: false if the token has ended, or has lost its role.
  [[nodiscard]] bool confirm(const Caller& program, Now now);
  // Of a program that was just identified.
  [[nodiscard]] const ApiToken& token_of(const Caller& program) const {
    return *store().api_token(program.user);
  }
  // Where the caller's keys of etcd's API are. Valid until the next entry.
  [[nodiscard]] std::string_view etcd_namespace(const Caller& caller) const;
  // The caller's session was used, so it doesn't expire.
  void keep_alive(const Caller& caller) {
    if (!caller.is_program()) core_.on_session_used(caller.session);
  }

  // Whether the caller may read or write the keys and locks of a namespace, by this node's present state.
  // To watch, and to fence by a lock, is to read.
  [[nodiscard]] Permission authorize(const Caller& caller, Action action, std::string_view ns) const;
  // The same for leases, which need the right to any namespace.
  [[nodiscard]] bool authorize_anywhere(const Caller& caller, Action action) const;

  // Gives the request its id and deadline, and passes it to the core. The answer may come before this
  // returns. Without `patience`, the core has the request timeout.
  void submit(Asker asker, CoreRequest&& request, Now now, std::optional<Duration> timeout = std::nullopt);
  // The same for a write whose `bytes` and work count for the share of the user's application, in all
  // protocols together, until it is answered. It waits if the share has no room.
  void submit_counted(Asker asker, ClientWrite&& write, const std::string& user, size_t bytes, Now now);
  // The same for a read, which waits while its application is beyond its limit of work. If that lasts too
  // long, it fails with ReadFailure::kBusy.
  void submit_read(Asker asker, ClientRead&& read, std::string_view application, Now now);
  // A request of the application has taken so much work. It counts if the application has a limit.
  void charge(std::string_view application, Work work, Now now);
  // Passes on the waiting requests that have room, and turns away those whose time is over. Call it at
  // deadline().
  void serve_waiting(Now now);
  [[nodiscard]] Instant deadline() const;
  // The core's answer, once it may be seen.
  void answered(RequestId request, const Answer& answer, Now now);
  [[nodiscard]] size_t unanswered() const { return pending_.size() - unused_.size(); }
  [[nodiscard]] size_t held_bytes() const { return writes_.bytes(); }
  void set_confines_scripts(bool confines) { confines_scripts_ = confines; }
  void set_memory_max(size_t bytes) { writes_.set_memory_max(bytes); }
  [[nodiscard]] Duration request_timeout() const { return request_timeout_; }

  [[nodiscard]] Watches& watches() { return watches_; }
  [[nodiscard]] TokenUses& token_uses() { return token_uses_; }

  // What codecs may know of the node.
  [[nodiscard]] const StateView& store() const { return store_; }
  [[nodiscard]] WorkMeter& meter() const { return store().meter(); }
  [[nodiscard]] std::string_view application_of(std::string_view user) const {
    return store().registry().application_of(user);
  }
  [[nodiscard]] Stamp cluster_stamp(Now now) const;
  [[nodiscard]] bool vouches(Now now) const;
  [[nodiscard]] ScriptService script_service() const;
  [[nodiscard]] bool is_draining() const;
  [[nodiscard]] size_t cache_bytes_max() const;  // for one cache, by the budget of memory
  [[nodiscard]] uint64_t random_word() { return Reader(crypto_.random(sizeof(uint64_t))).u64(); }
  [[nodiscard]] const NodeId& self() const;
  [[nodiscard]] const ClusterId& cluster_id() const;
  [[nodiscard]] NodeId leader() const;  // empty: none is known
  [[nodiscard]] Term term() const;
  [[nodiscard]] Index commit() const;
  [[nodiscard]] Duration contact_timeout() const;
  [[nodiscard]] const Configuration& configuration() const;  // the latest in the log
  // Or a replica.
  [[nodiscard]] bool is_member(const NodeId& id) const;
  [[nodiscard]] bool is_silent(const NodeId& member, Now now) const;

 private:
  // A request that the core hasn't answered. Places are used again, so a request allocates nothing here.
  struct Pending {
    RequestId id;  // 0: the place is unused
    Asker asker;
    WriteQueue::Claim claim;  // of a counted write
  };

  struct HeldRead {
    ClientRead read;  // with its id
    Instant until;
  };

  // When a request that waits for its application's share is given up.
  [[nodiscard]] Instant end_of_patience(Now now) const;
  void serve_held_reads(Now now);
  Pending& take_place(Asker asker);
  Asker free_place(Pending& pending);
  void turn_away(Pending& pending, Now now);
  void ask(RequestId id, CoreRequest&& request, Now now, Duration timeout);

  const Duration request_timeout_;
  const Node& node_;
  const StateView& store_;
  auth::Crypto& crypto_;
  Core& core_;
  Identifier identifier_;
  bool confines_scripts_ = true;
  WorkLimits work_limits_;
  WriteQueue writes_;
  std::map<std::string, std::deque<HeldRead>, std::less<>> held_reads_;  // by application; none is empty
  bool serves_waiting_ = false;
  Watches watches_;
  TokenUses token_uses_;
  std::vector<Pending> pending_;
  std::vector<uint32_t> unused_;  // places in pending_
  uint32_t serial_ = 0;           // of the last request
};

}  // namespace patronus
