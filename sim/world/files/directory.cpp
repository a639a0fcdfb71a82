#include "sim/world/files/directory.h"

#include <fstream>
#include <mutex>

#include "core/wal/format.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/log/segments.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/violation.h"

namespace patronus::sim {

Result<OpenedData> open_directory(const std::string& directory, Incarnation fresh, bool has_peers) {
  OpenData how;
  how.path = directory;
  how.map_bytes = kMapBytes;
  how.has_peers = has_peers;
  how.incarnation = [fresh] { return fresh; };
  how.progress = [](uint64_t, uint64_t) {};
  how.say = [](const std::string&) {};
  const std::lock_guard lock(opening_files);
  Result<OpenedData> data = open_data(how);
  if (data.ok() && lock_directory(directory).ok())
    throw Violation("files", "two processes can use the same data directory");
  return data;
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

}  // namespace patronus::sim
