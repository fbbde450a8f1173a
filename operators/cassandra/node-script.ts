// The script that starts Cassandra and runs the operator's commands in a pod. It uses only programs
// of the official image. It comes from a ConfigMap, so changing it restarts no node.

export const DATA_DIR = '/var/lib/cassandra';
/** The ConfigMap and the Secrets are mounted below this directory. */
export const FILES_DIR = '/ordinal';
export const SCRIPT_COMMAND = ['bash', `${FILES_DIR}/node/node.sh`];
/**
 * nodetool up to 5.0.4 exits if MAX_HEAP_SIZE is set without HEAP_NEWSIZE. The G1 collector ignores
 * the value.
 */
export const HEAP_NEWSIZE = '100M';

export const nodeScript = String.raw`set -u
run=/tmp/ordinal
[ -v HEAP_NEWSIZE ] || export HEAP_NEWSIZE=${HEAP_NEWSIZE}

# Data of another cluster or of a decommissioned node must not join the ring.
wait_until_volume_is_known() {
  is_known() { grep -qx -e any -e "$(cat ${DATA_DIR}/host-id)" ${FILES_DIR}/node/host-ids; }
  is_known && return
  echo "Not starting: the host ID on this volume, $(cat ${DATA_DIR}/host-id), is not in this ring"
  until is_known; do sleep 1; done
}

# A node that has data starts without the operator. An empty node waits for its order: as a seed it
# would not bootstrap, and as a new node it would leave its predecessor in the ring.
start() {
  trap 'exit 0' TERM
  rm -rf $run && mkdir -p $run/tasks
  # A restored copy knows the addresses of the original, so it waits for keys of its own.
  until [ "$(cat ${FILES_DIR}/tls/for)" = "$POD_NAMESPACE/$OBJECT" ]; do sleep 1; done
  seeds=$(cat ${FILES_DIR}/node/seeds) replaced=
  # A decommission that is interrupted at its very end marks the node as not bootstrapped.
  option=auto_bootstrap=false
  if [ -s ${DATA_DIR}/host-id ]; then
    wait_until_volume_is_known
  else
    echo 'The volume is empty. Waiting for the operator to decide how this node joins'
    touch $run/waiting
    until [ -s $run/order ]; do sleep 0.5; done
    read -r seeds replaced <$run/order
    option=reset_bootstrap_progress=true # otherwise a failed bootstrap blocks the next
  fi
  # Cassandra's own remedy for a full heap is kill -9, which process 1 of a container ignores.
  JVM_EXTRA_OPTS="-XX:+ExitOnOutOfMemoryError $JVM_EXTRA_OPTS -Dcassandra.$option"
  [ -z "$replaced" ] || JVM_EXTRA_OPTS+=" -Dcassandra.replace_address_first_boot=$replaced"
  cp -rL "$CASSANDRA_CONF" $run/conf && export CASSANDRA_CONF=$run/conf
  printf 'dc=%s\nrack=%s\n' "$CASSANDRA_DC" "$CASSANDRA_RACK" >$run/conf/cassandra-rackdc.properties
  cat ${FILES_DIR}/node/cassandra.yaml - >$run/conf/cassandra.yaml <<END
cluster_name: "$(cat ${FILES_DIR}/node/cluster-name)"
listen_address: "$POD_IP"
broadcast_rpc_address: "$POD_IP"
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters: [{ seeds: "$seeds" }]
END
  exec cassandra -f
}

# order SEEDS [ADDRESS OF THE NODE TO REPLACE]
order() { echo "$*" >$run/order.new && mv $run/order.new $run/order; }

# report ready|unready. It starts a JVM only once, to record the host ID on the volume.
report() {
  if [ "$1" = ready ] && [ ! -s ${DATA_DIR}/host-id ]; then
    nodetool info | sed -n 's/^ID *: *//p' >$run/host-id && cp $run/host-id ${DATA_DIR}/host-id
    sync ${DATA_DIR}/host-id # without this file, a snapshot counts as an empty volume
  fi
  [ -s ${DATA_DIR}/host-id ] && echo "host $(cat ${DATA_DIR}/host-id)"
  [ -e $run/waiting ] && [ ! -s $run/order ] && echo waiting
  echo "free $(df -Pk ${DATA_DIR} | awk 'NR == 2 { print $4 }')"
  for task in $run/tasks/*; do
    [ -e "$task/state" ] && echo "task $(basename "$task") $(cat "$task/state") $(cat "$task/fault")"
  done
  true
}

# task ID ARGUMENTS. Runs nodetool in the background, at the earliest 15 seconds after a failure.
task() {
  folder=$run/tasks/$1 && shift
  grep -qs running "$folder/state" && return
  [ -e "$folder/state" ] && [ $(($(date +%s) - $(stat -c %Y "$folder/state"))) -lt 15 ] && return
  for old in $run/tasks/*; do grep -qs done "$old/state" && rm -r "$old"; done
  mkdir -p "$folder" && touch "$folder/fault" && echo running >"$folder/state"
  setsid bash "$0" run_task "$folder" "$@" </dev/null >/dev/null 2>&1 &
}

run_task() {
  cd "$1" && shift
  if nodetool "$@" >output 2>&1; then echo done >state.new; else echo failed >state.new; fi
  { grep -E '^(error|nodetool):' output || tail -n 1 output; } | head -n 1 | cut -c 1-300 >fault
  mv state.new state
}

"$@"
`;
