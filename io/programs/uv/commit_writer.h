// Keeps the commit note (io/storage/log/commit_note.h) up to date, on a thread of libuv's pool: the event
// loop must not wait for a disk.
#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <string>

#include "core/base/types.h"
#include "core/raft/entry.h"
#include "io/programs/uv/loop.h"

namespace patronus::uv {

class CommitWriter {
 public:
  // The loop must run until the last write is complete. Loop's destructor ensures that.
  CommitWriter(uv_loop_t* loop, std::string directory, Incarnation incarnation);

  // Records that the entry is committed. Writes at once if the writer was idle, and otherwise at most once
  // per limits::kCommitNoteInterval.
  void note(const EntryId& entry);

 private:
  struct Job;

  void write();

  uv_loop_t* loop_;
  std::shared_ptr<Job> job_;
  std::optional<EntryId> next_;
  Timer pause_;
  bool pauses_ = false;
};

}  // namespace patronus::uv
