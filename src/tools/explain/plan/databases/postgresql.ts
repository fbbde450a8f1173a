// The manual step for a set of Patroni members that has no primary. In synchronous mode, Patroni
// promotes no replica that it has not recorded as synchronous, however long the primary is missing.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isJsonObject, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { PATRONI } from '../../../catalog/plan/clustering/patroni.ts';
import { runsProgram } from '../../../catalog/plan/data/runs-program.ts';
import { commandLineOf } from '../../../catalog/plan/data/server-commands.ts';
import { kubectl } from '../command.ts';
import type { Step } from '../reason.ts';

interface PatroniMember {
  readonly pod: Pod;
  readonly role: string;
  readonly timeline: number;
  /** How far its write-ahead log goes. It is unknown unless PostgreSQL runs. */
  readonly position: number | undefined;
}

const LEADING_ROLE = /^(master|primary|promoted|standby_leader)$/;
const CONFIGURATION_FILE = /\bpatroni\s+(\/[\w./-]+)/;

/** Reads the annotation that Patroni keeps on its pod. */
function patroniMemberOf(pod: Pod): PatroniMember[] {
  let status: unknown;
  try {
    status = JSON.parse(pod.metadata.annotations?.['status'] ?? '');
  } catch {
    return [];
  }
  if (!isJsonObject(status) || typeof status['api_url'] !== 'string') return [];
  const { role, state, timeline, xlog_location: position } = status;
  return [
    {
      pod,
      role: typeof role === 'string' ? role : '',
      timeline: typeof timeline === 'number' ? timeline : 0,
      position: state === 'running' && typeof position === 'number' ? position : undefined,
    },
  ];
}

/** Undefined unless the pods run Patroni, and none of them is its leader. */
export function patroniFailoverStep(set: AnySet, pods: readonly Pod[]): Step | undefined {
  const members = pods.flatMap(patroniMemberOf);
  const running = members.filter(({ position }) => position !== undefined);
  if (running.some(({ role }) => LEADING_ROLE.test(role))) return undefined;
  const [best] = running.toSorted(
    (one, other) => other.timeline - one.timeline || (other.position ?? 0) - (one.position ?? 0),
  );
  if (!best) return undefined;
  // One of the missing members is the former primary. Another may be the only one with a write.
  if (running.length < (set.spec?.replicas ?? 1) - 1) {
    return {
      how: 'Patroni has no primary; get the other members running before you promote a replica, because they may have newer writes:',
      commands: [patronictl(best.pod, 'list')],
    };
  }
  const name = nameOf(best.pod);
  return {
    how: `Patroni promotes no replica that may lack writes; if the data of the former primary cannot return, promote ${name}, the replica that is furthest ahead, which gives up the writes that no replica has:`,
    commands: [patronictl(best.pod, 'failover', '--candidate', name, '--force')],
  };
}

function patronictl(pod: Pod, ...args: readonly string[]) {
  const program = pod.spec?.containers.find((one) => runsProgram(one, PATRONI));
  const file = program && CONFIGURATION_FILE.exec(commandLineOf({ container: program }))?.[1];
  const container = program ? ['-c', program.name] : [];
  const configuration = file === undefined ? [] : ['-c', file];
  return kubectl('exec', pod, ...container, '--', 'patronictl', ...configuration, ...args);
}
