// Reads the settings that turn the ports for Redis and etcd clients on, and say where applications find them.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "io/base/values/address.h"
#include "io/base/values/switch.h"
#include "io/base/values/url.h"
#include "io/contract/settings/live_settings.h"

namespace patronus {
namespace {

// Validates a URL and returns it with its port, such as rediss://dashboard.example.org:6379. `scheme` is the
// scheme without TLS; the same with an "s" is accepted too.
std::optional<std::string> checked_server_url(const std::string& typed, const std::string& scheme,
                                              uint16_t usual_port) {
  const Url url(ascii_lower(typed));
  const std::optional<Address> address = url.bare_address(usual_port);
  if ((url.scheme != scheme && url.scheme != scheme + "s") || !address || !host_in_url(address->text()))
    return std::nullopt;
  return url.scheme + "://" + address->text();
}

}  // namespace

SettingMember LiveSettings::listener(uint16_t& port, uint16_t usual_port) {
  const auto read = [&port, usual_port](const std::string& text) -> std::string {
    const std::optional<bool> is_on = parse_switch(text);
    const int64_t number = is_on ? (*is_on ? usual_port : 0) : exact_number(text).value_or(-1);
    if (number < 0 || number > UINT16_MAX)
      return "is invalid; expected on, off or a port number, where on means port " +
             std::to_string(usual_port);
    port = static_cast<uint16_t>(number);
    return "";
  };
  return {port == 0 ? "off" : port == usual_port ? "on" : std::to_string(port), "on, off or a port", read};
}

SettingMember LiveSettings::url_of_redis() {
  const auto read = [this](const std::string& text) {
    const std::optional<std::string> checked = checked_server_url(text, "redis", kUsualRedisPort);
    redis_url = checked.value_or("");
    return text.empty() || checked
               ? ""
               : "is not a valid Redis URL; expected a URL such as rediss://dashboard.example.org:6379, "
                 "without a user name, password or database";
  };
  return {.value = redis_url, .read = read};
}

SettingMember LiveSettings::url_of_etcd() {
  const auto read = [this](const std::string& text) {
    const std::optional<std::string> checked = checked_server_url(text, "http", kUsualEtcdPort);
    etcd_url = checked.value_or("");
    return text.empty() || checked
               ? ""
               : "is not a valid etcd URL; expected a URL such as https://dashboard.example.org:2379";
  };
  return {.value = etcd_url, .read = read};
}

}  // namespace patronus
