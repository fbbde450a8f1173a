// PostgreSQL opens its port before it has replayed its write-ahead log. A pod with a TCP probe, or
// without a probe, is therefore ready while its data may still turn out to be unusable.
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { shellQuote } from '../../../core/base/pure/shell-words.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { serversOfPod } from '../../catalog/plan/data/servers.ts';
import { NO_SERVER_FOUND, STILL_RECOVERING, type RecoveryWait } from '../recovery-wait.ts';

/** Where images and charts put the data directory, relative to the mount path of its volume. */
const DEPTHS = ['', '/*', '/*/*', '/*/*/*'];

export const recoveryWaitsOf = (pod: Pod): RecoveryWait[] =>
  serversOfPod(pod.spec ?? {})
    .filter(({ database }) => database.protocol?.name === 'postgres')
    .map(({ container }) => ({
      database: 'PostgreSQL',
      container: container.name,
      whyUnseen: 'its container shows no readable postmaster.pid',
      command: commandFor(container, pod),
    }));

/**
 * The server's files need neither a port nor a login. It writes its start time to line 3 of
 * `postmaster.pid`, and since version 10 its state to line 8. A file from before the pod's start is
 * the original's. In a recovery from an archive the server answers queries early, and removes
 * `recovery.signal` at the end. A standby never ends its recovery, so it only has to get past its
 * start. With `hot_standby=off`, a recovery after a crash has the state `standby` too.
 */
function commandFor({ volumeMounts = [] }: Container, { spec, status }: Pod): string {
  const isClaim = (name: string) =>
    spec?.volumes?.some((volume) => volume.name === name && volume.persistentVolumeClaim);
  const directories = volumeMounts
    .filter(({ name }) => isClaim(name))
    .flatMap(({ mountPath }) => DEPTHS.map((depth) => shellQuote(mountPath) + depth));
  const paths = ['"${PGDATA:-.}"', ...directories];
  const sinceSeconds = Math.floor((parseTime(status?.startTime) ?? 0) / 1000);
  return `found=
has_recovered() {
  { read -r _; read -r _; read -r started; read -r _; read -r _; read -r _; read -r _; read -r state; } <"$1/postmaster.pid"
  [ "$started" -ge ${sinceSeconds} ] 2>/dev/null || return
  if [ -e "$1/standby.signal" ] || grep -qsi '^ *standby_mode.*\\(on\\|true\\)' "$1/recovery.conf"; then
    [ "$state" != standby ] || return 0
  elif [ -e "$1/recovery.signal" ]; then return 1
  fi
  [ "$state" = ready ] || grep -qs '^[89]\\.' "$1/PG_VERSION"
}
recovers() {
  for directory in ${paths.join(' ')}; do
    [ -r "$directory/postmaster.pid" ] || continue
    found=true
    has_recovered "$directory" && return 1
  done
  [ "$found" ]
}
while recovers; do echo '${STILL_RECOVERING}'; sleep 2; done
[ "$found" ] || echo '${NO_SERVER_FOUND}'`;
}
