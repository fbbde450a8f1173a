// Supports multi-cluster sets over the links of `ordinal link`. Loaded with the first such set.
import type { LinkedCluster, LinkedClusters } from '../../../core/client/linked-clusters.ts';
import type { LoadDivided } from './when-needed.ts';

export function dividedSetsOverLinks(
  links: LinkedClusters,
  { writesNames = false } = {},
): LoadDivided {
  return async (engine) => {
    const { createDividedSets } = await import('./divided-sets.ts');
    const { runInPodViaApi } = await import('../../../core/workload/run-hook.ts');
    const runIn = ({ connection }: LinkedCluster) => connection && runInPodViaApi(connection);
    return createDividedSets(engine, { links, runIn, writesNames });
  };
}
