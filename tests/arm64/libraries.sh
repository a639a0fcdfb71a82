#!/usr/bin/env bash
# libraries.sh DIRECTORY unpacks the arm64 libraries of Debian and of conda-forge's GCC there, and changes nothing else on this machine:
# several of their packages can't be installed beside those for its own processor.
set -euo pipefail

packages=(libc6-dev libuv1-dev picojson-dev libcli11-dev prometheus-cpp-dev libssl-dev libargon2-dev liblmdb-dev
  libsqlite3-dev libcurl4-openssl-dev libwslay-dev libnghttp2-dev libprotozero-dev libjemalloc-dev libutf8proc-dev libexpat1-dev libzstd-dev
  libqrencode-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev libpq-dev zlib1g-dev libminizip-dev libabsl-dev libgtest-dev librapidcheck-dev)
gcc=(libstdcxx=16 libstdcxx-devel_linux-aarch64=16 libgcc-devel_linux-aarch64=16)
root=$(realpath -m "$1")
if [ "$(cat "$root/unpacked" 2>/dev/null)" = "$root ${packages[*]} ${gcc[*]}" ]; then exit 0; fi

echo "Downloading Debian's libraries for arm64"
rm -rf "$root"
known=$root/var/lib/dpkg
mkdir -p "$root"/apt/{lists,archives}/partial "$known/info"
touch "$known/status"
apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User=root -o "Dir::State::lists=$root/apt/lists"
  -o "Dir::State::status=$known/status" -o "Dir::Cache=$root/apt" -o Debug::NoLocking=1)
"${apt[@]}" update
"${apt[@]}" install -y --download-only --no-install-recommends "${packages[@]}"

# dpkg-shlibdeps looks up in a database of dpkg which package has a library, and from which version on.
for file in "$root"/apt/archives/*.deb; do
  name=$(dpkg-deb -f "$file" Package)
  dpkg-deb -X "$file" "$root" | sed -n "/[^/]$/s|^\.|$root|p" >"$known/info/$name.list"
  for part in shlibs symbols; do dpkg-deb -I "$file" "$part" >"$known/info/$name.$part" 2>/dev/null || rm "$known/info/$name.$part"; done
  { dpkg-deb -f "$file" Package Version Architecture Maintainer Description && printf 'Status: install ok installed\n\n'; } >>"$known/status"
done
find "$root" -type l -lname '/*' -printf '%p\n%l\n' | while read -r link && read -r target; do ln -sfnr "$root$target" "$link"; done
rm -r "$root/apt"
micromamba create --yes --quiet --prefix "$root/opt/gcc" --platform linux-aarch64 --override-channels --channel conda-forge "${gcc[@]}"
cp --dereference "$root/opt/gcc/lib/libstdc++.so.6" "$root/usr/lib/aarch64-linux-gnu"
echo "$root ${packages[*]} ${gcc[*]}" >"$root/unpacked"
