#!/bin/bash
# Records the logs of real servers in this folder: healthy/ has their starts, restarts and recoveries, and damaged/ a start on
# overwritten files. Usage: record.sh [SERVER...]. It needs root, and the servers on the PATH. It runs in its own network.
set -u
[ -n "${OWN_NETWORK:-}" ] || OWN_NETWORK=1 exec unshare --net --mount --uts --pid --fork --mount-proc bash "$(realpath "$0")" "$@"
here=$(dirname "$0")
ip link set lo up && hostname localhost && mount -t tmpfs data /srv && cd /srv && mkdir -p "$here"/{healthy,damaged} || exit 2

# Runs a server until CHECK succeeds, and ends it with SIGNAL.
once() { # SIGNAL CHECK COMMAND...
  "${@:3}" 2>&1 &
  local pid=$! end=$((SECONDS + 30))
  until eval "$2" >/dev/null 2>&1 || ! kill -0 $pid 2>/dev/null || ((SECONDS > end)); do sleep 0.5; done
  kill "-$1" $pid 2>/dev/null
  wait $pid 2>/dev/null
}
# Leaves out Java's stack traces, and lines that differ from an earlier one only in their numbers.
distinct() { cut -c1-260 | awk '!/^\tat / { key = $0; gsub(/[0-9a-f]*[0-9][0-9a-f]*/, "", key); if (!seen[key]++) print }'; }
# A first start, one after a clean stop, and one after a kill. Then one after the FILES are overwritten.
record() { # NAME FILES CHECK COMMAND...
  local signal file
  for signal in TERM KILL TERM; do once $signal "${@:3}" | distinct; echo ---; done >"$here/healthy/$1.txt"
  [ -n "$2" ] || return 0
  for file in $2; do head -c 65536 /dev/zero | tr '\0' x | dd of="$file" conv=notrunc status=none; done
  once KILL false "${@:4}" | tail -220 | cut -c1-600 >"$here/damaged/$1.txt"
}

postgresql() {
  local as=(setpriv --reuid nobody --regid nogroup --clear-groups) bin=(/usr/lib/postgresql/*/bin)
  "${as[@]}" "${bin[0]}/initdb" -D pg --no-sync -U postgres -A trust >/dev/null
  record postgresql 'pg/pg_wal/0*' "psql -h /srv -U postgres -c 'create table if not exists t ()'" "${as[@]}" "${bin[0]}/postgres" -D pg -k /srv
}
redis() { record redis 'appendonlydir/*.aof' 'redis-cli -e set a 1' redis-server --appendonly yes; }
redis_cluster() {
  mkdir cluster
  record redis-cluster '' 'redis-cli cluster addslotsrange 0 16383; redis-cli -e set a 1' redis-server --cluster-enabled yes --dir cluster
}
mariadb() {
  local options=(--no-defaults --user=root --datadir=/srv/maria --innodb-log-file-size=8M)
  mariadb-install-db "${options[@]}" >/dev/null
  options+=(--socket=/srv/socket)
  record galera '' 'command mariadb -S /srv/socket -e "select 1"' mariadbd "${options[@]}" --binlog-format=ROW --wsrep-on --wsrep-new-cluster \
    --wsrep-provider=/usr/lib/libgalera_smm.so --wsrep-cluster-address=gcomm:// --wsrep-provider-options=gcache.size=8M
  record mariadb maria/ibdata1 'command mariadb -S /srv/socket -e "select 1"' mariadbd "${options[@]}"
}
mongodb() { mkdir mongo; record mongodb mongo/WiredTiger.wt '(: >/dev/tcp/127.0.0.1/27017)' mongod --dbpath mongo --nounixsocket; }
etcd_one() { record etcd 'etcd/member/wal/*.wal' 'etcdctl put a 1' etcd --data-dir etcd; }
etcd_three() {
  member() { # NUMBER
    exec etcd --name "m$1" --data-dir "m$1" --initial-cluster m0=http://127.0.0.1:2400,m1=http://127.0.0.1:2401,m2=http://127.0.0.1:2402 \
      --{listen,initial-advertise}-peer-urls="http://127.0.0.1:240$1" --{listen,advertise}-client-urls="http://127.0.0.1:$((2379 + $1))"
  }
  (sleep 3; member 1) >/dev/null 2>&1 &
  local peer=$!
  record etcd-cluster '' 'etcdctl put a 1' member 0
  kill $peer
}
minio_one() { record minio '' 'curl -f 127.0.0.1:9000/minio/health/ready' env HOME=/srv MINIO_UPDATE=off minio server /srv/minio --address 127.0.0.1:9000; }
zookeeper() {
  local id classes=/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
  for id in 1 2 3; do
    mkdir zk$id && echo $id >zk$id/myid
    printf '%s\n' dataDir=/srv/zk$id clientPort=218$id tickTime=500 initLimit=20 syncLimit=10 admin.enableServer=false '4lw.commands.whitelist=*' \
      server.1=127.0.0.1:2881:3881 server.2=127.0.0.1:2882:3882 server.3=127.0.0.1:2883:3883 >zk$id.cfg
  done
  (sleep 3; exec java -cp $classes org.apache.zookeeper.server.quorum.QuorumPeerMain zk2.cfg) >/dev/null 2>&1 &
  local peer=$!
  record zookeeper '' 'echo srvr | socat - TCP:127.0.0.1:2181 | grep Mode' java -cp $classes org.apache.zookeeper.server.quorum.QuorumPeerMain zk1.cfg
  kill $peer
}
nats() {
  member() { # NUMBER
    exec nats-server -js -sd "n$1" -n "n$1" -p "422$1" --cluster_name n --cluster "nats://127.0.0.1:622$1" -m "822$1" \
      --routes nats://127.0.0.1:6221,nats://127.0.0.1:6222
  }
  (sleep 3; member 2) >/dev/null 2>&1 &
  local peer=$!
  record nats '' 'curl -f 127.0.0.1:8221/healthz' member 1
  kill $peer
}

[ $# -gt 0 ] || set -- postgresql redis redis_cluster mariadb mongodb etcd_one etcd_three minio_one zookeeper nats
for server; do "$server"; done
