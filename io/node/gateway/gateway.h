// The single entry point from the client protocols to the node. It authenticates and authorizes callers,
// limits their pending writes, passes requests to the core (Raft and the state machine) and responses back,
// and tracks watches. A codec is the server of one protocol, such as HTTP or Redis; it only translates.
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
    // The core later calls Gateway::answered(), unless the request's id is 0.
    virtual void on_request(CoreRequest&& request) = 0;
    virtual void on_session_used(const std::string& id) = 0;
  };
  class Codec {
   public:
    virtual ~Codec() = default;
    virtual void answered(RequestId ticket, const Answer& answer, Now now) = 0;
    // Called instead of answered() if a write from submit_counted() exceeded its share or was abandoned. The
    // write had no effect.
    virtual void turned_away(RequestId ticket, Now now) { answered(ticket, refused(Outcome::kBusy), now); }
    // True if a queued write can be dropped because its client has disconnected.
    [[nodiscard]] virtual bool is_abandoned(RequestId /*ticket*/) const { return false; }
  };
  // Where the response to a request is delivered.
  struct Asker {
    Codec* codec = nullptr;  // null: the response is dropped
    RequestId ticket = {};   // the codec's own number for the request
  };

  Gateway(const Options& options, const Node& node, auth::Crypto& crypto, Core& core);
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  // Checks credentials. With `stale_will_do`, it doesn't check that this node's state is recent. Use that
  // when the node has just caught up, or when the request diagnoses why the node can't check tokens.
  [[nodiscard]] Identification identify(const shown::Credentials& credentials, Now now, bool stale_will_do);
  // Rechecks a connection that authenticated only once. False if its token has expired, was revoked, or has
  // lost its role.
  [[nodiscard]] bool confirm(const Caller& program, Now now);
  // The API token of a program that was just identified.
  [[nodiscard]] const ApiToken& token_of(const Caller& program) const {
    return *store().api_token(program.user);
  }
  // The namespace of the caller's keys in the etcd API. Valid until the next log entry is applied.
  [[nodiscard]] std::string_view etcd_namespace(const Caller& caller) const;
  // Restarts the idle timeout of the caller's session.
  void keep_alive(const Caller& caller) {
    if (!caller.is_program()) core_.on_session_used(caller.session);
  }

  // Whether the caller may read or write the keys and locks of a namespace, by this node's current state.
  // Watching keys and fencing by a lock count as reads.
  [[nodiscard]] Permission authorize(const Caller& caller, Action action, std::string_view ns) const;
  // The same for leases, which need the right to any namespace.
  [[nodiscard]] bool authorize_anywhere(const Caller& caller, Action action) const;

  // Gives the request its id and deadline, and passes it to the core. The response may come before this
  // returns. `timeout` defaults to the node's request timeout.
  void submit(Asker asker, CoreRequest&& request, Now now, std::optional<Duration> timeout = std::nullopt);
  // Like submit(), but the write's `bytes` and work count against the share of the user's application, across
  // all protocols, until it completes. The write is queued while the share is used up.
  void submit_counted(Asker asker, ClientWrite&& write, const std::string& user, size_t bytes, Now now);
  // Like submit(), but the read is queued while its application is over its work limit. If it waits too long,
  // it fails with ReadFailure::kBusy.
  void submit_read(Asker asker, ClientRead&& read, std::string_view application, Now now);
  // Charges a request's work to the application, if the application has a work limit.
  void charge(std::string_view application, Work work, Now now);
  // Submits the queued requests that fit their limits now, and rejects those that have timed out. Call it at
  // deadline().
  void serve_waiting(Now now);
  [[nodiscard]] Instant deadline() const;
  // Delivers the core's response to the codec. Call it only when the client may see the response.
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
  [[nodiscard]] size_t cache_bytes_max() const;  // the limit for one cache, from the memory budget
  [[nodiscard]] uint64_t random_word() { return Reader(crypto_.random(sizeof(uint64_t))).u64(); }
  [[nodiscard]] const NodeId& self() const;
  [[nodiscard]] const ClusterId& cluster_id() const;
  [[nodiscard]] NodeId leader() const;  // empty: none is known
  [[nodiscard]] Term term() const;
  [[nodiscard]] Index commit() const;
  [[nodiscard]] Duration contact_timeout() const;
  [[nodiscard]] const Configuration& configuration() const;  // the latest in the log
  // True for a member of the cluster, and also for a read replica.
  [[nodiscard]] bool is_member(const NodeId& id) const;
  [[nodiscard]] bool is_silent(const NodeId& member, Now now) const;

 private:
  // A request that waits for the core's response. Slots are reused, so a request allocates nothing here.
  struct Pending {
    RequestId id;  // 0: the slot is unused
    Asker asker;
    WriteQueue::Claim claim;  // of a counted write
  };

  struct HeldRead {
    ClientRead read;  // with its id
    Instant until;
  };

  // The deadline of a request that is queued for its application's share. It leaves part of the request
  // timeout for the commit.
  [[nodiscard]] Instant queue_deadline(Now now) const;
  void serve_held_reads(Now now);
  Pending& take_slot(Asker asker);
  Asker free_slot(Pending& pending);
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
  std::vector<uint32_t> unused_;  // indexes of the free slots in pending_
  uint32_t serial_ = 0;           // of the last request
};

}  // namespace patronus
