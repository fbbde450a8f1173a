// Computes once what the deployer does to each object. The rules read only the result.
import type { Job, PersistentVolume, StorageClass } from '../../../../core/api/generated/types.ts';
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isRetained, volumeOf, type KnownStorage } from '../../../owners/plan/storage.ts';
import { applicationOf } from '../application.ts';
import { identityOf } from '../object-names.ts';
import type { RenderedVersions, KindRulesLookup } from '../renders.ts';
import { ClusterModel } from './cluster-model.ts';
import type { Deployer, ApplicationVersion } from './deployer.ts';
import { RECENT_HELM } from './helm-versions.ts';
import { helmDeployer } from './helm.ts';
import { kubectlDeployer } from './kubectl.ts';
import { isDeletedOrReplaced, type ObjectOutcome, type ObjectRefusal } from './outcome.ts';

export interface UpgradeEffect {
  /** The outcomes by `identityOf`, for the objects of both versions and the PVCs of their sets. */
  readonly outcomes: ReadonlyMap<string, ObjectOutcome>;
  readonly refusals: readonly ObjectRefusal[];
  readonly storage: KnownStorage;
  outcomeOf(object: KubernetesObject): ObjectOutcome | undefined;
}

export interface UpgradeTransition {
  readonly deployer: Deployer;
  /** What the cluster has before the upgrade. */
  readonly installed: readonly KubernetesObject[];
  readonly from: ApplicationVersion;
  readonly to: ApplicationVersion;
  readonly rulesOf: KindRulesLookup;
}

export function deployerOf(renders: Omit<RenderedVersions, 'current'>): Deployer {
  const { release: name, namespace = 'default', helmVersion = RECENT_HELM } = renders;
  return name === undefined ? kubectlDeployer : helmDeployer({ name, namespace, helmVersion });
}

/** What a cluster has some time after the installation of a version. */
export function installedObjects(
  deployer: Deployer,
  version: ApplicationVersion,
): KubernetesObject[] {
  const options = { rulesOf: () => undefined, passesRefusals: true, storage: storageIn([]) };
  const cluster = new ClusterModel([], options);
  deployer.install(cluster, version);
  const expires = (job: Job) =>
    job.kind === 'Job' && job.spec?.ttlSecondsAfterFinished !== undefined;
  return cluster.objects.filter((object) => !expires(object));
}

/** Like `installedObjects`, but based on the live objects of a real cluster. */
export function liveObjects(expected: readonly KubernetesObject[], renders: RenderedVersions) {
  const { live = [], liveClaims } = renders;
  const { objects } = applicationOf(live);
  const claims = expected.filter(
    ({ kind, metadata }) =>
      kind === 'PersistentVolumeClaim' && liveClaims?.has(`${metadata.namespace}/${metadata.name}`),
  );
  return [...claims.filter((claim) => !objects.has(identityOf(claim))), ...objects.values()];
}

/**
 * Computes the effects of the upgrade and of its rollback. With `passesRefusals`, the upgrade
 * continues after a rejected request, so that the rules can also warn about what follows once the
 * user has worked around it.
 */
export function effectsOf(
  transition: UpgradeTransition,
  { passesRefusals }: { passesRefusals: boolean },
) {
  const { deployer, installed, from, to, rulesOf } = transition;
  const storage = storageIn([...installed, ...to.application.objects.values()]);
  const options = { rulesOf, passesRefusals, storage };
  const cluster = new ClusterModel(installed, options);
  const recorded = deployer.upgrade(cluster, from, to);
  let rollback: UpgradeEffect | undefined;
  return {
    upgrade: effectIn(cluster, to, { installed, storage }),
    /** The effect of a rollback after the upgrade. */
    rollback: (): UpgradeEffect => {
      if (rollback) return rollback;
      const upgraded = new ClusterModel(cluster.objects, options);
      deployer.rollBack(upgraded, recorded, from);
      return (rollback = effectIn(upgraded, from, { installed: cluster.objects, storage }));
    },
  };
}

export function storageIn(objects: readonly KubernetesObject[]): KnownStorage {
  const ofKind = (kind: string) =>
    objects.filter((object) => object.kind === kind && isBuiltIn(object));
  return {
    volumes: ofKind('PersistentVolume') as PersistentVolume[],
    classes: ofKind('StorageClass') as StorageClass[],
  };
}

interface Start {
  readonly installed: readonly KubernetesObject[];
  readonly storage: KnownStorage;
}

function effectIn(
  cluster: ClusterModel,
  { application, crds }: ApplicationVersion,
  { installed, storage }: Start,
): UpgradeEffect {
  const outcomes = new Map(cluster.outcomes);
  const { volumes } = storageIn(installed);
  for (const [identity, outcome] of outcomes) {
    if (outcome.object.kind !== 'PersistentVolumeClaim' || !isDeletedOrReplaced(outcome)) continue;
    const volume = volumeOf(outcome.object, volumes);
    if (!volume) continue;
    // Both versions must retain the volume, because the PVC may be deleted before or after the
    // reclaim policy changes.
    const versions = [volume, application.objects.get(identityOf(volume)) ?? volume];
    if (versions.every(isRetained)) outcomes.set(identity, { ...outcome, retained: volume });
  }
  const complete = (objects: Iterable<KubernetesObject>, action: ObjectOutcome['action']) => {
    for (const object of objects) {
      const identity = identityOf(object);
      if (!outcomes.has(identity)) outcomes.set(identity, { action, object });
    }
  };
  complete(cluster.objects, 'leave');
  complete([...application.objects.values(), ...crds], 'skip');
  const outcomeOf = (object: KubernetesObject) => outcomes.get(identityOf(object));
  return { outcomes, refusals: cluster.refusals, storage, outcomeOf };
}
