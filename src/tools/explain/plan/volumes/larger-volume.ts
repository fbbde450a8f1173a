// The way to a larger volume for a member that is down, when its full volume cannot be expanded.
import {
  statusCapacityOf,
  isSmallerSize,
  requestedSizeOf,
} from '../../../../core/api/core/volume/claim-size.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { PersistentVolumeClaim, Pod } from '../../../../core/api/generated/types.ts';
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import {
  controllerOf,
  isControlledBy,
  nameOf,
  namespaceOf,
} from '../../../../core/api/meta/object.ts';
import { parseQuantityToNumber } from '../../../../core/api/meta/quantity.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import { setWithRunningSpec } from '../../../../core/api/ordinal/running-spec.ts';
import { commandOf } from '../../../../core/base/pure/command.ts';
import { isFlapping } from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { isLeftByMigration } from '../../../../statefulset/controller/plan/claims.ts';
import { applyCommand, kubectl, objectArguments, patchCommand, retainCommand } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Step } from '../reason.ts';

/** Twice the PVC's capacity, as a quantity. */
export function doubledSize(claim: PersistentVolumeClaim): string {
  const mib = Math.ceil((2 * parseQuantityToNumber(statusCapacityOf(claim) ?? '0')) / 2 ** 20);
  return mib % 1024 === 0 ? `${mib / 1024}Gi` : `${mib}Mi`;
}

/**
 * Empty unless the PVC belongs to a member that is down. One that runs would lose what it writes
 * after the backup.
 */
export function largerVolumeSteps(claim: PersistentVolumeClaim, facts: ClusterFacts): Step[] {
  const pod = facts.pods.find((candidate) => claimNames(candidate).includes(nameOf(claim)));
  const set = pod && facts.sets?.find((candidate) => isControlledBy(pod, candidate));
  const parts = set && memberClaimParts(nameOf(claim), set);
  if (!pod || !set || !parts || (isRunningReady(pod) && !isFlapping(pod, facts.nowMs))) return [];
  const ordinal = Number(parts.ordinal);
  const running = setWithRunningSpec(set, facts);
  const template = memberClaims(running, ordinal).find(
    (memberClaim) => nameOf(memberClaim) === parts.template,
  );
  const isLarger = isSmallerSize(statusCapacityOf(claim), requestedSizeOf(template ?? {}));
  const isMigrating = template && isLeftByMigration(running, claim, template);
  const folder = `./backup-of-${nameOf(claim)}/`;
  const volumeName = claim.spec?.volumeName ?? '';
  return [
    {
      how: `${isMigrating ? 'the migration waits until the member is ready; ' : ''}to move its data to a larger volume now, first back up the set, and continue only if that succeeds. Without volume snapshots, all members are down during the backup:`,
      commands: [
        commandOf('ordinal', 'backup', folder, ...objectArguments(set), '--allow-downtime'),
      ],
    },
    ...(isLarger ? [] : [raiseSize(set, { claim, ordinal, template: parts.template })]),
    replaceClaim(claim, pod),
    {
      how: `restore this member, and delete the retained PersistentVolume ${volumeName} once it works:`,
      commands: [
        commandOf('ordinal', 'restore', folder, ...objectArguments(set), `--ordinal=${ordinal}`),
      ],
    },
  ];
}

function raiseSize(
  set: AnySet,
  { claim, ordinal, template }: { claim: PersistentVolumeClaim; ordinal: number; template: string },
): Step {
  const storage = doubledSize(claim);
  const { apiVersion = '', kind, name } = controllerOf(set) ?? {};
  if (kind) {
    const owner = { apiVersion, kind, metadata: { namespace: namespaceOf(set), name } };
    const how = `raise the size of the volumes to ${storage}; the other members can get it only in the same way:`;
    return { how, commands: [kubectl('edit', owner)] };
  }
  if (set.kind === 'StatefulSet') {
    return {
      how: `set the size of the claim template ${template} to ${storage} in the manifest, and recreate the set without its pods:`,
      commands: [kubectl('delete', set, '--cascade=orphan'), applyCommand(set)],
    };
  }
  // A larger template would ask the other members for an expansion that their class refuses.
  const patch = { metadata: { name: template }, spec: { resources: { requests: { storage } } } };
  const override = { ordinals: [ordinal], volumeClaimTemplates: [patch] };
  const source = helmReleaseOf(set) ? 'chart' : 'manifest';
  return {
    how: `ask for ${storage} for this member, and add that override to the ${source} too:`,
    commands: [
      set.spec?.overrides
        ? kubectl(
            'patch',
            set,
            '--type=json',
            '-p',
            JSON.stringify([{ op: 'add', path: '/spec/overrides/-', value: override }]),
          )
        : patchCommand(set, { spec: { overrides: [override] } }),
    ],
  };
}

function replaceClaim(claim: PersistentVolumeClaim, pod: Pod): Step {
  return {
    how: 'retain the full volume, and replace the PVC. The member runs on an empty volume until the next step, so keep clients away from it:',
    commands: [
      retainCommand(claim.spec?.volumeName ?? '', []),
      kubectl('delete', claim, '--wait=false'),
      kubectl('delete', pod),
      kubectl('wait', pod, '--for=create', '--timeout=10m'),
      kubectl('wait', claim, '--for=jsonpath={.status.phase}=Bound', '--timeout=10m'),
    ],
  };
}
