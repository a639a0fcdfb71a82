// A log with what its release computed for each entry, as in tests/fixtures/*/logs.
#pragma once

#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/state/store.h"

namespace patronus::formats {

// The files of releases never change, so neither may this layout, nor digest_of().
struct RecordedLog {
  static constexpr size_t kNameBytesMax = 100;
  static constexpr size_t kItemsMax = 1'000'000;

  // A short log reaches a limit only if that is lowered.
  struct LowLimit {
    std::string name;
    uint64_t value = 0;

    void serialize(auto& ar) {
      ar(name, kNameBytesMax);
      ar(value);
    }
  };
  struct Step {
    Entry entry;
    uint64_t state_hash = 0;  // after the entry
    uint32_t result_digest = 0;

    void serialize(auto& ar) {
      ar(entry);
      ar(state_hash);
      ar(result_digest);
    }
  };

  std::vector<LowLimit> low_limits;
  std::vector<Step> steps;

  void serialize(auto& ar) {
    ar(low_limits, kItemsMax, 1);
    ar(steps, kItemsMax, 1);
  }
};

// What a client learns of the result. Redis replies are among it, since apply() compares those of a script's
// commands with the ones that the leader got.
inline std::string visible_part(const WriteResult& result) {
  std::string bytes = encode_result(result);
  Writer out(bytes);
  for (const StepResult& step : result.steps) {
    out.u64(step.count);
    out.boolean(step.branched);
    for (const KeyRecord& key : step.keys) out.bytes(key.key + serialized(key.record));
  }
  for (const EditResult& edit : result.edits) {
    out.u8(static_cast<uint8_t>(edit.outcome));
    out.i64(edit.number);
    if (edit.old) out.bytes(edit.old->view());
  }
  for (const redis::UnitResult& unit : result.units) {
    out.bytes(unit.reply);
    for (const bool flag : {unit.wait.has_value(), unit.is_held, unit.lacks_holder}) out.boolean(flag);
  }
  return bytes;
}

inline uint32_t digest_of(const Applied& applied) {
  std::string bytes = visible_part(applied.result);
  if (applied.finished) bytes += visible_part(applied.finished->result);
  return static_cast<uint32_t>(hash64(bytes));
}

// An empty state. While it exists, these limits hold on its thread.
class LimitedStore {
 public:
  explicit LimitedStore(const std::vector<RecordedLog::LowLimit>& low_limits) {
    const std::map<std::string, Ceiling> named{{"audit records", Ceiling::kAuditRecords},
                                               {"change log bytes", Ceiling::kChangeLogBytes},
                                               {"deleted at once", Ceiling::kDeletedAtOnce},
                                               {"element row bytes", Ceiling::kElementRowBytes},
                                               {"history leaders", Ceiling::kHistoryLeaders},
                                               {"long step work", Ceiling::kLongStepWork},
                                               {"long string bytes", Ceiling::kLongStringBytes},
                                               {"pieces dropped", Ceiling::kPiecesDropped},
                                               {"removed nodes", Ceiling::kRemovedNodes},
                                               {"sessions bytes", Ceiling::kSessionsBytes},
                                               {"staged piece rows", Ceiling::kStagedPieceRows},
                                               {"state bytes", Ceiling::kStateBytes},
                                               {"unit bytes", Ceiling::kUnitBytes}};
    ResponseLimits responses;
    for (const auto& [name, value] : low_limits) {
      if (name == "responses bytes") {
        responses.bytes_max = value;
      } else if (name == "responses kept ms") {
        responses.kept_min_ms = static_cast<int64_t>(value);
      } else {
        low_[static_cast<size_t>(named.at(name))] = value;
      }
    }
    ceilings.set(&low_);
    store.set_response_limits(responses);
  }
  ~LimitedStore() { ceilings.set(nullptr); }
  LimitedStore(const LimitedStore&) = delete;
  LimitedStore& operator=(const LimitedStore&) = delete;

  Store store;

 private:
  Ceilings low_{};
};

[[nodiscard]] inline bool write_log(const std::filesystem::path& path, const RecordedLog& log) {
  constexpr int kLevel = 19;
  const std::string bytes = serialized(log);
  std::string packed(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size = ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), kLevel);
  if (ZSTD_isError(size) != 0) return false;
  packed.resize(size);
  return static_cast<bool>(std::ofstream(path, std::ios::binary) << packed << std::flush);
}

[[nodiscard]] inline std::optional<RecordedLog> read_log(const std::filesystem::path& path) {
  std::string packed(std::filesystem::file_size(path), '\0');
  std::ifstream(path, std::ios::binary).read(packed.data(), std::ssize(packed));
  const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR) return std::nullopt;
  std::string bytes(size, '\0');
  if (ZSTD_decompress(bytes.data(), bytes.size(), packed.data(), packed.size()) != size) return std::nullopt;
  return deserialized<RecordedLog>(bytes);
}

}  // namespace patronus::formats
