#include "io/programs/uv/address_file.h"

#include <optional>
#include <utility>
#include <variant>

#include "io/base/limits.h"
#include "io/base/small_file.h"
#include "io/programs/uv/log.h"
#include "io/storage/bootstrap_note.h"
#include "io/storage/file.h"

namespace patronus::uv {

struct AddressFile::Writing : std::enable_shared_from_this<Writing> {
  void begin(uv_loop_t* loop) {
    if (alive || !next) return;
    alive = shared_from_this();
    text = *std::exchange(next, std::nullopt);
    request.data = this;
    uv_queue_work(
        loop, &request,
        [](uv_work_t* work) {
          auto& self = *static_cast<Writing*>(work->data);
          self.failure = replace_file(self.directory, std::string(kAddressFile), self.text);
        },
        [](uv_work_t* work, int) {
          const std::shared_ptr<Writing> self = std::move(static_cast<Writing*>(work->data)->alive);
          if (self->failure)
            log_line(LogLevel::kWarn, "name", *self->failure + "; after a restart this node needs DNS");
          self->begin(work->loop);
        });
  }

  std::string directory;
  std::optional<std::string> next;  // waits for the write that is under way
  std::shared_ptr<Writing> alive;   // while there is one
  uv_work_t request{};
  std::string text;
  std::optional<std::string> failure;
};

AddressFile::AddressFile(uv_loop_t* loop, std::string directory)
    : loop_(loop), writing_(std::make_shared<Writing>()) {
  writing_->directory = std::move(directory);
}

std::string AddressFile::read() const {
  std::variant<std::string, int> text =
      read_small_file(writing_->directory + "/" + std::string(kAddressFile), limits::kAddressFileBytesMax);
  return std::holds_alternative<std::string>(text) ? std::get<std::string>(std::move(text)) : "";
}

void AddressFile::write(std::string text) {
  writing_->next = std::move(text);
  writing_->begin(loop_);
}

}  // namespace patronus::uv
