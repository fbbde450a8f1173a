// Explains a Galera cluster whose members all wait for one of them to bootstrap it.
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { GALERA } from '../../../catalog/plan/clustering/galera.ts';
import { runsProgram } from '../../../catalog/plan/data/runs-program.ts';
import { allContainers, podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import {
  bootstrapCommands,
  GALERA_STATE_FILE,
  NEW_CLUSTER_OPTION,
  UNKNOWN_SEQNO,
} from '../../../catalog/plan/galera.ts';
import { logKey, type ClusterFacts } from '../facts.ts';
import type { Reason, Step } from '../reason.ts';

/** What a member logs while it looks for a primary component, and when it gives up. */
const WAITS_FOR_PRIMARY =
  /WSREP.*(gcomm: connecting to group|NON_PRIM|failed to reach primary view|No nodes coming from prim|Failed to open (backend|gcomm|channel)|Failed to resolve|reconnecting to)/i;
const HAS_JOINED = /WSREP.*(primary = yes|view_id\(PRIM)/;

interface Down {
  readonly set: AnySet;
  /** None of them is ready. */
  readonly pods: readonly Pod[];
  /** The steps after which all members have a pod and a DNS name. */
  readonly opens: readonly Step[];
}

export function explainGaleraWait(
  { set, pods, opens }: Down,
  facts: ClusterFacts,
): Reason | undefined {
  const logs = pods.flatMap((pod) =>
    (pod.spec?.containers ?? []).map(({ name }) => facts.logs?.get(logKey(pod, name)) ?? ''),
  );
  const workload = podWorkloadOf(set);
  // After its first restart, the log of a container is not read.
  const hasRestarted = pods.some(({ status }) =>
    status?.containerStatuses?.some(({ lastState }) => lastState?.terminated?.exitCode),
  );
  const isWaiting = logs.some(Boolean)
    ? logs.some((log) => WAITS_FOR_PRIMARY.test(log)) && !logs.some((log) => HAS_JOINED.test(log))
    : hasRestarted && allContainers(workload).some((one) => runsProgram(one, GALERA));
  const commands = isWaiting && bootstrapCommands(workload, 'MEMBER');
  if (!commands) return undefined;
  const steps = [
    {
      how: `while its container runs, read the seqno of each member. ${UNKNOWN_SEQNO}:`,
      commands: [commands.show],
    },
    {
      how: `set safe_to_bootstrap: 1 in the ${GALERA_STATE_FILE} of only the member with the highest seqno, and restart it. ${NEW_CLUSTER_OPTION}:`,
      commands: commands.bootstrap,
    },
  ];
  return {
    reason: 'GaleraNotBootstrapped',
    message:
      'the members find no running Galera cluster to join. After all were down, as in a restore, one of them has to bootstrap it',
    opens: [...opens, ...steps],
    byItself: false,
  };
}
