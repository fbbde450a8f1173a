// Backs up and restores one database of a site.
import { join } from 'node:path';
import { backup, restore } from 'ordinalset';
import { expect } from 'vitest';
import { SLOWLY, type Site } from './verifying-client.ts';

const HARMFUL_ADVICE = /kubectl delete.* pvc|ordinal\.dev\/repair=/;

export function backupsOf(site: Site, set: string, directory: string) {
  const warnings: string[] = [];
  const warn = (text: string) => {
    warnings.push(text);
    process.stdout.write(`${site.namespace}: ${text}\n`);
  };
  const options = {
    set,
    warn,
    image: site.nodeImage,
    minReadyMs: 2000,
    timeoutMs: SLOWLY.seconds * 1000,
  };
  /** Returns the source that undoes it. */
  const replace = async (how: { from: string; inPlace?: boolean; ordinal?: number }) => {
    let previous = '';
    await restore(site, { ...options, ...how, onReplaced: ({ source }) => (previous = source) });
    expect(warnings.filter((text) => HARMFUL_ADVICE.test(text))).toEqual([]);
    return previous;
  };
  return {
    /** Returns the source for a restore. */
    take: async () =>
      join(directory, (await backup(site, { ...options, to: `${directory}/` })).name),
    restore: (from: string) => restore(site, { ...options, from }),
    restoreInPlace: (from: string) => replace({ from, inPlace: true }),
    restoreMember: (from: string, ordinal: number) => replace({ from, ordinal }),
  };
}
