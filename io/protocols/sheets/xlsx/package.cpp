#include "io/protocols/sheets/xlsx/package.h"

#include <expat.h>
#include <minizip/unzip.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/base/text.h"
#include "io/protocols/sheets/limits.h"

namespace patronus::sheets {
namespace {

constexpr size_t kXmlChunkBytes = 64 * limits::kKiB;
// expat parses a tag again from its beginning with each chunk, so an endless tag would take quadratic time.
constexpr size_t kTagBytesMax = 4 * kXmlChunkBytes;
constexpr size_t kUnpackedBytesPerWork = 2;
constexpr Work kXmlElementWork = 12;
constexpr Work kXmlAttributeWork = 6;
constexpr Work kZipEntryWork = 80;

std::string_view without_prefix(std::string_view name) { return name.substr(name.rfind(':') + 1); }

// Bytes that minizip reads like a file.
struct MemoryFile {
  std::string_view bytes;
  size_t at = 0;

  static MemoryFile& of(void* stream) { return *static_cast<MemoryFile*>(stream); }

  static uLong read(void*, void* stream, void* to, uLong size) {
    MemoryFile& file = of(stream);
    const size_t count = file.bytes.copy(static_cast<char*>(to), size, file.at);
    file.at += count;
    return count;
  }

  static long seek(void*, void* stream, ZPOS64_T offset, int origin) {
    MemoryFile& file = of(stream);
    const size_t from = origin == ZLIB_FILEFUNC_SEEK_SET   ? 0
                        : origin == ZLIB_FILEFUNC_SEEK_CUR ? file.at
                                                           : file.bytes.size();
    if (offset > file.bytes.size() - from) return -1;
    file.at = from + offset;
    return 0;
  }

  unzFile open() {
    zlib_filefunc64_def functions{};
    functions.zopen64_file = [](void* opaque, const void*, int) { return opaque; };
    functions.zread_file = read;
    functions.ztell64_file = [](void*, void* stream) -> ZPOS64_T { return of(stream).at; };
    functions.zseek64_file = seek;
    functions.zclose_file = functions.zerror_file = [](void*, void*) { return 0; };
    functions.opaque = this;
    return unzOpen2_64("", &functions);
  }
};

}  // namespace

std::string_view XmlAttributes::operator[](std::string_view name) const {
  for (const char** pair = pairs_; *pair != nullptr; pair += 2) {
    if (without_prefix(pair[0]) == name) return pair[1];
  }
  return {};
}

struct Package::Zip {
  MemoryFile file;
  std::unique_ptr<void, decltype(&unzClose)> archive{file.open(), unzClose};
  std::map<std::string, unz64_file_pos> parts = {};  // by their names in lower case
};

// Forwards expat's callbacks to the handlers. expat may make a few more calls after the package was refused.
struct Package::Parser {
  Package& package;
  const XmlHandlers& handlers;
  std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> expat{XML_ParserCreate(nullptr),
                                                                     XML_ParserFree};
  std::string text = {};
  size_t depth = 0;
  size_t bytes_without_call = 0;

  static Parser& called(void* data) {
    auto& parser = *static_cast<Parser*>(data);
    parser.bytes_without_call = 0;
    if (parser.package.refusal_) XML_StopParser(parser.expat.get(), XML_FALSE);
    return parser;
  }

  static void begin(void* data, const char* name, const char** attributes) {
    Parser& parser = called(data);
    Package& package = parser.package;
    size_t count = 0;
    while (attributes[2 * count] != nullptr) ++count;
    package.meter_.add(kXmlElementWork + count * kXmlAttributeWork);
    package.attributes_ += count;
    if (package.attributes_ > limits::kWorkbookAttributesMax)
      package.refuse_as_too_large(std::to_string(limits::kWorkbookAttributesMax) + " XML attributes");
    if (++parser.depth > limits::kWorkbookDepthMax) package.refuse_as_damaged();
    if (++package.elements_ > limits::kWorkbookElementsMax)
      package.refuse_as_too_large(std::to_string(limits::kWorkbookElementsMax) + " XML elements");
    parser.text.clear();
    if (!package.refusal_) parser.handlers.begin(without_prefix(name), XmlAttributes(attributes));
  }

  static void end(void* data, const char* name) {
    Parser& parser = called(data);
    --parser.depth;
    if (!parser.package.refusal_ && parser.handlers.end)
      parser.handlers.end(without_prefix(name), parser.text);
    parser.text.clear();
  }

  static void characters(void* data, const char* bytes, int size) {
    std::string& text = called(data).text;
    text.append(bytes, std::min(static_cast<size_t>(size), limits::kSheetCellBytesMax + 1 - text.size()));
  }

  void set_handlers() {
    XML_SetUserData(expat.get(), this);
    XML_SetElementHandler(expat.get(), begin, end);
    XML_SetCharacterDataHandler(expat.get(), characters);
    // No workbook has a DTD, whose entities could multiply the text.
    XML_SetStartDoctypeDeclHandler(expat.get(), [](void* data, const char*, const char*, const char*, int) {
      called(data).package.refuse_as_damaged();
      called(data);
    });
  }

  // Parses the next chunk; an empty chunk marks the end. Returns false if the XML is malformed or a tag is
  // too long.
  bool parse(const char* chunk, int size) {
    bytes_without_call += static_cast<size_t>(size);
    return XML_Parse(expat.get(), chunk, size, size == 0 ? 1 : 0) == XML_STATUS_OK &&
           bytes_without_call <= kTagBytesMax;
  }
};

Package::Package(std::string_view bytes, WorkMeter& meter) : zip_(new Zip{{bytes}}), meter_(meter) {
  unzFile archive = zip_->archive.get();
  int status = archive == nullptr ? UNZ_BADZIPFILE : unzGoToFirstFile(archive);
  for (size_t count = 1; status == UNZ_OK && !refusal_; status = unzGoToNextFile(archive), ++count) {
    meter_.add(kZipEntryWork);
    std::array<char, 256> name{};
    unz_file_info64 info{};
    unz64_file_pos position{};
    if (unzGetCurrentFileInfo64(archive, &info, name.data(), name.size() - 1, nullptr, 0, nullptr, 0) !=
            UNZ_OK ||
        unzGetFilePos64(archive, &position) != UNZ_OK)
      refuse_as_damaged();
    if ((info.flag & 1U) != 0)
      refuse("password-protected files are not supported; save a copy without the password");
    if (count > limits::kWorkbookPartsMax) refuse_as_too_large(std::to_string(count - 1) + " parts");
    zip_->parts.emplace(ascii_lower(name.data()), position);
  }
  if (status != UNZ_END_OF_LIST_OF_FILE) refuse_as_damaged();
}

Package::~Package() = default;

bool Package::has(std::string_view part) const { return zip_->parts.contains(ascii_lower(part)); }

void Package::read(std::string_view part, const XmlHandlers& handlers) {
  if (refusal_) return;
  unzFile archive = zip_->archive.get();
  const auto found = zip_->parts.find(ascii_lower(part));
  Parser parser{*this, handlers};
  if (found == zip_->parts.end() || !parser.expat || unzGoToFilePos64(archive, &found->second) != UNZ_OK ||
      unzOpenCurrentFile(archive) != UNZ_OK)
    return refuse_as_damaged();
  parser.set_handlers();
  std::string chunk(kXmlChunkBytes, '\0');
  // The sizes that the archive states may be false, so only what it really yields is counted.
  for (int size = 1; size > 0 && !refusal_ && !(handlers.has_enough && handlers.has_enough());) {
    size = unzReadCurrentFile(archive, chunk.data(), kXmlChunkBytes);
    const auto bytes = static_cast<size_t>(std::max(size, 0));
    meter_.add(bytes / kUnpackedBytesPerWork);
    unpacked_bytes_ += bytes;
    if (unpacked_bytes_ > limits::kWorkbookUnpackedBytesMax)
      refuse_as_too_large(std::to_string(limits::kWorkbookUnpackedBytesMax / limits::kMiB) +
                          " MiB uncompressed");
    if (size < 0 || !parser.parse(chunk.data(), size)) refuse_as_damaged();
  }
  if (unzCloseCurrentFile(archive) != UNZ_OK) refuse_as_damaged();
}

void Package::refuse(std::string reason) {
  if (!refusal_) refusal_ = std::move(reason);
}

void Package::refuse_as_damaged() {
  refuse("corrupt or incomplete workbook; open it in a spreadsheet program and save it again");
}

void Package::refuse_as_too_large(const std::string& limit) {
  refuse("exceeds the limit of " + limit + "; save the sheet as \"CSV UTF-8\", or split it");
}

}  // namespace patronus::sheets
