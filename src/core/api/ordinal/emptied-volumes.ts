// Finds the edits of an OrdinalSet that put an empty volume where a member has its data (OS-110).
// A StatefulSet refuses most of them, because its claim templates are immutable.
import { nameOf } from '../meta/object.ts';
import { ORDINAL_GROUP, type AnySet } from './any-set.ts';
import { memberClaims, memberTemplate } from './overrides.ts';

/**
 * On a set: the accepted changes as `OLD:NEW`, separated by commas. Each names the new volume too,
 * because the annotation outlasts the edit that it was meant for.
 */
const ACCEPT_EMPTY = `${ORDINAL_GROUP}/accept-empty-volumes`;

export interface EmptiedVolume {
  /** The claim template whose PVC has the data. */
  readonly from: string;
  /** Where that PVC was mounted. */
  readonly path: string;
  /** The volume that takes its place. */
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
  const isClaim = (name: string) => claims.some((claim) => nameOf(claim) === name);
  const startsEmpty = (name: string) => {
    const volume = spec?.volumes?.find((one) => one.name === name);
    const template =
      claims.find((claim) => nameOf(claim) === name) ?? volume?.ephemeral?.volumeClaimTemplate;
    if (template) return !template.spec?.dataSource && !template.spec?.dataSourceRef;
    // A volume without a source is an emptyDir.
    return volume !== undefined && (!!volume.emptyDir || Object.keys(volume).length === 1);
  };
  return { mounts, isClaim, startsEmpty };
}

const asFolder = (path: string) => `/${path}/`.replaceAll(/\/+/g, '/');
const isSame = (a: Mount, b: Mount) => a.name === b.name && asFolder(a.path) === asFolder(b.path);

/** What the member of `ordinal` would no longer see, apart from what the user has accepted. */
export function emptiedVolumes(before: AnySet, after: AnySet, ordinal: number): EmptiedVolume[] {
  const [old, next] = [storageOf(before, ordinal), storageOf(after, ordinal)];
  const accepted = (after.metadata.annotations?.[ACCEPT_EMPTY] ?? '').split(/[\s,]+/);
  const data = old.mounts.filter(({ name }) => old.isClaim(name));
  const added = next.mounts.filter(
    (mount) =>
      next.startsEmpty(mount.name) &&
      !(old.isClaim(mount.name) && next.isClaim(mount.name)) &&
      (old.isClaim(mount.name) || !old.mounts.some((one) => isSame(one, mount))),
  );
  // A chart may rename its only claim template and move the mount in the same edit.
  const keepsNone = !data.some(({ name }) => next.isClaim(name));
  const renamed = keepsNone ? added.find(({ name }) => next.isClaim(name)) : undefined;
  return data.flatMap((mount) => {
    const isKept = next.isClaim(mount.name) && next.mounts.some((one) => isSame(one, mount));
    if (isKept) return [];
    const isAbove = ({ path }: Mount) => asFolder(mount.path).startsWith(asFolder(path));
    const inPlace = added.find((one) => isAbove(one) || one.name === mount.name) ?? renamed;
    if (!inPlace || accepted.includes(`${mount.name}:${inPlace.name}`)) return [];
    const { name: to } = inPlace;
    return { from: mount.name, path: mount.path, to, isClaim: next.isClaim(to) };
  });
}

/** Names the field, the way that keeps the data, and the annotation that accepts the loss. */
export function emptiedMessage(volumes: readonly EmptiedVolume[]): string {
  const distinct = [...new Map(volumes.toReversed().map((one) => [one.from, one])).values()];
  const names = distinct.map(({ from }) => from).toSorted();
  const pairs = [...new Set(volumes.map(({ from, to }) => `${from}:${to}`))].toSorted();
  const changes = distinct.map(
    ({ from, path, to }) =>
      `the empty volume "${to}" would take the place of the data that claim template "${from}" has at ${path}`,
  );
  return (
    `spec.volumeClaimTemplates: ${changes.join(', and ')}. ` +
    `To keep the data, keep the claim template "${names.join('" and "')}" under that name, and mount it there. ` +
    `To start the members on empty volumes, give the set the annotation ${ACCEPT_EMPTY}=${pairs.join(',')}; the old PVCs are then kept`
  );
}
