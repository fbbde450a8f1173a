// A migration whose copy could not begin is recorded on the member's old PVC (OS-422). While that
// mark fits the spec, the whole set is planned as if it had no `volumeMigration`.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../../core/api/meta/canonical-json.ts';
import { fnv32 } from '../../../../core/api/meta/fnv.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { podNameOf } from '../../../../core/api/ordinal/members.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { memberOf } from '../../../../core/volume-copy/plan/member.ts';
import { placementOf } from '../../../../core/volume-copy/plan/placement.ts';
import { hasOutdatedClass } from '../claims.ts';
import type { AbandonedMigration, MemberTask, Snapshot } from '../snapshot.ts';

/** Holds a hash of what the migration depended on, and then why its copy did not begin. */
export const ABANDONED_ANNOTATION = 'apps.ordinal.dev/migration-abandoned';

const ordinalOfClaim = (claim: PersistentVolumeClaim) => parsePodName(nameOf(claim)).ordinal;

function attemptOf(set: AnySet, claim: PersistentVolumeClaim): string {
  const ordinal = ordinalOfClaim(claim);
  const classes = memberClaims(set, ordinal).map(({ spec }) => spec?.storageClassName ?? '');
  const placement = placementOf(memberOf(set, ordinal), 'as-member');
  const inputs = JSON.stringify([classes, set.spec?.volumeMigration ?? null, placement]);
  return fnv32(canonicalJson(JSON.parse(inputs))).toString(16);
}

export const abandonedMark = (set: AnySet, claim: PersistentVolumeClaim, cause: string) => ({
  [ABANDONED_ANNOTATION]: `${attemptOf(set, claim)} ${cause}`,
});

const markedClaims = ({ set, namedClaims = [] }: Snapshot) =>
  set.kind === 'OrdinalSet'
    ? namedClaims.filter(({ metadata }) => metadata.annotations?.[ABANDONED_ANNOTATION])
    : [];

function recordOf(
  snapshot: Snapshot,
  claim: PersistentVolumeClaim,
): AbandonedMigration | undefined {
  const [attempt, ...cause] = claim.metadata.annotations?.[ABANDONED_ANNOTATION]?.split(' ') ?? [];
  const applies =
    attempt === attemptOf(snapshot.set, claim) && hasOutdatedClass(snapshot, ordinalOfClaim(claim));
  return applies ? { claim, cause: cause.join(' ') } : undefined;
}

export const abandonedMigrationOf = (snapshot: Snapshot): AbandonedMigration | undefined =>
  markedClaims(snapshot)
    .map((claim) => recordOf(snapshot, claim))
    .find(Boolean);

export const abandonedMessage = ({ claim, cause }: AbandonedMigration) =>
  `the migration of PVC ${nameOf(claim)} to another storage class was abandoned, because its copy did not begin by the progress deadline (${cause})`;

/** Memoized, because the planner's caches go by the identity of the set. */
const withoutMigration = memoized((set: AnySet): AnySet => {
  const { volumeMigration: _abandoned, ...spec } = set.spec ?? {};
  return { ...set, spec } as AnySet;
});

export function withoutAbandonedMigration(snapshot: Snapshot): Snapshot {
  const abandonedMigration = abandonedMigrationOf(snapshot);
  if (!abandonedMigration) return snapshot;
  return { ...snapshot, set: withoutMigration(snapshot.set), abandonedMigration };
}

/** Removes the marks of earlier specs, so that the return to such a spec is a new attempt. */
export function planOutdatedMarks(snapshot: Snapshot): MemberTask[] {
  if (snapshot.abandonedMigration) return [];
  return markedClaims(snapshot).map((claim) => {
    const { [ABANDONED_ANNOTATION]: _outdated, ...annotations } = claim.metadata.annotations ?? {};
    const ordinal = ordinalOfClaim(claim);
    const update = [{ ...claim, metadata: { ...claim.metadata, annotations } }];
    const podName = podNameOf(snapshot.set, ordinal);
    const claims = { podName, update, create: [], terminating: [], conflicting: [] };
    return { ordinal, actions: [{ type: 'update-claims', claims }] };
  });
}
