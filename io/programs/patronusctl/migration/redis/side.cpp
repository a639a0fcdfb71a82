#include "io/programs/patronusctl/migration/redis/side.h"

#include <thread>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/migration/redis/info_text.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {

bool Side::has_field_expiry() {
  // A version says too little: Valkey reports itself as Redis 7.2, and has these commands from version 9 on.
  if (!has_field_expiry_) {
    const Reply reply = read_one({"HPTTL", std::string(kDraftPrefix), "FIELDS", "1", "probe"});
    has_field_expiry_ =
        !reply.is_error() || (reply.text.starts_with("NOPERM") && reply.text.ends_with("a key"));
  }
  return *has_field_expiry_;
}

Replies Side::write_idempotent(const Commands& commands) {
  Replies replies;
  retry_uncertain([&] { replies = write(commands); });
  return replies;
}

void Side::scan_keys(const std::function<void(KeyNames&)>& take) {
  std::string cursor = "0";
  do {
    const Reply reply = read_one({"SCAN", cursor, "COUNT", std::to_string(limits::kMoveScanKeys)});
    if (reply.items.size() != 2) {
      throw Stop{reply.text.starts_with("NOPERM") ? kNotAllowed : kError,
                 "cannot list the keys in " + name() + ": " + reply.text};
    }
    KeyNames keys;
    for (const Reply& key : reply.at(1).items) keys.push_back(key.text);
    take(keys);
    cursor = reply.at(0).text;
  } while (cursor != "0");
}

bool has_expiring_fields(Side& side, int64_t database) {
  const std::string line =
      info_line(side.read_one({"INFO", "keyspace"}).text, "db" + std::to_string(database) + ":");
  return number_after(line, "subexpiry=") > 0 || number_after(line, "keys_with_volatile_items=") > 0;
}

void retry_uncertain(const std::function<void()>& write) {
  for (int attempt = 1;; ++attempt) {
    try {
      return write();
    } catch (const UncertainWrite& failure) {
      if (attempt == limits::kMoveUncertainAttempts) throw;
      print_warning("retrying an unconfirmed write: " + failure.message);
    }
    std::this_thread::sleep_for(limits::kMoveRetryPause);
  }
}

}  // namespace patronus::ctl::moving
