#include "io/storage/archive/sealing.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <zstd.h>

#include <algorithm>
#include <memory>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/auth/quiet_errors.h"
#include "io/protocols/auth/secret.h"
#include "io/storage/archive/archive_limits.h"

namespace patronus::archive {
namespace {

constexpr std::string_view kSealMagic = "PTRNARCH";
constexpr uint32_t kSealFormat = 1;
constexpr size_t kKeyBytes = 32;
constexpr size_t kGcmNonceBytes = 12;
constexpr size_t kGcmTagBytes = 16;
constexpr size_t kPlaceBytesMax = 512;
// The fastest of the regular levels, since the node pays for it with every write.
constexpr int kCompressionLevel = 1;

using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* bytes_in(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* bytes_at(std::string& text, size_t offset) {
  return reinterpret_cast<unsigned char*>(text.data()) + offset;
}

// With valid arguments these libraries fail only if they have no memory or no random numbers.
void require(bool holds) { PATRONUS_ASSERT(holds, "OpenSSL and Zstandard do what they are asked"); }

std::string random_bytes(size_t count) {
  std::string bytes(count, '\0');
  require(RAND_bytes(bytes_at(bytes, 0), static_cast<int>(count)) == 1);
  return bytes;
}

// Appends the input, encrypted or decrypted, to `out`. The tag remains to be taken or checked.
Cipher run_cipher(bool encrypts, std::string_view key, std::string_view nonce, std::string_view head,
                  std::string_view input, std::string& out) {
  Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  const size_t at = out.size();
  out.resize(at + input.size());
  int taken = 0;
  require(cipher != nullptr && key.size() == kKeyBytes &&
          EVP_CipherInit_ex2(cipher.get(), EVP_aes_256_gcm(), bytes_in(key), bytes_in(nonce),
                             encrypts ? 1 : 0, nullptr) == 1 &&
          EVP_CipherUpdate(cipher.get(), nullptr, &taken, bytes_in(head), static_cast<int>(head.size())) ==
              1 &&
          EVP_CipherUpdate(cipher.get(), bytes_at(out, at), &taken, bytes_in(input),
                           static_cast<int>(input.size())) == 1);
  return cipher;
}

void encrypt(std::string_view key, std::string_view nonce, std::string_view head, std::string_view plain,
             std::string& out) {
  const Cipher cipher = run_cipher(true, key, nonce, head, plain, out);
  std::string tag(kGcmTagBytes, '\0');
  int taken = 0;
  require(EVP_CipherFinal_ex(cipher.get(), bytes_at(tag, 0), &taken) == 1 &&
          EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kGcmTagBytes, tag.data()) == 1);
  out += tag;
}

// `text` ends with the tag. nullopt if it or the head has changed.
std::optional<std::string> decrypt(std::string_view key, std::string_view nonce, std::string_view head,
                                   std::string_view text) {
  if (text.size() <= kGcmTagBytes) return std::nullopt;
  const auth::QuietErrors quiet;
  std::string plain;
  const Cipher cipher =
      run_cipher(false, key, nonce, head, text.substr(0, text.size() - kGcmTagBytes), plain);
  std::string tag(text.substr(plain.size()));
  int taken = 0;
  require(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kGcmTagBytes, tag.data()) == 1);
  if (EVP_CipherFinal_ex(cipher.get(), bytes_at(tag, 0), &taken) != 1) return std::nullopt;
  return plain;
}

bool decompress(std::string_view frame, std::string& plain) {
  // Zstandard's error values are larger than any limit, so this check covers them.
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > limits::kArchivePlainBytesMax) return false;
  plain.resize(size);
  return ZSTD_decompress(plain.data(), plain.size(), frame.data(), frame.size()) == size;
}

}  // namespace

Key key_of(auth::Crypto& secret) { return {auth::fingerprint_of(secret), secret.mac("archive", "")}; }

std::string seal(const Key& key, std::string_view name, std::string_view plain) {
  PATRONUS_ASSERT(plain.size() <= limits::kArchivePlainBytesMax && name.size() <= kPlaceBytesMax,
                  "an object can be read again");
  std::string head(kSealMagic);
  Writer writer(head);
  writer.u32(kSealFormat);
  writer.bytes(key.secret);
  writer.bytes(name);
  writer.u32(crc32c(head));

  std::string frame(ZSTD_compressBound(plain.size()), '\0');
  const size_t size =
      ZSTD_compress(frame.data(), frame.size(), plain.data(), plain.size(), kCompressionLevel);
  require(ZSTD_isError(size) == 0);
  frame.resize(size);

  std::string object_key = random_bytes(kKeyBytes);
  const std::string nonce = random_bytes(kGcmNonceBytes);
  std::string sealed = head + nonce;
  sealed.reserve(sealed.size() + kKeyBytes + frame.size() + 2 * kGcmTagBytes);
  encrypt(key.bytes, nonce, head, object_key, sealed);
  encrypt(object_key, std::string(kGcmNonceBytes, '\0'), head, frame, sealed);
  auth::wipe(object_key);
  return sealed;
}

std::string secret_of(std::string_view sealed) {
  Reader in(sealed);
  (void)in.raw(kSealMagic.size());
  (void)in.u32();
  return std::string(in.bytes(auth::kFingerprintChars));
}

Result<> unseal(const KeyRing& keys, std::string_view name, std::string_view sealed, std::string& plain) {
  constexpr const char* kDamaged = "is corrupt";
  Reader in(sealed);
  const std::string_view magic = in.raw(kSealMagic.size());
  const uint32_t format = in.u32();
  const std::string_view secret = in.bytes(auth::kFingerprintChars);
  const std::string_view written_to = in.bytes(kPlaceBytesMax);
  const uint32_t checksum = crc32c(sealed.substr(0, in.position()));
  if (in.u32() != checksum || !in.ok() || magic != kSealMagic || !is_node_id(std::string(secret)))
    return Error::corrupt(kDamaged);
  if (format != kSealFormat)
    return Error::unsupported("uses format " + std::to_string(format) +
                              ", which this version of Patronus does not support");
  const std::string_view head = sealed.substr(0, in.position());
  const auto key = std::ranges::find(keys, secret, &Key::secret);
  if (key == keys.end())
    return Error::denied("is encrypted with a different cluster secret (fingerprint " + std::string(secret) +
                         ")");

  const std::string_view nonce = in.raw(kGcmNonceBytes);
  const std::string_view wrapped = in.raw(kKeyBytes + kGcmTagBytes);
  std::optional<std::string> object_key = in.ok() ? decrypt(key->bytes, nonce, head, wrapped) : std::nullopt;
  if (!object_key) return Error::corrupt(kDamaged);
  const std::optional<std::string> frame =
      decrypt(*object_key, std::string(kGcmNonceBytes, '\0'), head, sealed.substr(in.position()));
  auth::wipe(*object_key);
  if (!frame) return Error::corrupt(kDamaged);
  if (written_to != name)
    return Error::corrupt("was swapped: it holds the contents of " + std::string(written_to));
  if (!decompress(*frame, plain)) return Error::corrupt(kDamaged);
  return {};
}

}  // namespace patronus::archive
