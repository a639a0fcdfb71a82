#include "io/programs/uv/note_file.h"

#include <optional>
#include <utility>

#include "io/base/small_file.h"
#include "io/programs/uv/limits.h"
#include "io/programs/uv/log.h"
#include "io/storage/file.h"

namespace patronus::uv {

struct NoteFile::Writing : std::enable_shared_from_this<Writing> {
  void begin(uv_loop_t* loop) {
    if (alive || !next) return;
    alive = shared_from_this();
    text = *std::exchange(next, std::nullopt);
    request.data = this;
    uv_queue_work(
        loop, &request,
        [](uv_work_t* work) {
          auto& self = *static_cast<Writing*>(work->data);
          self.written = replace_file(self.directory, std::string(self.kind.name), self.text);
        },
        [](uv_work_t* work, int) {
          const std::shared_ptr<Writing> self = std::move(static_cast<Writing*>(work->data)->alive);
          if (!self->written.ok()) {
            log_line(LogLevel::kWarn, self->kind.topic,
                     self->written.message() + "; " + std::string(self->kind.consequence));
          }
          self->begin(work->loop);
        });
  }

  std::string directory;
  Kind kind;
  std::optional<std::string> next;  // the content to write after the write in flight
  std::shared_ptr<Writing> alive;   // keeps this object alive during a write
  uv_work_t request{};
  std::string text;
  Result<> written;
};

NoteFile::NoteFile(uv_loop_t* loop, std::string directory, const Kind& kind)
    : loop_(loop), writing_(std::make_shared<Writing>()) {
  writing_->directory = std::move(directory);
  writing_->kind = kind;
}

std::string NoteFile::read() const {
  return read_small_file(writing_->directory + "/" + std::string(writing_->kind.name),
                         limits::kNoteFileBytesMax)
      .value_or("");
}

void NoteFile::write(std::string text) {
  writing_->next = std::move(text);
  writing_->begin(loop_);
}

}  // namespace patronus::uv
