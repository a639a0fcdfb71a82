# Writes the dashboard's files into a C++ source, plain and compressed:
# cmake -DPAGES=DIR -DCHARTJS=FILE -DESBUILD=PROGRAM -DOUT=FILE -P embed.cmake
cmake_policy(VERSION 3.25)
file(GLOB FILES LIST_DIRECTORIES FALSE ${PAGES}/*.html ${PAGES}/*.js ${PAGES}/*.css ${PAGES}/*.svg)
list(SORT FILES)

# The document names all modules, so that a browser loads them at once. Only pages with charts load the library.
set(LINKS "")
foreach(FILE ${FILES})
  get_filename_component(NAME ${FILE} NAME)
  if(NAME MATCHES "[.]js$" AND NOT NAME STREQUAL "start.js")
    string(APPEND LINKS "<link rel=\"later\" href=\"assets/@VERSION@/${NAME}\">\n")
  endif()
endforeach()

set(SCRATCH ${OUT}.d)
file(REMOVE_RECURSE ${SCRATCH})
file(COPY ${FILES} DESTINATION ${SCRATCH} NO_SOURCE_PERMISSIONS)

# Modules and style sheets are minified one by one, so they keep their names and exports. Licence notices stay.
set(MINIFY ${ESBUILD} --minify --charset=utf8 --legal-comments=inline --log-level=warning)
set(SOURCES ${FILES})
list(FILTER SOURCES INCLUDE REGEX "[.](js|css)$")
execute_process(COMMAND ${MINIFY} ${SOURCES} --outdir=${SCRATCH} COMMAND_ERROR_IS_FATAL ANY)

# Only the parts of Chart.js that draw lines, which saves 8 KB.
set(PARTS "LineController, LineElement, LinearScale, PointElement")
file(WRITE ${SCRATCH}/entry "import { Chart, ${PARTS} } from \"${CHARTJS}\"; Chart.register(${PARTS}); export { Chart };")
execute_process(COMMAND ${MINIFY} --bundle --format=esm --outfile=${SCRATCH}/chart.min.js INPUT_FILE ${SCRATCH}/entry
  COMMAND_ERROR_IS_FATAL ANY)
file(REMOVE ${SCRATCH}/entry)
file(GLOB FILES ${SCRATCH}/*)

set(HASHES "")
foreach(FILE ${FILES} ${CMAKE_CURRENT_LIST_FILE})
  file(SHA256 ${FILE} HASH)
  get_filename_component(NAME ${FILE} NAME)
  string(APPEND HASHES "${NAME} ${HASH}\n")
endforeach()
string(SHA256 VERSION "${HASHES}")
string(SUBSTRING ${VERSION} 0 12 VERSION)

# As a string literal of bytes, which compiles far faster than a list of numbers.
function(literal FILE RESULT)
  file(READ ${FILE} HEX HEX)
  string(LENGTH "${HEX}" DIGITS)
  math(EXPR SIZE "${DIGITS} / 2")
  string(REGEX REPLACE "(..)" "\\\\x\\1" TEXT "${HEX}")
  set(${RESULT} "std::string_view(\"${TEXT}\", ${SIZE})" PARENT_SCOPE)
endfunction()

file(READ ${SCRATCH}/index.html TEXT)
string(REPLACE "<!-- embed.cmake lists the modules here -->\n" "${LINKS}" TEXT "${TEXT}")
string(REPLACE "@VERSION@" ${VERSION} TEXT "${TEXT}")
file(WRITE ${SCRATCH}/index.html "${TEXT}")

find_program(ZOPFLI zopfli)
set(ROWS "")
foreach(FILE ${FILES})
  get_filename_component(NAME ${FILE} NAME)
  if(ZOPFLI)
    execute_process(COMMAND ${ZOPFLI} ${SCRATCH}/${NAME} COMMAND_ERROR_IS_FATAL ANY)
  else()
    file(ARCHIVE_CREATE OUTPUT ${SCRATCH}/${NAME}.gz PATHS ${SCRATCH}/${NAME} FORMAT raw COMPRESSION GZip COMPRESSION_LEVEL 9)
  endif()
  literal(${SCRATCH}/${NAME} PLAIN)
  literal(${SCRATCH}/${NAME}.gz GZIP)
  string(APPEND ROWS "    {\"${NAME}\",\n     ${PLAIN},\n     ${GZIP}},\n")
endforeach()
file(WRITE ${OUT} "constexpr std::string_view kVersion = \"${VERSION}\";\nconstexpr File kFiles[] = {\n${ROWS}};\n")
file(REMOVE_RECURSE ${SCRATCH})
