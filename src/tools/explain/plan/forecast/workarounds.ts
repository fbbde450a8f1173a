// Changes that a StatefulSet rejects, and the commands that make them anyway.
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { changedFields, type FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimName, desiredOrdinals, ordinalState } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, parsePodName, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { isLeftByMigration } from '../../../../statefulset/controller/plan/claims.ts';
import { memberPodsOf } from '../../../../statefulset/controller/plan/observed-set.ts';
import { growthOf } from '../../../owners/plan/expand-command.ts';
import { effectOnSet, recreationSteps, resizeObstacle } from '../../../owners/plan/recreation.ts';
import { applyCommand, kubectl, plainKubectl, patchCommand } from '../command.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { withUpgradeNote } from '../helm-remedies.ts';
import type { Step } from '../reason.ts';

const IMMUTABLE = /^spec\.(selector|serviceName|podManagementPolicy|volumeClaimTemplates)\b/;
const TEMPLATE = /^spec\.volumeClaimTemplates\[([^\]]+)\]$/;

/** The changes that require the set to be recreated. */
export function immutableChanges(changes: readonly FieldChange[]): FieldChange[] {
  return changes.filter(({ field }) => IMMUTABLE.test(field));
}

/** The steps of the workaround in order, with their consequences. */
export function workaroundFor(
  { live, wanted }: { live: AnySet; wanted: AnySet },
  facts: ClusterFacts,
): Step[] {
  const steps = recreationSteps({
    old: live,
    wanted,
    rejected: immutableChanges(changedFields(live, wanted)),
    pods: memberPodsOf(live, facts.pods).map(nameOf),
    claimsOf: (template) => claimsOf(live, template, facts),
    storage: storageOf(facts),
    allowsLaterSteps: true,
  });
  return [
    ...(effectOnSet(
      steps.flatMap((step) => step.commands ?? []),
      live,
    ).deletesSet
      ? replicasWarning(live, wanted)
      : []),
    ...renameWarning(changedFields(live, wanted)),
    ...steps.map(({ how, commands = [] }) => ({ how, commands })),
    withUpgradeNote({ how: 'Apply the manifest:', commands: [applyCommand(live)] }),
  ];
}

const storageOf = ({ volumes = [], storageClasses = [] }: ClusterFacts) => ({
  volumes,
  classes: storageClasses,
});

/** The running members' PVCs of a claim template. */
function claimsOf(set: AnySet, template: string, { claims = [] }: ClusterFacts) {
  return claims.filter((claim) => {
    const { ordinal } = parsePodName(nameOf(claim));
    const isOwn = claimName(template, set, ordinal) === nameOf(claim);
    return isOwn && ordinalState(set, ordinal) === 'running';
  });
}

/** A manifest without `replicas` keeps the size of an existing set, but a new set gets one pod. */
function replicasWarning(live: AnySet, wanted: AnySet): Step[] {
  const before = desiredOrdinals(live).count;
  const after = desiredOrdinals(wanted).count;
  const how = `The next steps scale the set from ${before} to ${after}. To keep its members, first set replicas to ${before} in the manifest`;
  return after < before ? [{ how, commands: [] }] : [];
}

function renameWarning(changes: readonly FieldChange[]): Step[] {
  const templatesWithout = (side: 'from' | 'to') =>
    changes.flatMap((change) =>
      change[side] === undefined ? (TEMPLATE.exec(change.field)?.[1] ?? []) : [],
    );
  const [added] = templatesWithout('from');
  const [removed] = templatesWithout('to');
  if (added === undefined || removed === undefined) return [];
  const how =
    `The next steps start every member on an empty volume ${added}, and leave the PVCs of ${removed} unused. ` +
    'To keep using that data, skip them, and follow the finding data-left-behind instead';
  return [{ how, commands: [] }];
}

/**
 * The steps that replace the pods in `lacking` one by one. These pods lack the volume of a new
 * claim template, and must be in ascending order.
 */
export function replacementSteps(set: AnySet, lacking: readonly Pod[]): Step[] {
  const first = lacking[0];
  const last = lacking.at(-1);
  if (!first || !last) return [];
  const pod = [`pod/${nameOf(set)}-$i`, '-n', namespaceOf(set)];
  // The timeout is long, so that the loop does not delete the next pod merely because this one is
  // slow.
  const waitFor = (what: string) => plainKubectl('wait', ...pod, `--for=${what}`, '--timeout=24h');
  const deletion = {
    ...plainKubectl('delete', ...pod),
    ordinals: { first: ordinalOf(first), last: ordinalOf(last) },
    followedBy: [waitFor('create'), waitFor('condition=Ready')],
  };
  const how =
    'A StatefulSet cannot add a volume to a running pod, so after the apply, delete the pods one ' +
    'at a time, the lowest first (an OrdinalSet does all this itself; see `ordinal adopt`):';
  return [{ how, commands: [deletion] }];
}

/**
 * Returns a step that advances `currentRevision`, which an update with `OnDelete` leaves unchanged
 * and from which a partition recreates pods. If all pods are updated, briefly switching to
 * `RollingUpdate` advances it.
 */
export function advanceRevisionStep(
  live: AnySet,
  wanted: AnySet,
  pods: readonly Pod[],
): Step | undefined {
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

/** Why existing PVCs cannot grow to the template's new size, or undefined if they can. */
export function growthObstacle(
  wanted: AnySet,
  change: FieldChange,
  facts: ClusterFacts,
): string | undefined {
  const { template, size: to } = growthOf(change) ?? {};
  if (template === undefined || to === undefined) return undefined;
  const shape =
    findNamed(wanted.spec?.volumeClaimTemplates as PersistentVolumeClaim[], template) ?? {};
  const claim = claimsOf(wanted, template, facts).find(
    (pvc) => !isLeftByMigration(wanted, pvc, shape),
  );
  return (
    claim && resizeObstacle({ template, from: change.from as string, to }, claim, storageOf(facts))
  );
}

/** Also true if the StorageClass is unknown. */
export function canGrow(claim: PersistentVolumeClaim, { storageClasses }: ClusterFacts): boolean {
  const storageClass = storageClasses?.find((item) => nameOf(item) === classOf(claim));
  return storageClass === undefined || storageClass.allowVolumeExpansion === true;
}
