#!/usr/bin/env bash
# Fetches the real programs and data that the end-to-end tests talk to: libcoap,
# tshark, iptables, ffmpeg, promtool and Chromium (Debian), footage of pedestrians (Debian's opencv-doc), a
# weather station's hours (npm's vega-datasets), deltalake, DuckDB and schemathesis (PyPI),
# what CoAP devices run: aiocoap (PyPI), coap, coap-cli and node-coap-client
# (npm), what drives a browser: playwright-core and axe-core (npm), and versitygw, an S3 server (Go); with the word "engines" Spark, Flink,
# Californium and more S3 servers too. What is there is kept.
#
# Files go to $SKERRY_PEERS, by default skerry-peers in the user's cache.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
peers=${SKERRY_PEERS:-${XDG_CACHE_HOME:-$HOME/.cache}/skerry-peers}
mkdir -p "$peers"

WEATHER_SHA256=3433511ab963755ec1a573420af962e713e66691c07c068f5a247e6891912311
FOOTAGE_SHA256=45cddc9490be69345cbdab64ca583be65987e864ca408038e648db99e10516cf

die() { echo "e2e/peers.sh: $1" >&2; echo "  run: $2" >&2; exit 1; }
have() { command -v "$1" >/dev/null; }

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# debian PACKAGE...: installs packages, or says how.
debian() {
  if ! have apt-get || ! as_root true 2>/dev/null; then
    die "the tests need the Debian packages $*" "apt-get install --no-install-recommends $*"
  fi
  echo "installing $*"
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}

programs() {
  local missing=()
  have coap-client-notls && have coap-client-openssl || missing+=(libcoap3-bin)
  have gcc || missing+=(gcc libc6-dev)
  [ -e /usr/include/coap3/coap.h ] || missing+=(libcoap3-dev)
  have ffmpeg || missing+=(ffmpeg)
  have tshark || missing+=(tshark)
  have chromium || missing+=(chromium)
  have ip || missing+=(iproute2)
  have iptables || missing+=(iptables)
  [ ${#missing[@]} = 0 ] || debian "${missing[@]}"
}

# matches FILE SHA256
matches() { [ -f "$1" ] && echo "$2  $1" | sha256sum --check --status; }

# into DIRECTORY COMMAND...: runs a command in a folder.
into() { (cd "$1" && "${@:2}"); }

# extract PACKAGE PATH: puts one file of a Debian package into $work, and installs nothing.
extract() {
  if ! into "$work" apt-get download -qq "$1" 2>/dev/null; then
    as_root apt-get update -qq
    into "$work" apt-get download -qq "$1"
  fi
  dpkg-deb --fsys-tarfile "$work/$1"_*.deb | tar -xO ".$2" >"$work/${2##*/}"
}

# promtool: to install it would start a Prometheus. Newer Debians give it a package of its own.
promtool() {
  if [ -x "$peers/promtool" ]; then return; fi
  have dpkg-deb || die "promtool comes out of a Debian package" "put promtool of Prometheus into $peers"
  echo "fetching promtool"
  extract prometheus /usr/bin/promtool || extract promtool /usr/bin/promtool
  install "$work/promtool" "$peers/"
}

footage() {
  if matches "$peers/vtest.avi" "$FOOTAGE_SHA256"; then return; fi
  have dpkg-deb || die "the footage comes out of a Debian package" "put vtest.avi of OpenCV's samples into $peers"
  echo "fetching vtest.avi"
  # The package depends on much that nobody here needs: take the one file.
  extract opencv-doc /usr/share/doc/opencv-doc/examples/data/vtest.avi
  matches "$work/vtest.avi" "$FOOTAGE_SHA256" ||
    die "vtest.avi is not the file the tests know" "sha256sum $work/vtest.avi"
  mv "$work/vtest.avi" "$peers/"
}

weather() {
  if matches "$peers/weather.csv" "$WEATHER_SHA256"; then return; fi
  have npm || die "the weather data comes from the npm registry" "install Node.js with npm"
  echo "fetching the weather data"
  into "$work" npm pack --silent vega-datasets@3.2.1 >/dev/null
  tar -xzOf "$work/vega-datasets-3.2.1.tgz" package/data/seattle-weather-hourly-normals.csv >"$work/weather.csv"
  matches "$work/weather.csv" "$WEATHER_SHA256" ||
    die "the weather data is not the file the tests know" "sha256sum $work/weather.csv"
  mv "$work/weather.csv" "$peers/"
}

# python FILE: a virtual environment with exactly the packages of FILE.txt. It
# has the file's name, without folders.
python() {
  local venv=$peers/${1##*/} requirements=$here/$1.txt
  if cmp -s "$requirements" "$venv/requirements.txt"; then return; fi
  have python3 || die "some peers are Python packages" "apt-get install python3 python3-venv"
  echo "installing the Python packages of $1.txt"
  rm -rf "$venv"
  python3 -m venv "$venv" || die "python3 cannot make virtual environments" "apt-get install python3-venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check -r "$requirements"
  cp "$requirements" "$venv/requirements.txt"
}

# aiocoap with DTLSSocket, which wraps tinydtls and comes as source.
aiocoap() {
  if cmp -s "$here/clients/aiocoap.txt" "$peers/aiocoap/requirements.txt"; then return; fi
  local missing=()
  have make || missing+=(make)
  have autoreconf || missing+=(autoconf)
  have aclocal || missing+=(automake)
  python_headers || missing+=(python3-dev)
  [ ${#missing[@]} = 0 ] || debian "${missing[@]}"
  python clients/aiocoap
}

python_headers() {
  python3 -c 'import os, sysconfig
raise SystemExit(not os.path.exists(sysconfig.get_path("include") + "/Python.h"))'
}

# node: the clients of npm, exactly those of clients/package-lock.json.
node() {
  local lock=clients/package-lock.json
  if cmp -s "$here/$lock" "$peers/node/package-lock.json"; then return; fi
  have npm || die "some peers are npm packages" "install Node.js with npm"
  echo "installing the npm packages of $lock"
  rm -rf "$peers/node"
  mkdir "$work/node"
  cp "$here/clients/package.json" "$here/$lock" "$work/node/"
  # Not "npm ci": it asks that the lock names the builds for other systems too.
  into "$work/node" npm install --no-save --silent --no-fund --no-audit
  mv "$work/node" "$peers/"
}

# versitygw VERSION PROGRAM: builds the S3 server that keeps its buckets in a folder.
versitygw() {
  if [ "$(module_version "$peers/$2")" = "$1" ]; then return; fi
  have go || die "versitygw is built from source" "install Go"
  echo "building versitygw $1"
  GOBIN=$work go install -ldflags=-w "github.com/versity/versitygw/cmd/versitygw@$1"
  mv "$work/versitygw" "$peers/$2"
}

# module_version PROGRAM: of which version of its module it was built.
module_version() { go version -m "$1" 2>/dev/null | awk '$1 == "mod" { print $3 }'; }

# jars NAME POM: has Maven copy the jars that POM asks for into $peers/NAME.
jars() {
  if cmp -s "$here/$2" "$peers/$1/pom.xml"; then return; fi
  have mvn || die "the jars of $2 come from Maven Central" "apt-get install maven"
  echo "fetching jars for $1"
  mvn --quiet --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies \
    --file "$here/$2" -DoutputDirectory="$work/$1"
  cp "$here/$2" "$work/$1/pom.xml"
  rm -rf "${peers:?}/$1"
  mv "$work/$1" "$peers/"
}

# engines: what reads Delta tables in Python, Spark among it, which fetches its
# own jars; Flink; Californium; and the S3 servers that skerry takes or refuses.
engines() {
  have java || die "Spark, Flink, Californium and S3Mock run on Java" "apt-get install openjdk-17-jdk-headless"
  python engines/engines
  jars flink engines/flink.xml
  jars californium clients/pom.xml
  jars s3mock engines/s3mock.xml
  versitygw v1.7.0 versitygw-1.7.0
  seaweedfs 4.18
}

# seaweedfs VERSION: the build of conda-forge.
seaweedfs() {
  if [ -e "$peers/seaweedfs/conda-meta/seaweedfs-$1"-*.json ]; then return; fi
  have micromamba || die "SeaweedFS comes from conda-forge" "install micromamba"
  echo "installing SeaweedFS"
  rm -rf "$peers/seaweedfs"
  micromamba create --quiet --yes --prefix "$peers/seaweedfs" --channel conda-forge "seaweedfs=$1" >/dev/null
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
versitygw v1.8.0 versitygw & # compiles while others load
building=$!
programs
footage
promtool
weather
python engines/readers
python openapi/schemathesis
aiocoap
node
wait "$building"
if [ "${1:-}" = engines ]; then engines; fi
