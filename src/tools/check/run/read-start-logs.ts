// Records whether the successor of a deleted pod has logged a crash recovery.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { crashRecoveryIn } from '../../catalog/plan/log-signs.ts';
import { faultStepsOf } from '../plan/history.ts';
import { wasLeader } from '../plan/run-state.ts';
import { isSet, type CheckedMember } from '../plan/subject.ts';
import type { Run } from './run.ts';

/**
 * How much of the start of a log is read. That is enough, because crash recovery is the first thing
 * that a server does.
 */
const START_BYTES = 512 * 1024;
const LOG_MS_MAX = 5000;
const LINE_LENGTH_MAX = 300;

const createdAt = ({ pod }: CheckedMember) => pod.metadata.creationTimestamp ?? '';

export async function readStartLogs(run: Run): Promise<void> {
  const { fault, members: [name] = [], atMs = 0 } = faultStepsOf(run).at(-1) ?? {};
  if (fault !== 'restart' || name === undefined) return;
  const { groups } = await run.application.read();
  const group = groups.find(({ members }) => members.some((member) => member.name === name));
  if (!group?.isStore) return;
  // For a Deployment, take the newest pod, because its pods may have swapped their member numbers.
  const [successor] = group.members
    .filter((member) => member.name === name || !isSet(group))
    .sort((left, right) => createdAt(right).localeCompare(createdAt(left)));
  const logs = successor ? await firstLogsOf(run, successor.pod) : [];
  if (logs.length === 0) return;
  run.record({
    kind: 'started',
    member: name,
    group: group.object,
    wasLeader: wasLeader(run, name, atMs),
    lines: logs.flatMap((log) => crashRecoveryIn(log)?.slice(0, LINE_LENGTH_MAX) ?? []),
  });
}

/**
 * Returns the beginning of each container's log. Containers that have restarted are skipped,
 * because a crash recovery is expected for them.
 */
async function firstLogsOf({ client }: Run, pod: Pod): Promise<string[]> {
  const path = `/api/v1/namespaces/${namespaceOf(pod)}/pods/${nameOf(pod)}/log`;
  const statuses = (pod.status?.containerStatuses ?? []).filter(
    (status) => status.restartCount === 0,
  );
  const reads = statuses.map(({ name: container }) => {
    const query = { container, limitBytes: String(START_BYTES) };
    const signal = AbortSignal.timeout(LOG_MS_MAX);
    return client.transport.request({ method: 'GET', path, query, signal }).catch(() => {});
  });
  return (await Promise.all(reads)).filter((log) => typeof log === 'string');
}
