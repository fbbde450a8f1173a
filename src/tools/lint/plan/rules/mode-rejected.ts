// Finds databases that refuse the group-writable mode that fsGroup gives their files, when the new
// version drops the chmod that corrected it.
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import { hasPvc } from '../../../catalog/plan/data/data-directories.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import {
  databaseIn,
  containerPairsOf,
  scriptsOfDataContainers,
  type ContainerPair,
} from '../kept-files.ts';

export const modeRejected: Rule = (change) =>
  containerPairsOf(change).flatMap((pairs) =>
    pairs.flatMap((pair) => problemOf(pair) ?? []).slice(0, 1),
  );

const correctsMode = (running: ContainerInVersion) =>
  /\bchmod\s+(-\w+\s+)*(0*7[05]0|g[o]?-r?w|og-r?w)/.test(scriptsOfDataContainers(running));

function problemOf({ old, next }: ContainerPair): Problem | undefined {
  const { fsGroup, fsGroupChangePolicy } = next.workload.pod.securityContext ?? {};
  if (fsGroup === undefined || fsGroupChangePolicy === 'OnRootMismatch') return undefined;
  // fsGroup does not apply to a host path or to NFS.
  const database = hasPvc(next) ? databaseIn(next) : undefined;
  if (!database?.files?.mustOwn || !correctsMode(old) || correctsMode(next)) return undefined;
  return {
    // This is only a warning, because the image's entry point may correct the mode too.
    severity: 'warning',
    object: next.workload.object,
    message: `fsGroup makes the files group-writable at each start, which ${database.name} refuses. The previous version corrected their mode with chmod, and the new one does not.`,
    steps: [
      {
        how: 'Keep the init container that runs chmod, or set fsGroupChangePolicy: OnRootMismatch.',
      },
    ],
    scenarios: ['upgrade'],
  };
}
