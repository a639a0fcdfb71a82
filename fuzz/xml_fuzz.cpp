// Random bytes as the responses of S3 and Azure. They are tried as they are, and as the content of a list.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/storage/archive/azure_objects.h"
#include "io/storage/archive/objects.h"
#include "io/storage/archive/xml.h"

namespace {

using namespace patronus;
using namespace patronus::backup;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

size_t count_elements(const XmlElement& element, size_t depth) {
  require(depth <= kXmlDepthMax && element.attributes.size() <= kXmlAttributesMax);
  size_t count = 1;
  for (const XmlElement& child : element.children) count += count_elements(child, depth + 1);
  return count;
}

void check(const std::string& text) {
  const std::optional<XmlElement> root = parse_xml(text);
  const size_t elements = root ? count_elements(*root, 1) : 0;
  require(elements <= kXmlElementsMax);
  for (const Result<ListPage>& page : {parse_s3_page(text), parse_azure_page(text)}) {
    // A wrong response must not look like damage at the target, or like a reason to try again.
    require(page.ok() ? page->listing.objects.size() + page->listing.folders.size() < elements
                      : page.is(ErrorKind::kInvalid));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  check(text);
  check("<ListBucketResult>" + text + "</ListBucketResult>");
  check("<ListBucketResult><Contents><Key>k</Key><Size>" + text + "</Size></Contents></ListBucketResult>");
  check("<EnumerationResults><Blobs><BlobPrefix><Name Encoded=\"true\">" + text +
        "</Name></BlobPrefix></Blobs><NextMarker/></EnumerationResults>");
  return 0;
}
