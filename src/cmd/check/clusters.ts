// Chooses the clusters of `ordinal check`, and how many of them run at a time.
import { availableParallelism, freemem } from 'node:os';
import { IS_LINUX } from '../../cluster/host/process/known-process.ts';
import type { ClusterSource } from '../../tools/check/checked-cluster.ts';
import { throwAwayClusters } from '../../tools/check/cluster/throw-away-clusters.ts';
import {
  inputError,
  type ProcessContextWithFolder,
} from '../../tools/lint/render/application-source.ts';
import type { ApplicationSources } from '../../tools/lint/render/resolve-sources.ts';
import type { CheckFlags } from './check-flags.ts';
import { userClusterSource } from './user-cluster-source.ts';

/**
 * An application that takes longer than this to start may need the whole machine, so it gets only
 * one cluster.
 */
const QUICK_START_MS = 20_000;
const CLUSTER_BYTES_MIN = 2 ** 30;
const SCENARIO_CLUSTERS_MAX = 4;

export async function clusterSourceOf(
  flags: CheckFlags,
  { current, previous }: ApplicationSources,
  tools: ProcessContextWithFolder,
): Promise<ClusterSource> {
  const { context } = flags;
  if (context !== undefined)
    return await userClusterSource(
      { ...flags, context },
      [current, ...(previous ? [previous] : [])],
      tools,
    );
  if ((flags.kubeconfig ?? flags.allowClusterScoped) !== undefined) {
    throw inputError('--kubeconfig and --allow-cluster-scoped are options of --context');
  }
  const options = {
    images: flags.images === 'host' ? 'host' : 'strict',
    in: flags.in,
    'base-image': flags.baseImage,
  };
  return throwAwayClusters({
    nodes: flags.nodes ?? 3,
    upOptions: Object.entries(options).flatMap(([name, value]) =>
      value === undefined ? [] : `--${name}=${value}`,
    ),
    isInContainer: flags.in !== undefined || !IS_LINUX,
    folder: tools.folder,
    signal: tools.signal,
  });
}

/**
 * Returns a function that computes how many clusters run in parallel. Call that function once the
 * first cluster runs, so that it can measure the cluster's memory use.
 */
export function parallelClusterEstimator(flags: CheckFlags): (firstStartMs: number) => number {
  const freeAtFirst = freemem();
  return (firstStartMs) => {
    // Only one runs at a time, because two installations would share their cluster-scoped objects.
    if (flags.allowClusterScoped) return 1;
    if (flags.parallel !== undefined) return flags.parallel;
    if (flags.context !== undefined || flags.in !== undefined || !IS_LINUX) return 1;
    const bytes = 2 * Math.max(freeAtFirst - freemem(), CLUSTER_BYTES_MIN);
    const free = Math.min(freemem(), process.constrainedMemory() || Infinity);
    const fitting = Math.min(availableParallelism(), 1 + Math.floor(free / bytes));
    if (flags.explore !== undefined) return fitting;
    // With `--max-downtime`, parallel clusters would lengthen the downtime that is being measured.
    const isAlone = flags.maxDowntime !== undefined || firstStartMs > QUICK_START_MS;
    return isAlone ? 1 : Math.min(fitting, SCENARIO_CLUSTERS_MAX);
  };
}
