#include "sim/world/files/directory.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <mutex>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/wal/format.h"
#include "io/storage/load_state.h"
#include "io/storage/log_directory.h"
#include "io/storage/segments.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr Incarnation kMadeIncarnation{99};
constexpr ClusterId kMadeCluster{{7, 8}};

// Leaders changed now and then.
Term term_of(Index index) { return Term{1 + index.value / 8}; }

}  // namespace

Opening open_directory(const std::string& directory, Incarnation fresh, bool has_peers) {
  std::string said;
  OpenData how;
  how.path = directory;
  how.map_bytes = kMapBytes;
  how.has_peers = has_peers;
  how.incarnation = [fresh] { return fresh; };
  how.progress = [](uint64_t, uint64_t) {};
  how.say = [&said](const std::string& line) { said += line + "\n"; };
  const std::lock_guard lock(opening_files);
  std::variant<OpenedData, std::string> data = open_data(how);
  if (std::holds_alternative<OpenedData>(data) &&
      std::holds_alternative<LogDirectory>(lock_directory(directory)))
    throw Violation("files", "two processes can use the same data directory");
  return {std::move(data), std::move(said)};
}

void join_cluster(const std::string& directory, const wal::Recovered& log, const ClusterId& cluster) {
  HardState hard = log.hard;
  hard.term = hard.term.next();
  hard.voted_for.clear();
  hard.cluster_id = cluster;
  wal::Encoder encoder(log.incarnation, log.position, segment_bytes(), log.hard);
  const Persist promises{PersistId{1}, hard, {}};
  const wal::Write write = encoder.encode({&promises, 1});
  if (write.new_segment)
    put_bytes(segment_path(directory, write.segment),
              wal::segment_header(log.incarnation, *write.new_segment));
  std::fstream segment(segment_path(directory, write.segment),
                       std::ios::in | std::ios::out | std::ios::binary);
  segment.seekp(static_cast<std::streamoff>(write.offset));
  segment.write(write.bytes.data(), static_cast<std::streamsize>(write.bytes.size()));
  if (!segment.flush()) throw Violation("files", "the simulator can't write to " + directory);
}

MadeDirectory::MadeDirectory(std::string path, Track& tape)
    : path_(std::move(path)), tape_(tape), changing_(tape) {
  std::filesystem::remove_all(path_);
  std::filesystem::create_directory(path_);
  state_ = state_after(8 + tape_.choose(12));
  write_log(Index{state_.end.base.index.value + 6 + tape_.choose(8)});
  write_state(state_);
}

MadeDirectory::State MadeDirectory::current_state() const {
  State state;
  state.incarnation = kMadeIncarnation;
  Configuration configuration{kMadeCluster, {}};
  configuration.members.push_back({"n1", kMadeIncarnation, "", "", MemberState::kVoter});
  const Index index = changing_.index();
  state.end.base = {index, term_of(index), changing_.stamp(), Index{1}, std::move(configuration)};
  state.rows = changing_.rows();
  state.end.state_hash = hash_of_state(state.end.base, state.rows);
  return state;
}

MadeDirectory::State MadeDirectory::later_state() { return state_after(1 + tape_.choose(24)); }

MadeDirectory::State MadeDirectory::state_after(uint32_t changes) {
  for (; changes > 0; --changes) changing_.change();
  if (changing_.rows().empty()) changing_.add_site();  // a real state is never empty: it has members
  return current_state();
}

void MadeDirectory::write_state(const State& state) { write_checkpoint(checkpoint_path(path_), state); }

void MadeDirectory::write_log(Index last) {
  const wal::Position first = wal::first_position(kMadeIncarnation);
  segments_[first.segment] = wal::segment_header(kMadeIncarnation, first);
  wal::Encoder encoder(kMadeIncarnation, first, segment_bytes(), HardState{});
  Persist persist{PersistId{1}, HardState{term_of(last), "n1", kMadeCluster, 3}, {}};
  add(encoder.encode({&persist, 1}));
  for (Index next{1}; next <= last;) {
    persist = {persist.id.next(), std::nullopt, {}};
    for (uint32_t count = 1 + tape_.choose(3); count > 0 && next <= last; --count, next = next.next()) {
      Blob payload(std::string(1 + tape_.choose(1'100), 'e'));
      persist.entries.push_back({next, term_of(next), EntryKind::kCommand, {}, std::move(payload)});
    }
    add(encoder.encode({&persist, 1}));
    entries_.insert(entries_.end(), persist.entries.begin(), persist.entries.end());
  }
  end_ = encoder.position();
  for (const auto& [number, bytes] : segments_) put_bytes(segment_path(path_, number), bytes);
}

void MadeDirectory::add(const wal::Write& write) {
  if (write.new_segment) segments_[write.segment] = wal::segment_header(kMadeIncarnation, *write.new_segment);
  std::string& segment = segments_[write.segment];
  segment.resize(write.offset, '\0');
  segment += write.bytes;
  writes_.push_back({write.segment, write.offset, write.bytes.size(), entries_.size()});
}

void MadeDirectory::damage(const Written& write) {
  std::string& bytes = segments_.at(write.segment);
  // The last few may be padding, which says nothing.
  const uint32_t at = tape_.choose(static_cast<uint32_t>(write.bytes - wal::kAlignment));
  char& byte = bytes[write.offset + at];
  byte = static_cast<char>(byte ^ 1);
  put_bytes(segment_path(path_, write.segment), bytes);
}

void MadeDirectory::tear_last_write() {
  damage(writes_.back());
  entries_.resize(writes_.back().entries);
}

void MadeDirectory::damage_log() { damage(writes_[tape_.choose(static_cast<uint32_t>(writes_.size() - 1))]); }

bool MadeDirectory::cut_log() {
  if (segments_.size() < 2) return false;
  std::filesystem::remove(segment_path(path_, segments_.begin()->first));
  segments_.erase(segments_.begin());
  return true;
}

void MadeDirectory::begin_segment_of_later_format() {
  wal::Position next = end_;
  ++next.segment;
  next.offset = limits::kWalSegmentHeaderBytes;
  std::string header = wal::segment_header(kMadeIncarnation, next);
  header[8] = static_cast<char>(wal::kFormat + 1);
  put_bytes(segment_path(path_, next.segment), header);
}

void MadeDirectory::damage_state() {
  const std::string path = checkpoint_path(path_);
  const uint32_t how = tape_.choose(3);
  if (how == 0) {
    State damaged = state_;
    damaged.rows.erase(std::next(damaged.rows.begin(), static_cast<std::ptrdiff_t>(tape_.choose(
                                                           static_cast<uint32_t>(damaged.rows.size())))));
    return write_state(damaged);
  }
  const std::string bytes = bytes_in(path);
  put_bytes(path, how == 1 ? bytes.substr(0, bytes.size() / 2) : std::string(bytes.size(), '\0'));
}

}  // namespace patronus::sim
