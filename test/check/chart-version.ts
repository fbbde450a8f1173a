// The chart and the values of a bug's broken or corrected version.
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Bug } from './catalog.ts';

export interface ChartVersion {
  readonly chart: string;
  /** The chart from which the upgrade starts. */
  readonly previous: string | undefined;
  /** The arguments of `--set`. */
  readonly set: readonly string[];
}

export const chartPath = (name: string) => fileURLToPath(new URL(`bugs/${name}`, import.meta.url));

/** `scratch` is a folder for the previous chart. */
export function chartVersion(
  bug: Bug,
  version: 'broken' | 'corrected',
  scratch: string,
): ChartVersion {
  const chart = chartPath(bug.application);
  const values = { ...bug.values, ...(version === 'broken' && { bug: bug.name }) };
  return {
    chart,
    previous: bug.fromPrevious && withEarlierVersion(chart, scratch),
    set: Object.entries(values).map(([key, value]) => `${key}=${value}`),
  };
}

/** Copies a chart, and changes nothing but its version. */
function withEarlierVersion(chart: string, scratch: string): string {
  const copy = mkdtempSync(join(scratch, 'chart-'));
  cpSync(chart, copy, { recursive: true });
  const file = join(copy, 'Chart.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^version: .*/m, 'version: 1.0.0'));
  return copy;
}
