// Counts how often each function of ours is called: a measure of work that no busy machine changes.
import { Session } from 'node:inspector/promises';

/** Calls by `path function`, the path from `src/` on. */
export type FunctionCalls = ReadonlyMap<string, number>;

export interface CallCounter {
  /** Calls since the start, or since it was asked last. */
  take(): Promise<FunctionCalls>;
  stop(): Promise<void>;
}

const OURS = /\/(src\/[^?]+)/;

export async function countCalls(): Promise<CallCounter> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  return {
    async take() {
      const { result } = await session.post('Profiler.takePreciseCoverage');
      const calls = new Map<string, number>();
      for (const { url, functions } of result) {
        const path = OURS.exec(url)?.[1];
        if (path === undefined) continue;
        for (const { functionName, ranges } of functions) {
          const name = `${path} ${functionName}`;
          calls.set(name, (calls.get(name) ?? 0) + (ranges[0]?.count ?? 0));
        }
      }
      return calls;
    },
    async stop() {
      await session.post('Profiler.stopPreciseCoverage');
      session.disconnect();
    },
  };
}
