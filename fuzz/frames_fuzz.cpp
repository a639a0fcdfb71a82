// A node receives messages that were damaged before their checksum was computed. None may break an assertion
// or use up the terms. Each message of the input begins with its size, its sender and its kind.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tests/core/node/node_a.h"

namespace {

using patronus::Incarnation;
namespace node_a = patronus::node_a;

constexpr size_t kHeadBytes = 3;
constexpr uint64_t kTermMax = uint64_t{1} << 53U;  // more than the clock allows, see Raft::can_reach()

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  node_a::NodeA node;
  node.link("b", node_a::kB);
  for (std::string_view input = bytes; input.size() >= kHeadBytes;) {
    const std::string_view body = input.substr(kHeadBytes, static_cast<uint8_t>(input[0]));
    const bool is_member = (input[1] & 1) == 0;
    std::string payload(1, input[2]);
    patronus::Writer out(payload);
    encode(out, node_a::kCluster);
    payload.append(body);
    input.remove_prefix(kHeadBytes + body.size());
    std::optional<patronus::Message> message = patronus::decode_message(payload);
    if (!message) continue;
    node.step(patronus::PeerMessage{is_member ? "b" : "x", is_member ? node_a::kB : Incarnation{9},
                                    std::move(*message)});
    node.pass(std::chrono::milliseconds(100));
    if (node->raft().term().value > kTermMax) __builtin_trap();
  }
  return 0;
}
