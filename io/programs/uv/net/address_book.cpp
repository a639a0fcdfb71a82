#include "io/programs/uv/net/address_book.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "io/base/limits.h"
#include "io/base/text.h"
#include "io/programs/uv/limits.h"

namespace patronus::uv {
namespace {

// A saved line has the name, the address that was reached (or kNotReached), and the addresses of the last DNS
// response.
constexpr std::string_view kNotReached = "-";

}  // namespace

AddressBook::AddressBook(uv_loop_t* loop, std::string_view saved, std::function<void(std::string)> save)
    : loop_(loop), save_(std::move(save)), saved_(saved) {
  std::istringstream lines(plain_text(saved));
  for (std::string line; entries_.size() < limits::kKnownNamesMax && std::getline(lines, line);) {
    const std::vector<std::string> fields = list_items(line);
    if (fields.size() < 3 || !parse_address(fields[0])) continue;
    Entry& entry = entries_[fields[0]];
    if (parse_address(fields[1])) entry.reached = fields[1];
    std::copy_if(fields.begin() + 2, fields.end(), std::back_inserter(entry.answered),
                 [](const std::string& word) { return parse_address(word).has_value(); });
  }
}

AddressBook::Entry& AddressBook::entry_of(const Address& name) {
  if (entries_.size() >= limits::kKnownNamesMax && !entries_.contains(name.text())) {
    // Evict the least recently used entry, but never an entry with a lookup in flight, so that no name has
    // two lookups.
    const auto rank = [](const auto& item) {
      return std::pair(item.second.look_up && item.second.look_up->is_asking(), item.second.used);
    };
    const auto oldest = std::ranges::min_element(entries_, {}, rank);
    if (!rank(*oldest).first) entries_.erase(oldest);
  }
  Entry& entry = entries_[name.text()];
  entry.used = ++uses_;
  if (entry.look_up) return entry;
  entry.look_up = std::make_unique<NameLookUp>(
      loop_, [this, &entry](NameAnswer&& answer) { take_answer(entry, std::move(answer)); });
  entry.timeout = std::make_unique<Timer>(loop_, [&entry] { notify_waiting(entry); });
  return entry;
}

void AddressBook::find(const Address& name, Found found) {
  Entry& entry = entry_of(name);
  if (!entry.look_up->is_asking()) entry.look_up->ask(name);
  entry.waiting.push_back(std::move(found));
  if (entry.answered.empty() || entry.waiting.size() > 1) return;
  entry.timeout->start(static_cast<uint64_t>(in_ms(limits::kKnownNameTimeout)));
}

void AddressBook::take_answer(Entry& entry, NameAnswer&& answer) {
  if (!answer.addresses.empty()) {
    entry.answered.clear();
    for (std::string& address : answer.addresses) {
      if (!std::ranges::contains(entry.answered, address)) entry.answered.push_back(std::move(address));
    }
    save_if_changed();
  }
  entry.failure = std::move(answer.failure);
  notify_waiting(entry);
}

// Calls the waiting callbacks, which may evict the entry.
void AddressBook::notify_waiting(Entry& entry) {
  entry.timeout->stop();
  NameAnswer answer{entry.answered, entry.failure};
  if (!entry.reached.empty() && !std::ranges::contains(answer.addresses, entry.reached))
    answer.addresses.push_back(entry.reached);
  for (const Found& found : std::exchange(entry.waiting, {})) found(answer);
}

void AddressBook::reached(const Address& name, const std::string& address) {
  const auto at = entries_.find(name.text());
  if (at == entries_.end()) return;
  at->second.reached = address;
  save_if_changed();
}

void AddressBook::save_if_changed() {
  std::string text;
  for (const auto& [name, entry] : entries_) {
    if (entry.answered.empty()) continue;
    // Sorted, since servers shuffle their answers.
    std::vector<std::string> addresses = entry.answered;
    std::ranges::sort(addresses);
    addresses.resize(std::min(addresses.size(), limits::kNameAddressesMax));
    text.append(name).append(" ").append(entry.reached.empty() ? kNotReached : entry.reached);
    for (const std::string& address : addresses) text.append(" ").append(address);
    text += '\n';
  }
  if (text == saved_) return;
  saved_ = text;
  save_(std::move(text));
}

}  // namespace patronus::uv
