// PostgreSQL opens its port before it has replayed its write-ahead log. A pod with a TCP probe, or
// without a probe, is therefore ready while its data may still turn out to be unusable.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { serversOfPod, type Server } from '../../../catalog/plan/data/servers.ts';

/** What the command of a wait prints whenever it finds the server still recovering. */
export const STILL_RECOVERING = 'ordinal: still recovering';

export interface RecoveryWait {
  readonly container: string;
  /** A shell command that ends when the server no longer says that it recovers. */
  readonly command: string;
}

export const recoveryWaitsOf = (pod: Pod): RecoveryWait[] =>
  serversOfPod(pod.spec ?? {})
    .filter(({ database }) => database.protocol?.name === 'postgres')
    .map((server) => ({ container: server.container.name, command: commandFor(server) }));

function commandFor({ container: { ports = [] }, database: { protocol } }: Server): string {
  const usual = protocol?.ports[0];
  const named = ports.find(
    ({ name = '', containerPort }) => containerPort === usual || protocol?.portName.test(name),
  );
  const port = (named ?? ports[0])?.containerPort ?? usual;
  // Only the exit code 1 means that a server has answered, and rejects connections.
  const rejects = `pg_isready -q -h 127.0.0.1 -p "\${PGPORT:-${port}}" -U postgres; [ $? = 1 ]`;
  // A standby with `hot_standby = off` never accepts connections.
  const isWarmStandby = `grep -qs '^standby' "$PGDATA/postmaster.pid"`;
  return `while ${rejects} && ! ${isWarmStandby}; do echo '${STILL_RECOVERING}'; sleep 2; done`;
}
