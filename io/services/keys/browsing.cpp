#include "io/services/keys/browsing.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/redis/scans.h"
#include "io/base/json/base64.h"
#include "io/node/operations/parameters.h"
#include "io/protocols/http/syntax.h"
#include "io/services/keys/key_json.h"

namespace patronus::api {
namespace {

constexpr std::string_view kFolderSeparators = ":/";
// The work to find both ends of a folder, and to count the keys between them.
constexpr Work kFolderWork = 4 * limits::kRedisFindWork + 128;

// The folder directly below the prefix that contains the key; empty if the key is in none.
std::string_view folder_of(std::string_view key, std::string_view prefix) {
  if (!key.starts_with(prefix)) return {};
  const size_t separator = key.find_first_of(kFolderSeparators, prefix.size());
  return separator == std::string_view::npos ? std::string_view() : key.substr(0, separator + 1);
}

contract::ListedKey listed_folder(const Keys& keys, std::string_view ns, std::string_view folder) {
  keys.meter().add(kFolderWork);
  const std::string end = end_of_prefix(folder);
  contract::ListedKey item;
  item.key = contract::AnyBytes::of(folder);
  item.is_folder = true;
  item.keys = KeysAt(keys, ns, {folder, end}).count_stored();
  return item;
}

contract::ListedKey listed_key(KeyView entry, const ListQuery& query, const Browsing& how,
                               std::optional<int64_t> lease_ms) {
  const size_t size = entry.value.size();
  if (how.value_bytes) entry.value = beginning_of_text(entry.value, *how.value_bytes);
  contract::ListedKey item{item_of(entry, !query.keys_only, lease_ms)};
  if (how.value_bytes && !entry.is_collection()) item.size = size;
  return item;
}

size_t bytes_of(const contract::AnyBytes& bytes) {
  return bytes.text ? bytes.text->size() : bytes.base64 ? bytes.base64->size() : 0;
}

// One page. A cursor is the last key that was examined, or the last folder that was listed.
class KeyBrowser {
 public:
  KeyBrowser(const Keys& keys, const ListQuery& query, const Browsing& how, std::optional<int64_t> lease_ms)
      : keys_(keys), query_(query), how_(how), lease_ms_(lease_ms), last_(query.after_key) {}

  contract::KeyPage page() {
    const std::string end = end_of_prefix(query_.prefix);
    // Each folder ends a scan, so that the next one begins behind its keys.
    do {
      ends_in_folder_ = false;
      const std::string first = std::max({query_.prefix, pattern_.prefix(), behind_last()});
      KeysAt(keys_, query_.ns, {first, end}).scan([&](const KeyView& entry, bool exists) {
        return visit(entry, exists);
      });
    } while (ends_in_folder_);
    page_.examined = examined_;
    if (how_.only_counts) page_.matches = matches_;
    return std::move(page_);
  }

 private:
  bool is_folder(std::string_view name) const {
    return how_.has_folders && !name.empty() && folder_of(name, query_.prefix) == name;
  }

  std::string behind_last() const {
    if (last_.empty()) return "";
    return is_folder(last_) ? end_of_prefix(last_) : last_ + '\0';
  }

  bool is_full() const {
    return page_.items.size() >= query_.limit || bytes_ >= limits::kListBytesMax / 2 ||
           keys_.meter().done() - began_ >= limits::kTurnWork;
  }

  bool visit(const KeyView& entry, bool exists) {
    if (!entry.key.starts_with(pattern_.prefix())) return false;
    if (has_advanced_ && is_full()) {
      page_.cursor = json::base64url_encode(last_);
      return false;
    }
    has_advanced_ = true;
    last_ = entry.key;
    // As a cursor, an expired key with the name of its folder would hide the folder's other keys.
    if (!exists && is_folder(last_)) last_ += '\0';
    if (!exists) return true;
    ++examined_;
    keys_.meter().add(pattern_.work_for(entry.key));
    if (!pattern_.matches(entry.key)) return true;
    ++matches_;
    if (how_.only_counts) return true;
    const std::string_view folder = how_.has_folders ? folder_of(entry.key, query_.prefix) : "";
    ends_in_folder_ = !folder.empty();
    if (ends_in_folder_) last_ = folder;
    const contract::ListedKey& item =
        page_.items.emplace_back(ends_in_folder_ ? listed_folder(keys_, query_.ns, folder)
                                                 : listed_key(entry, query_, how_, lease_ms_));
    bytes_ += bytes_of(item.key) + bytes_of(item.value);
    return !ends_in_folder_;
  }

  const Keys& keys_;
  const ListQuery& query_;
  const Browsing& how_;
  const std::optional<int64_t> lease_ms_;
  const redis::Pattern pattern_{how_.pattern};
  const Work began_ = keys_.meter().done();
  std::string last_;
  contract::KeyPage page_;
  uint64_t examined_ = 0;
  uint64_t matches_ = 0;
  size_t bytes_ = 0;
  bool has_advanced_ = false;
  bool ends_in_folder_ = false;
};

}  // namespace

Checked<std::optional<Browsing>> browsing_wanted(const http::Request& request) {
  Browsing how{.has_folders = TRY(flag(request, "folders")), .only_counts = TRY(flag(request, "count_only"))};
  const std::string* pattern = request.param("match");
  const std::string* value_bytes = request.param("value_bytes");
  if (!how.has_folders && !how.only_counts && pattern == nullptr && value_bytes == nullptr)
    return std::optional<Browsing>();
  const auto refuse = [](const std::string& why) { return Problem::bad_request("bad_parameter", why); };
  if (request.param("revision") != nullptr)
    return refuse("revision cannot be combined with match, folders, count_only or value_bytes");
  if (how.has_folders && (pattern != nullptr || how.only_counts))
    return refuse("folders cannot be combined with match or count_only");
  if (pattern != nullptr) how.pattern = *pattern;
  if (how.pattern.empty() || how.pattern.size() > limits::kWideKeyBytesMax)
    return refuse("match must be 1 to " + std::to_string(limits::kWideKeyBytesMax) + " bytes long");
  if (value_bytes != nullptr) {
    how.value_bytes = http::parse_number(*value_bytes);
    if (!how.value_bytes) return refuse("value_bytes must be a non-negative integer");
  }
  return std::optional(std::move(how));
}

contract::KeyPage browse_keys(const Keys& keys, const ListQuery& query, const Browsing& how, Index revision,
                              std::optional<int64_t> lease_ms) {
  contract::KeyPage page = KeyBrowser(keys, query, how, lease_ms).page();
  page.revision = revision;
  return page;
}

}  // namespace patronus::api
