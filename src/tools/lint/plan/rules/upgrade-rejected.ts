// Reports what the API server or the deployer refuses, above all changes of immutable fields.
import type {
  DeploymentStrategy,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Workload } from '../../../catalog/plan/data/workload.ts';
import { wantedClassOf } from '../../../owners/plan/other-class.ts';
import { needsNewPods, recreationSteps } from '../../../owners/plan/recreation.ts';
import { emptyDirWarning } from '../../../owners/plan/replaced-empty-dirs.ts';
import { isHook } from '../application.ts';
import type { Change, Rule } from '../change.ts';
import {
  deleteCommand,
  kubectlInNamespaceOf,
  stopBothVersions,
  strategyCommand,
} from '../commands.ts';
import { refusedByDeployer, unrenderedUpgrade } from '../deployer-refusals.ts';
import { blockedExpansionOf, type BlockedExpansion } from '../effect/growth.ts';
import {
  changesOnlyMutableFields,
  namesBoundVolume,
  rejectionOf,
  updateOf,
  type Rejection,
  type Update,
} from '../effect/merged-update.ts';
import type { ObjectOutcome, ObjectRefusal } from '../effect/outcome.ts';
import type { Problem, Step } from '../finding.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';
import { otherClassSteps } from '../other-class-steps.ts';
import { fieldsText, rejectedFields } from '../rejected-fields.ts';
import { losesDirectory } from './data-not-on-pvc.ts';

/** Deleting one of these loses data. */
export const KINDS_WITH_DATA =
  /^(PersistentVolume(Claim)?|Secret|Namespace|CustomResourceDefinition)$/;

export const upgradeRejected: Rule = (change) => {
  const { effect, after, rulesOf } = change;
  const refused = new Set(effect.refusals.map(({ object }) => identityOf(object)));
  const doubts = [...after.objects].flatMap(([identity, wanted]) => {
    const outcome = effect.outcomes.get(identity);
    if (outcome?.action === 'replace') return replacedByScript(wanted, outcome, change) ?? [];
    const versions = refused.has(identity) ? undefined : outcome?.versions;
    const update = versions && !changesOnlyMutableFields(versions) && updateOf(versions, rulesOf);
    if (!update) return [];
    const growth = blockedExpansionOf(versions, effect.storage);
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
  const nulls = [...after.objects].flatMap(([identity, wanted]) =>
    refused.has(identity) ? [] : (nullClass(wanted, change) ?? []),
  );
  return [...refusals, ...doubts, ...nulls, ...unrenderedUpgrade(change.renders)];
};

function refusedChange(refusal: ObjectRefusal, change: Change): Problem {
  if (refusal.is === 'immutable') return immutableChange(refusal.object, refusal.rejection, change);
  if (refusal.is === 'cannot-expand') return rejectedGrowth(refusal.object, refusal);
  return refusedByDeployer(refusal, change);
}

function rejectedGrowth(object: KubernetesObject, { size, obstacle }: BlockedExpansion): Problem {
  const { isCertain, reason } = obstacle;
  const start = `The PVC grows from ${size.from} to ${size.to}, and Kubernetes rejects this upgrade`;
  const keep = `keep the size ${size.from}, or copy the data to a new and larger PVC. Do not delete this one, because its data would be lost.`;
  if (isCertain) {
    const steps = [{ how: `Unless its storage class can be changed to allow expansion, ${keep}` }];
    return { severity: 'error', object, message: `${start}. ${reason}`, fields: [size], steps };
  }
  const how = `Look at the column ALLOWVOLUMEEXPANSION of ${quotedCommand('kubectl', 'get', 'storageclass')}. If the class is missing or has false there, ${keep}`;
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

function replacedByScript(wanted: KubernetesObject, outcome: ObjectOutcome, { rulesOf }: Change) {
  const { object: stored, cause } = outcome;
  if (cause?.is !== 'script') return undefined;
  const update = updateOf({ original: stored, wanted, stored }, rulesOf);
  const rejection = update && rejectionOf(update);
  if (!rejection) return undefined;
  const fields = fieldsText(wanted, rejectedFields(wanted, rejection));
  return {
    severity: 'warning',
    object: wanted,
    message: `The upgrade changes what is immutable: ${fields}. It works only if the hook ${kindAndNameOf(cause.of)} deletes the ${wanted.kind} first, as its script suggests.`,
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
  const commands = [strategyCommand(object, field, type)];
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
  const commands = [kubectlInNamespaceOf(object, 'get', kindAndNameOf(object))];
  const asEdit = 'Name the storage class that the PVC has in the cluster.';
  return {
    severity: 'warning',
    object,
    message: `The PVC had the cluster's default storage class, and now names "${classOf(object)}". If these differ, Kubernetes rejects the upgrade.`,
    steps: [{ how: 'Name the storage class that the PVC has:', commands, asEdit }],
  } satisfies Problem;
}

/** A null removes the class that the cluster has filled in, even if the manifest is unchanged. */
function nullClass(object: KubernetesObject, { before, after, live }: Change) {
  const written: PersistentVolumeClaim | undefined = after.manifests.get(identityOf(object));
  const stored: PersistentVolumeClaim | undefined = live.get(identityOf(object));
  if (
    object.kind !== 'PersistentVolumeClaim' ||
    isHook(object) ||
    written?.spec?.storageClassName !== null
  )
    return undefined;
  if (!before.objects.has(identityOf(object))) return undefined;
  if (stored && stored.spec?.storageClassName === undefined) return undefined;
  return {
    severity: 'warning',
    object,
    message:
      'The PVC has storageClassName without a value. If the cluster has a default storage class, it fills that in, and then rejects the upgrade, which tries to remove it.',
    isUnchanged: false,
    steps: [
      { how: 'Leave the field out, or name the storage class that the PVC has in the cluster.' },
    ],
  } satisfies Problem;
}

function namedVolume(object: PersistentVolumeClaim, { stored }: Update) {
  if (!namesBoundVolume(stored, object)) return undefined;
  const commands = [kubectlInNamespaceOf(object, 'get', kindAndNameOf(object))];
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
  change: Change,
): Pick<Problem, 'steps' | 'solved'> {
  const { before, after, effect } = change;
  const storageClass = object.kind === 'PersistentVolumeClaim' ? wantedClassOf(fields) : undefined;
  if (storageClass !== undefined) return otherClassSteps(object, storageClass, change);
  if (KINDS_WITH_DATA.test(object.kind)) {
    const names = listText(fields.map(({ field }) => field));
    const how = `Set the values or the manifest so that ${names} stays as it is. Do not delete the ${object.kind}, because its data would be lost.`;
    return { steps: [{ how }] };
  }
  const [old, next] = [before, after].map(({ workloads }) => workloads.get(identityOf(object)));
  const back = `Delete ${kindAndNameOf(object)} again, because its immutable fields change back:`;
  // The finding about this loss comes later in the report than the deletion that causes it.
  const emptied = old && next && emptyDirWarning(old.object, next.object);
  const dump = old && next && !emptied && losesDirectory(old, next, before) ? [DUMP_NOW] : [];
  if (old && next && object.kind === 'StatefulSet') {
    const from = old.object as AnySet;
    const to = next.object as AnySet;
    const stops = (set: AnySet, wanted: AnySet) =>
      needsNewPods({ old: set, wanted, allowsLaterSteps: false });
    // After a failed upgrade, the pods may be those of either version, or may not exist.
    const keepsPods =
      jsonEqual(old.selector, next.selector) && !stops(from, to) && !stops(to, from);
    const commands = keepsPods
      ? [deleteCommand(object, '--cascade=orphan')]
      : stopBothVersions(old, next);
    const steps = recreationSteps({
      old: from,
      wanted: to,
      rejected: fields,
      pods: old.replicas > 0 ? old.members : [],
      claimsOf: (template) => claimsOf(old, template),
      storage: effect.storage,
      allowsLaterSteps: false,
    });
    return { steps: [...dump, ...steps], solved: { undo: [{ how: back, commands }] } };
  }
  const how = `Delete the ${object.kind}, which is unavailable until the upgrade creates it again${old?.disks.length ? '. Its PVCs stay' : ''}:`;
  const commands = old ? stopBothVersions(old, next) : [deleteCommand(object)];
  return {
    steps: [...(emptied ? [{ how: emptied }] : dump), { how, commands }],
    solved: { undo: [{ how: back, commands }] },
  };
}

const DUMP_NOW: Step = {
  how: 'First take a dump, because the old pods keep data outside a PVC (see data-not-on-pvc).',
};

function claimsOf({ disks }: Workload, name: string): PersistentVolumeClaim[] {
  const { template, claims = [] } = disks.find(({ volume }) => volume === name) ?? {};
  return template ? claims.map((claim) => ({ ...template, metadata: { name: claim } })) : [];
}
