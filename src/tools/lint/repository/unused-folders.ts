// Recognizes a leftover kustomization: nothing declares it, and nobody can build it.
import { nodesOf, type Node } from './node.ts';
import { sidesOf, type Deployments, type Pair } from './pair-applications.ts';
import type { Rendered } from './render-pair.ts';

interface Surroundings {
  readonly deployments: Deployments;
  readonly changedFiles: readonly string[];
}

const isDeclared = ({ application }: Node) => application.declaration !== undefined;

export function isUnused(
  pair: Pair,
  renders: Partial<Record<keyof Deployments, Rendered | undefined>>,
  { deployments, changedFiles }: Surroundings,
): boolean {
  const nodes = sidesOf(pair);
  // A kustomization that declares applications is the entry point of a cluster.
  const isPlain = nodes.every((one) => one.application.deployer === 'kubectl' && !one.isBranch);
  const [first, ...rest] = [renders.previous, renders.current].filter((one) => one !== undefined);
  if (!isPlain || !(rest[0] ?? first)?.cannotBeBuilt) return false;
  const all = [deployments.previous ?? [], deployments.current].flat();
  const readersOfChanges = changedFiles
    .map((file) => all.flatMap(({ readers }) => readers.get(file) ?? []))
    .filter((readers) => readers.some((one) => nodes.includes(one)));
  /** The change is meant for others, and reaches this folder only through shared files. */
  const isFor = (isOther: (node: Node) => boolean) =>
    readersOfChanges.length > 0 && readersOfChanges.every((readers) => readers.some(isOther));
  const wasBroken = deployments.previous === undefined || renders.previous?.cannotBeBuilt === true;
  if (!wasBroken) return isFor(isDeclared);
  const hasDeployer = nodesOf(deployments.current).some((one) => one.application.folders?.length);
  return hasDeployer || isFor((one) => !nodes.includes(one));
}
