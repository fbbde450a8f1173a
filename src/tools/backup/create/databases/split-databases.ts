// Finds the servers whose data and log are on different PVCs. Unless both copies are from one
// moment, the restored database may start, and silently lack rows.
import { posix } from 'node:path';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { isBlock } from '../../../../core/api/storage/volume-disk.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { shellWord } from '../../../../core/base/pure/shell-words.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  mountPathOf,
  outputOf,
  withHelper,
  type Shell,
} from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { trySecondMount } from '../../../../core/volume-copy/second-mount.ts';
import { directoriesOf, locateContainerPath } from '../../../catalog/plan/data/data-directories.ts';
import { serversIn, type DatabaseContainer } from '../../../catalog/plan/data/servers.ts';
import {
  mountedClaimsOf,
  podWorkloadOf,
  type KnownObjects,
} from '../../../catalog/plan/data/workload.ts';
import type { FurtherFiles } from '../../../catalog/plan/database.ts';
import { askContainer } from '../../../stops/ask-container.ts';
import { readerBeside, type PodVolumes } from '../../../stops/reader-beside.ts';

export interface SplitDatabase {
  readonly claims: readonly PersistentVolumeClaim[];
  /** Such as `PostgreSQL in pod db-0 has its data and its write-ahead log on different PVCs`. */
  readonly text: string;
}

/** Deep enough for `pgroot/data/pg_tblspc/16384` below a directory of the user's. */
const DEPTH_MAX = 5;

interface Search extends PodVolumes {
  readonly server: DatabaseContainer;
  readonly log: FurtherFiles;
}

/** It throws only if the operation is aborted. */
export async function findSplitDatabase(
  cluster: OpenCluster,
  { known, ...volumes }: PodVolumes & { readonly known: KnownObjects },
  work: OperationContext,
): Promise<SplitDatabase | undefined> {
  for (const server of serversIn(podWorkloadOf(volumes.pod), known)) {
    const mounted = mountedClaimsOf(server);
    const own = volumes.claims.filter((one) => mounted.includes(nameOf(one)) && !isBlock(one));
    const [log] = server.database.files?.further ?? [];
    if (!log || own.length < 2) continue;
    const search = { ...volumes, claims: own, server, log };
    const among = (groups: readonly (string | undefined)[][]) => {
      const found = groups.map((names) => own.filter((claim) => names.includes(nameOf(claim))));
      return [...new Set(found.filter(({ length }) => length > 1).flat())];
    };
    const shown = among(byManifests(search));
    const claims = shown.length > 0 ? shown : among(await byLinks(cluster, search, work));
    if (claims.length === 0) continue;
    const text = `${server.database.name} in pod ${nameOf(volumes.pod)} has its data and its ${log.content} on different PVCs`;
    return { claims, text };
  }
  return undefined;
}

const claimOf = (volume: string | undefined, { workload }: DatabaseContainer) =>
  workload.disks.find((disk) => disk.volume === volume)?.claims[0];

const claimAt = (path: string, server: DatabaseContainer) =>
  claimOf(locateContainerPath(path, server).volume, server);

/** Each entry has the PVCs of files that belong together. */
function byManifests({ server, log }: Search) {
  const inside = (server.container.volumeMounts ?? [])
    .filter(({ mountPath }) => log.separatedAt?.includes(posix.basename(mountPath)))
    .map(({ name, mountPath }) => [
      claimOf(name, server),
      claimAt(posix.dirname(mountPath), server),
    ]);
  return [directoriesOf(server).map(({ volume }) => claimOf(volume, server)), ...inside];
}

/** Each entry has a PVC, and those to which its links lead. */
async function byLinks(cluster: OpenCluster, search: Search, work: OperationContext) {
  const { pod, server, log } = search;
  if (!log.separatedAt) return [];
  const { container } = server;
  const roots = (container.volumeMounts ?? []).flatMap(({ name, mountPath: path }) => {
    const claim = claimOf(name, server);
    return claim ? { claim, path } : [];
  });
  const script = linkScript(roots, log, 'readlink -f');
  const lines =
    (await askContainer(cluster, { pod, container, script }, work)) ??
    (await askHelper(cluster, search, work));
  const groups: (string | undefined)[][] = [];
  for (const line of lines) {
    if (line.startsWith(HEADING)) groups.push([line.slice(HEADING.length)]);
    else if (line.startsWith('/')) groups.at(-1)?.push(claimAt(line, server));
  }
  return groups;
}

const HEADING = 'links of ';

function linkScript(
  roots: readonly { claim: string; path: string }[],
  { separatedAt = [] }: FurtherFiles,
  readlink: string,
): string {
  const tests = separatedAt.map((entry) => `-path ${shellWord(`*/${entry}`)}`).join(' -o ');
  const lists = roots.map(
    ({ claim, path }) =>
      `echo ${shellWord(HEADING + claim)}; find ${shellWord(path)} -xdev -maxdepth ${DEPTH_MAX} -type l \\( ${tests} \\) -exec ${readlink} {} \\; 2>/dev/null`,
  );
  return [...lists, 'true'].join('; ');
}

/** For an image without a shell. The helper has the PVCs at other paths, so it follows no link. */
async function askHelper(cluster: OpenCluster, search: Search, work: OperationContext) {
  const { pod, claims, log } = search;
  const roots = claims.map((claim, at) => ({ claim: nameOf(claim), path: mountPathOf(at) }));
  // The loss of this helper pod is no reason to restart the whole backup.
  const look = {
    request: readerBeside(cluster, search),
    work: { ...work, onHelperLost: undefined },
  };
  let output = '';
  const list = async (helper: Shell) =>
    (output = await outputOf(helper, linkScript(roots, log, 'readlink')));
  await trySecondMount(claims, () => withHelper(cluster, look, list)).catch((error: unknown) => {
    work.signal.throwIfAborted();
    work.warn(`the PVCs of ${nameOf(pod)} could not be examined: ${errorMessage(error)}`);
  });
  return output.split('\n');
}
