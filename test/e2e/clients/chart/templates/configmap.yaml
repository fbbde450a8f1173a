apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "guestbook.fullname" . }}
  labels: {{- include "guestbook.labels" . | nindent 4 }}
data:
  redis.conf: |
    appendonly yes
    dir /data
    repl-diskless-sync-delay 0
    # {{ .Values.greeting }}
  start.sh: |
    #!/bin/sh
    set -- redis-server /etc/redis/redis.conf --requirepass "$REDISCLI_AUTH" --masterauth "$REDISCLI_AUTH"
    case $POD_NAME in
      *-0) ;;
      *) set -- "$@" --replicaof "$PRIMARY" 6379 ;;
    esac
    exec "$@"
  index.html: |
    {{ .Values.greeting }}
