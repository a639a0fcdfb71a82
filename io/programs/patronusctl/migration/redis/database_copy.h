// Copies and compares the keys of one database, and remembers what became of each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "io/programs/patronusctl/migration/common/differences.h"
#include "io/programs/patronusctl/migration/redis/comparison.h"
#include "io/programs/patronusctl/migration/redis/side.h"
#include "io/programs/patronusctl/migration/redis/writing.h"

namespace patronus::ctl::moving {

struct CopyReport {
  BODY();
  bool FIELD_AS("finished", is_finished);
  size_t FIELD(copied);
  size_t FIELD(verified);   // keys that are equal on both sides, including `unchanged`
  size_t FIELD(unchanged);  // the destination had them already
  size_t FIELD(expired);    // during the copy
  size_t FIELD(shortened);  // their time to live is longer than the destination's limit
  size_t FIELD(deleted);    // at the destination
  // Only with --follow: the time until the copy was ready for the cutover, and the duration of the cutover.
  std::optional<int64_t> FIELD(copy_ms, contract::kOptional);
  std::optional<int64_t> FIELD(cutover_ms, contract::kOptional);
  std::vector<Difference> FIELD(differences);
};

// What the copies of all databases share.
struct CopyContext {
  Side& from;
  Side& to;
  bool replaces = false;
  bool refuses_extra = false;
  // Only with --follow. It is called before and after each change that clients of the destination can see,
  // and regularly during long work. It may select other databases, and throws Stop to end the copy.
  std::function<void()> check_sides = {};
  int64_t checked_ms = 0;  // when it was last called
};

class DatabaseCopy {
 public:
  DatabaseCopy(CopyContext& context, int64_t database) : context_(context), database_(database) {}

  // Selects this database on both sides. If a side lacks it, records a difference and returns false; all
  // other calls then do nothing.
  bool select();
  void copy_all();
  // Compares both ways, except for outdated keys.
  void verify_all();
  // The keys that only the destination has, including unfinished collections that an interrupted copy has
  // left.
  [[nodiscard]] KeyNames find_extra_keys();
  // Deletes each of these keys at the destination, if the source confirms that it doesn't have the key.
  void delete_missing(std::span<const std::string> keys);
  void add_to(CopyReport& report) const;

  // The rest is for --follow. A key is outdated if the source may have changed it since it was read.
  void mark_outdated(std::string key) { outdated_.insert(std::move(key)); }
  [[nodiscard]] size_t outdated_count() const { return outdated_.size(); }
  // Marks the streams whose consumer groups or last id have changed at the source since their comparison.
  void mark_changed_streams();
  // Marks the keys that have a difference.
  void mark_different();
  // Copies or deletes the outdated keys, and compares them. Unless `is_final`, a large collection waits if it
  // was copied a short time ago. Returns the number of keys.
  size_t update_outdated(bool is_final);
  // Compares the outdated keys without copying them. Returns a key that has changed at the source, if there
  // is any.
  [[nodiscard]] std::optional<std::string> verify_outdated();

  [[nodiscard]] bool is_writing(const std::string& key) const { return writing_.contains(key); }
  // These return a key that another client has changed at the destination, if there is one.
  [[nodiscard]] std::optional<std::string> find_foreign_write(std::span<const std::string> keys);
  [[nodiscard]] std::optional<std::string> find_foreign_stream_write();

 private:
  struct KnownKey {
    CopyRecord record;
    Comparison::Outcome outcome = Comparison::Outcome::kNothing;
    bool is_checked = false;
    bool is_at_source = false;  // when it was checked
    bool is_shortened = false;
    int64_t next_copy_ms = 0;
  };
  // Reading::group_digest() at both sides, when a stream was found equal.
  struct GroupDigests {
    uint64_t source = 0;
    uint64_t copy = 0;
  };
  using CountElements = std::function<void(size_t)>;

  void note(Difference::Kind kind, const std::string& key, std::string reason);
  void check_sides();
  void check_sides_if_due();
  [[nodiscard]] DestinationLimits destination_limits();

  void copy_keys(std::span<const std::string> keys, const CountElements& count);
  [[nodiscard]] std::vector<Reading> look_up_for_copy(std::span<const std::string> keys);
  void record(const Reading& source, const Written& result);
  void verify_keys(std::span<const std::string> keys, const CountElements& count);
  void take_comparison(const std::string& key, const Comparison& comparison);
  void note_extra_keys();
  [[nodiscard]] KeyNames changed_streams(Side& side, uint64_t GroupDigests::* digest);

  CopyContext& context_;
  int64_t database_;
  bool is_refused_ = false;
  size_t deleted_ = 0;
  std::map<std::string, KnownKey> keys_;
  std::map<std::string, Difference> differences_;
  std::vector<Difference> database_differences_;
  std::map<std::string, GroupDigests> streams_;
  std::set<std::string> outdated_;
  std::set<std::string> writing_;
};

}  // namespace patronus::ctl::moving
