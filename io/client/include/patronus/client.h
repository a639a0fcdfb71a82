// The C++ client of Patronus. It keeps working while nodes fail: it finds other nodes, repeats writes so that
// they take effect once, and resumes watches. The manual has a guide, "Use the C++ library".
//
// A Client and its copies may be used by any number of threads at once. So may the const functions of a Lease
// and a Lock. A Batch and a Watch are for one thread at a time. Don't use any of them after fork().
//
// A call that fails throws Client::Error, at the latest when the client's timeout is over.
#pragma once

#include <charconv>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace patronus {

// How values of a type are stored. Specialise it for your own types, with the same two functions.
template <typename T>
struct ValueCodec;

// Strings may have any bytes.
template <std::convertible_to<std::string_view> T>
struct ValueCodec<T> {
  static std::string encode(std::string_view value) { return std::string(value); }
  static std::optional<std::string> decode(std::string_view bytes) { return std::string(bytes); }
};

// Numbers are decimal text, as Redis's INCR reads it.
template <typename T>
  requires requires(char* text, T& number) { std::from_chars(text, text, number); }
struct ValueCodec<T> {
  static std::string encode(T value) {
    char text[64];
    return {text, std::to_chars(text, text + sizeof text, value).ptr};
  }
  static std::optional<T> decode(std::string_view bytes) {
    T value{};
    const auto [end, error] = std::from_chars(bytes.data(), bytes.data() + bytes.size(), value);
    return error == std::errc() && end == bytes.data() + bytes.size() ? std::optional(value) : std::nullopt;
  }
};

class Client {
 public:
  // The position of a write among all writes of the cluster.
  using Revision = uint64_t;

  struct Options {
    std::vector<std::string> endpoints = {};  // of nodes or load balancers: https://host:port
    std::string token = {};                   // an API token
    std::string name_space = {};              // of the keys and locks; usually the application's name
    std::string ca_file = {};                 // empty: the system's certificate authorities
    std::chrono::milliseconds timeout = std::chrono::seconds(30);  // of each call, with its retries
  };

  struct Error : std::runtime_error {
    Error(std::string error_code, const std::string& message, bool may_be_applied = false)
        : runtime_error(message), code(std::move(error_code)), maybe_applied(may_be_applied) {}
    // The error code of the HTTP API, such as quota_exceeded or compacted; or one of the library's own:
    // unavailable, invalid_argument or wrong_type.
    std::string code;
    bool maybe_applied;  // the write may have taken effect, or may still do so
  };

  struct Entry {
    std::string key;
    std::string value;
    Revision revision = 0;  // the revision of the key's last change
    std::string type = {};  // empty, unless Redis commands have made it a collection or a long string

    template <typename T>
    [[nodiscard]] T as() const {
      static_assert(std::same_as<decltype(ValueCodec<T>::decode(value)), std::optional<T>>);
      std::optional<T> decoded = type.empty() ? ValueCodec<T>::decode(value) : std::nullopt;
      if (!decoded) throw Error("wrong_type", "the value of key '" + key + "' is not of the requested type");
      return *std::move(decoded);
    }
  };
  struct Listing {
    std::vector<Entry> entries;  // in the order of their keys
    Revision revision = 0;       // all entries were read at this revision; watch from the next one
  };
  struct Change : Entry {
    bool is_removal = false;
  };
  struct User {
    std::string id;
    std::string email;
    std::string name;
    std::string role;  // member, viewer, operator or admin
    std::vector<std::string> groups;
  };

  // A background thread renews the lease. Destroying the Lease revokes it and removes its keys.
  class Lease {
   public:
    // False if the lease has ended, or could not be renewed for three quarters of its time to live.
    [[nodiscard]] bool is_held() const;

   protected:
    friend class Client;
    struct State;
    struct End {
      void operator()(State* state) const;
    };
    std::unique_ptr<State, End> state_;
  };

  // A lock has a lease of its own. Destroying it releases the lock.
  class Lock : public Lease {
   public:
    // Greater than the fencing token of every earlier holder.
    [[nodiscard]] uint64_t fencing_token() const;
  };

  // When a key is removed: never, after a time to live, or at the end of a lease.
  class Expiry {
   public:
    Expiry() : ttl_(std::nullopt) {}
    // NOLINTBEGIN(google-explicit-constructor): callers pass a duration or a lease
    template <typename Rep, typename Period>
    Expiry(std::chrono::duration<Rep, Period> ttl) : ttl_(std::chrono::ceil<std::chrono::seconds>(ttl)) {}
    Expiry(const Lease& lease);
    // NOLINTEND(google-explicit-constructor)

   private:
    friend class Client;
    std::optional<std::chrono::seconds> ttl_;
    std::string lease_;
  };

  // An atomic transaction with up to 128 conditions and up to 128 writes.
  class Batch {
   public:
    // The revision 0 means that the key doesn't exist.
    Batch& if_revision(std::string_view key, Revision revision) {
      return add({Kind::kIfRevision, key, {}, revision});
    }
    Batch& if_absent(std::string_view key) { return if_revision(key, 0); }
    template <typename T>
    Batch& if_value(std::string_view key, const T& value) {
      return add({Kind::kIfValue, key, ValueCodec<T>::encode(value)});
    }
    // The cluster checks the lock when it applies the batch, so no former holder can write.
    Batch& if_held(const Lock& lock);
    template <typename T>
    Batch& set(std::string_view key, const T& value, Expiry expiry = {}) {
      return add({Kind::kSet, key, ValueCodec<T>::encode(value), 0, std::move(expiry)});
    }
    Batch& remove(std::string_view key) { return add({Kind::kRemove, key}); }

   private:
    friend class Client;
    enum class Kind : uint8_t { kIfRevision, kIfValue, kIfHeld, kSet, kRemove };
    struct Step {
      Step(Kind step_kind, std::string_view name, std::string bytes = {}, uint64_t operand = 0,
           Expiry end = {})
          : kind(step_kind), key(name), value(std::move(bytes)), number(operand), expiry(std::move(end)) {}
      Kind kind;
      std::string key;
      std::string value;
      uint64_t number;
      Expiry expiry;
    };
    Batch& add(Step step) {
      steps_.push_back(std::move(step));
      return *this;
    }
    std::vector<Step> steps_;
  };

  class Watch {
   public:
    // Returns each change once, in order; nullopt if none comes within `wait`. Throws `compacted` if the
    // cluster no longer has the next one: then list the keys, and watch anew. After `unavailable`, you may
    // call it again.
    [[nodiscard]] std::optional<Change> next(std::chrono::milliseconds wait);

   private:
    friend class Client;
    struct State;
    struct End {
      void operator()(State* state) const;
    };
    std::unique_ptr<State, End> state_;
  };

  // Checks the options, and connects only at the first call.
  explicit Client(Options options);
  // A copy that shares this client's connections.
  [[nodiscard]] Client with_timeout(std::chrono::milliseconds timeout) const;

  // Reads see every write that was acknowledged before they began.
  [[nodiscard]] std::optional<Entry> find(std::string_view key) const;
  template <typename T = std::string>
  [[nodiscard]] std::optional<T> get(std::string_view key) const {
    const std::optional<Entry> entry = find(key);
    return entry ? std::optional<T>(entry->template as<T>()) : std::nullopt;
  }
  [[nodiscard]] Listing list(std::string_view prefix = {}) const;

  template <typename T>
  Revision set(std::string_view key, const T& value, const Expiry& expiry = {}) const {
    return set_bytes(key, ValueCodec<T>::encode(value), expiry);
  }
  // False if there was no such key.
  bool remove(std::string_view key) const;
  // Applies all writes at once. Returns nullopt, and writes nothing, if a condition doesn't hold.
  std::optional<Revision> batch(const Batch& batch) const;

  // The changes of the keys with this prefix, beginning with revision `from`, or by default with the next
  // one.
  [[nodiscard]] Watch watch(std::string_view prefix = {}, Revision from = 0) const;

  [[nodiscard]] Lease lease(std::chrono::seconds ttl) const;
  // Acquires a lock. Returns nullopt if another client still holds it after `wait`. The call may take `wait`
  // plus the client's timeout. If this program dies, the lock is released after `ttl`.
  [[nodiscard]] std::optional<Lock> lock(std::string_view name, std::chrono::seconds wait,
                                         std::chrono::seconds ttl = std::chrono::seconds(15)) const;
  // Like lock(), for electing a leader. While the winner holds the lock, the key `name` has the value
  // `candidate`, which other clients can get and watch.
  [[nodiscard]] std::optional<Lock> campaign(std::string_view name, std::string_view candidate,
                                             std::chrono::seconds wait,
                                             std::chrono::seconds ttl = std::chrono::seconds(15)) const;

  // The user whose session has this access token; nullopt if nobody is logged in with it.
  [[nodiscard]] std::optional<User> check_session(std::string_view access_token) const;

 private:
  class Connections;
  Revision set_bytes(std::string_view key, std::string bytes, const Expiry& expiry) const;

  std::shared_ptr<Connections> connections_;
  std::chrono::milliseconds timeout_;
};

}  // namespace patronus
