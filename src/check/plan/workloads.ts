// The built-in workloads of `ordinal check`: shell scripts that write and read IDs with the
// database's own client. They treat the members of a set as one replicated database.
import type { Container } from '../../api/generated/types.ts';
import { shellQuote } from '../../base/pure/shell-words.ts';

export const WORKLOAD_NAMES = ['postgres', 'mysql', 'redis', 'mongodb', 'etcd'] as const;
export type WorkloadName = (typeof WORKLOAD_NAMES)[number];

export interface WorkloadTarget {
  /** The DNS names of all members of the set. */
  readonly hosts: readonly string[];
  /** The set's main container. The client pod has its environment. */
  readonly container: Container;
}

/** Scripts for a POSIX shell. */
export interface Workload {
  /** Exits with 0 only if the database has acknowledged the write of `$ID`. */
  readonly write: string;
  /** Prints the stored IDs, one per line, and fails if the database cannot be asked. */
  readonly read: string;
  /**
   * `write` does not end. It writes each ID after `$ID`, and prints `ok ID` or `failed ID CAUSE`.
   */
  readonly isSession?: true;
}

interface Database {
  readonly defaultPort: number;
  readonly portName: RegExp;
  /** Matches the name of the image, or of a program in the command. */
  readonly program: RegExp;
  /** Defines the functions `put HOST` and `get HOST`, which fail unless HOST accepts writes. */
  readonly functions: string;
  /** Replaces `put` where the client takes too long to start for each write. */
  readonly session?: string;
  /** Whether the client finds the leader by itself, so that HOST lists all members. */
  readonly findsLeader?: boolean;
}

/**
 * `setting NAME...` sets $value to the first variable that has one, directly or in NAME_FILE.
 * `within SECONDS COMMAND...` limits a command where the image has `timeout`.
 */
const PRELUDE = `
setting() {
  for name; do
    eval "value=\\\${$name:-} file=\\\${\${name}_FILE:-}"
    [ -n "$value" ] || [ ! -r "$file" ] || value=$(cat "$file")
    [ -z "$value" ] || return 0
  done
  return 1
}
within() {
  if command -v timeout >/dev/null; then timeout "$@"; else shift; "$@"; fi
}`;

// With the padding, a few writes need a new block, so that they notice a full volume.
const POSTGRES = `
setting POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER \\
  PATRONI_SUPERUSER_USERNAME PGUSER_SUPERUSER PGUSER
export PGUSER="\${value:-postgres}"
setting POSTGRES_PASSWORD POSTGRESQL_PASSWORD \\
  PATRONI_SUPERUSER_PASSWORD PGPASSWORD_SUPERUSER PGPASSWORD
export PGPASSWORD="$value"
setting POSTGRES_DB POSTGRES_DATABASE POSTGRESQL_DATABASE PGDATABASE POSTGRES_USER
export PGDATABASE="\${value:-postgres}" PGCONNECT_TIMEOUT=2 PGTARGETSESSIONATTRS=read-write
sql() { within "$1" psql -XAtqw -v ON_ERROR_STOP=1 -h "$2" -p "$port" -c "$3"; }
put() {
  sql 5 "$1" "SET client_min_messages = warning;
    CREATE TABLE IF NOT EXISTS ordinal_check (id bigint, padding text);
    INSERT INTO ordinal_check VALUES ($ID, repeat('x', 1900))"
}
get() {
  table=$(sql 5 "$1" "SELECT to_regclass('ordinal_check')") || return
  [ -z "$table" ] || sql 20 "$1" 'SELECT DISTINCT id FROM ordinal_check'
}`;

// root may write to a read-only replica, so the script has to ask first.
const MYSQL = `
user=root
if ! setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD && setting MARIADB_USER MYSQL_USER; then
  user=$value
  setting MARIADB_PASSWORD MYSQL_PASSWORD
fi
export MYSQL_PWD="$value"
setting MARIADB_DATABASE MYSQL_DATABASE
database=\${value:-ordinal_check}
table="\\\`$database\\\`.ordinal_check"
client=$(command -v mariadb || echo mysql)
sql() { within "$1" "$client" --protocol=tcp --connect-timeout=2 -h "$2" -P "$port" -u "$user" -NBe "$3"; }
inspect() {
  state=$(sql 5 "$1" "SELECT CONCAT(@@read_only IN ('0', 'OFF'), COUNT(*)) FROM information_schema.tables
    WHERE table_schema = '$database' AND table_name = 'ordinal_check'") || return
  case $state in 1?) ;; *) echo "$1 is read-only" >&2; return 1 ;; esac
}
put() {
  inspect "$1" || return
  [ "$state" = 11 ] || sql 5 "$1" "CREATE DATABASE IF NOT EXISTS \\\`$database\\\`;
    CREATE TABLE IF NOT EXISTS $table (id bigint PRIMARY KEY)" || return
  sql 5 "$1" "REPLACE INTO $table VALUES ($ID)"
}
get() { inspect "$1" && { [ "$state" = 10 ] || sql 20 "$1" "SELECT id FROM $table"; }; }`;

// redis-cli prints an error like a value and exits with 0. Before 7.4 it has no connection timeout.
const REDIS = `
! setting REDIS_PASSWORD VALKEY_PASSWORD REDISCLI_AUTH AUTH || export REDISCLI_AUTH="$value"
client=$(command -v valkey-cli || echo redis-cli)
ask() { seconds=$1 server=$2; shift 2; reply=$(within "$seconds" "$client" -c -h "$server" -p "$port" "$@"); }
refused() { echo "$server: \${reply:-no reply}" >&2; return 1; }
put() {
  ask 2 "$1" sadd ordinal-check "$ID"
  case $reply in 0 | 1) ;; *) refused ;; esac
}
get() {
  ask 2 "$1" role
  case $reply in master*) ;; slave*) reply='is a replica'; refused; return ;; *) refused; return ;; esac
  ask 20 "$1" smembers ordinal-check || { refused; return; }
  case $reply in *[A-Za-z]*) refused ;; *) echo "$reply" ;; esac
}`;

// The members of Ordinal's operator have no password, only the key with which they authenticate.
const MONGODB = `
source=admin
setting MONGO_INITDB_ROOT_USERNAME MONGODB_INITDB_ROOT_USERNAME MONGODB_ROOT_USER
user=\${value:-root}
if ! setting MONGO_INITDB_ROOT_PASSWORD MONGODB_INITDB_ROOT_PASSWORD MONGODB_ROOT_PASSWORD && [ -r /etc/mongodb/key ]; then
  user=__system source=local value=$(tr -d ' \\t\\r\\n' </etc/mongodb/key)
fi
password=$value
export HOME="\${TMPDIR:-/tmp}" MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING=1
evaluate() {
  export CHECK_USER="$user" CHECK_PASSWORD="$password"
  limits="serverSelectionTimeoutMS=3000&connectTimeoutMS=2000&socketTimeoutMS=$1"
  options="authSource=$source&$limits"
  mongosh --quiet --norc --nodb --eval "function open() {
    const { env } = process;
    const login = [env.CHECK_USER, env.CHECK_PASSWORD].map(encodeURIComponent).join(':') + '@';
    const uri = 'mongodb://' + (env.CHECK_PASSWORD ? login : '') + '$hosts/?$options';
    return new Mongo(uri).getDB('ordinal_check');
  } $2"
}
get() {
  reply=$(evaluate 20000 "const database = open();
    if (!database.hello().isWritablePrimary) throw new Error('not the primary');
    print(database.ids.distinct('id').join('\\\\n'))") || { echo "$reply" >&2; return 1; }
  echo "$reply" | sed -n '/^[0-9][0-9]*$/p'
}`;

const MONGODB_SESSION = `
evaluate 3000 "let database;
  for (let id = $ID + 1; ; id++) {
    try {
      database = database || open();
      if (!database.ids.insertOne({ id }).acknowledged) throw new Error('not acknowledged');
      print('ok ' + id);
    } catch (error) {
      print('failed ' + id + ' ' + String(error).split('\\\\n')[0].slice(0, 300));
    }
    sleep(200);
  }"`;

// etcdctl refuses an option that is also in its environment, so everything is set there.
const ETCD = `
export ETCDCTL_API=3 ETCDCTL_DIAL_TIMEOUT=1s
[ -n "\${ETCDCTL_USER:-}" ] || ! setting ETCD_ROOT_PASSWORD || export ETCDCTL_USER="root:$value"
if [ -z "\${ETCDCTL_CERT:-}" ] && [ -n "\${ETCD_CERT_FILE:-}" ]; then
  export ETCDCTL_CERT="$ETCD_CERT_FILE" ETCDCTL_KEY="\${ETCD_KEY_FILE:-}"
fi
[ -z "\${ETCD_TRUSTED_CA_FILE:-}" ] || export ETCDCTL_CACERT="\${ETCDCTL_CACERT:-$ETCD_TRUSTED_CA_FILE}"
scheme=http
[ -z "\${ETCDCTL_CACERT:-}\${ETCDCTL_CERT:-}" ] || scheme=https
ask() {
  limit=$1 endpoint=$scheme://$2:$port
  shift 2
  ETCDCTL_WRITE_OUT=simple ETCDCTL_COMMAND_TIMEOUT=$limit ETCDCTL_ENDPOINTS=$endpoint etcdctl "$@"
}
put() { ask 2s "$1" put "ordinal-check/$ID" "$ID" >/dev/null; }
get() { ask 3s "$1" get --prefix --print-value-only ordinal-check/; }`;

const DATABASES: Readonly<Record<WorkloadName, Database>> = {
  postgres: {
    defaultPort: 5432,
    portName: /^(tcp-)?postgres(ql)?$/,
    program: /^(postgres(ql)?(-repmgr)?|postgis|pgvector|timescaledb(-ha)?|patroni|spilo.*)$/,
    functions: POSTGRES,
  },
  mysql: {
    defaultPort: 3306,
    portName: /^(tcp-)?(mysql|mariadb)$/,
    program: /^(mysqld?|mysql-server|mariadbd?|mariadb-galera|percona(-server|-xtradb-cluster)?)$/,
    functions: MYSQL,
  },
  redis: {
    defaultPort: 6379,
    portName: /^(tcp-)?(redis|valkey)$/,
    program: /^(redis|valkey)(-server|-cluster|-stack|-stack-server)?$/,
    functions: REDIS,
  },
  mongodb: {
    defaultPort: 27_017,
    portName: /^(tcp-)?mongo(d|db)?$/,
    program: /^(mongo(d|db)?|mongodb-(community|enterprise)-server|percona-server-mongodb)$/,
    functions: MONGODB,
    session: MONGODB_SESSION,
    findsLeader: true,
  },
  etcd: { defaultPort: 2379, portName: /^etcd(-client)?$/, program: /^etcd$/, functions: ETCD },
};

/** The member that took the last write comes first, so that a dead one delays only one write. */
const WRITE = `
memory=\${TMPDIR:-/tmp}/ordinal-check-leader last=
{ read -r last <"$memory"; } 2>/dev/null
[ -n "$last" ] && put "$last" && exit 0
for host in $hosts; do
  [ "$host" != "$last" ] && put "$host" || continue
  { echo "$host" >"$memory"; } 2>/dev/null
  exit 0
done
exit 1`;

/**
 * A client may reach any member that accepts writes, so an ID counts only if all of them have it.
 */
const READ = `
answered=
for host in $hosts; do
  found=$(get "$host") || continue
  [ -z "$answered" ] || found=$(printf '%s\\n' "$ids" "$found" | sort | uniq -d)
  ids=$found answered=yes
done
[ -n "$answered" ] || exit 1
[ -z "$ids" ] || echo "$ids"`;

export function builtInWorkload(name: WorkloadName, target: WorkloadTarget): Workload {
  const database = DATABASES[name];
  const port = declaredPort(database, target.container) ?? database.defaultPort;
  const hosts = database.findsLeader
    ? target.hosts.map((host) => `${host}:${port}`).join(',')
    : target.hosts.join(' ');
  const start = `hosts=${shellQuote(hosts)} port=${port}${PRELUDE}${database.functions}`;
  const read = start + READ;
  if (database.session) return { write: start + database.session, read, isSession: true };
  return { write: start + WRITE, read };
}

/** Whether a container runs the database, judged by its ports, its image and its command. */
export function isServerOf(name: WorkloadName, container: Container): boolean {
  const database = DATABASES[name];
  if (declaredPort(database, container) !== undefined) return true;
  // Sidecars such as Redis Sentinel use the server's image, but listen on other ports.
  if (container.ports?.length) return false;
  const image = container.image?.split('@')[0]?.split('/').at(-1)?.split(':')[0] ?? '';
  const words = [...(container.command ?? []), ...(container.args ?? [])].join(' ').split(/\s+/);
  const programs = words.map((word) => word.split('/').at(-1) ?? '');
  return [image, ...programs].some((program) => database.program.test(program));
}

function declaredPort(database: Database, { ports = [] }: Container): number | undefined {
  const port =
    ports.find(({ containerPort }) => containerPort === database.defaultPort) ??
    ports.find(({ name = '' }) => database.portName.test(name));
  return port?.containerPort;
}
