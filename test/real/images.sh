#!/bin/bash
# Builds a test image from the programs of this machine and prints the path of its archive: images.sh NAME.
# Archives are cached in ~/.cache/ordinal-tests (or ORDINAL_TEST_CACHE) until this script or the programs change.
#
#   NAME           image                                     contents
#   pause          localhost/pause:1                         the sandbox of every pod
#   busybox        localhost/busybox:1                       Debian's busybox-static
#   node           docker.io/library/node:22-bookworm-slim   Node.js, sh, GNU tar, gzip, coreutils, findutils, util-linux
#   node-zstd      localhost/node-zstd:1                     the same with zstd, which the official image lacks
#   restic         docker.io/restic/restic:0.18.1            busybox, and the restic on the PATH
#   postgresql     ghcr.io/zalando/spilo-17:4.0-p3           Debian's PostgreSQL and Patroni, for examples/postgresql.yaml
#   postgres       docker.io/library/postgres:17             Debian's PostgreSQL, with postgres-entrypoint.sh
#   mongodb        docker.io/library/mongo:8.0               the mongod on the PATH, or MONGOD=FILE, with mongodb-entrypoint.sh
#   mongosh        localhost/mongosh:1                       MongoDB's shell, from npm
#   redis          localhost/redis:1                         Debian's Redis and curl, with the VOLUME /srv/redis/data
#   stock-redis    docker.io/library/redis:7                 Debian's Redis, with redis-entrypoint.sh
#   etcd           localhost/etcd:1                          etcd and etcdctl from K8S_BIN or the PATH, and curl
#   mariadb        localhost/mariadb:1                       Debian's mariadb-server with galera-4, rsync and socat
#   stock-mariadb  docker.io/library/mariadb:10.11           Debian's mariadb-server, with mariadb-entrypoint.sh
#   clickhouse     docker.io/clickhouse/clickhouse-server:18.16  Debian's ClickHouse, with clickhouse-entrypoint.sh
#   notes          localhost/notes:1                         a program on Debian's SQLite: notes-entrypoint.sh
#   controller     localhost/ordinal:test                    the controller of this checkout, as last built
#
# An image with a public name is a stand-in, so that manifests and defaults work unchanged. Its versions differ.
set -euo pipefail
[ $# -eq 1 ] || { sed -n '2,/^set/s/^# \?//p' "$0" >&2; exit 2; }
name=$1 dir=
source "$(dirname "$(realpath "$0")")/shell-library.sh"
project=$(realpath "$here/../..")
mongod=${MONGOD:-$(command -v mongod || true)}
etcd=$(PATH=${K8S_BIN:+$K8S_BIN:}$PATH command -v etcd || true)

# Copies files to the same paths in the image, with the contents of symbolic links.
add_files() { xargs --no-run-if-empty -d '\n' cp --parents --dereference --no-clobber -t "$root"; }

# Lists the shared libraries that the given programs load. ldd fails for scripts and static programs.
libraries_of() { { ldd "$@" 2>/dev/null || true; } | sed -n 's|^\t\(.* => \)\?\(/[^ ]*\) (0x.*|\2|p' | sed 's|^/lib|/usr&|' | sort -u; }
add_libraries() { libraries_of "$@" | add_files; }

add_programs_of() { # DEBIAN PACKAGES
  local programs
  mapfile -t programs < <(dpkg-query --listfiles "$@" | grep -E '^(/usr)?/s?bin/.')
  printf '%s\n' "${programs[@]}" | add_files
  add_libraries "${programs[@]}"
}

add_base() {
  local folder
  for folder in bin sbin lib lib64; do
    mkdir -p "$root/usr/$folder"
    ln -s "usr/$folder" "$root/$folder"
  done
  mkdir -p "$root"/{etc,root,usr/local/bin}
  mkdir -m 1777 "$root/tmp"
  printf '%s\n' root:x:0:0::/root:/bin/sh node:x:1000:1000::/tmp:/bin/sh nobody:x:65534:65534::/nonexistent:/bin/false >"$root/etc/passwd"
  printf '%s\n' root:x:0: node:x:1000: nogroup:x:65534: >"$root/etc/group"
}

add_debian_base() {
  add_base
  add_programs_of dash bash coreutils findutils util-linux tar gzip grep sed diffutils hostname
}

# Adds the user 999 of an official image, the directories that it owns, and the entrypoint.
add_server() { # NAME USER HOME DIRECTORY...
  echo "$2:x:999:999::$3:/bin/bash" >>"$root/etc/passwd"
  echo "$2:x:999:" >>"$root/etc/group"
  owned=("${@:4}")
  (cd "$root" && mkdir -p run var "${owned[@]}")
  ln -s /run "$root/var/run"
  cp "$here/$1-entrypoint.sh" "$root/usr/local/bin/docker-entrypoint.sh"
}

build_pause() {
  cp "$(command -v catatonit)" "$root/pause"
  config='{ "User": "65535:65535", "Cmd": ["/pause", "-P"] }'
}

build_busybox() {
  local applet
  add_base
  cp "$(command -v busybox)" "$root/bin"
  for applet in $(busybox --list); do [ -e "$root/bin/$applet" ] || ln -s busybox "$root/bin/$applet"; done
}

build_restic() {
  build_busybox
  cp "$(command -v restic || fail 'there is no restic on the PATH')" "$root/usr/bin/restic"
  # conda-forge's build loads no library, but it needs the dynamic loader.
  libraries_of /bin/sh | grep /ld-linux | add_files
  config='{ "Entrypoint": ["/usr/bin/restic"] }'
}

build_node() {
  add_debian_base
  cp "$(node -p process.execPath)" "$root/usr/local/bin/node"
  add_libraries "$root/usr/local/bin/node"
  config='{ "Cmd": ["node"] }'
}

build_node_zstd() {
  build_node
  add_programs_of zstd
}

add_postgresql() {
  local binaries
  # The JIT compiler would add LLVM, which is larger than all the rest.
  tar -C / -c --exclude='llvmjit*' --exclude=bitcode --exclude=man \
    usr/lib/postgresql usr/share/postgresql usr/share/zoneinfo usr/lib/locale/C.utf8 | tar -C "$root" -x
  postgresql_bin=/$(cd "$root" && ls -d usr/lib/postgresql/*/bin | tail -1)
  ln -s "$postgresql_bin/psql" "$root/usr/bin/psql"
  mapfile -t binaries < <(find "$root/usr/lib/postgresql" -type f \( -name '*.so' -o -path '*/bin/*' \))
  add_libraries "${binaries[@]}"
}

build_postgres() {
  add_debian_base
  add_postgresql
  # The user, the directories, the address and the configuration are those of the official image, except for its locale.
  add_server postgres postgres /var/lib/postgresql run/postgresql var/lib/postgresql{,/data}
  echo "listen_addresses = '*'" | tee -a "$root"/usr/share/postgresql/*/postgresql.conf.sample >/dev/null
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
    "Volumes": { "/var/lib/postgresql/data": {} }, "Env": [
    "PATH=/usr/local/bin:/usr/sbin:/usr/bin:'$postgresql_bin'", "PGDATA=/var/lib/postgresql/data", "LANG=C.utf8"] }'
}

build_postgresql() {
  local python binaries
  python=$(basename "$(realpath /usr/bin/python3)")
  add_debian_base
  add_programs_of patroni
  ln -s "$python" "$root/usr/bin/python3"
  tar -C / -c --exclude=man --exclude='config-3*' "usr/bin/$python" "usr/lib/$python" usr/lib/python3/dist-packages | tar -C "$root" -x
  add_postgresql
  mapfile -t binaries < <(find "$root/usr/lib" -type f -name '*.so')
  add_libraries "$root/usr/bin/$python" "${binaries[@]}"
}

build_mongodb() {
  [ -x "$mongod" ] || fail 'there is no mongod: put it on the PATH, or set MONGOD'
  add_debian_base
  cp "$mongod" "$root/usr/bin/mongod"
  # A mongod from conda-forge finds its own libraries in ../lib.
  libraries_of "$mongod" | sed -n '\|/\.\./lib/|p' | xargs --no-run-if-empty cp --dereference -t "$root/usr/lib"
  libraries_of "$mongod" | grep -v '/\.\./lib/' | add_files
  # The user, the directories and the environment are those of the official image.
  add_server mongodb mongodb /data/db data/{db,configdb}
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["mongod"],
    "Volumes": { "/data/db": {}, "/data/configdb": {} }, "Env": [
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/data/db",
    "GLIBC_TUNABLES=glibc.pthread.rseq=0", "MONGO_MAJOR=8.0", "MONGO_PACKAGE=mongodb-org"] }'
}

build_mongosh() {
  build_node
  npm install --prefix "$root/opt/mongosh" --ignore-scripts --no-audit --no-fund mongosh@2.12.0 >&2
  printf '%s\n' '#!/bin/sh' 'NODE_COMPILE_CACHE=/tmp/mongosh-cache exec /opt/mongosh/node_modules/.bin/mongosh "$@"' \
    >"$root/usr/bin/mongosh"
  chmod 755 "$root/usr/bin/mongosh"
  echo 'mongosh: { forceDisableTelemetry: true }' >"$root/etc/mongosh.conf"
  echo mongodb:x:999:999::/tmp:/bin/sh >>"$root/etc/passwd"
}

build_redis() {
  add_debian_base
  add_programs_of redis-server redis-tools curl
  mkdir -p "$root/srv/redis/data"
  config='{ "Cmd": ["redis-server"], "Volumes": { "/srv/redis/data": {} } }'
}

build_stock_redis() {
  add_debian_base
  add_programs_of redis-server redis-tools
  # The official image has no configuration file, so the server writes to its working directory.
  add_server redis redis /home/redis data
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["redis-server"], "WorkingDir": "/data", "Volumes": { "/data": {} } }'
}

build_etcd() {
  [ -x "$etcd" ] || fail 'there is no etcd: put it on the PATH, or set K8S_BIN'
  add_debian_base
  add_programs_of curl
  cp "$etcd" "${etcd}ctl" "$root/usr/bin"
  add_libraries "$etcd" "${etcd}ctl"
}

build_mariadb() {
  add_debian_base
  add_programs_of mariadb-server mariadb-server-core mariadb-client-core rsync socat procps iproute2 mawk
  ln -s mawk "$root/usr/bin/awk"
  tar -C / -c usr/share/mysql usr/lib/galera usr/lib/libgalera_smm.so | tar -C "$root" -x
  add_libraries /usr/lib/libgalera_smm.so
}

build_stock_mariadb() {
  add_debian_base
  add_programs_of mariadb-server mariadb-server-core mariadb-client-core
  tar -C / -c usr/share/mysql | tar -C "$root" -x
  # The user and the directories are those of the official image, and the server's own defaults.
  add_server mariadb mysql /var/lib/mysql run/mysqld var/lib/mysql
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["mariadbd"], "Volumes": { "/var/lib/mysql": {} } }'
}

build_clickhouse() {
  add_debian_base
  add_programs_of clickhouse-server clickhouse-client
  tar -C / -c usr/share/zoneinfo/{Etc/,}UTC etc/clickhouse-server/users.xml | tar -C "$root" -x
  chmod -R a+rX "$root/etc/clickhouse-server"
  ln -s /usr/share/zoneinfo/UTC "$root/etc/localtime"
  # The directory and the addresses are those of the official image.
  add_server clickhouse clickhouse /var/lib/clickhouse var/lib/clickhouse
  cat >"$root/etc/clickhouse-server/config.xml" <<'END'
<yandex>
  <logger><level>warning</level><console>1</console></logger>
  <listen_host>0.0.0.0</listen_host><http_port>8123</http_port><tcp_port>9000</tcp_port>
  <path>/var/lib/clickhouse/</path><users_config>users.xml</users_config>
  <mark_cache_size>67108864</mark_cache_size>
</yandex>
END
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Volumes": { "/var/lib/clickhouse": {} } }'
}

build_notes() {
  add_debian_base
  add_programs_of sqlite3
  cp "$(command -v busybox)" "$root/usr/bin"
  add_server notes notes /var/lib/notes var/lib/notes
  config='{ "Entrypoint": ["docker-entrypoint.sh"], "Volumes": { "/var/lib/notes": {} } }'
}

# Writes the format of `docker save`. The layer is not compressed, because every node has to unpack it.
write_archive() { # FILE
  local digest architecture
  tar -C "$root" --numeric-owner --owner=0 --group=0 --anchored "${owned[@]/#/--exclude=./}" -cf "$work/layer.tar" .
  [ "${#owned[@]}" -eq 0 ] || tar -C "$root" --numeric-owner --owner=999 --group=999 --no-recursion -rf "$work/layer.tar" "${owned[@]/#/./}"
  digest=$(openssl dgst -sha256 -r "$work/layer.tar" | cut -d' ' -f1)
  architecture=$(dpkg --print-architecture)
  jq -n --arg layer "sha256:$digest" --arg architecture "$architecture" --argjson config "$config" '{
    $architecture, os: "linux", rootfs: { type: "layers", diff_ids: [$layer] },
    config: ({ Env: ["PATH=/usr/local/bin:/usr/sbin:/usr/bin"] } + $config) }' >"$work/config.json"
  jq -n --arg tag "$tag" '[{ Config: "config.json", RepoTags: [$tag], Layers: ["layer.tar"] }]' >"$work/manifest.json"
  tar -C "$work" -cf "$1" manifest.json config.json layer.tar
}

case $name in
  pause | busybox | node-zstd | mongosh | redis | etcd | mariadb | notes) tag=localhost/$name:1 ;;
  node) tag=docker.io/library/node:22-bookworm-slim ;;
  postgresql) tag=$(sed -n 's/^ *image: \([^ ]*\).*/\1/p' "$project/examples/postgresql.yaml") ;;
  postgres) tag=docker.io/library/postgres:17 ;;
  stock-redis) tag=docker.io/library/redis:7 ;;
  stock-mariadb) tag=docker.io/library/mariadb:10.11 ;;
  clickhouse) tag=docker.io/clickhouse/clickhouse-server:18.16 ;;
  restic) tag=docker.io/restic/restic:0.18.1 ;;
  mongodb) tag=docker.io/library/mongo:8.0 ;;
  controller) tag=localhost/ordinal:test ;;
  *) fail "unknown image $name; run $0 without arguments for the list" ;;
esac

mkdir -p "$cache/images"
if [ "$name" = controller ]; then
  # There is one archive for each checkout, and it is always rebuilt.
  archive=$cache/images/controller-$(sha256sum <<<"$project" | cut -c1-12).tar
else
  case $name in
    mongodb) program=$mongod ;;
    etcd) program=$etcd ;;
    restic) program=$(command -v restic || true) ;;
    *) program= ;;
  esac
  inputs=$(cat "$0" "$here"/*-entrypoint.sh; echo "$tag"; node --version; dpkg-query --show; stat -Lc '%s %Y' "$program" 2>/dev/null || true)
  archive=$cache/images/$name-$(sha256sum <<<"$inputs" | cut -c1-12).tar
  [ ! -e "$archive" ] || { touch "$archive"; echo "$archive"; exit; }
fi

work=$(mktemp -d "$cache/images/build-XXXXXX")
trap 'rm -rf "$work"' EXIT
if [ "$name" = controller ]; then
  node "$project/bin/ordinal.js" image controller --output "$work/image.tar" --tag "$tag" >&2
else
  root=$work/root config='{ "Cmd": ["sh"] }' owned=()
  mkdir -m 755 "$root"
  "build_${name//-/_}"
  write_archive "$work/image.tar"
fi
mv "$work/image.tar" "$archive"
find "$cache/images" -maxdepth 1 -name '*.tar' -mtime +7 -delete
echo "$archive"
