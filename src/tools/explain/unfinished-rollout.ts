// What `ordinal plan` reports about an object that its manifest does not change: applying it again
// does not help a rollout that has failed or is stuck.
import { findCondition } from '../../core/api/meta/conditions.ts';
import { isStalled } from '../../core/api/meta/kstatus.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { NO_LEADER, OTHER_BUDGET_CONDITION } from '../../core/api/ordinal/condition-names.ts';
import { desiredOrdinals, isClaimOfSet } from '../../core/api/ordinal/members.ts';
import type { Clock } from '../../core/base/clock.ts';
import { asWarning } from '../../core/base/pure/concern.ts';
import type { Client } from '../../core/client/client.ts';
import { readMissingClaimWarnings } from '../../core/workload/stopped-claims.ts';
import { whyCommand } from './plan/command.ts';
import { needsUser, type Note } from './plan/reason.ts';
import { why } from './why.ts';
import type { WriteStep } from './written.ts';

interface Context {
  readonly client: Client;
  readonly clock: Clock;
  readonly write: WriteStep;
  readonly manifests: readonly KubernetesObject[];
}

export async function notesOnUnchangedSet(set: AnySet, context: Context) {
  const missing = await readMissingClaimWarnings(context.client, [set]);
  const warnings = missing.map((text) => asWarning('missing-claim', text));
  const { replicas = 0, updatedReplicas = 0 } = set.status ?? {};
  const isHeld = set.spec?.paused === true && updatedReplicas < replicas;
  const pause = isHeld ? [`it is paused, with ${updatedReplicas} of ${replicas} pods updated`] : [];
  const notes = [...pause, ...(await notesOnRollout(set, context)), ...warnings];
  return { ...(notes.length > 0 && { notes }), ...(warnings.length > 0 && { warnings }) };
}

/** Empty if the rollout is complete, is making progress, or is held as the spec asks. */
async function notesOnRollout(set: AnySet, context: Context): Promise<Note[]> {
  const problem = failureOf(set) ?? (await obstacleOf(set, context));
  const budget = findCondition(set.status?.conditions, OTHER_BUDGET_CONDITION);
  const risks = [
    budget?.reason !== 'ProtectsQuorum' && budget,
    findCondition(set.status?.conditions, NO_LEADER),
  ];
  const warnings = risks.flatMap((risk) =>
    risk ? asWarning('rollout-risk', risk.message ?? '') : [],
  );
  if (problem === undefined) return warnings;
  const [command] = context.write({ how: '', commands: [whyCommand(set)] }).commands;
  const bringsClaim = context.manifests.some(
    (object) => object.kind === 'PersistentVolumeClaim' && isClaimOfSet(set, nameOf(object)),
  );
  const outlook = bringsClaim
    ? 'the manifests include a PVC of the set; if that does not fix this,'
    : 'applying the manifest again does not fix this;';
  return [problem, `${outlook} see \`${command}\``, ...warnings];
}

function failureOf(set: AnySet): string | undefined {
  const stalled = isStalled(set) ? findCondition(set.status?.conditions, 'Stalled') : undefined;
  return stalled && `its rollout has failed (${stalled.reason}): ${stalled.message}`;
}

async function obstacleOf(set: AnySet, { client, clock }: Context): Promise<string | undefined> {
  const { count } = desiredOrdinals(set);
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = set.status ?? {};
  const counts = [replicas, updatedReplicas, availableReplicas];
  const isScalingDown = findCondition(set.status?.conditions, 'Ready')?.reason === 'ScalingDown';
  // A set whose status looks complete is not examined, so that a plan of many healthy sets does not
  // list the pods of each.
  if (counts.every((other) => other === count) && !set.status?.leavingMembers && !isScalingDown)
    return undefined;
  const kind = set.kind === 'OrdinalSet' ? 'OrdinalSet' : 'StatefulSet';
  const object = { kind, name: nameOf(set) } as const;
  const [explained] =
    (await why(client, { clock, namespace: namespaceOf(set), object }).catch(
      ignoring(isNotFoundOrForbidden),
    )) ?? [];
  const [first] = (explained?.members ?? []).flatMap(({ object: pod, waits }) =>
    waits
      .filter((wait) => needsUser(wait, pod))
      .map(({ message }) => `its rollout is stuck at ${pod.toLowerCase()}: ${message}`),
  );
  return first;
}
