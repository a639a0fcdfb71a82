// Random bytes at the boundary of the process for scripts: as messages of both directions, as the reply to a
// script's call, and as the input of its libraries. Scripts themselves are fixed, since nothing here ends a
// loop.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/scripts/messages.h"
#include "core/state/redis/redis_ops.h"
#include "sim/world/script_process.h"

namespace {

using namespace patronus;
using namespace patronus::scripts;

constexpr std::string_view kScripts[] = {
    "return redis.pcall('get', 'unknown')",
    "redis.setresp(3) return redis.call('get', 'unknown')",
    "return {redis.pcall('type', 'known'), redis.pcall('dump', 'known')}",
    "return cmsgpack.pack(cmsgpack.unpack(ARGV[1]))",
    "return {cmsgpack.unpack_limit(ARGV[1]:sub(3), ARGV[1]:byte(1, 2))}",
    "local f, data = ARGV[1]:match('^(%Z*)%z(.*)') return struct.pack(f, struct.unpack(f, data))",
    "return struct.size(ARGV[1])",
    "return cjson.encode(cjson.decode(ARGV[1]))",
    "return loadstring(ARGV[1]) ~= nil"};

void require(bool holds) {
  if (!holds) __builtin_trap();
}

template <typename Message>
void decode_twice(std::string_view bytes) {
  const std::optional<Message> message = deserialized<Message>(bytes);
  if (!message) return;
  const std::string again = serialized(*message);
  const std::optional<Message> second = deserialized<Message>(again);
  require(second && serialized(*second) == again);
}

// Whatever the bytes are, the unit gets one reply, and the process goes on.
void run_script(std::string_view script, uint8_t protocol, std::string_view bytes) {
  static sim::ScriptProcess process;
  std::string packed;
  redis::pack(packed, {"eval", script, "0", bytes});
  Job job{"token", "app", {}, true, "app", {{"known", 0, std::string(bytes)}}};
  job.units.push_back({protocol, 0, false, Blob(std::move(packed))});
  std::vector<std::string> said = process.tell(serialized(ToProcess{job}));
  for (bool is_first = true;; is_first = false) {
    require(said.size() == 1);
    const std::optional<FromProcess> message = deserialized<FromProcess>(said[0]);
    require(message.has_value());
    if (const auto* done = std::get_if<Done>(&message->body)) return require(done->reply.ends_with("\r\n"));
    said = process.tell(serialized(ToProcess{Answer{is_first ? "*1\r\n:1\r\n" : std::string(bytes)}}));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  decode_twice<ToProcess>(bytes);
  decode_twice<FromProcess>(bytes);
  run_script(kScripts[data[0] / 2U % std::size(kScripts)], data[0] % 2 == 0 ? 2 : 3, bytes);
  return 0;
}
