// Finds pods that will start without their old data.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { volumePathOf } from '../../../catalog/plan/data/data-paths.ts';
import {
  objectInNamespaceOf,
  type PvcVolume,
  type Workload,
} from '../../../catalog/plan/data/workload.ts';
import { isDeleted, type Change, type Rule } from '../change.ts';
import { isDeletedAsHook, keepAnnotationObstacle } from '../deletions.ts';
import type { Problem } from '../finding.ts';
import { jobsMounting } from '../jobs.ts';
import { movedPath, type MovedPath } from '../moved-path.ts';
import { kindAndNameOf, listText } from '../object-names.ts';
import { volumeReassignmentSteps } from '../reassignment.ts';
import { mountPathsOf, replacementOf, successionsOf } from '../successors.ts';
import { backendChanged } from './backend-changed.ts';
import { dataLeftOnNodes } from './left-on-nodes.ts';
import { dataLeftWithOperator } from './left-with-operator.ts';

interface Case {
  readonly old: Workload;
  readonly next: Workload;
  readonly isGuess: boolean;
  readonly disk: PvcVolume;
  readonly change: Change;
}

export const dataLeftBehind: Rule = (change) => [
  ...leftOnClaims(change),
  ...dataLeftOnNodes(change),
  ...dataLeftWithOperator(change),
  ...backendChanged(change),
];

const leftOnClaims: Rule = (change) =>
  successionsOf(change).flatMap(({ old, next, isGuess }) =>
    old.disks
      .filter(
        (disk) => mountPathsOf(old, disk).length > 0 && isInCluster(old, disk, change) !== false,
      )
      .flatMap(
        (disk) =>
          (next ? problemOf({ old, next, isGuess, disk, change }) : unused(old, disk, change)) ??
          [],
      ),
  );

/** Whether the cluster has one of the disk's PVCs. Undefined if no cluster was read. */
const isInCluster = ({ namespace }: Workload, { claims }: PvcVolume, { renders }: Change) =>
  renders.liveClaims && claims.some((claim) => renders.liveClaims?.has(`${namespace}/${claim}`));

function problemOf(found: Case): Problem | undefined {
  const { old, next, disk, change } = found;
  const claims = new Set(old.namespace === next.namespace ? disk.claims : []);
  const kept = next.disks.find((volume) => volume.claims.some((claim) => claims.has(claim)));
  if (kept) {
    const problems = [movedOnDisk(found, kept), renumbered(found, kept)];
    return problems.find((problem) => problem?.severity === 'error') ?? problems.find(Boolean);
  }
  const replacement = replacementOf(found, disk, change);
  if (replacement) return replaced(found, replacement);
  return isStillUsed(old, disk, change) ? undefined : dropped(found);
}

const isStillUsed = ({ namespace }: Workload, { claims }: PvcVolume, { after }: Change) =>
  claims.some((claim) => after.users.has(`${namespace}/${claim}`));

function moveBetween(
  { old, next, disk, change }: Case,
  nextDisk: PvcVolume,
): MovedPath | undefined {
  return movedPath(
    { application: change.before, workload: old, disk },
    { application: change.after, workload: next, disk: nextDisk },
  );
}

const pathAdvice = ({ keep }: MovedPath) =>
  `Keep ${keep}, or move the files in an init container before the application starts.`;

function movedOnDisk(found: Case, kept: PvcVolume): Problem | undefined {
  const move = moveBetween(found, kept);
  if (!move) return undefined;
  return {
    severity: move.isCertain ? 'error' : 'warning',
    object: found.next.object,
    message: `${move.what}. It ${move.isCertain ? 'will' : 'may'} start without the data in ${listText(found.disk.claims)}.`,
    steps: [{ how: pathAdvice(move) }],
    losesData: true,
    scenarios: ['upgrade'],
  };
}

/**
 * Reports a change of `ordinals.start`, after which a set keeps some of its PVCs and uses other
 * PVCs in place of the rest.
 */
function renumbered({ old, next, disk, change }: Case, kept: PvcVolume): Problem | undefined {
  const startOf = ({ spec }: AnySet) => spec?.ordinals?.start ?? 0;
  if (startOf(old.object) === startOf(next.object)) return undefined;
  const without = ({ claims }: PvcVolume, other: PvcVolume) => {
    const others = new Set(other.claims);
    return claims.filter((claim) => !others.has(claim));
  };
  const left = without(disk, kept);
  const fresh = without(kept, disk);
  if (!disk.template || !kept.template || left.length === 0 || fresh.length === 0) return undefined;
  const exists = isInCluster(next, { ...kept, claims: fresh }, change) === true;
  return {
    severity: exists ? 'warning' : 'error',
    object: next.object,
    message: `The ordinals of its members change. No pod will use the data in ${listText(left)}, and new members will start on ${exists ? '' : 'the new, empty PVC '}${listText(fresh)}.`,
    steps: [{ how: 'Keep the present value of ordinals.start.' }],
    scenarios: ['upgrade'],
  };
}

function replaced(found: Case, replacement: PvcVolume): Problem {
  const { old, next, isGuess, disk, change } = found;
  const { object } = next;
  const from = listText(disk.claims);
  const to = listText(replacement.claims);
  const whose =
    kindAndNameOf(old.object) === kindAndNameOf(object) ? '' : ` of ${kindAndNameOf(old.object)}`;
  const claim = objectInNamespaceOf<PersistentVolumeClaim>(change.after, next, [
    KIND,
    replacement.claims[0],
  ]);
  const isPrepared =
    claim?.spec?.volumeName ?? claim?.spec?.dataSource ?? claim?.spec?.dataSourceRef;
  const where = ({ namespace }: Workload) =>
    old.namespace === next.namespace || namespace === '' ? '' : ` in the namespace ${namespace}`;
  if ((!replacement.template && (!claim || isPrepared)) || isInCluster(next, replacement, change)) {
    const message = `Its pods will use the PVC ${to}${where(next)} instead of ${from}${whose}${where(old)}, and the manifests do not show what is in it.`;
    const steps = [{ how: `Make sure that the PVC ${to}${where(next)} has the data.` }];
    // It is an error if the workload moves to another namespace while the PVC that it needs stays
    // in the old one.
    const isMissing =
      !claim &&
      old.namespace !== next.namespace &&
      objectInNamespaceOf(change.after, old, [KIND, to]);
    return { severity: isMissing ? 'error' : 'warning', object, message, steps };
  }
  const message = `Its pods will start on the new, empty PVC ${to}${where(next)}. The data is in ${from}${whose}${where(old)}.`;
  if (old.namespace !== next.namespace || isStillUsed(old, disk, change)) {
    const how = 'Keep the present names, or copy the data with ordinal backup and ordinal restore.';
    return { severity: 'error', object, message, steps: [{ how }] };
  }
  const move = moveBetween(found, replacement);
  const obstacles = [
    isGuess &&
      `First make sure that ${kindAndNameOf(object)} is the successor of ${kindAndNameOf(old.object)}.`,
    ...(claim ? misfitsOf(claim, found) : []),
    claim &&
      isDeletedAsHook(claim) &&
      `Change the chart so that ${to} is no hook, because Helm deletes it in each upgrade.`,
    claim && keepAnnotationObstacle(claim, change),
    hookObstacle(found),
    disk.claims.length > replacement.claims.length &&
      `No new PVC takes the data in ${listText(disk.claims.slice(replacement.claims.length))}.`,
    move && `${move.what}. ${pathAdvice(move)}`,
  ].filter((text) => typeof text === 'string');
  if (obstacles.length === 0) {
    return {
      severity: 'error',
      object,
      message,
      ...volumeReassignmentSteps({ ...found, replacement }),
    };
  }
  // No commands are given if there is an obstacle, because they would stop the application for an
  // upgrade that cannot work.
  const rest = 'Then stop the old pods, and give each volume to its new PVC with ordinal reassign.';
  return {
    severity: 'error',
    object,
    message,
    steps: [...obstacles, rest].map((how) => ({ how })),
  };
}

/**
 * Explains why reassigning is impossible if an upgrade hook mounts the old PVC: its pod would wait
 * for a PVC that no longer exists.
 */
function hookObstacle({ old, disk, change }: Case): string | undefined {
  const hooks = jobsMounting(change.after, old.namespace, disk.claims)
    .filter(({ object }) => hookEventsOf(object).some((event) => event.endsWith('-upgrade')))
    .map(({ object }) => kindAndNameOf(object));
  if (hooks.length === 0) return undefined;
  return `The hook ${listText(hooks)} mounts PVC ${listText(disk.claims)}, which ordinal reassign would remove, so the upgrade would fail with the application stopped. If the hook copies the data, accept this finding. Otherwise switch the hook off, or change it so that it does not mount that PVC.`;
}

const KIND = 'PersistentVolumeClaim';

/**
 * Advice for each field in which the new PVC's manifest could not be applied to a copy of the old
 * PVC.
 */
function misfitsOf(claim: PersistentVolumeClaim, { old, disk, change }: Case): string[] {
  const source =
    disk.template ??
    objectInNamespaceOf<PersistentVolumeClaim>(change.before, old, [KIND, disk.claims[0]]);
  const spec = claim.spec ?? {};
  const present = source?.spec;
  const from = listText(disk.claims);
  const to = nameOf(claim);
  if (!present) return [`Give ${to} the storage class, access modes and size of ${from}.`];
  const sizeOf = ({ resources }: typeof spec) =>
    parseQuantity(resources?.requests?.['storage'] ?? 0);
  const growth = compareQuantities(sizeOf(spec), sizeOf(present));
  const isAlike =
    [undefined, present.storageClassName].includes(spec.storageClassName) &&
    String(spec.accessModes) === String(present.accessModes);
  return [
    !isAlike &&
      `Give ${to} the storage class and access modes of ${from}, since the upgrade cannot change them.`,
    growth < 0 && `Give ${to} the size of ${from}, since a PVC cannot shrink.`,
    growth > 0 &&
      `Give ${to} the size of ${from} for this upgrade. You can expand it afterwards, if its storage class allows that.`,
  ].filter((text) => text !== false);
}

function dropped({ old, next, disk }: Case): Problem {
  const paths = mountPathsOf(old, disk);
  const isOnOtherDisk = (next.pod.containers ?? []).some((container) =>
    paths.some((path) =>
      next.disks.some(({ volume }) => volume === volumePathOf(container, path)?.volume),
    ),
  );
  const isOnEmptyDir = next.pod.volumes?.some(
    ({ name, emptyDir }) => emptyDir && name === disk.volume,
  );
  const isCertain = next.disks.length === 0 || isOnEmptyDir === true || isOnOtherDisk;
  const how =
    'Keep persistence switched on. The name or the default of its value may have changed.';
  return {
    severity: isCertain ? 'error' : 'warning',
    object: next.object,
    message: `Its pods will no longer mount ${listText(disk.claims)}, so they start without the data in ${paths[0]}.`,
    steps: [{ how }],
    scenarios: ['upgrade'],
  };
}

/**
 * Reports the PVCs that a removed workload leaves unused. PVCs that are deleted with the workload
 * are reported as deletions instead.
 */
function unused(old: Workload, disk: PvcVolume, change: Change): Problem | undefined {
  const claim = objectInNamespaceOf(change.before, old, [KIND, disk.claims[0]]);
  const isGone = disk.template ? old.deletesClaims : claim && isDeleted(claim, change);
  if (isGone || isStillUsed(old, disk, change) || !isDeleted(old.object, change)) return undefined;
  return {
    severity: 'warning',
    object: old.object,
    message: `The new version does not have this workload, and nothing will use the data in ${listText(disk.claims)}.`,
    steps: [
      {
        how: 'If the data is still needed, migrate it. Otherwise delete the PVCs after the upgrade.',
      },
    ],
  };
}
