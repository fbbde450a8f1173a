// Computes once what the deployer does to each object. The rules read only the result.
import type { Job, PersistentVolume, StorageClass } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { isRetained, volumeOf, type Storage } from '../../../owners/plan/storage.ts';
import { applicationOf } from '../application.ts';
import { identityOf, isBuiltIn } from '../object-names.ts';
import type { Renders, RulesOf } from '../renders.ts';
import { ClusterModel } from './cluster-model.ts';
import type { Deployer, Version } from './deployer.ts';
import { helmDeployer } from './helm.ts';
import { RECENT_HELM } from './helm-versions.ts';
import { kubectlDeployer } from './kubectl.ts';
import { destroys, type Outcome, type Refusal } from './outcome.ts';

export interface Effect {
  /** The outcomes by `identityOf`, for the objects of both versions and the PVCs of their sets. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
  readonly refusals: readonly Refusal[];
  readonly storage: Storage;
  outcomeOf(object: KubernetesObject): Outcome | undefined;
}

export interface Transition {
  readonly deployer: Deployer;
  /** What the cluster has before the upgrade. */
  readonly installed: readonly KubernetesObject[];
  readonly from: Version;
  readonly to: Version;
  readonly rulesOf: RulesOf;
}

export function deployerOf(renders: Omit<Renders, 'current'>): Deployer {
  const { release: name, namespace = 'default', helmVersion = RECENT_HELM } = renders;
  return name === undefined ? kubectlDeployer : helmDeployer({ name, namespace, helmVersion });
}

/** What a cluster has some time after the installation of a version. */
export function installedObjects(deployer: Deployer, version: Version): KubernetesObject[] {
  const options = { rulesOf: () => undefined, passesRefusals: true, storage: storageIn([]) };
  const cluster = new ClusterModel([], options);
  deployer.install(cluster, version);
  const expires = (job: Job) =>
    job.kind === 'Job' && job.spec?.ttlSecondsAfterFinished !== undefined;
  return cluster.objects.filter((object) => !expires(object));
}

/** Like `installedObjects`, but based on the live objects of a real cluster. */
export function liveObjects(expected: readonly KubernetesObject[], renders: Renders) {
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
export function effectsOf(transition: Transition, { passesRefusals }: { passesRefusals: boolean }) {
  const { deployer, installed, from, to, rulesOf } = transition;
  const storage = storageIn([...installed, ...to.application.objects.values()]);
  const options = { rulesOf, passesRefusals, storage };
  const cluster = new ClusterModel(installed, options);
  const recorded = deployer.upgrade(cluster, from, to);
  let rollback: Effect | undefined;
  return {
    upgrade: effectIn(cluster, to, { installed, storage }),
    /** The effect of a rollback after the upgrade. */
    rollback: (): Effect => {
      if (rollback) return rollback;
      const upgraded = new ClusterModel(cluster.objects, options);
      deployer.rollBack(upgraded, recorded, from);
      return (rollback = effectIn(upgraded, from, { installed: cluster.objects, storage }));
    },
  };
}

export function storageIn(objects: readonly KubernetesObject[]): Storage {
  const ofKind = (kind: string) => objects.filter((one) => one.kind === kind && isBuiltIn(one));
  return {
    volumes: ofKind('PersistentVolume') as PersistentVolume[],
    classes: ofKind('StorageClass') as StorageClass[],
  };
}

interface Start {
  readonly installed: readonly KubernetesObject[];
  readonly storage: Storage;
}

function effectIn(
  cluster: ClusterModel,
  { application, crds }: Version,
  { installed, storage }: Start,
): Effect {
  const outcomes = new Map(cluster.outcomes);
  const { volumes } = storageIn(installed);
  for (const [identity, outcome] of outcomes) {
    if (outcome.object.kind !== 'PersistentVolumeClaim' || !destroys(outcome)) continue;
    const volume = volumeOf(outcome.object, volumes);
    if (!volume) continue;
    // Both versions must retain the volume, because the PVC may be deleted before or after the
    // reclaim policy changes.
    const versions = [volume, application.objects.get(identityOf(volume)) ?? volume];
    if (versions.every(isRetained)) outcomes.set(identity, { ...outcome, retained: volume });
  }
  const complete = (objects: Iterable<KubernetesObject>, action: Outcome['action']) => {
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
