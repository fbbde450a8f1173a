// Finds changes of immutable fields, with the validation of the API server.
import type { DeploymentStrategy, PersistentVolumeClaim } from '../../../api/generated/types.ts';
import type { FieldChange } from '../../../api/meta/changed-fields.ts';
import { jsonEqual } from '../../../api/meta/json-equal.ts';
import { nameOf, type Json, type KubernetesObject } from '../../../api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../api/meta/quantity.ts';
import type { Change, Rule } from '../change.ts';
import { deleteCommand, kubectlNear, stopCommands } from '../commands.ts';
import type { Problem, Step } from '../finding.ts';
import {
  ALLOCATED_IP,
  changesOnlyFreeFields,
  rejectionOf,
  updateOf,
  type Rejection,
  type Update,
} from '../helm-update.ts';
import { identityOf, labelOf, listText } from '../object-names.ts';
import type { Workload } from '../workload.ts';

/** For these kinds the server rejects the spec as a whole, without naming the field. */
const FIXED_IN_SPEC: Readonly<Record<string, RegExp>> = {
  StatefulSet: /^spec\.(selector|serviceName|podManagementPolicy|volumeClaimTemplates)\b/,
  PersistentVolumeClaim: /^spec\.(?!resources\.requests|volumeAttributesClassName)/,
};
/** Deleting one of these loses data. */
const HAS_DATA = /^(PersistentVolume(Claim)?|Secret|Namespace|CustomResourceDefinition)$/;
const VALUE_LENGTH_MAX = 40;

export const upgradeRejected: Rule = (change) =>
  [...change.after.objects.values()].flatMap((wanted) => {
    if (changesOnlyFreeFields(wanted, change)) return [];
    const update = updateOf(wanted, change);
    if (!update) return [];
    return (
      immutableChange(wanted, update, change) ??
      leftoverStrategy(wanted, update, change) ??
      namedClass(wanted, update, change) ??
      []
    );
  });

function immutableChange(object: KubernetesObject, update: Update, change: Change) {
  const rejection = rejectionOf(update);
  if (!rejection) return undefined;
  const fields = rejectedFields(object, rejection);
  const texts = fields.map((field) => fieldText(field, object));
  const message = `Kubernetes rejects this upgrade, because it changes what is immutable: ${listText(texts)}.`;
  const way = wayThrough(object, fields, change);
  return { severity: 'error', object, message, ...way } satisfies Problem;
}

/** The server has added rollingUpdate as a default, and no manifest's change removes it. */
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
  const patch = JSON.stringify({ spec: { [field]: { type, rollingUpdate: null } } });
  const commands = [kubectlNear(object, 'patch', labelOf(object), '--type=merge', '-p', patch)];
  return {
    severity: 'warning',
    object,
    message: `The strategy becomes ${type}, but the cluster has added spec.${field}.rollingUpdate. With server-side apply, as in Helm 4, that field stays and Kubernetes rejects the upgrade.`,
    steps: [{ how: 'Change the strategy before the upgrade:', commands }],
  } satisfies Problem;
}

/** A cluster gives its default class to a PVC that names none. */
function namedClass(object: KubernetesObject, { stored }: Update, { live }: Change) {
  if (object.kind !== 'PersistentVolumeClaim' || live.has(identityOf(object))) return undefined;
  const classOf = (claim: PersistentVolumeClaim) => claim.spec?.storageClassName;
  if (classOf(stored) !== undefined || classOf(object) === undefined) return undefined;
  const commands = [kubectlNear(object, 'get', labelOf(object))];
  return {
    severity: 'warning',
    object,
    message: `The PVC had the cluster's default storage class, and now names "${classOf(object)}". If these differ, Kubernetes rejects the upgrade.`,
    steps: [{ how: 'Name the storage class that the PVC has:', commands }],
  } satisfies Problem;
}

function rejectedFields({ kind }: KubernetesObject, { causes, changes }: Rejection): FieldChange[] {
  const named = causes.map(({ field = '' }) => field.replace(/s\[\d+\]$/, ''));
  const fields = changes.filter(({ field }) =>
    named.some((name) =>
      name === 'spec' && FIXED_IN_SPEC[kind]
        ? FIXED_IN_SPEC[kind].test(field)
        : field === name || field.startsWith(`${name}.`) || field.startsWith(`${name}[`),
    ),
  );
  return fields.length > 0 ? fields : [...new Set(named)].map((field) => ({ field }));
}

function fieldText({ field, from, to }: FieldChange, { kind }: KubernetesObject): string {
  const isShort = (value: Json | undefined) =>
    typeof value !== 'object' && String(value).length <= VALUE_LENGTH_MAX;
  const maySecret = kind === 'Secret' || /\.(env|args|command)\b/.test(field);
  if (maySecret || from === to || !isShort(from) || !isShort(to)) return field;
  const text = (value: Json | undefined) =>
    value === ALLOCATED_IP ? 'an address' : (JSON.stringify(value) ?? 'unset');
  return `${field} (${text(from)} → ${text(to)})`;
}

function wayThrough(
  object: KubernetesObject,
  fields: readonly FieldChange[],
  { before, after }: Change,
): Pick<Problem, 'steps' | 'solved'> {
  if (HAS_DATA.test(object.kind)) {
    const names = listText(fields.map(({ field }) => field));
    const how = `Set the values or the manifest so that ${names} stays as it is. Do not delete the ${object.kind}, because its data would be lost.`;
    return { steps: [{ how }] };
  }
  const [old, next] = [before, after].map(({ workloads }) => workloads.get(identityOf(object)));
  if (old && next && object.kind === 'StatefulSet') {
    return { steps: [...growthSteps(old, next), recreation(old, next, fields)], solved: {} };
  }
  const how = `Delete the ${object.kind}, which is unavailable until the upgrade creates it again${old ? '. Its PVCs stay' : ''}:`;
  return {
    steps: [{ how, commands: old ? stopCommands(old) : [deleteCommand(object)] }],
    solved: {},
  };
}

function recreation(old: Workload, next: Workload, fields: readonly FieldChange[]): Step {
  const { object, members } = old;
  const claimsOf = ({ disks }: Workload) => disks.map(({ claims }) => claims[0] ?? '').sort();
  const isRelabelled = !jsonEqual(old.selector, next.selector);
  // A pod keeps its DNS name for life, and a new serviceName alone does not replace it.
  const isRenamed = fields.some(({ field }) => field === 'spec.serviceName');
  // A set cannot adopt pods that lack its volumes, or that no label can make match.
  if (
    isRenamed ||
    !jsonEqual(claimsOf(old), claimsOf(next)) ||
    (isRelabelled && next.selector?.matchExpressions)
  ) {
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
function growthSteps(old: Workload, next: Workload): Step[] {
  return old.disks.flatMap(({ template, claims }): Step[] => {
    const wanted = next.disks.find(({ volume }) => template && volume === nameOf(template));
    const [from, storage] = [template, wanted?.template].map(
      (claim) => claim?.spec?.resources?.requests?.['storage'],
    );
    if (!from || !storage || compareQuantities(parseQuantity(storage), parseQuantity(from)) <= 0) {
      return [];
    }
    const patch = JSON.stringify({ spec: { resources: { requests: { storage } } } });
    const how = `Expand the existing PVCs to ${storage}, if their storage class allows it:`;
    return [{ how, commands: [kubectlNear(old.object, 'patch', 'pvc', ...claims, '-p', patch)] }];
  });
}
