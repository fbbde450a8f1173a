apiVersion: v1
kind: ConfigMap
metadata:
  name: db
data:
  # The role is stored in the configuration on the PVC. A primary that crashes stays the primary.
  start.sh: |
    cd /srv/redis/data
    if [ ! -e redis.conf ]; then
      primary=db-0.db
      {{- if ne .Values.bug "wipes-replicas" }}
      # A member that has lost its disk must follow its peer, which would otherwise copy the empty data.
      peer=db-$((1 - ${POD_NAME##*-})).db
      if timeout 2 redis-cli -h $peer info keyspace | grep -q keys=; then
        printf '%s\n' 'replicaof no one' 'config rewrite' | redis-cli -h $peer || exit
        primary=$peer
      fi
      {{- end }}
      if [ "$POD_NAME.db" = $primary ]; then touch redis.conf; else echo "replicaof $primary 6379" >redis.conf; fi
      sync -f .
    fi
    sleep {{ .Values.startSeconds }}
    exec redis-server ./redis.conf --protected-mode no --save '' --appendonly yes --appendfsync always
  ready.sh: |
    redis-cli ping | grep -qx PONG || exit 1
    {{- if ne .Values.bug "ready-before-sync" }}
    # The next pod is stopped as soon as this one is ready, so a replica must have the data by then.
    redis-cli info replication | grep -qE '^(role:master|master_link_status:up)'
    {{- end }}
  hand-over.sh: |
    peer=db-$((1 - ${POD_NAME##*-})).db
    offset() { timeout 2 redis-cli -h "$1" info replication | grep ^master_repl_offset; }
    become() { printf '%s\n' multi "replicaof $2" 'config rewrite' exec | timeout 2 redis-cli -h "$1" | grep -c ^OK; }
    redis-cli role | grep -qx master || exit 0
    redis-cli client pause 20000 write
    for attempt in 1 2 3 4 5; do
      [ "$(offset localhost)" != "$(offset $peer)" ] || break
      sleep 0.2
    done
    [ "$(become $peer 'no one')" = 3 ] || exit 0
    {{- if ne .Values.bug "two-primaries" }}
    # Without this step, the member starts as a primary again, next to the new one.
    become localhost "$peer 6379"
    redis-cli client unpause
    {{- end }}
