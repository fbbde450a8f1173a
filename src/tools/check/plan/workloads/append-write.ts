// Joins consecutive writes with the same outcome into runs.
import type { WriteRun } from '../traffic.ts';

/** Losses are reported with this precision. */
const RUN_MS_MAX = 100;

export function appendWrite(runs: WriteRun[], write: WriteRun): void {
  const last = runs.at(-1);
  const endMs = Math.max(last?.endMs ?? 0, write.endMs);
  const continues =
    last?.ids[1] === write.ids[0] - 1 &&
    last.outcome === write.outcome &&
    last.error === write.error &&
    last.member === write.member &&
    endMs - last.startMs <= RUN_MS_MAX;
  if (continues) runs[runs.length - 1] = { ...last, ids: [last.ids[0], write.ids[1]], endMs };
  else runs.push(write);
}
