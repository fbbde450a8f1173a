// PostgreSQL opens its port before it has replayed its write-ahead log. A pod with a TCP probe, or
// without a probe, is therefore ready while its data may still turn out to be unusable.
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';

/** What the command of a wait prints whenever it finds the server still recovering. */
export const STILL_RECOVERING = 'ordinal: still recovering';
/** What it prints if it cannot tell, because it can read no file of a running server. */
export const NO_SERVER_FOUND = 'ordinal: no server found';

/** Where images and charts put the data directory, relative to the mount path of its volume. */
const DEPTHS = ['', '/*', '/*/*', '/*/*/*'];

export interface RecoveryWait {
  readonly container: string;
  /** A shell command that ends when the server no longer recovers. */
  readonly command: string;
}

export const recoveryWaitsOf = (pod: Pod): RecoveryWait[] =>
  serversOfPod(pod.spec ?? {})
    .filter(({ database }) => database.protocol?.name === 'postgres')
    .map(({ container }) => ({ container: container.name, command: commandFor(container, pod) }));

/**
 * The server's files need neither a port nor a login. It writes its state to `postmaster.pid`. In a
 * recovery from an archive it answers queries early, and removes `recovery.signal` at the end. A
 * standby never ends its recovery, so it only has to get past its start.
 */
function commandFor({ volumeMounts = [] }: Container, { spec }: Pod): string {
  const isClaim = (name: string) =>
    spec?.volumes?.some((volume) => volume.name === name && volume.persistentVolumeClaim);
  const directories = volumeMounts
    .filter(({ name }) => isClaim(name))
    .flatMap(({ mountPath }) => DEPTHS.map((depth) => shellQuote(mountPath) + depth));
  const files = ['"${PGDATA:-.}"', ...directories].map((path) => `${path}/postmaster.pid`);
  return `found=
recovers() {
  for file in ${files.join(' ')}; do
    [ -r "$file" ] || continue
    found=true
    grep -qx starting "$file" && return
    [ -e "\${file%/*}/recovery.signal" ] && [ ! -e "\${file%/*}/standby.signal" ] && return
  done
  return 1
}
while recovers; do echo '${STILL_RECOVERING}'; sleep 2; done
[ "$found" ] || echo '${NO_SERVER_FOUND}'`;
}
