# Writes the dashboard's files and the manual into a C++ source, plain and compressed:
# cmake -DPAGES=DIR -DMANUAL=DIR -DCHARTJS=FILE -DMARKED=FILE -DNODE_PATH=DIR -DESBUILD=PROGRAM [-DZOPFLI=PROGRAM] -DOUT=FILE -P embed.cmake
cmake_policy(VERSION 4.4)
# The sources are in a folder for each subject, and are served side by side.
file(GLOB_RECURSE FILES ${PAGES}/*.html ${PAGES}/*.js ${PAGES}/*.css ${PAGES}/*.svg)
set(SCRATCH ${OUT}.d)
file(REMOVE_RECURSE ${SCRATCH})
file(COPY ${FILES} DESTINATION ${SCRATCH} NO_SOURCE_PERMISSIONS)
file(GLOB COPIES ${SCRATCH}/*)
list(LENGTH FILES FILE_COUNT)
list(LENGTH COPIES COPY_COUNT)
if(NOT FILE_COUNT EQUAL COPY_COUNT)
  message(FATAL_ERROR "two files below ${PAGES} have the same name")
endif()

# The document names main.js and all that it imports, so that a browser loads the first page at once. The other pages and the
# libraries for charts and the map are loaded on demand.
set(LINKS "")
set(SEEN "")
set(DUE main.js)
while(DUE)
  list(POP_FRONT DUE NAME)
  if(NOT NAME IN_LIST SEEN)
    list(APPEND SEEN ${NAME})
    string(APPEND LINKS "<link rel=\"later\" href=\"assets/@VERSION@/${NAME}\">\n")
    file(READ ${SCRATCH}/${NAME} TEXT)
    string(REGEX MATCHALL "from \"[.]/[a-z_]+[.]js" IMPORTS "${TEXT}")
    list(TRANSFORM IMPORTS REPLACE "from \"[.]/" "")
    list(APPEND DUE ${IMPORTS})
  endif()
endwhile()

# Modules and style sheets are minified one by one, so they keep their names and exports. Licence notices stay.
set(MINIFY ${ESBUILD} --minify --charset=utf8 --legal-comments=inline --log-level=warning)
set(SOURCES ${COPIES})
list(FILTER SOURCES INCLUDE REGEX "[.](js|css)$")
execute_process(COMMAND ${MINIFY} ${SOURCES} --outdir=${SCRATCH} --allow-overwrite COMMAND_ERROR_IS_FATAL ANY)

# Only the parts of Chart.js that draw lines, which saves more than a third. esbuild keeps a class that a statement such as
# `BarController.id = 'bar'` names, so these statements become dead code. The copy imports from the original's folder.
set(PARTS "LineController, LineElement, LinearScale, PointElement")
set(UNUSED "(Bar|Bubble|Doughnut|PolarArea|Pie|Radar|Scatter)Controller|(Arc|Bar)Element|Tooltip")
string(APPEND UNUSED "|(Category|Logarithmic|RadialLinear|Time|TimeSeries)Scale")
get_filename_component(FOLDER ${CHARTJS} DIRECTORY)
file(READ ${CHARTJS} TEXT)
string(REGEX REPLACE "\n((${UNUSED})[.][A-Za-z]+ = )" "\nif (false) \\1" TEXT "${TEXT}")
string(REGEX REPLACE " from '[.]/" " from '${FOLDER}/" TEXT "${TEXT}")
file(WRITE ${SCRATCH}/library.mjs "${TEXT}")
file(WRITE ${SCRATCH}/entry "import { Chart, ${PARTS} } from \"${SCRATCH}/library.mjs\"; Chart.register(${PARTS}); export { Chart };")
execute_process(COMMAND ${MINIFY} --bundle --format=esm --outfile=${SCRATCH}/chart.min.js INPUT_FILE ${SCRATCH}/entry
  COMMAND_ERROR_IS_FATAL ANY)

# The map imports d3-geo like a module of its own. Its sources have no licence notice that esbuild could keep.
file(WRITE ${SCRATCH}/entry "/*! d3-geo (BSD-3-Clause) and d3-array (ISC), Copyright 2010-2021 Mike Bostock */
export { geoInterpolate, geoMercator, geoPath } from \"d3-geo\";")
execute_process(COMMAND ${CMAKE_COMMAND} -E env NODE_PATH=${NODE_PATH} ${MINIFY} --bundle --format=esm --outfile=${SCRATCH}/d3_geo.js
  INPUT_FILE ${SCRATCH}/entry WORKING_DIRECTORY ${SCRATCH} COMMAND_ERROR_IS_FATAL ANY)

# The page of the manual needs only the lexer of marked. reference/sites.md is served as reference.sites.md.
file(WRITE ${SCRATCH}/entry "/*! marked (MIT), Copyright 2011-2022 Christopher Jeffrey */
export { Lexer } from \"${MARKED}\";")
execute_process(COMMAND ${MINIFY} --bundle --format=esm --outfile=${SCRATCH}/marked.js INPUT_FILE ${SCRATCH}/entry
  COMMAND_ERROR_IS_FATAL ANY)
file(GLOB_RECURSE TEXTS RELATIVE ${MANUAL} ${MANUAL}/*.md)
foreach(TEXT ${TEXTS})
  string(REPLACE "/" "." NAME ${TEXT})
  file(COPY_FILE ${MANUAL}/${TEXT} ${SCRATCH}/${NAME})
endforeach()
file(REMOVE ${SCRATCH}/entry ${SCRATCH}/library.mjs)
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

set(ROWS "")
foreach(FILE ${FILES})
  get_filename_component(NAME ${FILE} NAME)
  if(ZOPFLI AND NOT NAME MATCHES "[.]md$")
    execute_process(COMMAND ${ZOPFLI} ${SCRATCH}/${NAME} COMMAND_ERROR_IS_FATAL ANY)
  else()
    # This format has no names, and refuses the default encoding for them.
    file(ARCHIVE_CREATE OUTPUT ${SCRATCH}/${NAME}.gz PATHS ${SCRATCH}/${NAME} FORMAT raw ENCODING OEM COMPRESSION GZip COMPRESSION_LEVEL 9)
  endif()
  literal(${SCRATCH}/${NAME} PLAIN)
  literal(${SCRATCH}/${NAME}.gz GZIP)
  string(APPEND ROWS "    {\"${NAME}\",\n     ${PLAIN},\n     ${GZIP}},\n")
endforeach()
file(GLOB FOLDERS RELATIVE ${PAGES} ${PAGES}/*)
list(FILTER FOLDERS EXCLUDE REGEX "[.]")
list(JOIN FOLDERS "\", \"" FOLDERS)
file(WRITE ${OUT} "constexpr const char* kSourceFolders[] = {\"\", \"${FOLDERS}\"};\n")
file(APPEND ${OUT} "constexpr std::string_view kVersion = \"${VERSION}\";\nconstexpr File kFiles[] = {\n${ROWS}};\n")
file(REMOVE_RECURSE ${SCRATCH})
