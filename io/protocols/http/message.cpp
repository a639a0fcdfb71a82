#include "io/protocols/http/message.h"
#include "core/base/assert.h"

#include <array>
#include <utility>

namespace patronus::http {

const std::string* Request::header(std::string_view lower_name) const {
  for (const Header& h : headers) {
    if (h.name == lower_name) return &h.value;
  }
  return nullptr;
}

const std::string& Request::path_param(std::string_view name, std::string_view path_template) const {
  size_t position = 0;
  for (size_t at = 0; at < path_template.size(); ++at) {
    if (path_template[at] == '/') ++position;
    if (path_template[at] == '{' &&
        path_template.substr(at + 1, path_template.find('}', at) - at - 1) == name)
      return segments.at(position - 1);
  }
  assertion_failed("false", "a handler asks only for parameters of its route", __FILE__, __LINE__);
}

const std::string* Request::param(std::string_view name) const {
  for (const QueryParam& p : query) {
    if (p.name == name) return &p.value;
  }
  return nullptr;
}

std::vector<std::string_view> Request::all(std::string_view lower_name) const {
  std::vector<std::string_view> values;
  for (const Header& h : headers) {
    if (h.name == lower_name) values.emplace_back(h.value);
  }
  return values;
}

std::optional<std::string> Request::list(std::string_view lower_name) const {
  std::optional<std::string> joined;
  for (const Header& h : headers) {
    if (h.name != lower_name) continue;
    joined = joined ? *joined + ", " + h.value : h.value;
  }
  return joined;
}

Method method_of(std::string_view name) {
  static constexpr std::array<std::pair<std::string_view, Method>, 7> kMethods{{
      {"GET", Method::kGet},
      {"HEAD", Method::kHead},
      {"PUT", Method::kPut},
      {"POST", Method::kPost},
      {"DELETE", Method::kDelete},
      {"PATCH", Method::kPatch},
      {"OPTIONS", Method::kOptions},
  }};
  for (const auto& [text, method] : kMethods) {
    if (text == name) return method;
  }
  return Method::kOther;
}

std::string_view reason_phrase(int status) {
  static constexpr std::array<std::pair<int, std::string_view>, 46> kPhrases{{
      {101, "Switching Protocols"},
      {200, "OK"},
      {201, "Created"},
      {202, "Accepted"},
      {203, "Non-Authoritative Information"},
      {204, "No Content"},
      {205, "Reset Content"},
      {206, "Partial Content"},
      {300, "Multiple Choices"},
      {301, "Moved Permanently"},
      {302, "Found"},
      {303, "See Other"},
      {304, "Not Modified"},
      {307, "Temporary Redirect"},
      {308, "Permanent Redirect"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {402, "Payment Required"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {406, "Not Acceptable"},
      {408, "Request Timeout"},
      {409, "Conflict"},
      {410, "Gone"},
      {411, "Length Required"},
      {412, "Precondition Failed"},
      {413, "Content Too Large"},
      {414, "URI Too Long"},
      {415, "Unsupported Media Type"},
      {416, "Range Not Satisfiable"},
      {417, "Expectation Failed"},
      {421, "Misdirected Request"},
      {422, "Unprocessable Content"},
      {423, "Locked"},
      {425, "Too Early"},
      {426, "Upgrade Required"},
      {428, "Precondition Required"},
      {429, "Too Many Requests"},
      {431, "Request Header Fields Too Large"},
      {500, "Internal Server Error"},
      {501, "Not Implemented"},
      {502, "Bad Gateway"},
      {503, "Service Unavailable"},
      {504, "Gateway Timeout"},
      {505, "HTTP Version Not Supported"},
  }};
  for (const auto& [code, phrase] : kPhrases) {
    if (code == status) return phrase;
  }
  return status == 507 ? "Insufficient Storage" : "Unknown";
}

}  // namespace patronus::http
