#include "io/services/notifications/wording.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/base/values/url.h"

namespace patronus::notify {
namespace {

constexpr size_t kTitleTextBytesMax = 120;
constexpr size_t kSentenceBytesMax = 700;
constexpr size_t kParagraphsBytesMax = 3'400;  // ntfy takes 4,096 bytes

std::string one_line(std::string_view text, size_t bytes_max) {
  const std::string line = for_terminal(text);
  return line.size() <= bytes_max ? line : std::string(whole_characters(line, bytes_max - 3)) + "...";
}

std::string headline_of(const Notification& notification, size_t bytes_max) {
  const char* label = notification.is_resolved()       ? "Resolved: "
                      : notification.alert.is_critical ? "Critical: "
                                                       : "Warning: ";
  return label + one_line(notification.text, bytes_max);
}

std::string paragraph_of(const Notification& notification) {
  const std::string began = rfc3339_seconds(notification.alert.began_ms / 1000);
  const std::string headline = headline_of(notification, kSentenceBytesMax);
  if (notification.is_resolved())
    return headline + "\nFrom " + began + " to " + rfc3339_seconds(notification.ended_ms / 1000);
  return headline + "\nSince " + began +
         (notification.remedy.empty()
              ? ""
              : "\nSuggested action: " + one_line(notification.remedy, kSentenceBytesMax));
}

// RFC 5322 section 3.3.
std::string mail_date(int64_t unix_ms) {
  constexpr std::array kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                               "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(unix_ms)};
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  return std::to_string(static_cast<unsigned>(date.day())) + " " +
         kMonths.at(static_cast<unsigned>(date.month()) - 1) + " " +
         std::to_string(static_cast<int>(date.year())) + " " + rfc3339_seconds(unix_ms / 1000).substr(11, 8) +
         " +0000";
}

}  // namespace

std::string Message::id() const {
  if (notifications.size() == 1) return notifications.front().id();
  std::string ids;
  for (const Notification& notification : notifications) ids += notification.id() + " ";
  return cluster.substr(0, 8) + "-group-" + std::to_string(hash64(ids));
}

bool Message::is_outdated(const Notification& notification) const {
  return !notification.is_resolved() && std::ranges::any_of(notifications, [&](const Notification& other) {
    return other.is_resolved() && other.alert.key == notification.alert.key;
  });
}

const Notification& Message::foremost() const {
  return *std::ranges::min_element(notifications, {}, [this](const Notification& notification) {
    return std::tuple(is_outdated(notification), notification.is_resolved(), !notification.alert.is_critical);
  });
}

std::string Message::link_to(const Notification& notification) const {
  if (public_url.empty()) return "";
  return public_url + "/#/history" +
         (notification.alert.event.empty() ? "" : "?event=" + percent_encoded(notification.alert.event));
}

std::string Message::link() const {
  return link_to(notifications.size() == 1 ? notifications.front() : Notification{});
}

std::string title_of(const Message& message) {
  const std::string cluster =
      message.public_url.empty() ? message.cluster.substr(0, 8) : Url(message.public_url).without_scheme();
  const auto count = std::ranges::count_if(message.notifications, [&](const Notification& notification) {
    return !message.is_outdated(notification);
  });
  return "[Patronus " + one_line(cluster, kTitleTextBytesMax) + "] " +
         headline_of(message.foremost(), kTitleTextBytesMax) +
         (count > 1 ? " (and " + std::to_string(count - 1) + " more)" : "");
}

std::vector<std::string> paragraphs_of(const Message& message) {
  std::vector<const Notification*> current;
  for (const Notification& notification : message.notifications) {
    if (!message.is_outdated(notification)) current.push_back(&notification);
  }
  // Every notification gets at least a headline. The first notifications also get their details, as long as
  // those fit.
  std::vector<std::string> paragraphs;
  size_t bytes = 0;
  for (const Notification* notification : current)
    bytes += paragraphs.emplace_back(headline_of(*notification, kTitleTextBytesMax)).size();
  for (size_t i = 0; i < current.size(); ++i) {
    std::string whole = paragraph_of(*current[i]);
    bytes += whole.size() - paragraphs[i].size();
    if (bytes > kParagraphsBytesMax) break;
    paragraphs[i] = std::move(whole);
  }
  paragraphs.push_back("Id: " + message.id());
  return paragraphs;
}

std::string text_of(const Message& message) {
  return join(paragraphs_of(message), "\n\n") + (message.link().empty() ? "" : "\n" + message.link());
}

std::string header_text(std::string_view text, std::string_view separator) {
  constexpr size_t kWordBytesMax = 39;  // a line with an encoded word has at most 76 characters
  if (is_ascii(text) && !text.contains("=?")) return std::string(text);
  std::string encoded;
  while (!text.empty()) {
    const std::string_view word = whole_characters(text, kWordBytesMax);
    encoded.append(encoded.empty() ? "" : separator).append("=?UTF-8?B?" + json::base64_encode(word) + "?=");
    text.remove_prefix(word.size());
  }
  return encoded;
}

std::string mail_of(const Message& message, const Target& target) {
  std::string text;
  for (const char c : text_of(message) + "\n") text += c == '\n' ? "\r\n" : std::string(1, c);
  const std::string recipients = join(target.recipients, ",\r\n ");
  std::string mail = "Date: " + mail_date(message.now_ms) + "\r\nFrom: Patronus <" + target.sender +
                     ">\r\nTo: " + recipients + "\r\nSubject: " + header_text(title_of(message), "\r\n ") +
                     "\r\nMessage-ID: <" + message.id() + "." + std::to_string(target.created.value) +
                     target.sender.substr(target.sender.rfind('@')) +
                     ">\r\nAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
                     "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: ";
  if (is_ascii(text)) return mail + "7bit\r\n\r\n" + text;
  constexpr size_t kLineBytes = 57;  // 76 characters in Base64
  mail += "base64\r\n\r\n";
  for (size_t at = 0; at < text.size(); at += kLineBytes)
    mail += json::base64_encode(std::string_view(text).substr(at, kLineBytes)) + "\r\n";
  return mail;
}

}  // namespace patronus::notify
