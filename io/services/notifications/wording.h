// Notifications as plain text for people, and as a mail. Control characters in users' text are escaped.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/services/notifications/records.h"

namespace patronus::notify {

// What one request tells a target.
struct Message {
  std::span<const Notification> notifications;  // empty only for a heartbeat
  std::string cluster;
  std::string public_url;  // may be empty
  int64_t now_ms = 0;

  // It depends only on the notifications.
  [[nodiscard]] std::string id() const;
  // The most serious one that fires, or else the first all-clear. There must be a notification.
  [[nodiscard]] const Notification& foremost() const;
  // True for a begin whose all-clear is in this message too.
  [[nodiscard]] bool is_outdated(const Notification& notification) const;
  // To the dashboard's history; empty without a public URL.
  [[nodiscard]] std::string link() const;
  [[nodiscard]] std::string link_to(const Notification& notification) const;
};

// One line.
[[nodiscard]] std::string title_of(const Message& message);
// Together at most about 3,500 bytes. They don't have the link.
[[nodiscard]] std::vector<std::string> paragraphs_of(const Message& message);
// The paragraphs and the link.
[[nodiscard]] std::string text_of(const Message& message);

// The value of a header, encoded by RFC 2047 if it needs that. `separator` stands between encoded words.
[[nodiscard]] std::string header_text(std::string_view text, std::string_view separator);
// With its headers, and with CRLF at the end of each line.
[[nodiscard]] std::string mail_of(const Message& message, const Target& target);

// The longest beginning of valid UTF-8 that ends with a whole character.
[[nodiscard]] std::string_view whole_characters(std::string_view text, size_t bytes_max);

}  // namespace patronus::notify
