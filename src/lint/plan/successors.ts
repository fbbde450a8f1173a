// Finds the workload that takes over from a workload with data, and the PVCs that it leaves.
import { nameOf } from '../../api/meta/object.ts';
import type { Container } from '../../api/generated/types.ts';
import { imageNameOf } from '../../catalog/plan/image.ts';
import { append } from './application.ts';
import type { Change } from './change.ts';
import { identityOf } from './object-names.ts';
import { allContainers, containersOn, mountsOf, type Disk, type Workload } from './workload.ts';

export interface Succession {
  readonly old: Workload;
  /** Undefined if the component is removed. */
  readonly next: Workload | undefined;
  /** Other workloads could be paired just as well. */
  readonly isGuess: boolean;
}

/** Keeps the search linear when thousands of renamed workloads have the same image. */
const CANDIDATES_MAX = 20;
const FOLLOWER = /slave|replica|secondary|read|standby/;

export function successionsOf({ before, after }: Change): Succession[] {
  const stateful = [...before.workloads.values()].filter(({ disks }) => disks.length > 0);
  const sameAs = ({ object }: Workload) => after.workloads.get(identityOf(object));
  const isFollower = ({ object }: Workload) => Number(FOLLOWER.test(nameOf(object)));
  // Where two sets become one, it gets the data of the primary.
  const gone = stateful.filter((old) => !sameAs(old));
  gone.sort((left, right) => isFollower(left) - isFollower(right));
  const added = [...after.workloads].flatMap(([id, one]) => (before.workloads.has(id) ? [] : one));
  return [
    ...stateful.filter(sameAs).map((old) => ({ old, next: sameAs(old), isGuess: false })),
    ...pairUp(gone, added),
  ];
}

function pairUp(gone: readonly Workload[], added: readonly Workload[]): Succession[] {
  const [olds, news] = [new Map<string, Workload[]>(), new Map<string, Workload[]>()];
  const oldTraits = (old: Workload) => traitsOf(old, containersOn(old, old.disks));
  const newTraits = (next: Workload) => traitsOf(next, next.pod.containers ?? []);
  for (const old of gone) for (const trait of oldTraits(old)) append(olds, trait, old);
  for (const next of added) for (const trait of newTraits(next)) append(news, trait, next);
  const free = new Map([...news].map(([trait, workloads]) => [trait, new Set(workloads)]));
  return gone.map((old): Succession => {
    const trait = oldTraits(old).find((one) => free.get(one)?.size) ?? '';
    const next = mostSimilar(old, free.get(trait) ?? []);
    for (const one of next ? newTraits(next) : []) if (next) free.get(one)?.delete(next);
    return { old, next, isGuess: olds.get(trait)?.length !== 1 || news.get(trait)?.length !== 1 };
  });
}

/** What a workload may share with its successor, the most telling first. */
function traitsOf({ object, namespace, disks }: Workload, containers: readonly Container[]) {
  const traits = [
    ...disks.map(({ claims }) => `claim ${claims[0]}`),
    `name ${nameOf(object)}`,
    ...containers.map((container) => `image ${imageNameOf(container)}`),
    ...containers.flatMap(({ name, volumeMounts = [] }) =>
      volumeMounts.map(({ mountPath }) => `mount ${name} ${mountPath}`),
    ),
  ];
  const inNamespace = traits.map((trait) => `${namespace} ${trait}`);
  return [...new Set([...inNamespace, `elsewhere ${nameOf(object)}`])];
}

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
export function nextContainer(old: Container, next: Workload): Container | undefined {
  const containers = next.pod.containers ?? [];
  return (
    containers.find(({ name }) => name === old.name) ??
    containers.find((one) => imageNameOf(one) === imageNameOf(old)) ??
    (containers.length === 1 ? containers[0] : undefined)
  );
}

export const mountPathsOf = (workload: Workload, disk: Disk) =>
  allContainers(workload).flatMap((one) => mountsOf(one, disk).map(({ mountPath }) => mountPath));

/** The disk with new PVCs that the successor has in place of an old one. */
export function replacementOf(
  { old, next }: { old: Workload; next: Workload },
  disk: Disk,
  { before, after }: Change,
): Disk | undefined {
  const fresh = next.disks.filter(
    ({ claims }) => !before.users.has(`${next.namespace}/${claims[0]}`),
  );
  const left = old.disks.filter(({ claims }) => !after.users.has(`${old.namespace}/${claims[0]}`));
  const paths = mountPathsOf(old, disk);
  return (
    fresh.find((one) => mountPathsOf(next, one).some((path) => paths.includes(path))) ??
    fresh.find(({ volume }) => volume === disk.volume) ??
    (fresh.length === 1 && left.length === 1 ? fresh[0] : undefined)
  );
}
