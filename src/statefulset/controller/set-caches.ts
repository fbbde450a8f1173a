// The informers that a sync reads from, with the indexes it needs.
import { isFileSystemResizePending } from '../../core/api/core/volume/claim-size.ts';
import type {
  ControllerRevision,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { isProtectedFromPruning } from '../../core/api/ordinal/claim-marks.ts';
import { parsePodName } from '../../core/api/ordinal/pod-identity.ts';
import {
  controllerRevisions,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
} from '../../core/api/resources.ts';
import type { Informer, InformerFactory, Lister } from '../../core/client/informer.ts';
import { findDependents } from '../../core/workload/dependents.ts';
import { INFORMER_SELECTIONS_BY_SCOPE, type CacheScope } from './cache-scope.ts';
import { originsOfClaim } from './plan/acceptance/existing-claims.ts';
import { groupKeyOf } from './plan/rollout/group.ts';
import { MIGRATION_SET_ANNOTATION } from './plan/volumes/migration.ts';
import type { SetKind } from './set-kind.ts';

/** The caches that show what a sync has written. */
export type TrackedCache = 'pods' | 'claims' | 'sets' | 'budgets';

export interface SetCaches {
  readonly informers: {
    readonly sets: Informer<AnySet>;
    readonly pods: Informer<Pod>;
    readonly claims: Informer<PersistentVolumeClaim>;
    readonly revisions: Informer<ControllerRevision>;
    /** Absent for kinds of sets that create no PDBs. */
    readonly budgets?: Informer<PodDisruptionBudget>;
  };
  readonly sets: Lister<AnySet>;
  readonly claims: Lister<PersistentVolumeClaim>;
  readonly pods: Lister<Pod>;
  /** Revisions controlled by the set's uid, and those of its namespace that nobody controls. */
  revisions(set: AnySet): ControllerRevision[];
  /** The other sets of its rollout group. */
  group(set: AnySet): AnySet[];
  /** The PVCs that are named after an OrdinalSet, with any claim template and any ordinal. */
  namedClaims(set: AnySet): PersistentVolumeClaim[];
  /** The temporary `-next` PVCs of the set's storage class migrations. */
  copies(set: AnySet): PersistentVolumeClaim[];
  /** PVCs of its namespace whose file systems grow when their pods are recreated. */
  heldGrowth(set: AnySet): PersistentVolumeClaim[];
  /**
   * The PVCs whose names match the set's claim templates, for any ordinal, and that Argo CD might
   * prune.
   */
  unmarkedClaims(set: AnySet): PersistentVolumeClaim[];
  /** Pods controlled by the set's uid, and pods of its namespace that nobody controls (SS-561). */
  candidatePods(set: AnySet): Pod[];
  /** Newest resourceVersion that each cache includes. */
  versions(): Record<TrackedCache, string>;
}

const GROUP = 'rollout-group';
const SET_NAME = 'set-name';
const UNMARKED = 'unmarked';
const HELD_GROWTH = 'held-growth';

export function createSetCaches(
  factory: InformerFactory,
  kind: SetKind,
  scope: CacheScope = 'shared',
): SetCaches {
  const selections = INFORMER_SELECTIONS_BY_SCOPE[scope];
  const { resource, read, hasBudgets } = kind;
  const informers = {
    sets: factory.informer(resource, selections.others),
    pods: factory.informer(pods, selections.pods),
    claims: factory.informer(persistentVolumeClaims, selections.others),
    revisions: factory.informer(controllerRevisions, selections.revisions),
    ...(hasBudgets ? { budgets: factory.informer(podDisruptionBudgets, selections.others) } : {}),
  };
  informers.claims.addIndex(MIGRATION_SET_ANNOTATION, ({ metadata }) => {
    const set = metadata.annotations?.[MIGRATION_SET_ANNOTATION];
    return set === undefined ? [] : [`${metadata.namespace}/${set}`];
  });
  informers.claims.addIndex(HELD_GROWTH, (claim) =>
    isFileSystemResizePending(claim) ? [namespaceOf(claim)] : [],
  );
  const marksClaims = resource.kind === 'OrdinalSet';
  if (marksClaims) {
    informers.claims.addIndex(UNMARKED, unmarkedKeys);
    informers.claims.addIndex(SET_NAME, setKeys);
  }
  informers.sets.addIndex(GROUP, (set) => {
    const key = groupKeyOf(set);
    return key === undefined ? [] : [key];
  });
  const sets = readThrough(informers.sets.lister, read);
  const revisions = findDependents(informers.revisions);
  const setPods = findDependents(informers.pods);
  return {
    informers,
    sets,
    claims: informers.claims.lister,
    pods: informers.pods.lister,
    revisions: (set) => revisions.candidates(set),
    group(set) {
      const key = groupKeyOf(set);
      if (key === undefined) return [];
      return sets.byIndex(GROUP, key).filter((other) => nameOf(other) !== nameOf(set));
    },
    namedClaims: (set) =>
      marksClaims ? informers.claims.lister.byIndex(SET_NAME, keyOf(set)) : [],
    copies: (set) => informers.claims.lister.byIndex(MIGRATION_SET_ANNOTATION, keyOf(set)),
    heldGrowth: (set) => informers.claims.lister.byIndex(HELD_GROWTH, namespaceOf(set)),
    unmarkedClaims: (set) =>
      (marksClaims ? (set.spec?.volumeClaimTemplates ?? []) : []).flatMap((template) =>
        informers.claims.lister.byIndex(
          UNMARKED,
          `${namespaceOf(set)}/${nameOf(template)}-${nameOf(set)}`,
        ),
      ),
    candidatePods: (set) => setPods.candidates(set),
    versions: () => ({
      pods: informers.pods.resourceVersion,
      claims: informers.claims.resourceVersion,
      sets: informers.sets.resourceVersion,
      budgets: informers.budgets?.resourceVersion ?? '',
    }),
  };
}

/**
 * The index key of a PVC that Argo CD might prune, such as `shop/data-web` for `data-web-2` in the
 * namespace `shop`.
 */
function unmarkedKeys(claim: PersistentVolumeClaim): string[] {
  if (isProtectedFromPruning(claim)) return [];
  return [`${namespaceOf(claim)}/${parsePodName(nameOf(claim)).parent}`];
}

const setKeys = (claim: PersistentVolumeClaim) =>
  originsOfClaim(claim).map(({ set }) => `${namespaceOf(claim)}/${set}`);

function readThrough(lister: Lister<AnySet>, read: SetKind['read']): Lister<AnySet> {
  return {
    get(name) {
      const stored = lister.get(name);
      return stored && read(stored);
    },
    list: (namespace) => lister.list(namespace).map(read),
    byIndex: (index, value) => lister.byIndex(index, value).map(read),
  };
}
