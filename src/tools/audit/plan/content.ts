// Infers the contents of a volume from the programs that use it.
import { podTemplateOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { Container, PodSpec } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import {
  dataCategoryOf,
  contentOfDatabase,
  type DataCategory,
} from '../../catalog/plan/contents.ts';
import type { Database } from '../../catalog/plan/database.ts';
import { operatedStoreOf } from '../../catalog/plan/operated-store.ts';
import {
  holdsHibernatedCluster,
  isOperatorRepository,
} from '../../catalog/plan/operated-volumes.ts';
import { isCustom } from './operators.ts';
import { isUsed, type Volume } from './volume.ts';

/** The pod spec of a pod, a workload or a CronJob. */
export const podSpecOf = (user: KubernetesObject): PodSpec =>
  podTemplateOf(user)?.spec ?? { containers: [] };

/**
 * The containers that mount the volume. Those of Jobs are left out, because they only access the
 * data temporarily.
 */
function serversOn({ claim, pods, workloads, set }: Volume): Container[] {
  const name = nameOf(claim);
  const users = workloads.filter(({ kind }) => kind !== 'CronJob');
  return (users.length > 0 ? users : pods).flatMap((user) => {
    const { volumes = [], containers, restartPolicy = 'Always' } = podSpecOf(user);
    const isClaim = (volume: string) =>
      (user === set && name.startsWith(`${volume}-${nameOf(set)}-`)) ||
      volumes.some(
        (other) => other.name === volume && other.persistentVolumeClaim?.claimName === name,
      );
    return restartPolicy === 'Always'
      ? containers.filter(({ volumeMounts }) => volumeMounts?.some((mount) => isClaim(mount.name)))
      : [];
  });
}

/**
 * The custom resources through which operators manage this volume. A resource that could not be
 * read is assumed to exist.
 */
export const managingResourcesOf = ({ operators }: Volume) =>
  operators.filter(({ object, isUnread }) => object !== undefined || isUnread);

function operatedDatabaseOn(volume: Volume): Database | undefined {
  const types = [
    ...managingResourcesOf(volume).map(({ of }) => ({ apiVersion: `${of.group}/`, kind: of.kind })),
    ...(volume.claim.metadata.ownerReferences ?? []).filter(isCustom),
  ];
  return types
    .map(({ apiVersion, kind }) => operatedStoreOf({ apiVersion, kind, metadata: {} }))
    .find(Boolean)?.database;
}

export const databaseOn = (volume: Volume): Database | undefined =>
  serversOn(volume).map(databaseOf).find(Boolean) ?? operatedDatabaseOn(volume);

/** The name of the database's custom resource, workload or pod. */
export const serverNameOf = (volume: Volume) =>
  managingResourcesOf(volume)[0]?.name ??
  nameOf(volume.workloads.find(({ kind }) => kind !== 'CronJob') ?? volume.pods[0] ?? volume.claim);

export const serverKeyOf = (volume: Volume) =>
  `${namespaceOf(volume.claim)}/${serverNameOf(volume)}`;

const NAMED_CACHE = /(^|-)(caches?|transcodes?|tmp)$/;

/** The name of the PVC's claim template, or else of the PVC. */
const purposeOf = ({ claim, set }: Volume) =>
  set ? nameOf(claim).slice(0, nameOf(claim).lastIndexOf(`-${nameOf(set)}-`)) : nameOf(claim);

/**
 * The number of members from which a message broker is assumed to replicate its messages. With
 * fewer, a message usually has no second copy.
 */
const REPLICATING_MIN = 3;

export interface VolumeContent {
  /** Undefined if the kind of data is unknown. */
  readonly content: DataCategory | undefined;
  /**
   * The volume has the files of a database that its operator has stopped, for example by
   * hibernation.
   */
  readonly isStopped: boolean;
}

export function volumeContentFinder(volumes: readonly Volume[]): (volume: Volume) => VolumeContent {
  const running = new Map<string, number>();
  for (const volume of volumes.filter(
    (candidate) => isUsed(candidate) && !isOperatorRepository(candidate.claim),
  )) {
    running.set(serverKeyOf(volume), (running.get(serverKeyOf(volume)) ?? 0) + 1);
  }
  return (volume) => {
    const { claim } = volume;
    const members = running.get(serverKeyOf(volume)) ?? 0;
    const operated = operatedDatabaseOn(volume);
    const isHibernated = holdsHibernatedCluster(claim);
    const isStopped =
      !isUsed(volume) && (isHibernated || (operated !== undefined && members === 0));
    const contents = serversOn(volume).map(dataCategoryOf);
    // Unless a container is a database, the first container decides: a cache that runs beside an
    // application does not make the application's files a cache.
    const known =
      isHibernated || contents.includes('database')
        ? 'database'
        : (contents[0] ?? (operated && contentOfDatabase(operated)));
    const content = known === 'log' && members < REPLICATING_MIN ? 'database' : known;
    return {
      content: content ?? (NAMED_CACHE.test(purposeOf(volume)) ? 'cache' : undefined),
      isStopped,
    };
  };
}

/**
 * Whether losing the volume is usually harmless, because its data is disposable or other members
 * replicate it.
 */
export const isExpendable = ({ content }: VolumeContent) =>
  content !== undefined && content !== 'database';
