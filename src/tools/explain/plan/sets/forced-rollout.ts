// The way forward when an updated member runs but stays unready. If it cannot communicate with the
// old members, only an outage ends the rollout, and an OrdinalSet never causes one by itself.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { revisionOf } from '../../../../statefulset/controller/plan/identity.ts';
import { isOrdered } from '../../../../statefulset/controller/plan/ordinals.ts';
import {
  isBroken,
  runningSteadilyFromMs,
} from '../../../../statefulset/controller/plan/rollout/pod-health.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { kubectl, objectArguments, patchCommand, plainKubectl } from '../command.ts';
import type { Step } from '../reason.ts';

const runsUnready = (pod: Pod, nowMs: number) =>
  isBroken(pod, nowMs) &&
  runningSteadilyFromMs(pod) <= nowMs &&
  !pod.status?.containerStatuses?.some(({ started }) => started === false);

/** Empty unless `pod` is the first such member, so that the steps are printed once. */
export function forcedRolloutSteps(pod: Pod, { set, pods, revisions, nowMs }: Snapshot): Step[] {
  const { updateStrategy } = set.spec ?? {};
  // An operator would restore its strategy.
  if (set.kind !== 'OrdinalSet' || updateStrategy?.type !== 'RollingUpdate' || controllerOf(set))
    return [];
  const isUpdated = (one: Pod) => revisionOf(one) === nameOf(revisions.update);
  if (pod !== pods.find((one) => isUpdated(one) && runsUnready(one, nowMs))) return [];
  const old = pods.filter((one) => !isUpdated(one)).map(nameOf);
  if (old.length === 0) return [];
  // In order, the first member would wait for a quorum that needs the later ones.
  const policy = (podManagementPolicy: string) => isOrdered(set) && { podManagementPolicy };
  const manual = {
    updateStrategy: { type: 'OnDelete', rollingUpdate: null },
    ...policy('Parallel'),
  };
  return [
    {
      how:
        'or replace all old members at once. This causes an outage in which all members are down. It helps only if old and new members cannot communicate, ' +
        'as after a new shared key; with a broken template, all members stay down. First take a backup to TARGET:',
      commands: [{ program: 'ordinal', args: ['backup', 'TARGET', ...objectArguments(set)] }],
    },
    {
      how: 'then set the strategy OnDelete, delete the old pods, and wait for the new ones:',
      commands: [
        patchCommand(set, { spec: manual }),
        plainKubectl('delete', 'pod', ...old.toSorted(), '-n', namespaceOf(set)),
        kubectl('wait', set, '--for=condition=Ready', '--timeout=10m'),
      ],
    },
    {
      how: 'then restore the strategy, also if the members have stayed down:',
      commands: [patchCommand(set, { spec: { updateStrategy, ...policy('OrderedReady') } })],
    },
  ];
}
