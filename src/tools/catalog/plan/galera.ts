// Galera starts from the member that left last. If no member knows that it did, all wait for each
// other, and somebody has to choose one.
import { commandOf, type Command } from '../../../core/base/pure/command.ts';
import { shellWord } from '../../../core/base/pure/shell-words.ts';
import { serversOfPod } from './data/servers.ts';
import { containersOn, mountsOf, type Workload } from './data/workload.ts';

export const GALERA_STATE_FILE = 'grastate.dat';

/** `seqno` is -1 if the file was read while the server ran, or after a crash. */
export const parseGaleraState = (text: string) => ({
  isSafeToBootstrap: /^safe_to_bootstrap:\s*1\b/m.test(text),
  seqno: Number(/^seqno:\s*(\d+)/m.exec(text)?.[1] ?? -1),
});

export const UNKNOWN_SEQNO =
  'If it is -1, `mariadbd --wsrep-recover` (or `mysqld --wsrep-recover`) prints the number';
export const NEW_CLUSTER_OPTION =
  'If its entrypoint does not read that mark, also start it once with --wsrep-new-cluster';

/** The commands that show the state of a member, and that let it bootstrap the cluster. */
export function bootstrapCommands(workload: Workload, pod: string) {
  const onPvcs = containersOn(workload, workload.disks);
  const servers = serversOfPod(workload.pod).map(({ container }) => container);
  const container = onPvcs.find((one) => servers.includes(one)) ?? onPvcs[0];
  if (!container) return undefined;
  const files = workload.disks
    .flatMap((disk) => mountsOf(container, disk))
    .flatMap(({ mountPath }) => ['', '/*'].map((below) => `${shellWord(mountPath)}${below}`))
    .map((directory) => `${directory}/${GALERA_STATE_FILE}`);
  const place = [pod, '-n', workload.namespace];
  const onFile = (line: string): Command => {
    const script = `${line} $(ls ${files.join(' ')} 2>/dev/null)`;
    return commandOf('kubectl', 'exec', ...place, '-c', container.name, '--', 'sh', '-c', script);
  };
  return {
    show: onFile('grep seqno'),
    bootstrap: [
      onFile('sed -i "s/^safe_to_bootstrap.*/safe_to_bootstrap: 1/"'),
      commandOf('kubectl', 'delete', 'pod', ...place),
    ],
  };
}
