// Finds the events, such as an uninstall or a prune, that would delete a volume's data.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { releaseNameOf } from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { deletesClaims, operatedStoreOf } from '../../catalog/plan/operated-store.ts';
import { isOperatorRepository } from '../../catalog/plan/operated-volumes.ts';
import {
  argoFateOnDeletion,
  argoFateOnPrune,
  fluxFate,
  helmKeepsOnUninstall,
} from './deployers.ts';
import { ownerMarksOf } from './owner-marks.ts';
import { isRetained } from './storage.ts';

export interface ClaimWithVolume {
  readonly claim: KubernetesObject;
  readonly persistent: PersistentVolume | undefined;
  /** The set whose claim template created the PVC. */
  readonly set: KubernetesObject | undefined;
  /**
   * The custom resources of the database that the PVC belongs to. `object` is undefined if one
   * could not be read.
   */
  readonly operators: readonly { readonly object: KubernetesObject | undefined }[];
}

export interface Reference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
}

/** Undefined if the object does not exist, or was not read. */
export type FindObject = (reference: Reference, namespace: string) => KubernetesObject | undefined;

export interface ClaimDeletionCauses {
  /** Such as `a prune by Flux`. */
  readonly events: readonly string[];
  /** The object in a Helm release whose deletion by `helm uninstall` also deletes the data. */
  readonly inRelease: KubernetesObject | undefined;
}

const HELM_UNINSTALL = 'helm uninstall';

export function deletionCausesOf(held: ClaimWithVolume, find: FindObject): ClaimDeletionCauses {
  const { persistent, set } = held;
  if (isRetained(persistent)) return { events: nodeLossEvents(persistent), inRelease: undefined };
  const { deployed, labels } = holdersOf(held, find);
  const events = new Set([
    ...deployed.flatMap(deployerActions),
    ...(deletesClaimsOnScaleDown(set) ? ['a scale-down'] : []),
    ...labels.map((label) => `deleting ${label}`),
  ]);
  if (persistent && events.size === 0) events.add('deleting the PVC');
  return {
    events: [...events, ...nodeLossEvents(persistent)],
    inRelease: deployed.find(isUninstalled),
  };
}

export function nodeLossEvents(persistent: PersistentVolume | undefined): string[] {
  const node = nodeOf(persistent);
  if (node !== undefined) return [`the loss of node ${node}`];
  return persistent?.spec?.hostPath ? ['the loss of its node'] : [];
}

/**
 * The only node that can reach the volume. Each driver has a label of its own for a node's name.
 */
export function nodeOf(persistent: PersistentVolume | undefined): string | undefined {
  const [term, other] = persistent?.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  if (!term || other) return undefined;
  return [...(term.matchExpressions ?? []), ...(term.matchFields ?? [])].find(
    ({ key, operator, values = [] }) =>
      operator === 'In' &&
      values.length === 1 &&
      /(hostname|node(name)?|^metadata\.name)$/.test(key),
  )?.values?.[0];
}

const retentionOf = (set: AnySet | undefined) => set?.spec?.persistentVolumeClaimRetentionPolicy;

export const deletesClaimsOnScaleDown = (set: AnySet | undefined) =>
  retentionOf(set)?.whenScaled === 'Delete';

/**
 * Whether deleting this custom resource also deletes its PVCs. Undefined if the catalog does not
 * know its operator.
 */
export function deletesClaimsWithIt(object: KubernetesObject): boolean | undefined {
  const { operator } = operatedStoreOf(object) ?? {};
  return operator && deletesClaims(operator, object);
}

/**
 * The objects whose deletion also deletes the PVC: its set, its database, its owners, and their
 * owners.
 */
export function holdersOf(
  { claim, set, operators }: Omit<ClaimWithVolume, 'persistent'>,
  find: FindObject,
) {
  const databases = operators.flatMap(({ object }) => object ?? []);
  const holders = new Set([
    claim,
    ...(set && retentionOf(set)?.whenDeleted === 'Delete' ? [set] : []),
    ...(isOperatorRepository(claim) ? [] : databases.filter(deletesClaimsWithIt)),
  ]);
  const labels: string[] = [];
  for (const holder of holders) {
    if (holder !== claim) labels.push(`${holder.kind.toLowerCase()}/${nameOf(holder)}`);
    for (const reference of holder.metadata.ownerReferences ?? []) {
      const owner = find(reference, namespaceOf(claim));
      // An operator that keeps its PVCs detaches them from the intermediate owners.
      const isSpared =
        owner && holder !== claim && holder !== set && deletesClaimsWithIt(owner) === false;
      if (!owner) labels.push(`${reference.kind.toLowerCase()}/${reference.name}`);
      else if (!isSpared) holders.add(owner);
    }
  }
  // A PVC that a controller created does not count as deployed, because it only inherited the
  // deployer's labels and annotations.
  const isCreated = (object: KubernetesObject) =>
    object === claim && (set !== undefined || databases.length > 0);
  return {
    holders: [...holders],
    deployed: [...holders].filter((object) => !isCreated(object)),
    labels,
  };
}

function deployerActions(object: KubernetesObject): string[] {
  const marks = ownerMarksOf(object).filter(({ isGuess }) => !isGuess);
  const isOf = (wanted: string) => marks.some(({ kind }) => kind === wanted);
  const actions = [
    isUninstalled(object) && HELM_UNINSTALL,
    ['Kustomization', 'ResourceSet'].some(
      (kind) => isOf(kind) && fluxFate(object, { kind }).is === 'deleted',
    ) && 'a prune by Flux',
    isOf('Application') && argoFateOnPrune(object).is === 'deleted' && 'a prune by Argo CD',
    isOf('Application') &&
      argoFateOnDeletion(object).is === 'deleted' &&
      'deleting its Application',
  ];
  return actions.filter((text) => text !== false);
}

const isUninstalled = (object: KubernetesObject) =>
  releaseNameOf(object) !== undefined && !isKeptByChart(object);

/** `helm uninstall` reads the annotation from the release, and ignores one that kubectl added. */
const isKeptByChart = (object: KubernetesObject) =>
  helmKeepsOnUninstall(object) && !isOnlyFromKubectl(object, '"f:helm.sh/resource-policy"');

function isOnlyFromKubectl({ metadata }: KubernetesObject, field: string): boolean {
  const managers = (metadata.managedFields ?? []).filter(({ fieldsV1 = {} }) =>
    JSON.stringify(fieldsV1).includes(field),
  );
  return (
    managers.length > 0 &&
    managers.every(({ manager = '' }) => /^kubectl-(annotate|edit|patch)$/.test(manager))
  );
}
