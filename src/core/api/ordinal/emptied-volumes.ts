// Finds the edits of an OrdinalSet after which a member would start without its data (OS-110).
// A StatefulSet refuses most of them, because its claim templates are immutable.
import { nameOf } from '../meta/object.ts';
import { ORDINAL_GROUP, type AnySet } from './any-set.ts';
import { claimName } from './members.ts';
import { memberClaims, memberTemplate } from './overrides.ts';

/**
 * On a set: the accepted changes as `OLD:NEW`, separated by commas. Each names the new volume too,
 * because the annotation outlasts the edit that it was meant for.
 */
export const ACCEPT_EMPTY = `${ORDINAL_GROUP}/accept-empty-volumes`;

/** Stands for `NEW` if no volume follows. The name of a volume cannot have a capital letter. */
export const NO_VOLUME = 'None';

export interface EmptiedVolume {
  /** The claim template whose PVC has the data. */
  readonly from: string;
  /** Where that PVC was mounted, if it was. */
  readonly path: string | undefined;
  /** The volume that takes its place, or NO_VOLUME. */
  readonly to: string;
  /** True if `to` is a claim template, whose PVC may already exist. */
  readonly isClaim: boolean;
}

interface Mount {
  readonly name: string;
  readonly path: string;
}

function storageOf(set: AnySet, ordinal: number) {
  const { spec } = memberTemplate(set, ordinal, set.spec?.template ?? {});
  const mounts = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(
    ({ volumeMounts, volumeDevices }): Mount[] => [
      ...(volumeMounts ?? []).map(({ name, mountPath }) => ({ name, path: mountPath })),
      ...(volumeDevices ?? []).map(({ name, devicePath }) => ({ name, path: devicePath })),
    ],
  );
  const claims = memberClaims(set, ordinal);
  const templates = claims.map(nameOf);
  const isClaim = (name: string) => templates.includes(name);
  const volumeOf = (name: string) =>
    isClaim(name) ? undefined : spec?.volumes?.find((volume) => volume.name === name);
  const hasSource = (name: string) => {
    const template =
      claims.find((claim) => nameOf(claim) === name) ??
      volumeOf(name)?.ephemeral?.volumeClaimTemplate;
    return Boolean(template?.spec?.dataSource ?? template?.spec?.dataSourceRef);
  };
  const isConfiguration = (name: string) => {
    const { configMap, secret, projected, downwardAPI } = volumeOf(name) ?? {};
    return Boolean(configMap ?? secret ?? projected ?? downwardAPI);
  };
  /** True if an ordinary volume names the member's PVC of a claim template. */
  const namesClaimOf = (name: string, template: string) =>
    volumeOf(name)?.persistentVolumeClaim?.claimName === claimName(template, set, ordinal);
  return { mounts, templates, isClaim, hasSource, isConfiguration, namesClaimOf };
}

type Storage = ReturnType<typeof storageOf>;

const asFolder = (path: string) => `/${path}/`.replaceAll(/\/+/g, '/');
const isSame = (a: Mount, b: Mount) => a.name === b.name && asFolder(a.path) === asFolder(b.path);

/** What the member of `ordinal` would no longer see, apart from what the user has accepted. */
export function emptiedVolumes(before: AnySet, after: AnySet, ordinal: number): EmptiedVolume[] {
  const old = storageOf(before, ordinal);
  const next = storageOf(after, ordinal);
  const accepted = (after.metadata.annotations?.[ACCEPT_EMPTY] ?? '').split(/[\s,]+/);
  return old.templates.flatMap((from) =>
    successorsOf(from, old, next)
      .filter(({ to }) => !accepted.includes(`${from}:${to}`))
      .map(({ path, to }) => ({ from, path, to, isClaim: next.isClaim(to) })),
  );
}

/** The volumes without data that take the place of the claim template `from`. */
function successorsOf(
  from: string,
  old: Storage,
  next: Storage,
): Pick<EmptiedVolume, 'path' | 'to'>[] {
  const isKept = (name: string) => old.isClaim(name) && next.isClaim(name);
  const lacksData = (name: string) =>
    !isKept(name) && !next.hasSource(name) && !next.namesClaimOf(name, from);
  const added = next.mounts
    .filter(
      (mount) =>
        !old.mounts.some((other) => isSame(other, mount)) || (mount.name === from && !isKept(from)),
    )
    .filter(({ name }) => !(isKept(from) && next.isConfiguration(name)));
  const lost = old.mounts.filter(
    (mount) =>
      mount.name === from && !(isKept(from) && next.mounts.some((other) => isSame(other, mount))),
  );
  const inPlaceOf = ({ path }: Mount) =>
    added.filter((mount) => mount.name === from || asFolder(path).startsWith(asFolder(mount.path)));
  if (lost.some((mount) => inPlaceOf(mount).length > 0)) {
    return lost.flatMap((mount) => {
      const empty = inPlaceOf(mount).find(({ name }) => lacksData(name));
      return empty ? { path: mount.path, to: empty.name } : [];
    });
  }
  const keepsData = isKept(from) || old.mounts.some(({ name }) => isKept(name));
  if (keepsData || next.mounts.some(({ name }) => next.namesClaimOf(name, from))) return [];
  // A chart may rename its only claim template and move the mount in the same edit.
  const renamed = [...added.map(({ name }) => name).filter(next.isClaim), ...next.templates];
  const to = renamed.length > 0 ? renamed.find(lacksData) : NO_VOLUME;
  return to === undefined ? [] : [{ path: lost[0]?.path, to }];
}

/** Names the field, the way that keeps the data, and the annotation that accepts the loss. */
export function emptiedMessage(volumes: readonly EmptiedVolume[]): string {
  const distinct = [
    ...new Map(volumes.toReversed().map((volume) => [volume.from, volume])).values(),
  ];
  const names = distinct.map(({ from }) => from).toSorted();
  const pairs = [...new Set(volumes.map(({ from, to }) => `${from}:${to}`))].toSorted();
  const changes = distinct.map(({ from, path, to, isClaim }) => {
    const data = `the data that claim template "${from}" has${path === undefined ? '' : ` at ${path}`}`;
    if (to === NO_VOLUME) return `the members would restart without ${data}`;
    return `the ${isClaim ? 'empty ' : ''}volume "${to}" would take the place of ${data}`;
  });
  return (
    `spec.volumeClaimTemplates: ${changes.join(', and ')}. ` +
    `To keep the data, keep the claim template "${names.join('" and "')}" under that name, and mount it there. ` +
    `To start the members without the data, give the set the annotation ${ACCEPT_EMPTY}=${pairs.join(',')}; the old PVCs are then kept`
  );
}
