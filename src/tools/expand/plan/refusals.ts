// The reasons for which an expansion does not begin.
import {
  isSmallerSize,
  requestedSizeOf,
  statusCapacityOf,
  withRequestedSize,
} from '../../../core/api/core/volume/claim-size.ts';
import { claimNames } from '../../../core/api/core/volume/claims-of-pod.ts';
import type { ResourceQuota } from '../../../core/api/generated/types.ts';
import { controllerOf, isTerminating, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isDividedSet, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  PLACEHOLDER_FOR_ANNOTATION,
} from '../../../core/api/ordinal/move-record.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';
import { isPartlyRestored, RESTORING_ANNOTATION } from '../../../core/api/ordinal/restore-marks.ts';
import { chargeQuota } from '../../../core/api/quota/charge-quota.ts';
import { claimEvaluator } from '../../../core/api/quota/claim-evaluator.ts';
import { quoted, quotedCommand } from '../../../core/base/pure/command.ts';
import { findUnfinishedRestores, restoreAffects } from '../../backup/plan/unfinished-restore.ts';
import { expandCommand } from '../../owners/plan/expand-command.ts';
import {
  claimsToChange,
  isBound,
  templateSizeOf,
  type Expansion,
  type ExpandRequest,
  type Obstacle,
} from './expansion.ts';

export const titleOfTarget = ({ kind, metadata }: Expansion['target']) =>
  `${kind === 'PersistentVolumeClaim' ? 'PVC' : kind} ${metadata.name}`;

const claimAt = (set: AnySet, name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: namespaceOf(set), name },
});

/** The claim template that the request means. */
export function chooseTemplate(set: AnySet, { volume, size }: ExpandRequest): string | Obstacle {
  const names = (set.spec?.volumeClaimTemplates ?? []).map(nameOf);
  const [first] = names;
  const title = titleOfTarget(set);
  if (first === undefined) {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: set.spec?.template.spec };
    const command = expandCommand(claimAt(set, claimNames(pod)[0] ?? 'NAME'), size);
    const action = `expand a PVC that its pod template names with ${quoted(command)}`;
    return { message: `${title} has no claim template`, action };
  }
  if (volume === undefined ? names.length === 1 : names.includes(volume)) return volume ?? first;
  const problem = volume === undefined ? 'several claim templates' : `no claim template ${volume}`;
  return {
    message: `${title} has ${problem}`,
    action: `choose one of ${names.join(', ')} with --volume`,
  };
}

/** Whether the set itself allows the command. `why` advises it only then. */
export function setObstacle(set: AnySet, operator?: string): Obstacle | undefined {
  const title = titleOfTarget(set);
  const namespace = namespaceOf(set);
  const why = quotedCommand(
    'ordinal',
    'why',
    `${set.kind.toLowerCase()}/${nameOf(set)}`,
    '-n',
    namespace,
  );
  const has = (key: string) => annotationOf(set, key) !== undefined;
  const owner = controllerOf(set);
  const controller = owner ? `${owner.kind} ${owner.name}` : operator;
  const single = quoted(expandCommand(claimAt(set, 'NAME'), 'SIZE'));
  if (isTerminating(set)) return { message: `${title} is being deleted`, action: `see ${why}` };
  if (controller !== undefined) {
    return {
      message: `${title} is controlled by ${controller}, whose operator would undo the change`,
      action: `raise the size in that object. If its operator expands no volumes, expand each PVC with ${single}`,
    };
  }
  if (has(MOVE_ANNOTATION) || has(MOVE_OWNER_ANNOTATION))
    return { message: `${title} is being moved`, action: `finish the move first; see ${why}` };
  if (has(PLACEHOLDER_FOR_ANNOTATION)) {
    const action = 'choose that cluster with --context';
    return { message: `${title} has moved to another cluster`, action };
  }
  if (!isDividedSet(set)) return undefined;
  return {
    message: `${title} is divided over clusters, and this command sees only one of them`,
    action: 'raise the size in its manifest and apply that, which expands the PVCs in all clusters',
  };
}

/** A restore may replace PVCs and the set, and needs the set's UID to stay the same. */
export function restoreObstacle({ target, template, claims, pods }: Expansion) {
  if (!template) return undefined;
  const names = [target, ...claims].map(nameOf);
  const isRestored =
    annotationOf(target, RESTORING_ANNOTATION) !== undefined ||
    claims.some(isPartlyRestored) ||
    findUnfinishedRestores({ pods, claims }).some((restore) =>
      names.some((name) => restoreAffects(restore, name)),
    );
  if (!isRestored) return undefined;
  return {
    message: `${titleOfTarget(target)} is being restored`,
    action: `finish the restore first; see ${quotedCommand('ordinal', 'why', '-n', namespaceOf(target))}`,
  } satisfies Obstacle;
}

export function sizeObstacle(expansion: Expansion): Obstacle | undefined {
  const { target, template, claims, size } = expansion;
  const title = titleOfTarget(target);
  const [claim] = claims;
  if (!template && claim && !isBound(claim)) {
    const why = quotedCommand('ordinal', 'why', `pvc/${nameOf(claim)}`, '-n', namespaceOf(claim));
    return { message: `${title} is not bound, so it cannot be expanded`, action: `see ${why}` };
  }
  const isLowered = claimsToChange(expansion).length > 0;
  const ofClaim = claim && !isLowered ? requestedSizeOf(claim) : undefined;
  const present = template ? templateSizeOf(template.set, template.name) : ofClaim;
  if (!isSmallerSize(size, present)) return undefined;
  const least = template || !claim ? present : (statusCapacityOf(claim) ?? present);
  return {
    message: `${title} has ${present}, and volumes cannot shrink to ${size}`,
    action: `specify a size above ${least}, with its unit, as in 20Gi`,
  };
}

const SET_COUNT = 'count/statefulsets.apps';

/** The API server judges one PVC at a time, and would let the first ones use up the quota. */
export function quotaObstacle(
  expansion: Expansion,
  quotas: readonly ResourceQuota[],
): Obstacle | undefined {
  const { target, size } = expansion;
  const claims = claimsToChange(expansion);
  for (const quota of quotas) {
    const edit = quotedCommand(
      'kubectl',
      'edit',
      `resourcequota/${nameOf(quota)}`,
      '-n',
      namespaceOf(quota),
    );
    const { hard = {}, used: before = {} } = quota.status ?? {};
    let used = before;
    for (const [index, old] of claims.entries()) {
      const charge = { evaluator: claimEvaluator, object: withRequestedSize(old, size), old };
      const result = chargeQuota({ ...quota, status: { hard, used } }, { ...charge, nowMs: 0 });
      if ('refusal' in result) {
        return {
          message: `ResourceQuota ${nameOf(quota)} has room to give ${size} to only ${index} of ${claims.length} PVCs: ${result.refusal}`,
          action: `choose a smaller size, or have the quota raised with ${edit}`,
        };
      }
      used = result.used ?? used;
    }
    if (target.kind === 'StatefulSet' && isSmallerSize(hard[SET_COUNT], before[SET_COUNT])) {
      return {
        message: `the namespace has more StatefulSets than ResourceQuota ${nameOf(quota)} allows, so ${nameOf(target)} could not be created again`,
        action: `have ${SET_COUNT} raised with ${edit}`,
      };
    }
  }
  return undefined;
}

/**
 * A PVC that a deployer applies grows when Git has the size. After an expansion behind its back, a
 * forced apply would replace the PVC. Those of members only inherit the marks of their set.
 */
export function deployerObstacle(
  expansion: Expansion,
  active: { readonly titles: string; readonly suspension: string } | undefined,
): Obstacle | undefined {
  const { target, template, size, pods } = expansion;
  const isOfMember = pods.some((pod) => {
    const { kind = '', name = '' } = controllerOf(pod) ?? {};
    const { parent, ordinal } = parsePodName(nameOf(target));
    return /^(Stateful|Ordinal)Set$/.test(kind) && ordinal >= 0 && parent.endsWith(`-${name}`);
  });
  if (template || !active || isOfMember || claimsToChange(expansion).length === 0) return undefined;
  return {
    message: `${active.titles} applies ${titleOfTarget(target)}, and a forced apply of the old size would delete it`,
    action: `change the size to ${size} in Git, which expands the volume. Or ${active.suspension.trimEnd()}`,
  };
}
