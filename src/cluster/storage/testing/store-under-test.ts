// For tests: what the conformance suite needs to know about a kind of store.
import type { Logger } from '../../../core/base/logger.ts';
import type { Store } from '../store.ts';

export interface StoreFactory {
  name: string;
  /** Creates an empty store. */
  create(options: { historyLimit?: number; logger?: Logger }): StoreUnderTest;
  /** Random histories to try against the model. */
  modelRuns: number;
  /** The size of the largest value that is written. */
  largeValueBytes: number;
}

export interface StoreUnderTest {
  store: Store;
  /** Stops the store and reopens its data. Absent for a store without persistence. */
  reopen?: () => Promise<Store>;
  /** Removes what is left; the store is stopped already. */
  dispose: () => Promise<void>;
}

/** Opens a store that is checked, stopped and removed at the end of the test. */
export type OpenStore = (
  options?: Parameters<StoreFactory['create']>[0],
) => Promise<StoreUnderTest>;
