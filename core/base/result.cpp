#include "core/base/result.h"

namespace patronus {

Error Error::invalid(std::string message) { return {ErrorKind::kInvalid, std::move(message)}; }
Error Error::not_found(std::string message) { return {ErrorKind::kNotFound, std::move(message)}; }
Error Error::denied(std::string message) { return {ErrorKind::kDenied, std::move(message)}; }
Error Error::temporary(std::string message) { return {ErrorKind::kTemporary, std::move(message)}; }
Error Error::no_room(std::string message) { return {ErrorKind::kNoRoom, std::move(message)}; }
Error Error::corrupt(std::string message) { return {ErrorKind::kCorrupt, std::move(message)}; }
Error Error::unsupported(std::string message) { return {ErrorKind::kUnsupported, std::move(message)}; }
Error Error::cancelled(std::string message) { return {ErrorKind::kCancelled, std::move(message)}; }
Error Error::failed(std::string message) { return {ErrorKind::kFailed, std::move(message)}; }

Error Error::prefixed(std::string_view text) const { return {kind, std::string(text) + message}; }
Error Error::suffixed(std::string_view text) const { return {kind, message + std::string(text)}; }

}  // namespace patronus
