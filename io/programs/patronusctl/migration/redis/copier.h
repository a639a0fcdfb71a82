// Copies databases from one side to the other, then reads both again and compares them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/programs/patronusctl/migration/redis/database_copy.h"
#include "io/programs/patronusctl/migration/redis/side.h"

namespace patronus::ctl::moving {

struct CopyOptions {
  std::optional<int64_t> database;  // nullopt: all databases that have keys on either side
  bool replaces = false;
  bool mirrors = false;
  bool follows = false;
  // Called before --mirror deletes keys, with a phrase such as "delete 3 of the 5 keys". Returns whether the
  // user agrees.
  std::function<bool(const std::string&)> confirm = {};
  bool refuses_extra = false;  // keys that only the destination has are a failure
};

// All calls may throw Stop.
class Copier {
 public:
  Copier(Side& from, Side& to, const CopyOptions& options)
      : options_(options),
        context_{from, to, options.replaces || options.mirrors || options.follows, options.refuses_extra} {}

  // Fails if the source may be outdated, or if the destination would lose the copy. Call it first.
  [[nodiscard]] Result<> check_servers();
  // Copies and verifies all databases. --follow uses follow() instead.
  void run();
  // What was done so far.
  [[nodiscard]] CopyReport report() const;

  // Adds the databases that have got keys at either side, and returns their numbers.
  std::vector<int64_t> find_databases();
  // The number of keys that `side` has in the databases that find_databases() has found.
  [[nodiscard]] int64_t key_count(Side& side);
  // The reason why --mirror must not delete keys, such as an empty source; nullopt if it may. `source_keys`
  // is the source's key count from before the scan.
  [[nodiscard]] std::optional<std::string> mirror_refusal(int64_t source_keys);
  // Deletes the keys that only the destination has.
  void delete_extra_keys();

  [[nodiscard]] const CopyOptions& options() const { return options_; }
  [[nodiscard]] CopyContext& context() { return context_; }
  [[nodiscard]] std::map<int64_t, DatabaseCopy>& databases() { return databases_; }

 private:
  void warn_once(const std::string& text);

  CopyOptions options_;
  CopyContext context_;
  std::map<int64_t, DatabaseCopy> databases_;
  std::set<std::string> warnings_;
};

}  // namespace patronus::ctl::moving
