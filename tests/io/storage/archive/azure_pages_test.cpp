// Listings in XML as Azure sends them.
#include <gtest/gtest.h>

#include <poll.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/azure_objects.h"
#include "io/storage/archive/xml.h"
#include "tests/io/storage/archive/azure_key.h"

namespace patronus::backup::azure_pages_test {
namespace {

using namespace azure_key;

TEST(AzurePage, IsReadWhole) {
  const std::string xml =
      page_of(blob("p/a&amp;b", "12") +
                  "<BlobPrefix><Name>p/d/</Name></BlobPrefix>"
                  "<Blob><Name Encoded=\"true\">p/%EF%BF%BE%25</Name><Properties><Content-Length>3"
                  "</Content-Length></Properties></Blob><Blob><Name>p/&#xe4;&#8364;</Name>"
                  "<Properties><Content-Length>0</Content-Length></Properties></Blob>",
              "<NextMarker>t&lt;1</NextMarker>");
  const Result<ListPage> read = parse_azure_page(xml);
  ASSERT_TRUE(read.ok()) << read.message();
  const auto& page = *read;
  EXPECT_EQ(page.listing.objects,
            (std::vector<Object>{{"p/a&b", 12}, {"p/\xef\xbf\xbe%", 3}, {"p/\xc3\xa4\xe2\x82\xac", 0}}));
  EXPECT_EQ(page.listing.folders, std::vector<std::string>{"p/d/"});
  EXPECT_EQ(page.continuation, "t<1");
  for (const char* marker : {"<NextMarker/>", "<NextMarker />", "<NextMarker></NextMarker>"}) {
    const Result<ListPage> last = parse_azure_page(page_of("", marker));
    ASSERT_TRUE(last.ok()) << marker;
    EXPECT_EQ(last->continuation, "");
  }
  // A truncated list must not look like a complete one.
  for (size_t n = 0; n < xml.size(); ++n)
    EXPECT_FALSE(parse_azure_page(std::string_view(xml).substr(0, n)).ok()) << n;
}

TEST(AzurePage, OfNonsenseIsRefused) {
  const auto is_refused = [](const std::string& xml) { return !parse_azure_page(xml).ok(); };
  const std::string last = "<NextMarker/>";
  EXPECT_FALSE(is_refused(page_of(blob("a", "1"), last)));
  EXPECT_TRUE(is_refused("<Error><Code>ContainerNotFound</Code></Error>"));
  EXPECT_TRUE(is_refused("<EnumerationResults><NextMarker/></EnumerationResults>")) << "no blobs";
  EXPECT_TRUE(is_refused(page_of(blob("a", "1"), ""))) << "no marker";
  EXPECT_TRUE(is_refused(page_of("", "<NextMarker/><NextMarker>x</NextMarker>")));
  for (const char* bytes : {"", "-1", "+1", "1x", " 1", "18446744073709551616"})
    EXPECT_TRUE(is_refused(page_of(blob("a", bytes), last))) << bytes;
  EXPECT_TRUE(is_refused(page_of(blob("", "1"), last)));
  EXPECT_TRUE(is_refused(page_of("<Blob><Name>a</Name></Blob>", last)));
  EXPECT_TRUE(is_refused(page_of("<Odd><Name>a</Name></Odd>", last)));
  EXPECT_TRUE(is_refused(page_of("<BlobPrefix/>", last)));
  EXPECT_TRUE(is_refused(page_of("text", last)));
  for (const char* name : {"%", "%4", "%4x", "%zz"})
    EXPECT_TRUE(is_refused(
        page_of("<BlobPrefix><Name Encoded=\"true\">" + std::string(name) + "</Name></BlobPrefix>", last)))
        << name;
  EXPECT_TRUE(is_refused(page_of(blob("a", "1"), last) + "more"));
}

TEST(Xml, IsStrictAndHasBounds) {
  for (const char* good :
       {"<a/>", "<a></a>", "<a b='c\"' d=\"&lt;\">t</a >", " <a> <b/> </a> ", "<a:b-c.d/>"})
    EXPECT_TRUE(parse_xml(good)) << good;
  for (const char* bad : {"",
                          "a",
                          "<",
                          "<a",
                          "<a>",
                          "</a>",
                          "<a></b>",
                          "<a/><b/>",
                          "<a><b></a></b>",
                          "<a>&odd;</a>",
                          "<a>&amp</a>",
                          "<a>&#0;</a>",
                          "<a>&#xd800;</a>",
                          "<a>&#x110000;</a>",
                          "<a>&#;</a>",
                          "<a>&#x;</a>",
                          "<a b/>",
                          "<a b=c/>",
                          "<a b='c/>",
                          "<a b='<'/>",
                          "<a b=''c=''/>",
                          "<1/>",
                          "<a>t<b/></a>",
                          "<a><b/>t</a>",
                          "<!-- c --><a/>",
                          "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
                          "<!DOCTYPE a><a/>",
                          "<!DOCTYPE a SYSTEM 'b'><a/>",
                          "<a/><!-- c -->",
                          "<a><?b?></a>",
                          "<a>&#1</a>",
                          "<a>&#",
                          "<a><![CDATA[x]]></a>",
                          "<?xml version='1.0'",
                          "<a>\x01</a>"})
    EXPECT_FALSE(parse_xml(bad)) << bad;
  EXPECT_FALSE(parse_xml(std::string_view("<a>\0</a>", 8)));
  const auto nested = [](size_t depth) {
    std::string text;
    for (size_t i = 0; i < depth; ++i) text += "<a>";
    for (size_t i = 0; i < depth; ++i) text += "</a>";
    return text;
  };
  EXPECT_TRUE(parse_xml(nested(kXmlDepthMax)));
  EXPECT_FALSE(parse_xml(nested(kXmlDepthMax + 1)));
  EXPECT_FALSE(parse_xml(nested(1'000'000)));
  std::string many = "<a>";
  for (size_t i = 1; i < kXmlElementsMax; ++i) many += "<b/>";
  EXPECT_TRUE(parse_xml(many + "</a>"));
  EXPECT_FALSE(parse_xml(many + "<b/></a>"));
  std::string attributes = "<a";
  for (size_t i = 0; i <= kXmlAttributesMax; ++i) attributes += " b" + std::to_string(i) + "=''";
  EXPECT_FALSE(parse_xml(attributes + "/>"));
}

TEST(Xml, HasControlCharactersAsS3WritesThem) {
  EXPECT_EQ(parse_xml("<a>\xff&#xffff;\xef\xbf\xbe</a>").value().text, "\ufffd\ufffd\ufffd");
  const XmlElement read = parse_xml("<a b='&#2;'>&#x1;&#31;&#13;&amp;#1;&#xfdf0;</a>").value();
  EXPECT_EQ(read.attribute("b"), "\x02");
  EXPECT_EQ(read.text, "\x01\x1f\r&#1;\xef\xb7\xb0");
}

RC_GTEST_PROP(AzurePage, NeverMindsItsBytes, (const std::string& bytes)) {
  (void)parse_azure_page(bytes);
  (void)parse_s3_page(bytes);
}

// Random sequences of valid pieces get further into the parser than random bytes.
RC_GTEST_PROP(AzurePage, NeverMindsPieces, ()) {
  const auto pieces = *rc::gen::container<std::vector<std::string>>(rc::gen::element<std::string>(
      std::string(kHead), "</EnumerationResults>", "<Blobs>", "</Blobs>", "<Blob>", "</Blob>", "<Name>",
      "<Name Encoded=\"true\">", "</Name>", "<BlobPrefix>", "</BlobPrefix>", "<Properties>", "</Properties>",
      "<Content-Length>", "</Content-Length>", "<NextMarker/>", "<NextMarker>", "</NextMarker>", "a", "%4",
      "%41", "&amp;", "&#x", "&", ";", "7", "<", ">", "\"", "'", "/", " ", "\xff"));
  std::string text;
  for (const std::string& piece : pieces) text += piece;
  (void)parse_azure_page(text);
}

// One byte of a valid page is changed. The parser must not read past the end.
RC_GTEST_PROP(AzurePage, NeverMindsAnotherByte, (char byte)) {
  std::string text = page_of(blob("p/a&amp;b", "12"), "<NextMarker>t&lt;1</NextMarker>");
  text[*rc::gen::inRange<size_t>(0, text.size())] = byte;
  (void)parse_azure_page(text);
}

std::string escaped(const std::string& name) {
  std::string out;
  for (const char c : name) out += "&#" + std::to_string(static_cast<unsigned char>(c)) + ";";
  return out;
}

RC_GTEST_PROP(AzurePage, IsReadAsItIsWritten, ()) {
  const auto names = *rc::gen::container<std::vector<std::string>>(
      rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::inRange<char>(1, 127))));
  std::string blobs;
  std::vector<Object> expected;
  for (const std::string& name : names) {
    expected.push_back({name, *rc::gen::arbitrary<uint64_t>()});
    blobs += blob(escaped(name), std::to_string(expected.back().bytes));
  }
  const Result<ListPage> read = parse_azure_page(page_of(blobs, "<NextMarker/>"));
  RC_ASSERT(read.ok());
  RC_ASSERT(read->listing.objects == expected);
}

}  // namespace
}  // namespace patronus::backup::azure_pages_test
