// What keeps the migration of a volume to another storage class from going on (OS-404, OS-407).
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import type { Wait } from '../../../../statefulset/controller/plan/snapshot.ts';
import {
  isKeptAfterCancellation,
  isNextOf,
  KEPT_CLAIM_TEXT,
} from '../../../../statefulset/controller/plan/volumes/migration.ts';
import { podWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainPod } from '../pods/explain-pod.ts';
import type { Reason } from '../reason.ts';

/** Why the helper pod of a migration cannot continue by itself, if that is so. */
export function troubleOfHelper({ gate, waitsFor }: Wait, facts: ClusterFacts): Reason | undefined {
  if (gate !== 'VolumeMigrates') return undefined;
  const pod = facts.pods.find((other) => podWaitKey(nameOf(other)) === waitsFor.object);
  const trouble = pod && explainPod(pod, facts).find(({ byItself }) => !byItself);
  if (!trouble) return undefined;
  const helper = `the pod ${nameOf(pod)}, which copies its volume to another storage class`;
  return { ...trouble, message: `it is waiting for ${helper}: ${trouble.message}` };
}

export function notesOnKeptClaims(set: AnySet, { claims = [] }: ClusterFacts): string[] {
  return claims
    .filter((claim) => isNextOf(set, claim) && isKeptAfterCancellation(claim))
    .map((claim) => `a migration was cancelled, and PVC ${nameOf(claim)} ${KEPT_CLAIM_TEXT}`);
}
