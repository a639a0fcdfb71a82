#include "io/storage/directory/own_files.h"

#include <fcntl.h>

#include <utility>

#include "core/wal/judgement.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/log/segments.h"

namespace patronus {

OwnFiles::OwnFiles(std::string directory, uint64_t first_segment, uint64_t last_segment)
    : directory_(std::move(directory)),
      volume_(directory_),
      first_segment_(first_segment),
      last_segment_(last_segment) {}

std::string OwnFiles::missing() const {
  if (is_missing(directory_)) return directory_;
  for (uint64_t segment = first_segment_; segment <= last_segment_; ++segment) {
    if (std::string path = segment_path(directory_, segment); is_missing(path)) return path;
  }
  return is_missing(checkpoint_path(directory_)) ? checkpoint_path(directory_) : "";
}

FilesLost OwnFiles::look() const {
  const std::string path = missing();
  if (path.empty()) return {};
  if (!volume_.is_mounted())
    return {"the volume with " + directory_ + " is no longer mounted", FilesLost::Place::kOtherDisk};
  return {path + " was deleted",
          volume_.is_writable() ? FilesLost::Place::kUsable : FilesLost::Place::kUnwritable};
}

std::vector<wal::Write> log_in_memory(const Raft& raft, Index applied, size_t segment_bytes) {
  return whole_log(raft.incarnation(), raft.hard_state(),
                   raft.log().slice(applied.next(), SIZE_MAX, SIZE_MAX), segment_bytes);
}

Result<> save_from_memory(const std::string& directory, const Raft& raft, const Store& store) {
  TRY(write_state(transfer_paths(directory).arrived, store.checkpoint_end(), [&](const RowSink& add) {
    store.for_each_row([&](std::string_view key, const RowValue& value) { add(key, value.text()); });
  }));
  File segment;
  for (const wal::Write& write : log_in_memory(raft, store.applied(), segment_bytes())) {
    if (write.new_segment) {
      if (segment.is_open()) TRY(segment.sync_data());
      TRY(create_segment(directory, raft.incarnation(), *write.new_segment));
      segment = TRY(File::open(segment_path(directory, write.segment), O_RDWR));
    }
    TRY(segment.write_at(write.offset, write.bytes));
  }
  return segment.sync_data();
}

}  // namespace patronus
