// Reads the settings that turn the ports for Redis and etcd clients on, and say where applications find them.
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/number_text.h"
#include "core/base/text.h"
#include "io/base/values/address.h"
#include "io/base/values/switch.h"
#include "io/base/values/url.h"
#include "io/contract/settings/live_settings.h"

namespace patronus {
namespace {

// A setting for a URL such as rediss://dashboard.example.org:6379, which is stored with its port. `scheme` is
// the scheme without TLS; the same with an "s" is accepted too.
SettingMember advertised_url_setting(std::string& member, const std::string& scheme, uint16_t usual_port,
                                     const char* complaint) {
  const auto read = [&member, scheme, usual_port, complaint](const std::string& text) {
    const Url url(ascii_lower(text));
    const std::optional<Address> address = url.bare_address(usual_port);
    const bool is_valid =
        (url.scheme == scheme || url.scheme == scheme + "s") && address && host_in_url(address->text());
    member = is_valid ? url.scheme + "://" + address->text() : "";
    return text.empty() || is_valid ? "" : complaint;
  };
  return {.value = member, .read = read};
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
  return advertised_url_setting(
      redis_url, "redis", kUsualRedisPort,
      "is not a valid Redis URL; expected a URL such as rediss://dashboard.example.org:6379, "
      "without a user name, password or database");
}

SettingMember LiveSettings::url_of_etcd() {
  return advertised_url_setting(
      etcd_url, "http", kUsualEtcdPort,
      "is not a valid etcd URL; expected a URL such as https://dashboard.example.org:2379");
}

}  // namespace patronus
