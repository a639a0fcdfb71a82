#include "io/programs/patronusctl/redis/redis_url.h"

#include "core/base/number_text.h"
#include "io/base/percent.h"
#include "io/base/values/address.h"

namespace patronus::ctl::moving {

Result<RedisUrl> parse_redis_url(std::string_view text) {
  RedisUrl url;
  url.has_tls = text.starts_with("rediss://");
  if (!url.has_tls && !text.starts_with("redis://"))
    return Error::invalid("the URL must begin with redis:// or rediss://");
  text.remove_prefix(text.find("://") + 3);
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    const std::string_view login = text.substr(0, at);
    // As for redis-cli, a single word is the password.
    const size_t colon = login.find(':');
    const bool has_user = colon != std::string_view::npos;
    const std::optional<std::string> user = percent_decoded(login.substr(0, has_user ? colon : 0));
    const std::optional<std::string> password = percent_decoded(login.substr(has_user ? colon + 1 : 0));
    if (!user || !password) return Error::invalid("write a % in the URL's user or password as %25");
    url.user = *user;
    url.password = *password;
    text.remove_prefix(at + 1);
  }
  if (text.find_first_of("?#") != std::string_view::npos)
    return Error::invalid("the URL takes no parameters");
  url.address = text.substr(0, text.find('/'));
  text.remove_prefix(url.address.size());
  if (url.address.find(':') == std::string::npos || url.address.ends_with(']')) url.address += ":6379";
  if (url.address.starts_with(':') || !parse_address(url.address))
    return Error::invalid("the URL has no valid host and port; write redis://user:password@host:6379");
  if (text.size() > 1) {
    url.database = exact_number(text.substr(1));
    if (!url.database || *url.database < 0)
      return Error::invalid("the URL's path must be the number of a database, such as /0");
  }
  return url;
}

}  // namespace patronus::ctl::moving
