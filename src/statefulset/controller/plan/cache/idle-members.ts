// Remembers which members needed no action, so that the next plan skips them until their pod, the
// set or a PVC changes. This cache never changes the resulting plan.
import { uidOf } from '../../../../core/api/meta/object.ts';
import { internString } from '../../../../core/base/pure/intern-string.ts';
import type { Snapshot } from '../snapshot.ts';
import type { PodIndex } from './pod-index.ts';

export interface IdleMembers {
  /** Returns the first position at or after `from` whose member has to be examined. */
  readonly nextToExamine: (from: number) => number;
  readonly noteIdle: (position: number) => void;
}

export function idleMembers(snapshot: Snapshot, { idleWith }: PodIndex): IdleMembers {
  const state = claimsState(snapshot);
  if (state === undefined) return { nextToExamine: (from) => from, noteIdle: () => {} };
  return {
    nextToExamine(from) {
      let position = from;
      while (position < idleWith.length && idleWith[position] === state) position++;
      return position;
    },
    noteIdle(position) {
      idleWith[position] = state;
    },
  };
}

/** A cache key that changes whenever the PVCs of a settled member might need an action. */
function claimsState({ set, claimsVersion }: Snapshot): string | undefined {
  if (claimsVersion === undefined) return undefined;
  const claims = set.spec?.volumeClaimTemplates?.length ? claimsVersion : '';
  return internString(`${uidOf(set)} ${set.metadata.generation} ${claims}`);
}
