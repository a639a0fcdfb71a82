#!/usr/bin/env bash
# static_libraries.sh DIRECTORY builds the libraries that the programs of `make dist` contain and that Debian has only as shared
# ones: wslay, prometheus-cpp, qrencode, and a libcurl that needs nothing but OpenSSL. The sources come from this system's apt mirror,
# whose signatures apt checks. It needs no root. DIRECTORY/lib gets the archives; delete DIRECTORY for newer versions.
set -euo pipefail

mkdir -p "$1"
prefix=$(realpath "$1")
script=$(realpath "$0")
# Libraries that another version of this script has built may lack something.
if cmp -s "$script" "$prefix/complete"; then exit 0; fi
command -v apt-get >/dev/null || { echo "make dist needs apt to fetch the sources of four libraries; use cmake --install instead" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

quietly() { "$@" >log 2>&1 || { tail -n 30 log >&2; exit 1; }; }

# The sources of the repositories that have this system's libraries, with lists of their own.
mkdir -p lists/partial cache
os=$(sed -n 's/^ID=//p' /etc/os-release)
# shellcheck disable=SC2016 # apt fills in the fields
apt-get indextargets --format '$(ORIGIN) $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' |
  awk -v os="$os" 'tolower($1) == os { $1 = "deb-src"; print }' | sort -u >sources.list
[ -s sources.list ] || { echo "no apt package lists found; run apt-get update" >&2; exit 1; }
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work/cache" -o "APT::Sandbox::User=$(id -un)")
echo "Fetching the sources of curl, prometheus-cpp, qrencode and wslay"
quietly "${apt[@]}" update
quietly "${apt[@]}" source curl prometheus-cpp
# The authors' releases are enough: only their libraries' C files are needed.
quietly "${apt[@]}" source --tar-only wslay qrencode
tar -xf wslay_*.orig.tar.*
mkdir qrencode
tar -xf qrencode_*.orig.tar.* -C qrencode --strip-components=1

# build SOURCE TARGET ARCHIVE OPTIONS...
build() {
  local source=$1 target=$2 archive=$3
  shift 3
  echo "Building $archive"
  # Some of these projects ask for a CMake before 3.5, whose policies are gone.
  quietly env CMAKE_POLICY_VERSION_MINIMUM=3.5 cmake -S "$source" -B "build-$target" -G Ninja -DCMAKE_BUILD_TYPE=Release -DBUILD_SHARED_LIBS=OFF \
    -DCMAKE_POSITION_INDEPENDENT_CODE=ON -DCMAKE_ARCHIVE_OUTPUT_DIRECTORY="$work/archives" "$@"
  quietly cmake --build "build-$target" --target "$target"
  find . -name "$archive" -exec install -D -t "$prefix/lib" {} +
}
build wslay-*/ wslay libwslay.a
build prometheus-cpp-*/ core libprometheus-cpp-core.a -DENABLE_PULL=OFF -DENABLE_PUSH=OFF -DENABLE_TESTING=OFF
build qrencode qrencode libqrencode.a -DWITH_TOOLS=NO -DWITHOUT_PNG=YES
# Only HTTP, and SMTP for notifications.
without=(-DCURL_DISABLE_{DICT,FILE,FTP,GOPHER,IMAP,LDAP,LDAPS,MQTT,POP3,RTSP,SMB,TELNET,TFTP}"=ON")
# It trusts the authorities that the OpenSSL of the user's system trusts, wherever those are.
build curl-*/ libcurl libcurl.a "${without[@]}" -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DENABLE_MANUAL=OFF -DCURL_USE_OPENSSL=ON \
  -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none -DCURL_CA_FALLBACK=ON -DCURL_ZLIB=OFF -DCURL_BROTLI=OFF -DCURL_ZSTD=OFF \
  -DCURL_USE_LIBSSH2=OFF -DCURL_USE_LIBPSL=OFF -DUSE_LIBIDN2=OFF -DUSE_NGHTTP2=OFF
cp "$script" "$prefix/complete"
