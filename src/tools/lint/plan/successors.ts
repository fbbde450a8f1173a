// Finds the workload that takes over from a workload with data, and the PVCs that it leaves.
import type { Container } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { append } from '../../../core/base/pure/lists.ts';
import {
  allContainers,
  containersOn,
  mountsOf,
  type PvcVolume,
  type Workload,
} from '../../catalog/plan/data/workload.ts';
import { imageNameOf } from '../../catalog/plan/image.ts';
import type { Change } from './change.ts';

export interface WorkloadSuccessor {
  readonly old: Workload;
  /** Undefined if the component is removed. */
  readonly next: Workload | undefined;
  /** Other workloads could be paired just as well. */
  readonly isGuess: boolean;
}

/**
 * The most candidates that are compared. The limit keeps the search linear when thousands of
 * renamed workloads have the same image.
 */
const CANDIDATES_MAX = 20;
const FOLLOWER = /slave|replica|secondary|read|standby/;

export function successionsOf({ before, after }: Change): WorkloadSuccessor[] {
  const stateful = [...before.workloads]
    .filter(([, { disks }]) => disks.length > 0)
    .map(([identity, old]) => ({ old, next: after.workloads.get(identity), isGuess: false }));
  const isFollower = ({ object }: Workload) => Number(FOLLOWER.test(nameOf(object)));
  // Primaries are paired first, so that if two sets become one, the new set gets the primary's
  // data.
  const gone = stateful.flatMap(({ old, next }) => (next ? [] : old));
  gone.sort((left, right) => isFollower(left) - isFollower(right));
  const added = [...after.workloads].flatMap(([id, one]) => (before.workloads.has(id) ? [] : one));
  return [...stateful.filter(({ next }) => next), ...pairUp(gone, added)];
}

/**
 * Pairs removed workloads with added ones. The traits are tried from strongest to weakest, so that
 * a weak likeness never takes a workload from a better match.
 */
function pairUp(gone: readonly Workload[], added: readonly Workload[]): WorkloadSuccessor[] {
  const pairs = new Map<Workload, WorkloadSuccessor>();
  const free = new Set(added);
  for (const allowsGuess of [false, true]) {
    for (const traitsOf of TRAITS) {
      const olds = new Map<string, Workload[]>();
      const news = new Map<string, Workload[]>();
      for (const old of gone.filter((workload) => !pairs.has(workload))) {
        for (const trait of new Set(traitsOf(old, containersOn(old, old.disks))))
          append(olds, trait, old);
      }
      for (const next of free) {
        for (const trait of new Set(traitsOf(next, next.pod.containers ?? [])))
          append(news, trait, next);
      }
      for (const [trait, sharing] of olds) {
        const candidates = new Set(news.get(trait)?.filter((workload) => free.has(workload)));
        if (!allowsGuess && (sharing.length > 1 || candidates.size > 1)) continue;
        for (const old of sharing.filter((workload) => !pairs.has(workload))) {
          const next = mostSimilar(old, candidates);
          if (!next) break;
          for (const pool of [free, candidates]) pool.delete(next);
          pairs.set(old, { old, next, isGuess: allowsGuess });
        }
      }
    }
  }
  return gone.map((old) => pairs.get(old) ?? { old, next: undefined, isGuess: false });
}

type Traits = (workload: Workload, containers: readonly Container[]) => string[];

/** The part of a PVC that a workload mounts. Components often share a PVC through subPaths. */
const placesOn: Traits = ({ disks }, containers) =>
  disks.flatMap((disk) =>
    containers
      .flatMap((container) => mountsOf(container, disk))
      .map(({ subPath = '' }) => `${disk.claims[0]} ${subPath}`),
  );
const images: Traits = (_, containers) => containers.map(imageNameOf);
const mounts: Traits = (_, containers) =>
  containers.flatMap(({ name, volumeMounts = [] }) =>
    volumeMounts.map(({ mountPath }) => `${name} ${mountPath}`),
  );
const names: Traits = ({ object }) => [nameOf(object)];
/** Distinguishes `a-redis-master` from `a-redis-replica`, which have the same image. */
const roles: Traits = (workload, containers) =>
  images(workload, containers).map(
    (image) => `${image} ${nameOf(workload.object).split('-').at(-1)}`,
  );

const inNamespace =
  (traitsOf: Traits): Traits =>
  (workload, containers) =>
    traitsOf(workload, containers).map((trait) => `${workload.namespace} ${trait}`);

/** What a workload may share with its successor, the most telling first. */
const TRAITS: readonly Traits[] = [
  ...[placesOn, names, images, roles, mounts].map(inNamespace),
  names,
];

function mostSimilar(old: Workload, candidates: Iterable<Workload>): Workload | undefined {
  const wordsOf = ({ object }: Workload) => nameOf(object).split('-');
  const words = new Set(wordsOf(old));
  let best: { next: Workload; score: number } | undefined;
  let count = 0;
  for (const next of candidates) {
    const shared = wordsOf(next).filter((word) => words.has(word)).length;
    const score = shared - wordsOf(next).length / 100 + Math.min(next.disks.length, 1);
    if (!best || score > best.score) best = { next, score };
    if (++count === CANDIDATES_MAX) break;
  }
  return best?.next;
}

/** The container of the successor that does the work of an old one. */
export function successorContainerOf(old: Container, next: Workload): Container | undefined {
  const containers = next.pod.containers ?? [];
  return (
    containers.find(({ name }) => name === old.name) ??
    containers.find((container) => imageNameOf(container) === imageNameOf(old)) ??
    (containers.length === 1 ? containers[0] : undefined)
  );
}

export const mountPathsOf = (workload: Workload, disk: PvcVolume) =>
  allContainers(workload).flatMap((container) =>
    mountsOf(container, disk).map(({ mountPath }) => mountPath),
  );

/** Returns the successor's disk that replaces `disk` and uses new PVCs. */
export function replacementOf(
  { old, next }: { old: Workload; next: Workload },
  disk: PvcVolume,
  { before, after }: Change,
): PvcVolume | undefined {
  const fresh = next.disks.filter(
    ({ claims }) => !before.users.has(`${next.namespace}/${claims[0]}`),
  );
  const left = old.disks.filter(({ claims }) => !after.users.has(`${old.namespace}/${claims[0]}`));
  const paths = mountPathsOf(old, disk);
  return (
    fresh.find((volume) => mountPathsOf(next, volume).some((path) => paths.includes(path))) ??
    fresh.find(({ volume }) => volume === disk.volume) ??
    (fresh.length === 1 && left.length === 1 ? fresh[0] : undefined)
  );
}
