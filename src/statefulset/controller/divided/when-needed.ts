// The part of the support for multi-cluster sets that is loaded before the first such set exists.
import { keyOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { Controller, ControllerContext } from '../../../core/client/controller-context.ts';
import { refuseSet } from '../status/refuse-set.ts';
import type { SyncContext } from '../sync-context.ts';

type Shared =
  | 'kind'
  | 'options'
  | 'decide'
  | 'caches'
  | 'claimNames'
  | 'recorder'
  | 'onPlan'
  | 'definition';

/** The dependencies that multi-cluster sets share with ordinary sets. */
export type SharedSyncContext = ControllerContext & Pick<SyncContext, Shared>;

export type DividedSets = Pick<Controller, 'enqueue' | 'start' | 'stop'>;
export type LoadDivided = (engine: SharedSyncContext) => Promise<DividedSets>;

export function lazyDividedSets(engine: SharedSyncContext, load: LoadDivided | undefined) {
  let loading: Promise<DividedSets> | undefined;
  const start = async (sets: DividedSets) => {
    await sets.start();
    return sets;
  };
  return {
    take: async (set: AnySet): Promise<void> => {
      const message = 'spec.clusters: Forbidden: this controller cannot reach other clusters';
      if (!load) return await refuseSet(set, { reason: 'InvalidSpec', message }, engine);
      loading ??= load(engine).then(start);
      (await loading).enqueue(keyOf(set));
    },
    stop: async (): Promise<void> => await (await loading?.catch(() => undefined))?.stop(),
  };
}
