// The steps that give an unbound PVC another StorageClass, which means replacing the PVC.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf } from '../../../../core/api/meta/object.ts';
import { recordedTemplateHashOf } from '../../../../core/api/ordinal/claim-marks.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import {
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORED_FROM,
  RESTORING_ANNOTATION,
} from '../../../../core/api/ordinal/restore-marks.ts';
import { classOf } from '../../../../core/api/storage/match-volume.ts';
import { UNEXAMINED } from '../../../../core/volume-guard/plan/reason.ts';
import {
  buildClaims,
  OLD_VOLUME_ANNOTATION,
} from '../../../../statefulset/controller/plan/claims.ts';
import { MIGRATION_SET_ANNOTATION } from '../../../../statefulset/controller/plan/volumes/migration.ts';
import { applyCommand, kubectl, type Command } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

const OF_RESTORE_OR_MIGRATION = [
  RESTORING_ANNOTATION,
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORED_FROM,
  UNEXAMINED,
  MIGRATION_SET_ANNOTATION,
  OLD_VOLUME_ANNOTATION,
];

/** Whether the PVC has no data, and is not about to get any. */
export const isReplaceable = ({ metadata, spec, status }: PersistentVolumeClaim) =>
  (status?.phase ?? 'Pending') === 'Pending' &&
  !(spec?.volumeName || spec?.dataSource || spec?.dataSourceRef) &&
  OF_RESTORE_OR_MIGRATION.every((name) => metadata.annotations?.[name] === undefined);

/** Explains a PVC that an earlier set of the same name has left behind. */
export function explainOutdatedClass(
  claim: PersistentVolumeClaim,
  facts: ClusterFacts,
): Reason | undefined {
  const name = nameOf(claim);
  const set = facts.sets?.find((candidate) => isClaimOfSet(candidate, name));
  const wanted =
    set && buildClaims(set, parsePodName(name).ordinal).find((pvc) => nameOf(pvc) === name);
  if (!wanted || !isReplaceable(claim) || classOf(wanted) === classOf(claim)) return undefined;
  // An OrdinalSet replaces these by itself (OS-412), and the user might delete the replacement.
  if (set.kind === 'OrdinalSet' && (recordedTemplateHashOf(claim) || classOf(claim) === ''))
    return undefined;
  const wantsDefault = classOf(wanted) === '' && wanted.spec?.storageClassName === undefined;
  // Any class that exists may have been the default when the PVC was created.
  if (
    wantsDefault &&
    facts.storageClasses?.some((storageClass) => nameOf(storageClass) === classOf(claim)) !== false
  )
    return undefined;
  const users = facts.pods.filter((pod) => claimNames(pod).includes(name));
  return makeReason('ClassOutdated', {
    message: `PVC ${name} has no volume, and specifies ${classText(claim)}, but its template specifies ${classText(wanted)}`,
    since: claim.metadata.creationTimestamp,
    opens:
      'while it is Pending, it has no data; delete it, and the set recreates it from the template:',
    commands: [
      kubectl('delete', claim, '--wait=false'),
      ...users.map((pod) => kubectl('delete', pod)),
    ],
  });
}

const classText = (claim: PersistentVolumeClaim) =>
  classOf(claim) === '' ? 'no StorageClass' : `the StorageClass ${classOf(claim)}`;

/**
 * The commands that recreate a PVC. A StatefulSet is deleted first, without its pods, because it
 * would immediately recreate the PVC from its old template.
 */
export function recreationOf(claim: PersistentVolumeClaim, facts: ClusterFacts): Command[] {
  const { kind = '', name } = setReferenceOf(claim, facts) ?? {};
  if (kind !== 'StatefulSet' && kind !== 'OrdinalSet') {
    return [kubectl('delete', claim), applyCommand(claim)];
  }
  const unread = { apiVersion: '', kind, metadata: { ...claim.metadata, name } };
  const set =
    facts.sets?.find((candidate) => candidate.kind === kind && nameOf(candidate) === name) ??
    unread;
  // An OrdinalSet replaces the PVC itself (OS-412). Deleting the PVC is not suggested, because that
  // could delete the replacement.
  if (kind === 'OrdinalSet') return [applyCommand(set)];
  // One step serves all members, so that the set is recreated only once.
  const isAlike = (other: PersistentVolumeClaim) =>
    nameOf(other) === nameOf(claim) ||
    (classOf(other) === classOf(claim) &&
      isReplaceable(other) &&
      setReferenceOf(other, facts)?.name === name);
  const deletions = (facts.claims ?? [claim]).filter(isAlike).map((pvc) => kubectl('delete', pvc));
  return [kubectl('delete', set, '--cascade=orphan'), ...deletions, applyCommand(set)];
}

/** The controller of the pod for which the PVC was created from a template. */
function setReferenceOf(claim: PersistentVolumeClaim, { pods }: ClusterFacts) {
  const user = pods.find((pod) => claimNames(pod).includes(nameOf(claim)));
  return user && nameOf(claim).endsWith(`-${nameOf(user)}`) ? controllerOf(user) : undefined;
}
