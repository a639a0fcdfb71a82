#include "io/programs/patronusctl/migration/redis/redis_url.h"

#include "core/base/number_text.h"
#include "io/base/percent.h"
#include "io/base/values/url.h"

namespace patronus::ctl::moving {

Result<RedisUrl> parse_redis_url(std::string_view text) {
  RedisUrl url;
  const Url parts(text, true);
  url.has_tls = parts.scheme == "rediss";
  if (!url.has_tls && parts.scheme != "redis")
    return Error::invalid("the URL must start with redis:// or rediss://");
  if (parts.login) {
    const std::string_view login = *parts.login;
    // As for redis-cli, a single word is the password.
    const size_t colon = login.find(':');
    const bool has_user = colon != std::string_view::npos;
    const std::optional<std::string> user = percent_decoded(login.substr(0, has_user ? colon : 0));
    const std::optional<std::string> password = percent_decoded(login.substr(has_user ? colon + 1 : 0));
    if (!user || !password)
      return Error::invalid("a % in the URL's username or password must be encoded as %25");
    url.user = *user;
    url.password = *password;
  }
  if (parts.rest.find_first_of("?#") != std::string_view::npos)
    return Error::invalid("the URL must not contain parameters");
  const std::optional<Address> address = parts.address(6379);
  if (!address)
    return Error::invalid("invalid host or port in the URL: expected redis://user:password@host:6379");
  url.address = address->text();
  if (parts.rest.size() > 1) {
    url.database = exact_number(parts.rest.substr(1));
    if (!url.database || *url.database < 0)
      return Error::invalid("the URL path must be a database number, such as /0");
  }
  return url;
}

}  // namespace patronus::ctl::moving
