// Declares CLI11's classes for headers. Only the sources that define or parse options include the library,
// which takes seconds to compile.
#pragma once

namespace CLI {

class App;
class ParseError;

}  // namespace CLI
