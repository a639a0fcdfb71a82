#include "io/storage/checkpoint/checkpoint_description.h"

#include "core/base/bytes.h"
#include "core/base/crc32c.h"

namespace patronus {
namespace {

constexpr uint32_t kFormat = 1;
constexpr uint32_t kFormatWithVersion = 3;  // 2 was the first release's
constexpr uint32_t kFormatWithRuns = 4;

// The bytes before the checksum; empty if the checksum is wrong.
std::string_view checked_description(std::string_view bytes) {
  if (bytes.size() < 4) return {};
  const std::string_view content = bytes.substr(0, bytes.size() - 4);
  return Reader(bytes.substr(content.size())).u32() == crc32c(content) ? content : std::string_view();
}

RunSet decode_run_set(Reader& in) {
  RunSet set;
  set.runs.resize(in.count(UINT32_MAX, 3 * sizeof(uint64_t)));
  for (SortedRun& run : set.runs) {
    run = {in.u64(), in.u64(), in.u64()};
    if (run.begin >= run.end || run.end > INT64_MAX) in.fail();
  }
  set.live = LiveBytes::decode(in);
  return set;
}

}  // namespace

std::string encode_description(const CheckpointDescription& description) {
  const auto& [info, set] = description;
  std::string bytes;
  Writer out(bytes);
  out.u32(set ? kFormatWithRuns : kFormatWithVersion);
  out.u64(info.incarnation.value);
  encode(out, info.end);
  out.u64(info.rows);
  out.boolean(info.installed);
  if (set) {
    out.u32(static_cast<uint32_t>(set->runs.size()));
    for (const SortedRun& run : set->runs) {
      for (const uint64_t number : {run.id, run.begin, run.end}) out.u64(number);
    }
    set->live.encode(out);
  }
  out.u32(crc32c(bytes));
  return bytes;
}

std::optional<CheckpointDescription> decode_description(std::string_view bytes) {
  Reader in(checked_description(bytes));
  CheckpointDescription description;
  const uint32_t format = in.u32();
  if (format != kFormat && format != kFormatWithVersion && format != kFormatWithRuns) in.fail();
  description.info.incarnation = Incarnation{in.u64()};
  description.info.end = decode_checkpoint_end(in, format != kFormat);
  description.info.rows = in.u64();
  description.info.installed = in.boolean();
  if (format == kFormatWithRuns) description.set = decode_run_set(in);
  if (!in.done()) return std::nullopt;
  return description;
}

bool is_foreign_description(std::string_view bytes) {
  const uint32_t format = Reader(checked_description(bytes)).u32();
  return format > kFormat && format != kFormatWithVersion && format != kFormatWithRuns;
}

}  // namespace patronus
