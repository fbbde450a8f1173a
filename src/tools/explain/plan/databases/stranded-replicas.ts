// A replica that cannot follow its primary any more stays ready, and keeps serving old rows.
// Only its log shows that.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isControlledBy, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { serversOfPod } from '../../../catalog/plan/data/servers.ts';
import type { StrandedSigns } from '../../../catalog/plan/peers.ts';
import { cloneCommands, replaysLog } from '../../../members/plan/clone-replicas.ts';
import { kubectl } from '../command.ts';
import { logKey, type ClusterFacts } from '../facts.ts';
import { makeReason, type Reason } from '../reason.ts';

/** The running containers of the set's servers that could log it. */
export function possibleReplicasOf(set: AnySet, facts: Pick<ClusterFacts, 'pods' | 'sets'>) {
  if (!replaysLog(set, [])) return [];
  const hasPeers =
    (set.spec?.replicas ?? 1) > 1 ||
    facts.sets?.some((other) => other.metadata.uid !== set.metadata.uid && replaysLog(other, []));
  const pods = hasPeers ? facts.pods.filter((pod) => isControlledBy(pod, set)) : [];
  const isRunning = ({ status }: Pod, container: string) =>
    status?.containerStatuses?.some(({ name, state }) => name === container && state?.running);
  return pods.flatMap((pod) =>
    serversOfPod(pod.spec ?? {}).flatMap(({ container: { name }, database: { peers } }) =>
      peers.strandedReplica && isRunning(pod, name)
        ? { pod, container: name, signs: peers.strandedReplica }
        : [],
    ),
  );
}

export function explainStrandedReplicas(set: AnySet, facts: ClusterFacts): Reason[] {
  if (!facts.replicaLogs?.size) return [];
  return possibleReplicasOf(set, facts).flatMap(({ pod, container, signs }) => {
    const line = signIn(facts.replicaLogs?.get(logKey(pod, container)) ?? '', signs);
    if (line === undefined) return [];
    const commands = cloneCommands(set, [ordinalOf(pod)!]);
    return makeReason('ReplicaStranded', {
      message: `the replica ${nameOf(pod)} does not follow its primary, and serves old rows: it is ahead of the primary, or needs a log that the primary has removed`,
      about: `Pod/${nameOf(pod)}`,
      lastLines: [line],
      opens:
        'if the member clones the primary whenever it starts empty, delete its data, after a dump of any rows that only it has:',
      commands: commands.length > 0 ? commands : [kubectl('delete', pod)],
    });
  });
}

/** A start logs such a line once for each place in which it looks for the log. */
const REPEATS_MIN = 4;

function signIn(log: string, { sign, repeatedSign, endedBy }: StrandedSigns): string | undefined {
  const all = log.split('\n');
  const lines = all.slice(all.findLastIndex((line) => endedBy.test(line)) + 1);
  const repeated = lines.filter((line) => repeatedSign?.test(line));
  return lines.findLast((line) => sign.test(line)) ?? repeated.at(-REPEATS_MIN);
}
