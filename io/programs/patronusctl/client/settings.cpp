#include "io/programs/patronusctl/client/settings.h"

#include <chrono>
#include <random>
#include <thread>

#include "core/base/number_text.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/base/values/size.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

constexpr unsigned kUpdateAttempts = 10;
constexpr unsigned kUpdatePauseMs = 20;  // at most, times the number of attempts so far

}  // namespace

std::variant<picojson::value, int> update_object(Cluster& cluster, const std::string& path,
                                                 const ChangeObject& change,
                                                 const std::optional<picojson::object>& initial) {
  for (unsigned attempt = 1;; ++attempt) {
    const HttpReply read = cluster.ask(get(path));
    const bool is_new = read.status == 404 && initial.has_value();
    if (read.status != 200 && !is_new) return explain(read);
    picojson::value present = is_new ? picojson::value(*initial) : json_of(read);
    picojson::value wanted = present;
    if (const int code = change(wanted.get<picojson::object>()); code != kOk) return code;
    if (!is_new && wanted == present) return present;
    Question question = get(path);
    question.method = "PUT";
    question.body = wanted.serialize();
    question.headers.push_back(is_new ? "If-None-Match: *"
                                      : "If-Match: \"" + text_of(present, "mod_revision") + "\"");
    apply_once(question);
    const HttpReply written = cluster.ask(question);
    if (written.status == 200 || written.status == 201) return json_of(written);
    if (written.status != 412 || attempt == kUpdateAttempts) return explain(written);
    std::this_thread::sleep_for(
        std::chrono::milliseconds(std::random_device()() % (attempt * kUpdatePauseMs)));
  }
}

std::string namespace_path(const std::string& name) { return "/api/v1/namespaces/" + percent_encoded(name); }

std::optional<picojson::value> typed_size(const std::string& what, const std::string& text) {
  if (ascii_lower(trimmed(text)) == "none") return picojson::value();
  if (const std::optional<uint64_t> bytes = parse_size(text))
    return picojson::value(static_cast<int64_t>(*bytes));
  if (const int64_t bytes = exact_number(trimmed(text)).value_or(-1); bytes >= 0)
    return picojson::value(bytes);
  print_error(what + " '" + text + "' is no size; use for example 64MiB or 2GB, or none");
  return std::nullopt;
}

std::string shown_size(const picojson::value& object, const std::string& member, const std::string& if_null) {
  const std::optional<int64_t> bytes = exact_number(text_of(object, member));
  return bytes ? rounded_size(static_cast<uint64_t>(*bytes)) : if_null;
}

}  // namespace patronus::ctl
