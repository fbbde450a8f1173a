// A finding together with what is known about it in the repository.
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { templateClaimsOf } from '../../../catalog/plan/data/workload.ts';
import { applicationOf } from '../application.ts';
import type { Change } from '../change.ts';
import { rootDeletionOf } from '../deletions.ts';
import { isDeletedOrReplaced, type ObjectOutcome } from '../effect/outcome.ts';
import type { Finding } from '../finding.ts';
import { identityOf } from '../object-names.ts';
import { rejectedFields } from '../rejected-fields.ts';
import { RULE_TRAITS } from '../rule-traits.ts';
import { isChangedAndRendered, upgradedObjects, type RenderedApplicationPair } from './pairs.ts';
import type { Removal } from './removals.ts';
import type { ControllerName } from './rendered-application.ts';

export interface FindingContext {
  readonly finding: Finding;
  /** The change of the whole cluster. */
  readonly change: Change;
  /** The application under which it is reported. */
  readonly pair: RenderedApplicationPair;
  /** For a finding about a deletion: the root deletion that causes the others. */
  readonly deletion: ObjectOutcome | undefined;
  readonly removal: Removal | undefined;
  /** The immutable fields whose change causes it. */
  readonly fields: readonly FieldChange[];
}

export type OwnerOf = (object: KubernetesObject) => RenderedApplicationPair | undefined;

/**
 * Returns a function that finds the application to which an object belongs. If there are several, a
 * changed one that still has the object is preferred.
 */
export function ownerFinder(pairs: readonly RenderedApplicationPair[]): OwnerOf {
  const owners = new Map<string, RenderedApplicationPair>();
  for (const group of [
    pairs.filter((pair) => !isChangedAndRendered(pair)),
    pairs.filter(isChangedAndRendered),
  ]) {
    for (const listOf of LISTS) {
      for (const pair of group) {
        for (const object of applicationOf(listOf(pair)).objects.values()) {
          for (const other of [object, ...templateClaimsOf(object)])
            owners.set(identityOf(other), pair);
        }
      }
    }
  }
  return (object) => owners.get(identityOf(object));
}

const LISTS: readonly ((pair: RenderedApplicationPair) => readonly KubernetesObject[])[] = [
  ({ old }) => old?.objects ?? [],
  ({ next }) => next?.objects ?? [],
  upgradedObjects,
];

const OWN_KINDS = Object.values({
  argocd: /^argoproj\.io\/\S* App/,
  flux: /^(\w+\.toolkit\.fluxcd\.io|fluxcd\.controlplane\.io)\//,
} satisfies Record<ControllerName, RegExp>);

/**
 * Whether the object is an Argo CD or Flux resource. The application that it declares is judged
 * instead.
 */
export const isDeployerResource = ({ apiVersion, kind }: KubernetesObject) =>
  OWN_KINDS.some((pattern) => pattern.test(`${apiVersion} ${kind}`));

interface RepositoryChange {
  readonly change: Change;
  readonly ownerOf: OwnerOf;
  readonly removed: ReadonlyMap<string, Removal>;
}

/** Undefined if the finding is about an application that the change leaves alone. */
export function findingContextOf(
  finding: Finding,
  surroundings: RepositoryChange,
): FindingContext | undefined {
  const { change, ownerOf, removed } = surroundings;
  if (isDeployerResource(finding.object)) return undefined;
  const outcome =
    RULE_TRAITS[finding.rule].isAboutDeletion && change.effect.outcomeOf(finding.object);
  // A Secret that is recreated counts as changed rather than deleted, because protecting it from
  // deletion would not preserve its values.
  const isChanged = finding.rule === 'secret-regenerated' && outcome && outcome.action !== 'delete';
  const deletion =
    outcome && isDeletedOrReplaced(outcome) && !isChanged
      ? rootDeletionOf(outcome, change)
      : undefined;
  const cause = deletion?.cause;
  const removal =
    deletion && cause?.is === 'removed' ? removed.get(identityOf(deletion.object)) : undefined;
  const pair = removal?.pair ?? ownerOf(deletion?.object ?? finding.object);
  if (!pair || !(isChangedAndRendered(pair) || deletion)) return undefined;
  const rejection = cause?.is === 'forced' ? cause.rejection : undefined;
  const fields =
    deletion && rejection ? rejectedFields(deletion.object, rejection) : finding.fields;
  return { finding, change, pair, deletion, removal, fields: fields ?? [] };
}

/** The manifests of a case's object before and after the change, where they exist. */
export function manifestsOf({ finding, deletion, change }: FindingContext): KubernetesObject[] {
  const identity = identityOf(deletion?.object ?? finding.object);
  return [change.applied, change.after].flatMap(({ manifests }) => manifests.get(identity) ?? []);
}
