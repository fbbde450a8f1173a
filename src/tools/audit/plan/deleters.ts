// What would delete the data of a volume.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { labelOf } from '../../lint/plan/object-names.ts';
import {
  argoFateOnDeletion,
  argoFateOnPrune,
  fluxFate,
  helmKeepsOnUninstall,
} from '../../owners/plan/deployers.ts';
import { ownerMarksOf } from '../../owners/plan/owner-marks.ts';
import type { Volume } from './volume.ts';

export const HELM_UNINSTALL = 'helm uninstall';

export const releaseOf = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.['meta.helm.sh/release-name'];

export function deletersOf(volume: Volume): string[] {
  const policy = volume.persistent?.spec?.persistentVolumeReclaimPolicy;
  const ofClaim = policy === 'Retain' ? [] : claimDeleters(volume);
  const plain = policy === 'Retain' || !policy || ofClaim.length > 0 ? [] : ['deleting the PVC'];
  return [...ofClaim, ...plain, ...nodeLoss(volume.persistent)];
}

export function nodeLoss(persistent: PersistentVolume | undefined): string[] {
  const node = nodeOf(persistent);
  if (node !== undefined) return [`the loss of node ${node}`];
  return persistent?.spec?.hostPath ? ['the loss of its node'] : [];
}

/** The only node that can reach it. Each driver has a label of its own for a node's name. */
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

function claimDeleters({ claim, set }: Volume): string[] {
  const retention = (set as AnySet | undefined)?.spec?.persistentVolumeClaimRetentionPolicy;
  const withSet = set && retention?.whenDeleted === 'Delete' ? [set] : [];
  const owners = (claim.metadata.ownerReferences ?? []).map(
    ({ kind, name }) => `${kind.toLowerCase()}/${name}`,
  );
  const texts = [
    // The PVCs of a template only inherit the marks of their set.
    ...(set ? withSet : [claim]).flatMap(deployerActions),
    ...(retention?.whenScaled === 'Delete' ? ['a scale-down'] : []),
    ...[...withSet.map(labelOf), ...owners].map((owner) => `deleting ${owner}`),
  ];
  return [...new Set(texts)];
}

function deployerActions(object: KubernetesObject): string[] {
  const marks = ownerMarksOf(object).filter(({ isGuess }) => !isGuess);
  const isOf = (wanted: string) => marks.some(({ kind }) => kind === wanted);
  const actions = [
    releaseOf(object) !== undefined && !isKeptByChart(object) && HELM_UNINSTALL,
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
