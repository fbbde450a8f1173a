// Asks the API server in a dry run whether a member's replacement pod would be admitted (OS-607).
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import type { Stall } from '../../../core/api/ordinal/accepted-spec.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { podAdmissionRefusal } from '../../../core/volume-copy/admission.ts';
import { guardAdvice, guardObstacle, withAdmissibleGuard } from '../fencing/admit-guard.ts';
import type { PodReplacement } from '../plan/acceptance/judge-edit.ts';

/**
 * These say nothing against the pod. Admission checks quotas last, and the old pod frees its share.
 * A webhook with side effects refuses every dry run.
 */
const NO_VERDICT = /exceeded quota|does not support dry run/;

/** One apply creates these in any order, so they may follow in a moment. */
const MAY_FOLLOW = /(serviceaccount|RuntimeClass) "[^"]*" not found|no PriorityClass with name/;

/** `cluster` names the member's cluster if that is not the set's own, and is empty otherwise. */
export async function checkReplacement(
  client: Client,
  { old, successor }: PodReplacement,
  { cluster }: { cluster: string },
): Promise<Stall | undefined> {
  const name = nameOf(successor);
  const stall = (reason: Stall['reason'], cause: string): Stall => ({
    reason,
    message: `no member is updated, because the new pod ${name} could not run${cluster && ` in ${cluster}`}: ${cause}`,
  });
  try {
    const pod = await withAdmissibleGuard(client, successor, { isCounted: true });
    const { message } =
      (await podAdmissionRefusal(client, pod, { namespace: namespaceOf(pod), name })) ?? {};
    if (message === undefined || NO_VERDICT.test(message)) {
      const obstacle = await guardObstacle(client, pod, old);
      return obstacle === undefined ? undefined : stall('UpdateDelayed', obstacle);
    }
    if (!MAY_FOLLOW.test(message)) return stall('UpdateRefused', `${message}${guardAdvice(pod)}`);
    // The home cluster copies the ServiceAccount only once it has accepted the spec (OS-712).
    return cluster && message.includes('serviceaccount')
      ? undefined
      : stall('UpdateDelayed', message);
  } catch (error) {
    return stall('UpdateDelayed', errorMessage(error));
  }
}
