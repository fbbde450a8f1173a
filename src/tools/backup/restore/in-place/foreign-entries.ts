// Several applications may share one volume, each through its own `subPath`. A restore in place
// replaces the whole volume, so it first makes sure that the volume has nothing else.
import { containersOf, podSpecsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import { keyOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { shellQuote } from '../../../../core/base/pure/shell-words.ts';
import { STAGING_DIRECTORY } from '../../../../core/volume-copy/archive-scripts.ts';
import { outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import { abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import {
  findExcludeNames,
  STORAGE_ENTRIES,
} from '../../../../core/volume-guard/plan/storage-entries.ts';

/** Enough to show whose files they are. */
const ENTRIES_MAX = 100;

/**
 * Returns the paths through which the workloads mount the PVC, as lists of segments. Returns none
 * if one of them mounts all of it. A `subPathExpr` counts up to its first variable.
 */
export function subPathsOf(claim: string, workloads: readonly KubernetesObject[]): string[][] {
  const paths = workloads.flatMap((workload) =>
    podSpecsOf(workload).flatMap((spec) => {
      const names = (spec.volumes ?? [])
        .filter(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim)
        .map(({ name }) => name);
      const template = isSet(workload) ? memberClaimParts(claim, workload)?.template : undefined;
      return containersOf(spec)
        .flatMap(({ volumeMounts = [] }) => volumeMounts)
        .filter(({ name }) => name === template || names.includes(name))
        .map(({ subPath, subPathExpr = '' }) => subPath || subPathExpr.replace(/[^/]*\$\(.*/s, ''))
        .map((path) => path.split('/').filter((segment) => !['', '.'].includes(segment)));
    }),
  );
  return paths.some(({ length }) => length === 0) ? [] : paths;
}

/** Whether the workloads mount only parts of the PVC, and the pod mounts something else of it. */
export function mountsOtherPart(
  pod: KubernetesObject,
  { claim, workloads }: { readonly claim: string; readonly workloads: readonly KubernetesObject[] },
): boolean {
  const own = subPathsOf(claim, workloads);
  const others = subPathsOf(claim, [pod]);
  const isOwn = (path: readonly string[]) =>
    own.some((ownPath) => ownPath.every((segment, index) => segment === path[index]));
  return own.length > 0 && (others.length === 0 || !others.every(isOwn));
}

export const sharedVolumeAdvice = (claim: string) =>
  `copy single files with \`ordinal backup extract\`; to replace everything in the volume, stop all that use it, and name pvc/${claim} with --in-place`;

/** Lists what is neither in one of the paths nor a directory that leads to one. */
function foreignEntriesScript(root: string, subPaths: readonly string[][]): string {
  const named = (segments: readonly string[]) =>
    `-path ${shellQuote(['.', ...segments].join('/').replace(/[*?[\\]/g, '\\$&'))}`;
  const parents = subPaths.flatMap((path) => path.map((_, length) => path.slice(0, length)));
  const own = subPaths.map((path) => `${named(path)} -prune`);
  const isData = findExcludeNames([...STORAGE_ENTRIES, `${STAGING_DIRECTORY}*`]);
  const tests = [...own, ...parents.map(named), `-prune ${isData} -print`];
  return `cd ${root} && find . ${[...new Set(tests)].join(' -o ')} | head -n ${ENTRIES_MAX}`;
}

interface Mounted {
  readonly claim: KubernetesObject;
  readonly path: string;
  readonly workloads: readonly KubernetesObject[];
}

/** Throws OrdinalError `ORD_RESTORE_IN_PLACE`. */
export async function refuseForeignEntries(shell: Shell, { claim, path, workloads }: Mounted) {
  // A member's own PVC may have directories that it no longer mounts, as after an upgrade.
  if (workloads.some((object) => isSet(object) && memberClaimParts(nameOf(claim), object))) return;
  const subPaths = subPathsOf(nameOf(claim), workloads);
  if (subPaths.length === 0) return;
  const found = (await outputOf(shell, foreignEntriesScript(path, subPaths))).match(
    /(?<=^\.\/).+/gm,
  );
  if (!found) return;
  const mounted = abbreviatedList([...new Set(subPaths.map((subPath) => subPath.join('/')))]);
  const entries = abbreviatedList(found.toSorted().map((entry) => JSON.stringify(entry)));
  const message = `the application mounts only the subPath ${mounted} of PVC ${keyOf(claim)}, but the restore would also replace ${entries}, which may belong to another application`;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, {
    action: sharedVolumeAdvice(nameOf(claim)),
  });
}
