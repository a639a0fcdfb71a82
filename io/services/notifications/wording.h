// Notifications as plain text for people, and as a mail. Control characters in users' text are escaped.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/services/notifications/records.h"

namespace patronus::notify {

// The notifications that one request delivers to a target.
struct Message {
  std::span<const Notification> notifications;  // empty only for a heartbeat
  std::string cluster;
  std::string public_url;  // may be empty
  int64_t now_ms = 0;

  // Returns an id that depends only on the notifications, so a retry has the same id.
  [[nodiscard]] std::string id() const;
  // Returns the most serious firing notification, or else the first resolved one. The message must not be
  // empty.
  [[nodiscard]] const Notification& foremost() const;
  // True for a firing notification whose alert is resolved in this same message.
  [[nodiscard]] bool is_outdated(const Notification& notification) const;
  // Both return a link to the dashboard's history page, or an empty string without a public URL.
  [[nodiscard]] std::string link() const;
  [[nodiscard]] std::string link_to(const Notification& notification) const;
};

// Returns a one-line title, such as a mail subject.
[[nodiscard]] std::string title_of(const Message& message);
// Returns the body's paragraphs, without the link. Together they have at most about 3,500 bytes.
[[nodiscard]] std::vector<std::string> paragraphs_of(const Message& message);
// Returns the whole body: the paragraphs and the link.
[[nodiscard]] std::string text_of(const Message& message);

// The value of a header, encoded by RFC 2047 if it needs that. `separator` stands between encoded words.
[[nodiscard]] std::string header_text(std::string_view text, std::string_view separator);
// Returns the complete email, with headers and with CRLF line ends.
[[nodiscard]] std::string mail_of(const Message& message, const Target& target);

}  // namespace patronus::notify
