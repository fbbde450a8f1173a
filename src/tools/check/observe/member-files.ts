// Lists the mounts and the files of the members, and checks their SQLite databases.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { WrittenFiles } from '../../../core/api/ordinal/written-files.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { allMembers } from '../plan/application-state.ts';
import { mentionsPath } from '../plan/data-files.ts';
import type { ClaimMount, MemberFiles } from '../plan/history.ts';
import { withUnchangedTablesOnly } from '../plan/sqlite-rows.ts';
import type { CheckedMember } from '../plan/subject.ts';
import type { Application } from './application.ts';
import { sqliteState } from './sqlite-state.ts';

/**
 * The time between two listings. A table that changes within it is being written by the
 * application, so its rows are not recorded.
 */
const STILL_MS = 1000;

/**
 * The files before the first fault. Rows are recorded only for SQLite tables that are not changing.
 */
export async function listFilesBeforeFaults(application: Application, signal: AbortSignal) {
  const first = await listStoredFiles(application);
  if (first.members.every(({ sqlite }) => sqlite.length === 0)) return first;
  await sleep(systemClock, STILL_MS, signal);
  const second = await listStoredFiles(application);
  return {
    ...second,
    members: second.members.map((files) => withUnchangedTablesOnly(files, first.members)),
  };
}

/**
 * Lists the files of the members, and the PVCs. It also flushes the files on PVCs, so that a power
 * failure cannot legitimately lose them.
 */
export async function listStoredFiles(application: Application) {
  const claims = await application.client
    .resource(persistentVolumeClaims)
    .list(application.selection);
  const members: MemberFiles[] = [];
  for (const member of allMembers(await application.read())) {
    members.push(await filesOf(application, member, claims.items));
  }
  return {
    members,
    claims: claims.items.filter(({ metadata }) => !metadata.deletionTimestamp).map(nameOf),
  };
}

async function filesOf(
  application: Application,
  { name, group, pod }: CheckedMember,
  claims: readonly PersistentVolumeClaim[],
): Promise<MemberFiles> {
  const mounts = mountsOf(pod, claims);
  const containers = await readFiles(application, pod);
  const all = containers?.flatMap(({ files }) => files) ?? [];
  const files = [...new Map(all.map((file) => [`${file.storage}:${file.path}`, file])).values()];
  const sqlite = [];
  for (const { path, sqlite: parts } of files) {
    if (parts) sqlite.push({ path, ...(await sqliteState(parts, application.cluster.folder)) });
  }
  const times = (pod.status?.containerStatuses ?? []).map(
    ({ state }) => parseTime(state?.running?.startedAt ?? undefined) ?? 0,
  );
  const settings = (pod.spec?.containers ?? []).flatMap(({ command = [], args = [], env = [] }) => [
    ...command,
    ...args,
    ...env.flatMap(({ value }) => value ?? []),
  ]);
  return {
    member: name,
    group,
    startedMs: times.length > 0 ? Math.min(...times) : 0,
    namesMount: mentionsPath(
      settings,
      mounts.map(({ path }) => path),
    ),
    mounts,
    files: containers && files.map((file) => (file.sqlite ? { ...file, sqlite: undefined } : file)),
    isTruncated: containers?.some(({ claimsTruncated }) => claimsTruncated) ?? false,
    sqlite,
  };
}

/** Undefined if the node cannot tell, or must not be asked. */
async function readFiles({ client, cluster }: Application, pod: Pod) {
  if (cluster.namespace !== undefined) return undefined;
  const path = `/api/v1/nodes/${pod.spec?.nodeName}/proxy/writtenFiles/${keyOf(pod)}`;
  const request = { method: 'GET', path, query: { stored: 'true' } } as const;
  const answer = await client.transport.request(request).catch(() => {});
  const { containers } = (answer ?? {}) as Partial<WrittenFiles>;
  // The node lists only running containers. An incomplete listing is discarded, because the files
  // of the other containers would look lost.
  return containers && containers.length >= (pod.spec?.containers.length ?? 0)
    ? containers
    : undefined;
}

function mountsOf(pod: Pod, claims: readonly PersistentVolumeClaim[]): ClaimMount[] {
  const { containers = [], volumes = [] } = pod.spec ?? {};
  const mounts = containers
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .flatMap((mount) => {
      const claim = volumes.find(({ name }) => name === mount.name)?.persistentVolumeClaim
        ?.claimName;
      if (claim === undefined) return [];
      const { spec } =
        claims.find((other) => keyOf(other) === `${namespaceOf(pod)}/${claim}`) ?? {};
      const path = `/${mount.mountPath}`.replace(/^\/+/, '/').replace(/\/$/, '');
      const subPath = (mount.subPath ?? mount.subPathExpr ?? '').replace(/^\.(\/|$)|\/$/g, '');
      return [{ path, subPath, claim, volume: spec?.volumeName ?? '' }];
    });
  return [...new Map(mounts.map((mount) => [mount.path, mount])).values()];
}
