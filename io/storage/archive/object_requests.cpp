#include "io/storage/archive/object_requests.h"

#include <curl/curl.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <thread>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/small_file.h"
#include "io/storage/archive/limits.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

constexpr size_t kReasonBytesMax = 200;
constexpr size_t kErrorBytesMax = 16 * limits::kKiB;
constexpr long kNearbyTimeoutMs = 2'000;
// Between attempts.
constexpr std::chrono::seconds kFirstPause{1};
constexpr std::chrono::seconds kLastPause{4};

struct FreeDigest {
  void operator()(EVP_MD_CTX* digest) const { EVP_MD_CTX_free(digest); }
};
struct FreeHeaders {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using HeaderList = std::unique_ptr<curl_slist, FreeHeaders>;

// Returns the digest and rewinds the file. Empty if it can't be read.
std::string digest_of(std::FILE* file, const EVP_MD* kind) {
  const std::unique_ptr<EVP_MD_CTX, FreeDigest> digest(EVP_MD_CTX_new());
  if (!digest || EVP_DigestInit_ex(digest.get(), kind, nullptr) != 1) return "";
  std::array<unsigned char, 64 * limits::kKiB> piece{};
  while (const size_t n = std::fread(piece.data(), 1, piece.size(), file)) {
    if (EVP_DigestUpdate(digest.get(), piece.data(), n) != 1) return "";
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned length = 0;
  if (std::ferror(file) != 0 || std::fseek(file, 0, SEEK_SET) != 0 ||
      EVP_DigestFinal_ex(digest.get(), bytes.data(), &length) != 1)
    return "";
  return {bytes.begin(), bytes.begin() + length};
}

HeaderList list_of(const std::vector<std::string>& headers) {
  HeaderList list;
  for (const std::string& line : headers) {
    curl_slist* longer = curl_slist_append(list.get(), line.c_str());
    if (longer == nullptr) return nullptr;
    // curl_slist_append returns the first element, so only the first call changes it.
    if (!list) list.reset(longer);
  }
  return list;
}

// What a service says of an error: Azure in a header, S3 and STS in the body. Empty if nothing. Only
// printable ASCII, so that it can't send control characters to the operator's terminal.
std::string said(CURL* curl, const char* header, const std::optional<XmlElement>& body,
                 std::string_view element) {
  curl_header* found = nullptr;
  std::string text;
  if (header != nullptr && curl_easy_header(curl, header, 0, CURLH_HEADER, -1, &found) == CURLHE_OK) {
    text = found->value;
  } else if (body) {
    const XmlElement* error = body->child("Error") != nullptr ? body->child("Error") : &*body;
    if (const XmlElement* one = error->child(element)) text = one->text;
  }
  text = text.substr(0, std::min(text.find('\n'), kReasonBytesMax));
  std::erase_if(text, [](char c) { return c < ' ' || c > '~'; });
  return text;
}

// As Go's crypto/x509 reads them for Litestream: the files of SSL_CERT_DIR need no special names.
void set_authorities(CURL* curl, const std::string& only) {
  const std::string file = only.empty() ? from_environment("SSL_CERT_FILE", "SSL_CERT_FILE") : only;
  if (!file.empty()) curl_easy_setopt(curl, CURLOPT_CAINFO, file.c_str());
  if (!only.empty()) curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  std::istringstream directories(only.empty() ? from_environment("SSL_CERT_DIR", "SSL_CERT_DIR") : "");
  std::string all;
  const auto add = [&all](const std::string& path) {
    const std::variant<std::string, int> text = read_text_file(path, limits::kMiB);
    if (const auto* pem = std::get_if<std::string>(&text)) all.append(*pem).append("\n");
  };
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
         at.increment(error))
      add(at->path().string());
  }
  if (all.empty()) return;
  add(file);
  curl_blob blob{all.data(), all.size(), CURL_BLOB_COPY};
  curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
}

}  // namespace

// Receives the body of a response, up to a limit.
struct ObjectRequests::Sink {
  std::string* text = nullptr;
  std::FILE* file = nullptr;
  uint64_t left = 0;
  bool is_full = false;
  CURL* curl = nullptr;
  std::string error = {};  // the body, if the status is no success

  static size_t take(const char* bytes, size_t size, size_t count, void* to) {
    auto& sink = *static_cast<Sink*>(to);
    const size_t more = size * count;
    long status = 0;
    curl_easy_getinfo(sink.curl, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 300) return sink.error.append(bytes, more).size() <= kErrorBytesMax ? more : 0;
    sink.is_full = more > sink.left;
    if (sink.is_full) return 0;
    sink.left -= more;
    if (sink.file != nullptr) return std::fwrite(bytes, 1, more, sink.file);
    sink.text->append(bytes, more);
    return more;
  }
};

void ObjectRequests::CloseCurl::operator()(void* curl) const { curl_easy_cleanup(curl); }

ObjectRequests::ObjectRequests() {
  static const bool kStarted = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  if (kStarted) curl_.reset(curl_easy_init());
}

Fault ObjectRequests::perform(const ObjectRequest& request, std::string& answer) {
  return try_again([&] {
    answer.clear();
    if (request.upload != nullptr) std::rewind(request.upload->file.get());
    Sink sink{&answer, nullptr, limits::kCtlAnswerBytesMax};
    return run(request, sink);
  });
}

Fault ObjectRequests::try_again(const std::function<Fault()>& request) {
  for (std::chrono::seconds pause = kFirstPause;; pause *= 2) {
    Fault failed = request();
    if (!failed || !may_pass_ || pause > kLastPause) return failed;
    std::this_thread::sleep_for(pause);
  }
}

Fault ObjectRequests::download(const ObjectRequest& request, const std::string& to_file) {
  return try_again([&]() -> Fault {
    FilePointer file(std::fopen(to_file.c_str(), "wbe"));
    if (!file) return error_text("create", to_file);
    Sink sink{nullptr, file.get(), limits::kBackupObjectBytesMax};
    Fault failed = run(request, sink);
    if (std::fclose(file.release()) != 0 && !failed) failed = error_text("write", to_file);
    if (failed) ::unlink(to_file.c_str());
    return failed;
  });
}

Fault ObjectRequests::run(const ObjectRequest& request, Sink& sink) {
  CURL* curl = curl_.get();
  if (curl == nullptr) return std::string("libcurl could not be started");
  curl_easy_reset(curl);
  std::array<char, CURL_ERROR_SIZE> why{};
  sink.curl = curl;
  const HeaderList headers = list_of(request.headers);
  if (!headers) return std::string("there is no memory for a request's headers");
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, why.data());
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, 10'000L);
  // A large state may take long, but not without any progress.
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, limits::kBackupSilenceMax / std::chrono::seconds(1));
  set_authorities(curl, request.authorities);
  if (request.is_nearby) {
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, kNearbyTimeoutMs);
  }
  if (!request.form.empty()) curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.form.c_str());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, Sink::take);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &sink);
  if (!request.aws_signature.empty()) {
    curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, request.aws_signature.c_str());
    curl_easy_setopt(curl, CURLOPT_USERPWD, request.aws_user.c_str());
  }
  if (request.upload != nullptr) {
    curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(curl, CURLOPT_READDATA, request.upload->file.get());
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.upload->bytes));
  }
  const CURLcode code = curl_easy_perform(curl);
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  may_pass_ = status == 429 || status >= 500 || code == CURLE_COULDNT_CONNECT ||
              code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR ||
              code == CURLE_GOT_NOTHING || code == CURLE_PARTIAL_FILE;
  if (request.is_nearby) may_pass_ = false;
  // Redirects are errors, since a signature is valid for one URL only. libcurl reports success for them.
  if (code == CURLE_OK && status >= 200 && status <= 299) return std::nullopt;
  if (status == 404 && request.method == "DELETE") return std::nullopt;
  std::string fault = why[0] != '\0' ? why.data() : curl_easy_strerror(code);
  if (code == CURLE_OK || status >= 300) fault = "the answer's status is " + std::to_string(status);
  if (sink.is_full) fault = "the answer is too long";
  const std::optional<XmlElement> body = parse_xml(sink.error);
  region_hint_ = said(curl, "x-amz-bucket-region", body, "Region");
  if (const std::string name = said(curl, "x-ms-error-code", body, "Code"); !name.empty())
    fault += ", " + name;
  if (const std::string message = said(curl, nullptr, body, "Message"); !message.empty())
    fault += ": " + message;
  return request.method + " " + request.url + ": " + fault;
}

std::string from_environment(const char* first, const char* second) {
  for (const char* name : {first, second}) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') return value;
  }
  return "";
}

std::variant<Upload, std::string> open_upload(const std::string& path, const EVP_MD* kind) {
  Upload upload{FilePointer(std::fopen(path.c_str(), "rbe")), 0, {}};
  struct stat about{};
  if (!upload.file || ::fstat(::fileno(upload.file.get()), &about) != 0) return error_text("read", path);
  upload.bytes = static_cast<uint64_t>(about.st_size);
  // Such an object could not be downloaded again.
  if (upload.bytes > limits::kBackupObjectBytesMax)
    return path + " is too large for a target: more than " +
           std::to_string(limits::kBackupObjectBytesMax / limits::kMiB) + " MiB";
  upload.digest = digest_of(upload.file.get(), kind);
  if (upload.digest.empty()) {
    if (std::ferror(upload.file.get()) != 0) return error_text("read", path);
    return "OpenSSL can't make the digest of " + path + " that the target wants";
  }
  return upload;
}

std::variant<Listing, std::string> list_pages(const Target& target, const std::string& folder,
                                              const ReadPage& page) {
  std::string prefix = folder.empty() ? target.path : path_below(target, folder);
  if (!prefix.empty()) prefix += "/";
  Listing all;
  std::string from;
  for (size_t n = 0; n < limits::kBackupListPagesMax; ++n) {
    std::variant<ListPage, std::string> read = page(prefix, from);
    if (auto* failed = std::get_if<std::string>(&read)) return std::move(*failed);
    auto& found = std::get<ListPage>(read);
    for (const std::string& name : found.listing.folders) {
      if (name.size() > prefix.size() + 1 && name.starts_with(prefix) && name.ends_with('/'))
        all.folders.push_back(name.substr(prefix.size(), name.size() - prefix.size() - 1));
    }
    for (const Object& object : found.listing.objects) {
      if (object.name.size() > prefix.size() && object.name.starts_with(prefix))
        all.objects.push_back({object.name.substr(prefix.size()), object.bytes});
    }
    from = std::move(found.continuation);
    if (!from.empty()) continue;
    std::sort(all.folders.begin(), all.folders.end());
    std::sort(all.objects.begin(), all.objects.end(),
              [](const Object& a, const Object& b) { return a.name < b.name; });
    return all;
  }
  return target.url() + ": there is too much in " + (folder.empty() ? "it" : folder);
}

std::optional<uint64_t> number_of(const XmlElement* element) {
  if (element == nullptr) return std::nullopt;
  const std::string& text = element->text;
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace patronus::backup
