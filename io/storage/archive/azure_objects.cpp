#include "io/storage/archive/azure_objects.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/base/values/url.h"
#include "io/protocols/auth/hmac.h"
#include "io/protocols/http/answer_writer.h"
#include "io/storage/archive/limits.h"
#include "io/storage/archive/object_requests.h"

namespace patronus::backup {
namespace {

// This version accepts up to 5,000 MiB in one atomic request, so blobs need not be combined from blocks.
constexpr std::string_view kAzureVersion = "2021-08-06";
constexpr uint64_t kAzurePutBytesMax = 5'000 * limits::kMiB;
static_assert(limits::kBackupObjectBytesMax <= kAzurePutBytesMax);

// The same as in S3; kBackupListPagesMax assumes this page size.
constexpr std::string_view kAzureNamesOfPage = "1000";

// The account becomes part of a host name and a header.
bool is_azure_account(std::string_view account) {
  return !account.empty() && std::all_of(account.begin(), account.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

// Azure percent-encodes names that XML can't contain.
std::optional<std::string> blob_name(const XmlElement* element) {
  if (element == nullptr || element->text.empty()) return std::nullopt;
  if (element->attribute("Encoded") != "true") return element->text;
  return percent_decoded(element->text);
}

class AzureObjects : public Objects {
 public:
  AzureObjects(const Target& target, const Access& access) : target_(target), requests_(access) {
    const std::string endpoint =
        target.endpoint.empty() ? "https://" + target.account + ".blob.core.windows.net" : target.endpoint;
    const std::string path = Url(endpoint).rest;
    host_ = endpoint.substr(0, endpoint.size() - path.size());
    container_ = path + "/" + percent_encoded(target.bucket);
    const std::string& key = access.credentials.secret;
    const std::optional<std::string> bytes = json::base64_decode(key);
    key_ = bytes.value_or("");
    if (!is_azure_account(target.account)) {
      usable_ = Error::invalid(target_.url() + " has an invalid account name");
    } else if (endpoint.find_first_of("?#") != std::string::npos) {
      usable_ = Error::invalid(target_.url() + " has an endpoint with a query or fragment");
    } else if (key.empty()) {
      usable_ = Error::denied(target_.url() + " requires LITESTREAM_AZURE_ACCOUNT_KEY");
    } else if (key_.empty()) {
      usable_ = Error::invalid(
          "invalid account key (LITESTREAM_AZURE_ACCOUNT_KEY): expected base64, as shown by Azure");
    }
  }

  Result<Listing> list(const std::string& folder) override {
    TRY(usable_);
    return list_pages(target_, folder,
                      [&](const std::string& prefix, const std::string& from) { return page(prefix, from); });
  }

  Result<> write(const std::string& name, std::string_view bytes) override {
    TRY(usable_);
    return store(name, TRY(upload_of(name, bytes, EVP_md5())));
  }

  Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) override {
    TRY(usable_);
    std::optional<std::string> object;
    TRY(requests_.read(signed_request(request_of("GET", path_of(name))), bytes_max, object));
    return object;
  }

  Result<> put(const std::string& name, const std::string& from_file) override {
    TRY(usable_);
    return store(name, TRY(open_upload(from_file, EVP_md5())));
  }

  Result<> get(const std::string& name, const std::string& to_file) override {
    TRY(usable_);
    return requests_.download(signed_request(request_of("GET", path_of(name))), to_file);
  }

  Result<> remove(const std::string& name) override {
    TRY(usable_);
    std::string answer;
    return requests_.perform(signed_request(request_of("DELETE", path_of(name))), answer);
  }

  bool keeps_versions() const override { return requests_.keeps_versions(); }

 private:
  Result<> store(const std::string& name, const Upload& upload) {
    AzureRequest wanted = request_of("PUT", path_of(name));
    wanted.headers["x-ms-blob-type"] = "BlockBlob";
    wanted.content_md5 = json::base64_encode(upload.digest);
    wanted.content_bytes = upload.bytes;
    ObjectRequest request = signed_request(wanted);
    request.upload = &upload;
    std::string answer;
    return requests_.perform(request, answer);
  }

  std::string path_of(const std::string& name) const {
    return container_ + "/" + percent_encoded(path_below(target_, name), "/");
  }

  Result<ListPage> page(const std::string& prefix, const std::string& from) {
    AzureRequest wanted = request_of("GET", container_);
    wanted.query = {{"comp", "list"},
                    {"delimiter", "/"},
                    {"maxresults", std::string(kAzureNamesOfPage)},
                    {"restype", "container"}};
    if (!prefix.empty()) wanted.query["prefix"] = prefix;
    if (!from.empty()) wanted.query["marker"] = from;
    std::string answer;
    TRY(requests_.perform(signed_request(wanted), answer));
    return parse_azure_page(answer).prefixed(target_.url() + ": ");
  }

  static AzureRequest request_of(std::string method, std::string path) {
    http::DateText date;
    AzureRequest request;
    request.method = std::move(method);
    request.path = std::move(path);
    request.headers = {{"x-ms-date", std::string(date.at(WallTime{wall_now_ms()}))},
                       {"x-ms-version", std::string(kAzureVersion)}};
    return request;
  }

  ObjectRequest signed_request(const AzureRequest& wanted) const {
    ObjectRequest request;
    request.method = wanted.method;
    request.url = host_ + wanted.path;
    char separator = '?';
    for (const auto& [name, value] : wanted.query) {
      request.url += separator + name + "=" + percent_encoded(value);
      separator = '&';
    }
    for (const auto& [name, value] : wanted.headers)
      request.headers.emplace_back(name).append(": ").append(value);
    if (!wanted.content_md5.empty()) request.headers.push_back("Content-MD5: " + wanted.content_md5);
    request.headers.push_back("Authorization: SharedKey " + target_.account + ":" +
                              azure_signature(key_, azure_string_to_sign(target_.account, wanted)));
    return request;
  }

  Target target_;
  ObjectRequests requests_;
  std::string host_;       // scheme://host:port
  std::string container_;  // path of the container, percent-encoded
  std::string key_;
  Result<> usable_;
};

}  // namespace

std::string azure_string_to_sign(std::string_view account, const AzureRequest& request) {
  std::string text = request.method + "\n";
  text += "\n\n";  // Content-Encoding, Content-Language
  text += (request.content_bytes == 0 ? "" : std::to_string(request.content_bytes)) + "\n";
  text += request.content_md5 + "\n";
  text += "\n\n";        // Content-Type, and Date, which x-ms-date replaces
  text += "\n\n\n\n\n";  // If-Modified-Since, If-Match, If-None-Match, If-Unmodified-Since, Range
  for (const auto& [name, value] : request.headers) text.append(name).append(":").append(value).append("\n");
  text += "/" + std::string(account) + request.path;
  for (const auto& [name, value] : request.query) text.append("\n").append(name).append(":").append(value);
  return text;
}

std::string azure_signature(std::string_view key, std::string_view string_to_sign) {
  const std::array<char, auth::kHmacBytes> code = auth::HmacSha256().code(key, string_to_sign, "");
  return json::base64_encode({code.data(), code.size()});
}

Result<ListPage> parse_azure_page(std::string_view xml) {
  const std::optional<XmlElement> root = parse_xml(xml);
  const XmlElement* blobs = root && root->name == "EnumerationResults" ? root->child("Blobs") : nullptr;
  if (blobs == nullptr || blobs->text.find_first_not_of(" \t\r\n") != std::string::npos)
    return Error::invalid("the response is not a blob listing");
  ListPage page;
  for (const XmlElement& one : blobs->children) {
    std::optional<std::string> name = blob_name(one.child("Name"));
    const XmlElement* properties = one.child("Properties");
    const std::optional<uint64_t> bytes =
        properties == nullptr ? std::nullopt : number_of(properties->child("Content-Length"));
    if (name && one.name == "BlobPrefix") {
      page.listing.folders.push_back(std::move(*name));
    } else if (name && bytes && one.name == "Blob") {
      page.listing.objects.push_back({std::move(*name), *bytes});
    } else {
      return Error::invalid("the blob listing is malformed");
    }
  }
  // The last page has an empty NextMarker. A response without one is incomplete.
  const XmlElement* marker = root->child("NextMarker");
  if (marker == nullptr || !marker->children.empty()) return Error::invalid("the blob listing is truncated");
  page.continuation = marker->text;
  return page;
}

std::unique_ptr<Objects> open_azure_objects(const Target& target, const Access& access) {
  return std::make_unique<AzureObjects>(target, access);
}

}  // namespace patronus::backup
