// The account and the listings of a test service.
#pragma once

#include <poll.h>

#include <string>

namespace patronus::backup::azure_key {

inline constexpr std::string_view kHead =
    "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"utf-8\"?>\r\n"
    "<EnumerationResults ServiceEndpoint=\"https://a.blob.core.windows.net/\" ContainerName='box'>";

inline std::string page_of(const std::string& blobs, const std::string& marker) {
  return std::string(kHead) + "<Prefix>p/</Prefix><Delimiter>/</Delimiter><Blobs>" + blobs + "</Blobs>" +
         marker + "</EnumerationResults>";
}
inline std::string blob(const std::string& name, const std::string& bytes) {
  return "<Blob><Name>" + name + "</Name><Deleted/><Properties><Etag>0x8</Etag><Content-Length>" + bytes +
         "</Content-Length><Content-MD5 /></Properties></Blob>\n";
}

}  // namespace patronus::backup::azure_key
