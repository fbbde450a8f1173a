// Asks all backup tools about a volume.
import { lacksAny, type Inventory } from '../inventory.ts';
import { dataSinceMsOf, type Volume } from '../volume.ts';
import { cloudNativePg } from './cloudnative-pg.ts';
import { k8up } from './k8up.ts';
import { longhorn } from './longhorn.ts';
import { ordinalSchedules } from './ordinal/schedules.ts';
import type { Copy, Doubt } from './source.ts';
import { velero } from './velero.ts';
import { volsync } from './volsync.ts';

export const BACKUP_SOURCES = [ordinalSchedules, velero, volsync, k8up, longhorn, cloudNativePg];

const CLOCK_SKEW_MS = 10 * 60_000;

export interface Backups {
  readonly last: { readonly by: string; readonly atMs: number } | undefined;
  /** All that count. */
  readonly copies: readonly Copy[];
  /** Whole sentences about what looks like a backup, but is none. */
  readonly doubts: readonly string[];
  /** Present if one of those may be a backup. */
  readonly proof: Doubt['proof'];
  readonly untried: Doubt['untried'];
  /** The volume holds only backups. */
  readonly isTarget: boolean;
}

export interface Search {
  readonly searched: readonly string[];
  readonly notInstalled: readonly string[];
  readonly unreadable: readonly string[];
}

export function searchOf(inventory: Inventory): Search {
  const states = BACKUP_SOURCES.map(({ name, resources }) => {
    if (lacksAny(inventory, resources)) return { name, state: 'unreadable' };
    const isServed = resources.some((one) => inventory.objects.has(one));
    return { name, state: isServed ? 'searched' : 'notInstalled' };
  });
  const names = (wanted: keyof Search) =>
    states.filter(({ state }) => state === wanted).map(({ name }) => name);
  return {
    searched: names('searched'),
    notInstalled: names('notInstalled'),
    unreadable: names('unreadable'),
  };
}

export function backupFinder(
  inventory: Inventory,
  volumes: readonly Volume[],
  nowMs: number,
): (volume: Volume) => Backups {
  const indexes = BACKUP_SOURCES.map((one) => ({
    by: one.name,
    find: one.index(inventory, { nowMs, volumes }),
  }));
  return (volume) => {
    let [last, isTarget]: [Backups['last'], boolean] = [undefined, false];
    let untried: Doubt['untried'];
    const copies: Copy[] = [];
    const [doubts, proofs] = [new Set<string>(), new Set<Doubt['proof']>()];
    for (const { by, find } of indexes) {
      for (const trace of find(volume)) {
        if ('isTarget' in trace) isTarget = true;
        else if ('doubt' in trace) {
          doubts.add(trace.doubt);
          proofs.add(trace.proof);
          untried ??= trace.untried;
        } else if (trace.atMs > nowMs + CLOCK_SKEW_MS) {
          doubts.add(`A backup by ${by} is dated in the future, so a clock is wrong.`);
        } else if ((trace.startMs ?? trace.atMs) < (trace.dataSinceMs ?? dataSinceMsOf(volume))) {
          doubts.add(`A backup by ${by} is older than this volume.`);
        } else {
          copies.push(trace);
          if (!last || trace.atMs > last.atMs) last = { by, atMs: trace.atMs };
        }
      }
    }
    const proof = (['unread', 'absent'] as const).find((one) => proofs.has(one));
    return { last, copies, doubts: [...doubts], proof, untried, isTarget };
  };
}
