// Objects in Azure: signatures, requests on the wire, and lists. The expected signatures were computed with
// Python's hmac from strings written by hand.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/json/base64.h"
#include "io/storage/archive/azure_objects.h"
#include "io/storage/archive/limits.h"
#include "io/storage/archive/object_requests.h"
#include "tests/io/storage/archive/azure_key.h"
#include "tests/io/storage/archive/object_service.h"

namespace patronus::backup::azure_objects_test {
namespace {

using namespace azure_key;
using namespace object_service;

// The well-known key of Microsoft's storage emulator.
constexpr const char* kKey =
    "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";
std::string key_bytes() { return json::base64_decode(kKey).value_or(""); }

TEST(AzureSignature, IsAsMicrosoftSays) {
  // The example in Microsoft's documentation, "Authorize with Shared Key".
  AzureRequest request;
  request.method = "GET";
  request.path = "/mycontainer";
  request.query = {{"restype", "container"}, {"comp", "metadata"}, {"timeout", "20"}};
  request.headers = {{"x-ms-version", "2015-02-21"}, {"x-ms-date", "Fri, 26 Jun 2015 23:39:12 GMT"}};
  const std::string text = azure_string_to_sign("myaccount", request);
  EXPECT_EQ(text,
            "GET\n\n\n\n\n\n\n\n\n\n\n\n"
            "x-ms-date:Fri, 26 Jun 2015 23:39:12 GMT\nx-ms-version:2015-02-21\n"
            "/myaccount/mycontainer\ncomp:metadata\nrestype:container\ntimeout:20");
  EXPECT_EQ(azure_signature(key_bytes(), text), "1u9lui2jDxj0+fpbHjQ5m5NnastJRSYM+PSmfi8TXx4=");
}

// With the emulator, the account is also part of the path, so it appears twice.
TEST(AzureSignature, OfAPutWithThePathOfTheEmulator) {
  AzureRequest request;
  request.method = "PUT";
  request.path = "/devstoreaccount1/backups/a%20b/c";
  request.headers = {{"x-ms-blob-type", "BlockBlob"},
                     {"x-ms-date", "Sun, 11 Oct 2009 19:52:39 GMT"},
                     {"x-ms-version", "2021-08-06"}};
  request.content_md5 = "XrY7u+Ae7tCTyyK7j1rNww==";
  request.content_bytes = 11;
  const std::string text = azure_string_to_sign("devstoreaccount1", request);
  EXPECT_EQ(text,
            "PUT\n\n\n11\nXrY7u+Ae7tCTyyK7j1rNww==\n\n\n\n\n\n\n\n"
            "x-ms-blob-type:BlockBlob\nx-ms-date:Sun, 11 Oct 2009 19:52:39 GMT\nx-ms-version:2021-08-06\n"
            "/devstoreaccount1/devstoreaccount1/backups/a%20b/c");
  EXPECT_EQ(azure_signature(key_bytes(), text), "2fbKT1UpI1+P/WUn/YdqnPLZnT7UWTUyPPO8AMfTwXM=");
}

class AzureObjects : public ::testing::Test {
 protected:
  AzureObjects() {
    std::string pattern = ::testing::TempDir() + "patronus-azure-XXXXXX";
    home_ = ::mkdtemp(pattern.data());
    ::setenv("LITESTREAM_AZURE_ACCOUNT_KEY", kKey, 1);
  }
  ~AzureObjects() override {
    ::unsetenv("LITESTREAM_AZURE_ACCOUNT_KEY");
    std::error_code error;
    std::filesystem::remove_all(home_, error);
  }

  static std::unique_ptr<Objects> open(const std::string& url) { return open_objects(*parse_target(url)); }
  static std::unique_ptr<Objects> open_at(const Service& service) {
    return open("abs://acc@box/p%20q?endpoint=" + service.endpoint() + "/acc");
  }
  std::string file(const std::string& name) const { return home_ + "/" + name; }
  static std::string content(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    std::ostringstream text;
    text << in.rdbuf();
    return text.str();
  }

  std::string home_;
};

TEST_F(AzureObjects, AreListedPageByPage) {
  Service service(
      {answer_of("200 OK", page_of(blob("p q/b", "2") + "<BlobPrefix><Name>p q/z/</Name></BlobPrefix>",
                                   "<NextMarker>2!x &amp;=</NextMarker>")),
       answer_of("200 OK", page_of("", "<NextMarker>3</NextMarker>")),
       answer_of("200 OK", page_of("<BlobPrefix><Name>p q/y/</Name></BlobPrefix>" + blob("p q/a", "1") +
                                       blob("other", "9") + blob("p q/", "9"),
                                   "<NextMarker/>"))});
  const Result<Listing> listed = open_at(service)->list("");
  ASSERT_TRUE(listed.ok()) << listed.message();
  EXPECT_EQ(*listed, (Listing{{"y", "z"}, {{"a", 1}, {"b", 2}}}));
  const std::vector<std::string>& asked = service.asked();
  ASSERT_EQ(asked.size(), 3U);
  EXPECT_TRUE(asked[0].starts_with(
      "GET /acc/box?comp=list&delimiter=%2F&maxresults=1000&prefix=p%20q%2F&restype=container HTTP/1.1\r\n"))
      << asked[0];
  EXPECT_NE(asked[1].find("&marker=2%21x%20%26%3D&"), std::string::npos) << asked[1];
  EXPECT_NE(asked[2].find("&marker=3&"), std::string::npos) << asked[2];
  const std::string date = header_of(asked[1], "x-ms-date");
  EXPECT_TRUE(date.ends_with(" GMT")) << date;
  EXPECT_EQ(header_of(asked[1], "x-ms-version"), "2021-08-06");
  EXPECT_EQ(header_of(asked[1], "Authorization"),
            "SharedKey acc:" +
                azure_signature(key_bytes(), "GET\n\n\n\n\n\n\n\n\n\n\n\nx-ms-date:" + date +
                                                 "\nx-ms-version:2021-08-06\n/acc/acc/box\ncomp:list\n"
                                                 "delimiter:/\nmarker:2!x &=\nmaxresults:1000\n"
                                                 "prefix:p q/\nrestype:container"));
}

TEST_F(AzureObjects, ArePutWithTheirHash) {
  Service service({answer_of("201 Created", ""), answer_of("201 Created", "")});
  std::ofstream(file("full")) << "hello world";
  std::ofstream(file("empty")).flush();
  const std::unique_ptr<Objects> objects = open_at(service);
  EXPECT_EQ(objects->put("c/n/full", file("full")).message(), "");
  EXPECT_EQ(objects->put("c/n/empty", file("empty")).message(), "");
  const std::vector<std::string>& asked = service.asked();
  ASSERT_EQ(asked.size(), 2U);
  EXPECT_TRUE(asked[0].starts_with("PUT /acc/box/p%20q/c/n/full HTTP/1.1\r\n")) << asked[0];
  EXPECT_TRUE(asked[0].ends_with("\r\n\r\nhello world")) << asked[0];
  EXPECT_EQ(header_of(asked[0], "Content-MD5"), "XrY7u+Ae7tCTyyK7j1rNww==");
  EXPECT_EQ(header_of(asked[0], "x-ms-blob-type"), "BlockBlob");
  EXPECT_EQ(header_of(asked[1], "Content-Length"), "0");
  for (size_t i = 0; i < asked.size(); ++i) {
    const std::string text =
        (i == 0 ? "PUT\n\n\n11\n" : "PUT\n\n\n\n") + header_of(asked[i], "Content-MD5") +
        "\n\n\n\n\n\n\n\nx-ms-blob-type:BlockBlob\nx-ms-date:" + header_of(asked[i], "x-ms-date") +
        "\nx-ms-version:2021-08-06\n/acc/acc/box/p%20q/c/n/" + (i == 0 ? "full" : "empty");
    EXPECT_EQ(header_of(asked[i], "Authorization"), "SharedKey acc:" + azure_signature(key_bytes(), text));
    EXPECT_EQ(header_of(asked[i], "Content-Type"), "") << "it would have to be signed";
  }
}

// libcurl alone would treat this as success.
TEST_F(AzureObjects, AreNotPutByARedirection) {
  Service service({answer_of("307 Temporary Redirect", "", "Location: http://127.0.0.1:1/\r\n")});
  std::ofstream(file("x")) << "x";
  const Result<> done = open_at(service)->put("x", file("x"));
  ASSERT_TRUE(!done.ok());
  EXPECT_NE(done.message().find("returned status 307"), std::string::npos) << done.message();
}

TEST_F(AzureObjects, AreFetchedWholeOrNotAtAll) {
  Service service({answer_of("200 OK", "hello"),
                   "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 10\r\n\r\nhello",
                   answer_of("503 Server Busy", ""), answer_of("200 OK", "hello again"),
                   answer_of("404 Not Found", "<Error/>", "X-Ms-Error-Code: BlobNotFound\r\n")});
  const std::unique_ptr<Objects> objects = open_at(service);
  std::ofstream(file("x")) << "something longer that was there before";
  EXPECT_EQ(objects->get("x", file("x")).message(), "");
  EXPECT_EQ(content(file("x")), "hello");
  EXPECT_EQ(objects->get("x", file("x")).message(), "") << "half an object is fetched again";
  EXPECT_EQ(content(file("x")), "hello again");
  const Result<> missing = objects->get("x", file("x"));
  ASSERT_TRUE(missing.is(ErrorKind::kNotFound));
  EXPECT_NE(missing.message().find("404, BlobNotFound"), std::string::npos) << missing.message();
  EXPECT_EQ(missing.message().find("SharedKey"), std::string::npos) << missing.message();
  EXPECT_FALSE(std::filesystem::exists(file("x")));
}

TEST_F(AzureObjects, AreRemovedOnceAndForAll) {
  Service service({answer_of("202 Accepted", ""), answer_of("404 Not Found", ""), answer_of("403 No", "")});
  const std::unique_ptr<Objects> objects = open_at(service);
  EXPECT_EQ(objects->remove("x").message(), "");
  EXPECT_EQ(objects->remove("x").message(), "");
  EXPECT_FALSE(objects->remove("x").ok());
  EXPECT_TRUE(service.asked().front().starts_with("DELETE /acc/box/p%20q/x HTTP/1.1\r\n"));
}

TEST_F(AzureObjects, AreNotListedForEver) {
  size_t pages = 0;
  const Result<Listing> listed = list_pages(Target{}, "", [&](const std::string&, const std::string&) {
    ++pages;
    return ListPage{{}, "next"};
  });
  EXPECT_EQ(pages, limits::kBackupListPagesMax);
  ASSERT_TRUE(!listed.ok());
  EXPECT_NE(listed.message().find("too many objects"), std::string::npos);
}

TEST_F(AzureObjects, SayWhatIsWrong) {
  const auto fault = [this](const std::string& url) {
    const std::unique_ptr<Objects> objects = open(url);
    const Result<Listing> listed = objects->list("");
    EXPECT_FALSE(objects->put("x", file("x")).ok());
    EXPECT_FALSE(objects->get("x", file("x")).ok());
    EXPECT_FALSE(objects->remove("x").ok());
    return listed.message();
  };
  const auto says = [&](const std::string& url, const std::string& words) {
    EXPECT_NE(fault(url).find(words), std::string::npos) << url << ": " << fault(url);
  };
  Service service({answer_of("200 OK", "<html/>")});
  const Result<Listing> odd = open_at(service)->list("");
  ASSERT_TRUE(!odd.ok());
  EXPECT_NE(odd.message().find("not a blob listing"), std::string::npos);
  says("abs://a%3Fb@box", "account");
  says("abs://acc@box?endpoint=http://127.0.0.1:1/acc%3Fsig=x", "endpoint");
  ::setenv("LITESTREAM_AZURE_ACCOUNT_KEY", "s3cr3t!", 1);
  says("abs://acc@box", "invalid account key");
  EXPECT_EQ(fault("abs://acc@box").find("s3cr3t"), std::string::npos);
  ::unsetenv("LITESTREAM_AZURE_ACCOUNT_KEY");
  says("abs://acc@box", "requires LITESTREAM_AZURE_ACCOUNT_KEY");
  EXPECT_EQ(open("gcs://box"), nullptr);
}

}  // namespace
}  // namespace patronus::backup::azure_objects_test
