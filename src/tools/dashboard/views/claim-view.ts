// How full a claim's volume is, and when it will be full.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import { breakagesOf } from '../../../core/api/ordinal/breakage.ts';
import { percentagesOf, sharesFileSystem } from '../../../core/api/storage/volume-usage.ts';
import { amountOf, sum, type Usage } from '../cluster/usage-history.ts';
import type { ClaimView } from '../protocol.ts';

export function claimView(claim: PersistentVolumeClaim, usage: Usage): ClaimView {
  const { spec, status } = claim;
  const requested = spec?.resources?.requests?.['storage'];
  const capacityBytes = amountOf(status?.capacity?.['storage'] ?? requested);
  const fill = usage.fills.get(keyOf(claim));
  const isShared = sharesFileSystem(claim, fill);
  const used = isShared ? [] : usage.values('disk', keyOf(claim));
  const usedBytes = lastOf(used);
  const room = lastOf(usage.values('room', keyOf(claim))) ?? Infinity;
  // No file system is smaller than a few MiB, and its own overhead would fill a smaller PVC.
  const sizeBytes = Math.max(capacityBytes, fill?.capacityBytes ?? 0);
  const roomBytes = Math.max(Math.min(room, sizeBytes - (usedBytes ?? 0)), 0);
  const pace = bytesPerMs(usage.timesMs, used);
  const fullInMs = pace > 0 && roomBytes > capacityBytes / 100 ? roomBytes / pace : Infinity;
  return {
    name: nameOf(claim),
    phase: claim.metadata.deletionTimestamp ? 'Terminating' : (status?.phase ?? 'Pending'),
    capacityBytes,
    growsToBytes: amountOf(requested) > capacityBytes ? amountOf(requested) : undefined,
    usedBytes,
    sharedFreeBytes: isShared ? fill?.availableBytes : undefined,
    full:
      usedBytes === undefined
        ? undefined
        : percentagesOf({ usedBytes, availableBytes: roomBytes }).bytes,
    fullInMs: fullInMs < FORECAST_MS_MAX ? Number(fullInMs.toPrecision(2)) : undefined,
    isBroken: breakagesOf(claim).length > 0,
  };
}

/**
 * The furthest forecast of a full volume. A few minutes of metrics cannot predict anything beyond
 * that.
 */
const FORECAST_MS_MAX = 30 * 86_400_000;
/** The number of increases needed to estimate a growth rate. */
const RISES_MIN = 3;

export const lastOf = (values: readonly number[]): number | undefined =>
  values.findLast((value) => !Number.isNaN(value));

/**
 * The growth rate, ignoring the largest step, which may be a one-time import. 0 unless growth is
 * repeated.
 */
function bytesPerMs(timesMs: readonly number[], values: readonly number[]): number {
  const steps = values
    .map((bytes, at) => ({
      bytes: bytes - (values[at - 1] ?? NaN),
      ms: (timesMs[at] ?? 0) - (timesMs[at - 1] ?? 0),
    }))
    .filter(({ bytes }) => !Number.isNaN(bytes));
  if (steps.filter(({ bytes }) => bytes > 0).length < RISES_MIN) return 0;
  const usual = steps.toSorted((left, right) => left.bytes - right.bytes).slice(0, -1);
  return sum(usual.map(({ bytes }) => bytes)) / sum(usual.map(({ ms }) => ms));
}
