// Changes that a StatefulSet rejects, and the commands that make them anyway.
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { compareQuantities, parseQuantity } from '../../../core/api/meta/quantity.ts';
import { classOf } from '../../../core/api/storage/match-volume.ts';
import { claimName } from '../../../statefulset/controller/plan/claims.ts';
import { changedFields, type FieldChange } from '../../../core/api/meta/changed-fields.ts';
import type { Facts } from './facts.ts';
import { applyCommand, kubectl, kubectlWords, patchCommand } from './command.ts';
import type { Step } from './reason.ts';
import { ordinalStart, desiredOrdinals } from '../../../statefulset/controller/plan/ordinals.ts';
import {
  ordinalOf,
  parsePodName,
  revisionOf,
} from '../../../statefulset/controller/plan/identity.ts';

const IMMUTABLE = /^spec\.(selector|serviceName|podManagementPolicy|volumeClaimTemplates)\b/;
const TEMPLATE = /^spec\.volumeClaimTemplates\[([^\]]+)\]$/;

/** The changes that require the set to be recreated. */
export function immutableChanges(changes: readonly FieldChange[]): FieldChange[] {
  return changes.filter(({ field }) => IMMUTABLE.test(field));
}

/** Whether the pods must be deleted, because the new selector would not adopt them. */
export function losesPods(changes: readonly FieldChange[]): boolean {
  return changes.some(({ field }) => field.startsWith('spec.selector'));
}

/** The steps of the workaround in order, with their consequences. */
export function workaroundFor(
  live: AnySet,
  { changes, facts }: { changes: readonly FieldChange[]; facts: Facts },
): Step[] {
  const growth = changes.flatMap((change) => growthSteps(live, change, facts));
  const isLost = losesPods(changes);
  const recreation: Step = {
    how: isLost
      ? 'the selector does not match the running pods, so recreate ' +
        'the set and its pods; all members are down meanwhile, and the PVCs are retained:'
      : 'recreate the set; its pods keep running, but a pod that ' +
        'fails in the meantime is not replaced:',
    commands: [
      ...(isLost ? deletionWithPods(live) : [kubectl('delete', live, '--cascade=orphan')]),
      applyCommand(live),
    ],
  };
  return [...renameWarning(changes), ...growth, recreation];
}

function renameWarning(changes: readonly FieldChange[]): Step[] {
  const templatesWithout = (side: 'from' | 'to') =>
    changes.flatMap((change) =>
      change[side] === undefined ? (TEMPLATE.exec(change.field)?.[1] ?? []) : [],
    );
  const [[added], [removed]] = [templatesWithout('from'), templatesWithout('to')];
  if (added === undefined || removed === undefined) return [];
  const how =
    `the next steps start every member on an empty volume ${added}, and leave the PVCs of ${removed} unused. ` +
    'To keep using that data, skip them, and follow the finding data-left-behind instead';
  return [{ how, commands: [] }];
}

/**
 * The commands that delete the set and its pods, but keep its PVCs. With `whenDeleted: Delete` the
 * set owns the PVCs, so everything is orphaned first and the pods are deleted separately.
 */
function deletionWithPods(live: AnySet): Step['commands'] {
  const policy = live.spec?.persistentVolumeClaimRetentionPolicy;
  if (policy?.whenDeleted !== 'Delete') return [kubectl('delete', live)];
  const first = ordinalStart(live);
  const pod = ['pod', `${nameOf(live)}-$i`, '-n', namespaceOf(live), '--ignore-not-found'];
  const ordinals = { first, last: first + desiredOrdinals(live).count - 1 };
  return [
    kubectl('delete', live, '--cascade=orphan'),
    { ...kubectlWords('delete', ...pod), ordinals },
  ];
}

/**
 * The steps that replace the pods in `lacking` one by one. These pods lack the volume of a new
 * claim template, and must be in ascending order.
 */
export function replacementSteps(set: AnySet, lacking: readonly Pod[]): Step[] {
  const [first, last] = [lacking[0], lacking.at(-1)];
  if (!first || !last) return [];
  const pod = [`pod/${nameOf(set)}-$i`, '-n', namespaceOf(set)];
  // The timeout is long, so that the loop does not delete the next pod merely because this one is
  // slow.
  const waitFor = (what: string) => kubectlWords('wait', ...pod, `--for=${what}`, '--timeout=24h');
  const deletion = {
    ...kubectlWords('delete', ...pod),
    ordinals: { first: ordinalOf(first), last: ordinalOf(last) },
    followedBy: [waitFor('create'), waitFor('condition=Ready')],
  };
  const how =
    'a StatefulSet cannot add a volume to a running pod, so after the apply, delete the pods one ' +
    'at a time, the lowest first (an OrdinalSet does all this itself; see `ordinal adopt`):';
  return [{ how, commands: [deletion] }];
}

/**
 * Returns a step that advances `currentRevision`, which an update with `OnDelete` leaves unchanged
 * and from which a partition recreates pods. If all pods are updated, briefly switching to
 * `RollingUpdate` advances it.
 */
export function catchUpStep(live: AnySet, wanted: AnySet, pods: readonly Pod[]): Step | undefined {
  const { currentRevision, updateRevision } = live.status ?? {};
  const isBehind =
    live.spec?.updateStrategy?.type === 'OnDelete' &&
    currentRevision !== updateRevision &&
    pods.length > 0 &&
    pods.every((pod) => revisionOf(pod) === updateRevision);
  // With the same template, the controller finds all pods updated and advances `currentRevision`
  // anyway.
  const isNewer = changedFields(live, wanted).some(({ field }) =>
    field.startsWith('spec.template'),
  );
  const hasPartition = (wanted.spec?.updateStrategy?.rollingUpdate?.partition ?? 0) > 0;
  if (!isBehind || !isNewer || !hasPartition) return undefined;
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } };
  return {
    how:
      'OnDelete has left currentRevision on an older template, to which the pods below the partition ' +
      'would return at their next restart. Before you apply this, advance it; no pod restarts:',
    commands: [
      patchCommand(live, { spec: { updateStrategy } }),
      kubectl('wait', live, `--for=jsonpath={.status.currentRevision}=${updateRevision}`),
    ],
  };
}

const STORAGE = /^spec\.volumeClaimTemplates\[([^\]]+)\]\.spec\.resources\.requests\.storage$/;

/**
 * The steps that expand each existing PVC, because a changed claim template affects only new PVCs.
 */
function growthSteps(live: AnySet, { field, from, to }: FieldChange, facts: Facts): Step[] {
  const template = STORAGE.exec(field)?.[1];
  if (template === undefined || typeof from !== 'string' || typeof to !== 'string') return [];
  const obstacle = growthObstacle(live, { field, from, to }, facts);
  if (obstacle !== undefined) return [{ how: obstacle, commands: [] }];
  const first = ordinalStart(live);
  const change = JSON.stringify({ spec: { resources: { requests: { storage: to } } } });
  const name = claimName(template, live, first).replace(/\d+$/, '$i');
  const last = first + desiredOrdinals(live).count - 1;
  const claim = ['pvc', name, '-n', namespaceOf(live)];
  return [
    {
      how:
        `expand the PVCs of ${template} from ${from} to ${to}; ` +
        'if a file system then needs a restart of its pod, `ordinal why` says so:',
      commands: [
        {
          ...kubectlWords('patch', ...claim, '--type=merge', '-p', change),
          ordinals: { first, last },
        },
      ],
    },
  ];
}

/** Why existing PVCs cannot get the template's new size, or undefined if they can. */
export function growthObstacle(
  live: AnySet,
  { field, from, to }: FieldChange,
  facts: Facts,
): string | undefined {
  const template = STORAGE.exec(field)?.[1];
  if (template === undefined || typeof from !== 'string' || typeof to !== 'string')
    return undefined;
  if (compareQuantities(parseQuantity(to), parseQuantity(from)) <= 0) {
    return `volumes cannot shrink: the existing PVCs of ${template} stay at ${from}`;
  }
  const { indexOf } = desiredOrdinals(live);
  const claim = facts.claims?.find((candidate) => {
    const { ordinal } = parsePodName(nameOf(candidate));
    return indexOf(ordinal) >= 0 && claimName(template, live, ordinal) === nameOf(candidate);
  });
  if (!claim || canGrow(claim, facts)) return undefined;
  return (
    `the StorageClass ${classOf(claim)} does not allow volume ` +
    `expansion: ${template} stays at ${from}`
  );
}

/** Also true if the StorageClass is unknown. */
export function canGrow(claim: PersistentVolumeClaim, { storageClasses }: Facts): boolean {
  const storageClass = storageClasses?.find((item) => nameOf(item) === classOf(claim));
  return storageClass === undefined || storageClass.allowVolumeExpansion === true;
}
