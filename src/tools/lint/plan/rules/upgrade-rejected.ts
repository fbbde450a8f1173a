// Reports what the API server or the deployer refuses, above all changes of immutable fields.
import type {
  DeploymentStrategy,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { expansionObstacle, type Storage } from '../../../owners/plan/storage.ts';
import { isHook } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import { deleteCommand, kubectlNear, stopCommands, stopEither } from '../commands.ts';
import { refusedByDeployer, unrenderedUpgrade } from '../deployer-refusals.ts';
import { hinderedGrowth, largerSize, type Growth } from '../effect/growth.ts';
import {
  changesOnlyFreeFields,
  namesBoundVolume,
  rejectionOf,
  updateOf,
  type Rejection,
  type Update,
} from '../effect/merged-update.ts';
import type { Outcome, Refusal } from '../effect/outcome.ts';
import type { Problem, Step } from '../finding.ts';
import { identityOf, labelOf, listText } from '../object-names.ts';
import { fieldsText, rejectedFields } from '../rejected-fields.ts';
import type { Workload } from '../workload.ts';

/** Deleting one of these loses data. */
export const HAS_DATA = /^(PersistentVolume(Claim)?|Secret|Namespace|CustomResourceDefinition)$/;

export const upgradeRejected: Rule = (change) => {
  const { effect, after, rulesOf } = change;
  const refused = new Set(effect.refusals.map(({ object }) => identityOf(object)));
  const doubts = [...after.objects].flatMap(([identity, wanted]) => {
    const outcome = effect.outcomes.get(identity);
    if (outcome?.action === 'replace') return replacedByScript(wanted, outcome, change) ?? [];
    const versions = refused.has(identity) ? undefined : outcome?.versions;
    const update = versions && !changesOnlyFreeFields(versions) && updateOf(versions, rulesOf);
    if (!update) return [];
    const growth = hinderedGrowth(versions, effect.storage);
    return (
      (growth && rejectedGrowth(wanted, growth)) ??
      leftoverStrategy(wanted, update, change) ??
      namedClass(wanted, update, change) ??
      namedVolume(wanted, update) ??
      []
    );
  });
  const refusals = effect.refusals.map((refusal): Problem => {
    const problem = refusedChange(refusal, change);
    if (refusal.sequel === undefined) return problem;
    return { ...problem, severity: 'warning', message: `${problem.message} ${refusal.sequel}` };
  });
  return [...refusals, ...doubts, ...unrenderedUpgrade(change.renders)];
};

function refusedChange(refusal: Refusal, change: Change): Problem {
  if (refusal.is === 'immutable') return immutableChange(refusal.object, refusal.rejection, change);
  if (refusal.is === 'cannot-expand') return rejectedGrowth(refusal.object, refusal);
  return refusedByDeployer(refusal, change);
}

function rejectedGrowth(object: KubernetesObject, { size, obstacle }: Growth): Problem {
  const { isCertain, reason } = obstacle;
  const start = `The PVC grows from ${size.from} to ${size.to}, and Kubernetes rejects this upgrade`;
  const keep = `keep the size ${size.from}, or copy the data to a new and larger PVC. Do not delete this one, because its data would be lost.`;
  if (isCertain) {
    const steps = [{ how: `Unless its storage class can be changed to allow expansion, ${keep}` }];
    return { severity: 'error', object, message: `${start}. ${reason}`, fields: [size], steps };
  }
  const how = `Look at the column ALLOWVOLUMEEXPANSION of \`kubectl get storageclass\`. If the class is missing or has false there, ${keep}`;
  const message = `${start} unless its storage class allows expansion. ${reason}`;
  return { severity: 'warning', object, message, steps: [{ how }] };
}

function immutableChange(object: KubernetesObject, rejection: Rejection, change: Change): Problem {
  const fields = rejectedFields(object, rejection);
  const message = `Kubernetes rejects this upgrade, because it changes what is immutable: ${fieldsText(object, fields)}.`;
  // A hook Job gets only a warning, because something else may already have removed the finished
  // Job.
  const severity = isHook(object) && object.kind === 'Job' ? 'warning' : 'error';
  return { severity, object, message, fields, ...wayThrough(object, fields, change) };
}

function replacedByScript(wanted: KubernetesObject, outcome: Outcome, { rulesOf }: Change) {
  const { object: stored, cause } = outcome;
  if (cause?.is !== 'script') return undefined;
  const update = updateOf({ original: stored, wanted, stored }, rulesOf);
  const rejection = update && rejectionOf(update);
  if (!rejection) return undefined;
  const fields = fieldsText(wanted, rejectedFields(wanted, rejection));
  return {
    severity: 'warning',
    object: wanted,
    message: `The upgrade changes what is immutable: ${fields}. It works only if the hook ${labelOf(cause.of)} deletes the ${wanted.kind} first, as its script suggests.`,
    steps: [{ how: 'Do not upgrade with --no-hooks. A rollback needs the same deletion.' }],
  } satisfies Problem;
}

/**
 * Explains a strategy change that is rejected because of `rollingUpdate`. The API server added that
 * field as a default, so applying the new manifest does not remove it.
 */
function leftoverStrategy(object: KubernetesObject, { updated }: Update, { after }: Change) {
  if (object.kind !== 'Deployment' && object.kind !== 'StatefulSet') return undefined;
  const field = object.kind === 'Deployment' ? 'strategy' : 'updateStrategy';
  const strategyOf = (one: KubernetesObject | undefined) =>
    (one as { spec?: Record<string, DeploymentStrategy | undefined> }).spec?.[field];
  const { type = 'RollingUpdate', rollingUpdate } = strategyOf(updated) ?? {};
  const written = strategyOf(after.manifests.get(identityOf(object)));
  if (type === 'RollingUpdate' || !rollingUpdate || written?.rollingUpdate !== undefined) {
    return undefined;
  }
  const asEdit = `Set spec.${field}.rollingUpdate to null, or keep the strategy.`;
  const patch = JSON.stringify({ spec: { [field]: { type, rollingUpdate: null } } });
  const commands = [kubectlNear(object, 'patch', labelOf(object), '--type=merge', '-p', patch)];
  return {
    severity: 'warning',
    object,
    message: `The strategy becomes ${type}, but the cluster has added spec.${field}.rollingUpdate. With server-side apply, as in Helm 4, that field stays and Kubernetes rejects the upgrade.`,
    steps: [{ how: 'Change the strategy before the upgrade:', commands, asEdit }],
  } satisfies Problem;
}

/**
 * Warns if a PVC that named no StorageClass now names one. The cluster gave the PVC its default
 * class, which may be a different one.
 */
function namedClass(object: KubernetesObject, { stored }: Update, { live }: Change) {
  if (object.kind !== 'PersistentVolumeClaim' || live.has(identityOf(object))) return undefined;
  const classOf = (claim: PersistentVolumeClaim) => claim.spec?.storageClassName;
  if (classOf(stored) !== undefined || classOf(object) === undefined) return undefined;
  const commands = [kubectlNear(object, 'get', labelOf(object))];
  const asEdit = 'Name the storage class that the PVC has in the cluster.';
  return {
    severity: 'warning',
    object,
    message: `The PVC had the cluster's default storage class, and now names "${classOf(object)}". If these differ, Kubernetes rejects the upgrade.`,
    steps: [{ how: 'Name the storage class that the PVC has:', commands, asEdit }],
  } satisfies Problem;
}

function namedVolume(object: PersistentVolumeClaim, { stored }: Update) {
  if (!namesBoundVolume(stored, object)) return undefined;
  const commands = [kubectlNear(object, 'get', labelOf(object))];
  const asEdit = 'Name the volume that the PVC has in the cluster.';
  return {
    severity: 'warning',
    object,
    message: `The PVC now names the volume "${object.spec?.volumeName}". If it is bound to another one, Kubernetes rejects the upgrade, because spec.volumeName is immutable.`,
    steps: [{ how: 'Name the volume that the PVC has:', commands, asEdit }],
  } satisfies Problem;
}

function wayThrough(
  object: KubernetesObject,
  fields: readonly FieldChange[],
  { before, after, effect }: Change,
): Pick<Problem, 'steps' | 'solved'> {
  if (HAS_DATA.test(object.kind)) {
    const names = listText(fields.map(({ field }) => field));
    const how = `Set the values or the manifest so that ${names} stays as it is. Do not delete the ${object.kind}, because its data would be lost.`;
    return { steps: [{ how }] };
  }
  const [old, next] = [before, after].map(({ workloads }) => workloads.get(identityOf(object)));
  if (old && next && object.kind === 'StatefulSet') {
    const how = `Delete ${labelOf(object)} again, because its immutable fields change back:`;
    // After a failed upgrade, the pods may be those of either version, or may not exist.
    const undo =
      jsonEqual(old.selector, next.selector) && !needsNewPods(old, next, fields)
        ? [{ how, commands: [deleteCommand(object, '--cascade=orphan')] }]
        : [{ how, commands: stopEither(old, next) }];
    return {
      steps: [...growthSteps(old, next, effect.storage), recreation(old, next, fields)],
      solved: { undo },
    };
  }
  const how = `Delete the ${object.kind}, which is unavailable until the upgrade creates it again${old ? '. Its PVCs stay' : ''}:`;
  const commands = old ? stopEither(old, next) : [deleteCommand(object)];
  const back = `Delete ${labelOf(object)} again, because its immutable fields change back:`;
  return { steps: [{ how, commands }], solved: { undo: [{ how: back, commands }] } };
}

function needsNewPods(old: Workload, next: Workload, fields: readonly FieldChange[]): boolean {
  const claimsOf = ({ disks }: Workload) => disks.map(({ claims }) => claims[0] ?? '').sort();
  return (
    // A pod keeps its DNS name for life, and changing only `serviceName` does not make the set
    // replace the pod.
    fields.some(({ field }) => field === 'spec.serviceName') ||
    // A set cannot adopt pods that lack its volumes, or pods that cannot be relabelled to match its
    // selector.
    !jsonEqual(claimsOf(old), claimsOf(next)) ||
    (!jsonEqual(old.selector, next.selector) && next.selector?.matchExpressions !== undefined)
  );
}

function recreation(old: Workload, next: Workload, fields: readonly FieldChange[]): Step {
  const { object, members } = old;
  const isRelabelled = !jsonEqual(old.selector, next.selector);
  if (needsNewPods(old, next, fields)) {
    const how =
      'Delete the set and its pods. The PVCs stay, and the upgrade creates the set again:';
    return { how, commands: stopCommands(old) };
  }
  const labels = Object.entries(next.selector?.matchLabels ?? {}).map((label) => label.join('='));
  const relabel = kubectlNear(object, 'label', 'pod', ...members, ...labels, '--overwrite');
  return {
    how: 'Delete the set without its pods and PVCs. The upgrade creates it again around them:',
    commands: [
      deleteCommand(object, '--cascade=orphan'),
      ...(isRelabelled && old.replicas > 0 ? [relabel] : []),
    ],
  };
}

/** A claim template applies only to PVCs that are created later. */
function growthSteps(old: Workload, next: Workload, known: Storage): Step[] {
  return old.disks.flatMap(({ template, claims }): Step[] => {
    const wanted = next.disks.find(({ volume }) => template && volume === nameOf(template));
    const size = template && wanted?.template && largerSize(template, wanted.template);
    if (!template || !size) return [];
    const obstacle = expansionObstacle(template, known);
    if (obstacle?.isCertain) {
      return [{ how: `${listText(claims)} cannot grow to ${size.to}. ${obstacle.reason}` }];
    }
    const storage = size.to;
    const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } });
    const how = `Expand the existing PVCs to ${storage}, if their storage class allows it:`;
    return [{ how, commands: [kubectlNear(old.object, 'patch', 'pvc', ...claims, '-p', patch)] }];
  });
}
