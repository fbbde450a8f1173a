// A member that awaits a storage class migration is verified only after it (OS-328, OS-404). That
// is a deadlock if the migration waits for a broken member, which in turn keeps its old template
// until that verification (OS-302). The planner is asked whether this is the case.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { REVISION_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { isBroken, isOnLostNode } from '../../../../core/workload/plan/pod-health.ts';
import { findMembers } from '../../../../statefulset/controller/plan/find-members.ts';
import { outlookOf } from '../../../../statefulset/controller/plan/outlook.ts';
import { runningSnapshot } from '../../../../statefulset/controller/plan/plan.ts';
import { verificationOf } from '../../../../statefulset/controller/plan/rollout/verify.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { podWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import { patchCommand, plainKubectl } from '../command.ts';
import { truncatedListText, type Reason, type Step } from '../reason.ts';

export function explainBlockedVerification(snapshot: Snapshot): Reason[] {
  const { set, nowMs } = snapshot;
  const running = runningSnapshot(snapshot);
  if (!running.set.spec?.volumeMigration || !set.spec?.hooks?.verify) return [];
  const { members, downMembers } = findMembers(running);
  const kept = members.flatMap(({ pod, ordinal }) =>
    pod && downMembers?.kept.has(ordinal) ? pod : [],
  );
  // Another template helps no pod on a lost node, and one that has only just failed may recover.
  const broken = kept.filter((pod) => isBroken(pod, nowMs) && !isOnLostNode(pod));
  const unproven = downMembers?.trial.unproven ?? [];
  if (broken.length === 0 || unproven.length === 0) return [];

  const now = verificationIn(running);
  const suspended = verificationIn(withoutMigration(running));
  const areAllBlocked = unproven.every(
    ({ ordinal, unavailable }) =>
      !unavailable &&
      !now.due.has(ordinal) &&
      suspended.due.has(ordinal) &&
      waitsForAnyOf(kept, snapshot, ordinal),
  );
  if (!areAllBlocked) return [];

  const tried = truncatedListText(unproven.map(({ podName }) => podName));
  const down = namesOf(broken);
  return [
    {
      reason: 'VerifyAwaitsMigration',
      message:
        `the rollout is deadlocked: the new template reaches ${down} only after hooks.verify has succeeded in ${tried}. ` +
        `That hook runs only after the migration of ${tried} to another storage class, which cannot begin without ${down}` +
        (suspended.failure ? `. Earlier, ${suspended.failure}` : ''),
      opens: suspendingSteps(snapshot, broken),
      byItself: false,
    },
  ];
}

const namesOf = (pods: readonly Pod[]) => truncatedListText(pods.map(nameOf));

function verificationIn(snapshot: Snapshot) {
  const { due, failure } = verificationOf(snapshot, findMembers(snapshot).members);
  return { due: new Set(due.map(({ ordinal }) => ordinal)), failure };
}

function withoutMigration(snapshot: Snapshot): Snapshot {
  const { set } = snapshot;
  const { volumeMigration: _suspended, ...spec } = set.spec!;
  // The planner caches by generation.
  const metadata = { ...set.metadata, generation: (set.metadata.generation ?? 0) + 1 };
  return { ...snapshot, set: { ...set, metadata, spec } };
}

/** The wait for a quorum names no pod, but these are the ones that it lacks. */
function waitsForAnyOf(down: readonly Pod[], snapshot: Snapshot, ordinal: number): boolean {
  const { gate, waitsFor } = outlookOf(snapshot, ordinal).wait ?? {};
  return (
    gate === 'QuorumNeeded' || down.some((pod) => podWaitKey(nameOf(pod)) === waitsFor?.object)
  );
}

/**
 * Updating the broken pods by hand would end the deadlock too, but would give their data to a
 * template that has not been verified.
 */
function suspendingSteps({ set, revisions }: Snapshot, broken: readonly Pod[]): Step[] {
  if (controllerOf(set)) {
    const how = `remove the cause that keeps ${namesOf(broken)} down, because the set's operator would revert the steps that suspend the migration`;
    return [{ how, commands: [] }];
  }
  // The set may not become Ready meanwhile, for example if its old volumes cannot be expanded.
  const isUpdated = `--for=jsonpath={.metadata.labels.${REVISION_LABEL}}=${nameOf(revisions.update)}`;
  const pods = ['pod', ...broken.map(nameOf), '-n', namespaceOf(set)];
  return [
    {
      how: `suspend the migration. The members keep their volumes, the hook runs, and if it succeeds, the set updates ${namesOf(broken)}:`,
      commands: [
        patchCommand(set, { spec: { volumeMigration: null } }),
        plainKubectl('wait', ...pods, isUpdated, '--timeout=10m'),
      ],
    },
    {
      how: 'then resume the migration. Keep this command, because it is not printed while the migration is suspended:',
      commands: [patchCommand(set, { spec: { volumeMigration: set.spec?.volumeMigration } })],
    },
  ];
}
