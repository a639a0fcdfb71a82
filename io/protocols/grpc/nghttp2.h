// Helpers for nghttp2 that the gRPC client and server share.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "core/base/assert.h"

namespace patronus::grpc {

template <auto kDelete>
struct Deleter {
  void operator()(auto* handle) const { kDelete(handle); }
};
using Callbacks = std::unique_ptr<nghttp2_session_callbacks, Deleter<nghttp2_session_callbacks_del>>;
using Session = std::unique_ptr<nghttp2_session, Deleter<nghttp2_session_del>>;

[[nodiscard]] inline Callbacks new_callbacks() {
  nghttp2_session_callbacks* callbacks = nullptr;
  const int result = nghttp2_session_callbacks_new(&callbacks);
  PATRONUS_ASSERT(result == 0, "there is memory for a table of functions");
  return Callbacks(callbacks);
}

[[nodiscard]] inline std::string_view text_of(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}
[[nodiscard]] inline const uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}
// nghttp2 copies both, and changes neither.
[[nodiscard]] inline nghttp2_nv header(std::string_view name, std::string_view value) {
  return {const_cast<uint8_t*>(bytes_of(name)), const_cast<uint8_t*>(bytes_of(value)), name.size(),
          value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace patronus::grpc
