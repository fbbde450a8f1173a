// What runs in the pods, with the programs of the official image, and how its answers are read.

export const DATA = '/var/lib/cassandra';
export const FILES = '/ordinal';
export const SCRIPT = ['bash', `${FILES}/node/node.sh`];

export const nodeScript = String.raw`set -u
run=/tmp/ordinal

# A node that has data starts by itself. One without must not guess: as a seed it would fetch none,
# and as a new node it would leave its former self in the ring.
start() {
  trap 'exit 0' TERM
  rm -rf $run && mkdir -p $run/tasks
  # A restored copy knows the addresses of the original, and must not have its keys.
  until [ "$(cat ${FILES}/tls/for)" = "$POD_NAMESPACE/$OBJECT" ]; do sleep 1; done
  seeds=$(cat ${FILES}/node/seeds) replaced=
  # A decommission that is stopped at its very end has noted that the node is new.
  how=auto_bootstrap=false
  if [ ! -s ${DATA}/host-id ]; then
    echo 'this node has not joined: it waits to be told how'
    touch $run/waiting
    until [ -s $run/order ]; do sleep 0.5; done
    read -r seeds replaced <$run/order
    how=reset_bootstrap_progress=true # or it would refuse to start after an attempt that failed
  fi
  JVM_EXTRA_OPTS+=" -Dcassandra.$how"
  [ -z "$replaced" ] || JVM_EXTRA_OPTS+=" -Dcassandra.replace_address_first_boot=$replaced"
  cp -rL "$CASSANDRA_CONF" $run/conf && export CASSANDRA_CONF=$run/conf
  printf 'dc=%s\nrack=%s\n' "$CASSANDRA_DC" "$CASSANDRA_RACK" >$run/conf/cassandra-rackdc.properties
  cat ${FILES}/node/cassandra.yaml - >$run/conf/cassandra.yaml <<END
cluster_name: "$(cat ${FILES}/node/cluster-name)"
listen_address: "$POD_IP"
broadcast_rpc_address: "$POD_IP"
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters: [{ seeds: "$seeds" }]
END
  exec cassandra -f
}

order() { echo "$*" >$run/order.new && mv $run/order.new $run/order; }

# Without a JVM, but for the first time that the node is ready.
report() {
  if [ "$1" = ready ] && [ ! -s ${DATA}/host-id ]; then
    nodetool info | sed -n 's/^ID *: *//p' >$run/host-id && cp $run/host-id ${DATA}/host-id
  fi
  [ -s ${DATA}/host-id ] && echo "host $(cat ${DATA}/host-id)"
  [ -e $run/waiting ] && [ ! -s $run/order ] && echo waiting
  echo "free $(df -Pk ${DATA} | awk 'NR == 2 { print $4 }')"
  for task in $run/tasks/*; do
    [ -e "$task/state" ] && echo "task $(basename "$task") $(cat "$task/state") $(cat "$task/fault")"
  done
  true
}

# Begins a call of nodetool that outlives the caller; after a failure not at once.
task() {
  folder=$run/tasks/$1 && shift
  grep -qs running "$folder/state" && return
  [ -e "$folder/state" ] && [ $(($(date +%s) - $(stat -c %Y "$folder/state"))) -lt 15 ] && return
  for old in $run/tasks/*; do grep -qs done "$old/state" && rm -r "$old"; done
  mkdir -p "$folder" && touch "$folder/fault" && echo running >"$folder/state"
  setsid bash "$0" work "$folder" "$@" </dev/null >/dev/null 2>&1 &
}

work() {
  cd "$1" && shift
  if nodetool "$@" >output 2>&1; then echo done >state.new; else echo failed >state.new; fi
  { grep -E '^(error|nodetool):' output || tail -n 1 output; } | head -n 1 | cut -c 1-300 >fault
  mv state.new state
}

"$@"
`;

/** Tasks end with the container; `fault` is what the last call of one said. */
export function readReport(text: string) {
  const tasks = [...text.matchAll(/^task (\S+) (running|done|failed) ?(.*)$/gm)];
  return {
    hostId: /^host (\S+)$/m.exec(text)?.[1],
    isWaiting: /^waiting$/m.test(text),
    freeBytes: 1024 * Number(/^free (\d+)$/m.exec(text)?.[1] ?? Infinity),
    tasks: new Map(tasks.map(([, id, state, fault]) => [id, { state, fault }])),
  };
}

/** Of `nodetool status`; `state` is `UN`, `DN`, `UL` … */
export function readRing(text: string) {
  const rows = [...text.matchAll(/^([UD?][NLJM]) +(\S+) +(\S+) (\S*).* ([0-9a-f-]{36}) /gm)];
  return rows.map(([, state = '', address = '', load = '', unit = '', hostId]) => {
    const size = 1024 ** ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'].indexOf(unit);
    return { hostId, state, address, bytes: Number(load.replace(',', '.')) * size || 0 };
  });
}

/** Of `nodetool describecluster`: how many copies the keyspaces of users have in a datacenter. */
export function readCopies(text: string, datacenter: string) {
  const factor = `[{ ](?:${datacenter}|replication_factor)=(\\d+)`;
  const rows = [...text.matchAll(new RegExp(`(\\S+) -> Replication class: .*${factor}`, 'g'))];
  const all = rows.map(([, keyspace = '', copies]) => ({ keyspace, copies: Number(copies) }));
  return all.filter(({ keyspace }) => !/^system_(auth|distributed|traces)$/.test(keyspace));
}
