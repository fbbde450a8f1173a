apiVersion: v1
kind: ConfigMap
metadata:
  name: db
data:
  my.cnf: |
    [mysqld]
    datadir = /data/mysql
    socket = /tmp/mysql.sock
    skip-name-resolve
    innodb_buffer_pool_size = 32M
    innodb_log_file_size = 8M
    innodb_flush_log_at_trx_commit = {{ if eq .Values.bug "commits-without-flush" }}0{{ else }}1{{ end }}
    binlog_format = ROW
    wsrep_on = ON
    wsrep_provider = /usr/lib/libgalera_smm.so
    wsrep_provider_options = "gcache.size=8M; pc.recovery=false; pc.wait_prim_timeout=PT5S"
    wsrep_cluster_address = gcomm://db-0.db,db-1.db,db-2.db
    wsrep_sync_wait = 1
  start.sh: |
    options="--defaults-file=/scripts/my.cnf --wsrep-node-address=$POD_IP"
    bootstrap() {
      [ ! -e /data/mysql/grastate.dat ] || sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' /data/mysql/grastate.dat
      exec mariadbd $options --wsrep-new-cluster
    }
    cluster_runs() {
      for n in 0 1 2; do
        MYSQL_PWD=$MARIADB_ROOT_PASSWORD timeout 2 mariadb -h db-$n.db -u root -NBe \
          "SHOW STATUS LIKE 'wsrep_cluster_status'" 2>/dev/null | grep -q '[[:space:]]Primary' && return
      done
      return 1
    }

    if [ "$POD_NAME" = db-0 ] && [ ! -d /data/mysql ] && ! cluster_runs; then
      echo "GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';" | sed '1i FLUSH PRIVILEGES;' >/tmp/root.sql
      mariadb-install-db --defaults-file=/scripts/my.cnf --skip-test-db --cross-bootstrap --basedir=/usr \
        --auth-root-authentication-method=normal --extra-file=/tmp/root.sql || exit
      bootstrap
    fi
    mkdir -p /data/mysql
    trap 'exit 0' TERM
    if [ ! -e /data/mysql/grastate.dat ]; then
      until cluster_runs; do sleep 0.5; done
      exec mariadbd $options
    fi
    position=$(mariadbd $options --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: \([^ ,]*\).*/\1/p')
    [ -z "$position" ] || options="$options --wsrep-start-position=$position"

    {{- if ne .Values.bug "bootstraps-only-once" }}
    # After a full stop there is no cluster to join. The member with the latest write starts a new one.
    echo "${position##*:} $POD_NAME" >/tmp/position
    socat -U TCP-LISTEN:4000,fork,reuseaddr OPEN:/tmp/position &
    until cluster_runs; do
      positions=$(for n in 0 1 2; do timeout 2 socat -u TCP:db-$n.db:4000 - 2>/dev/null; done | sort -n)
      if [ "$(echo "$positions" | wc -l)" = 3 ] && [ "${positions##* }" = "$POD_NAME" ]; then
        kill $!
        bootstrap
      fi
      sleep 0.5
    done
    kill $!
    {{- end }}
    exec mariadbd $options
