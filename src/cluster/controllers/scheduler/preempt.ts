// Preempts pods: sets their DisruptionTarget condition, and deletes them gracefully.
import type { Pod, PodCondition } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf, namespacedName, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { SCHEDULER_NAME } from './plan/cluster-state.ts';
import type { Preemption } from './plan/plan-preemption.ts';

export interface PreemptContext {
  readonly client: Client;
  readonly clock: Clock;
  readonly recorder: EventRecorder;
}

/** Deletes the victims, and sets the nominated node in the status of `pod`. Throws StatusError. */
export async function preempt(
  pod: Pod,
  { node, victims }: Preemption,
  context: PreemptContext,
): Promise<void> {
  const { client, recorder } = context;
  const nominated = { status: { nominatedNodeName: node } };
  if (pod.status?.nominatedNodeName !== node) await patchStatus(client, pod, nominated);
  for (const victim of victims) {
    await patchStatus(client, victim, { status: { conditions: [disruption(victim, context)] } });
    const preconditions = { uid: uidOf(victim) };
    const name = namespacedName(victim);
    await unlessGone(() => client.resource(pods).delete(name, { preconditions }));
    const message = `Preempted by pod ${uidOf(pod)} on node ${node}`;
    recorder.event(victim, 'Normal', { reason: 'Preempted', message });
  }
}

function disruption({ metadata, status }: Pod, { clock }: PreemptContext): PodCondition {
  const condition: PodCondition = {
    type: 'DisruptionTarget',
    status: 'True',
    reason: 'PreemptionByScheduler',
    message: `${SCHEDULER_NAME}: preempting to accommodate a higher priority pod`,
    observedGeneration: metadata.generation,
  };
  const old = (status?.conditions ?? []).filter(({ type }) => type === condition.type);
  return setCondition(old, condition, formatTime(clock.now()))[0] ?? condition;
}

async function patchStatus(client: Client, pod: Pod, change: object): Promise<void> {
  const name = { namespace: namespaceOf(pod), name: nameOf(pod), subresource: 'status' };
  const body = { metadata: { uid: uidOf(pod) }, ...change };
  await unlessGone(() => client.resource(pods).patch(name, { type: 'strategic', body }));
}

/** Ignores the errors for a pod that was deleted or recreated. */
async function unlessGone(write: () => Promise<unknown>): Promise<void> {
  try {
    await write();
  } catch (error) {
    if (!isNotFoundOrConflict(error)) throw error;
  }
}
