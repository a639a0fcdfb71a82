// The outcome of a call that can fail: a value, or an error with a kind and a message.
//
//   Result<Manifest> load(const std::string& path) {
//     const std::string bytes = TRY(read_file(path));
//     if (bytes.empty()) return Error::corrupt(path + " is empty");
//     ...
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "core/base/assert.h"

namespace patronus {

// What a caller can do about an error.
enum class ErrorKind : uint8_t {
  kInvalid,      // an argument, a setting or a response is wrong
  kNotFound,     // what was asked for doesn't exist
  kDenied,       // credentials or permissions are lacking
  kTemporary,    // the same call may succeed later, as after a timeout
  kNoRoom,       // the disk is full, or no more files can be opened; the call may succeed later
  kCorrupt,      // stored data isn't what was written
  kUnsupported,  // stored data was written by a later release or by another program
  kCancelled,    // the caller has asked to stop
  kFailed,       // anything else
};

struct Error {
  ErrorKind kind = ErrorKind::kFailed;
  std::string message;  // one line for people

  static Error invalid(std::string message);
  static Error not_found(std::string message);
  static Error denied(std::string message);
  static Error temporary(std::string message);
  static Error no_room(std::string message);
  static Error corrupt(std::string message);
  static Error unsupported(std::string message);
  static Error cancelled(std::string message);
  static Error failed(std::string message);

  // The same kind, with text before or after the message.
  [[nodiscard]] Error prefixed(std::string_view text) const;
  [[nodiscard]] Error suffixed(std::string_view text) const;

  friend bool operator==(const Error&, const Error&) = default;
};

// `E` is another type only where callers need more than a kind and a message, such as an HTTP status.
template <typename T = void, typename E = Error>
class Result;

// A result without a value. `return {};` reports success.
template <typename E>
class [[nodiscard]] Result<void, E> {
 public:
  Result() = default;
  Result(E error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor)

  bool ok() const { return !error_; }
  bool is(ErrorKind kind) const { return error_ && error_->kind == kind; }
  // Only for a result that isn't ok().
  const E& error() const {
    PATRONUS_ASSERT(error_.has_value(), "only a failure has an error");
    return *error_;
  }
  // The error's message; empty for a success.
  std::string message() const { return ok() ? "" : error_->message; }
  // For `if (const auto failure = call().failure())`.
  std::optional<E> failure() const { return error_; }
  // Null after a success.
  const E* if_error() const { return error_ ? &*error_ : nullptr; }
  E* if_error() { return error_ ? &*error_ : nullptr; }
  // The same result, with text before the message of an error.
  Result prefixed(std::string_view text) const { return ok() ? Result() : Result(error_->prefixed(text)); }
  void operator*() const {}

 private:
  std::optional<E> error_;
};

template <typename T, typename E>
class [[nodiscard]] Result : private Result<void, E> {
 public:
  // Only Result<std::string> accepts a string as its value, so an error message that is returned by mistake
  // doesn't compile.
  template <typename Value = T>
    requires(std::is_convertible_v<Value, T> && !std::is_same_v<std::remove_cvref_t<Value>, E> &&
             (std::is_same_v<T, std::string> || !std::is_convertible_v<Value, std::string_view>))
  Result(Value&& value)  // NOLINT(google-explicit-constructor)
      : value_(std::in_place, std::forward<Value>(value)) {}
  Result(E error) : Result<void, E>(std::move(error)) {}  // NOLINT(google-explicit-constructor)

  using Result<void, E>::ok;
  using Result<void, E>::is;
  using Result<void, E>::error;
  using Result<void, E>::message;
  using Result<void, E>::failure;
  using Result<void, E>::if_error;
  Result prefixed(std::string_view text) && {
    return ok() ? std::move(*this) : Result(error().prefixed(text));
  }
  Result suffixed(std::string_view text) && {
    return ok() ? std::move(*this) : Result(error().suffixed(text));
  }

  T value_or(T fallback) && { return ok() ? std::move(*value_) : std::move(fallback); }
  // Null after an error.
  const T* if_ok() const { return ok() ? &*value_ : nullptr; }
  T* if_ok() { return ok() ? &*value_ : nullptr; }
  // These need a result that is ok().
  const T& operator*() const& {
    PATRONUS_ASSERT(ok(), "only a success has a value");
    return *value_;
  }
  T& operator*() & { return const_cast<T&>(*std::as_const(*this)); }
  T&& operator*() && { return std::move(**this); }
  const T* operator->() const { return &**this; }
  T* operator->() { return &**this; }

 private:
  std::optional<T> value_;
};

}  // namespace patronus

// Yields the value of a Result, or returns its error from the enclosing function. It is a statement
// expression, which both g++ and clang have.
#define TRY(...) PATRONUS_TRY_AS(PATRONUS_TRY_NAME(__COUNTER__), __VA_ARGS__)
#define PATRONUS_TRY_NAME(number) PATRONUS_TRY_JOINED(number)
#define PATRONUS_TRY_JOINED(number) tried_##number
#define PATRONUS_TRY_AS(name, ...)           \
  __extension__({                            \
    auto name = (__VA_ARGS__);               \
    if (!(name).ok()) return (name).error(); \
    *std::move(name);                        \
  })
