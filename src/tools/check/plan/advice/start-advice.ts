// Why a member does not start or serve, as far as its log and `ordinal why` show it.
import { LOGGED_CAUSES } from '../../../catalog/plan/log-signs.ts';
import type { RecommendedChange } from '../../../catalog/plan/wanted-change.ts';
import { eventsOf, faultStepsOf, type History } from '../history.ts';
import { PERMISSION_ERROR_PATTERN } from '../log-evidence.ts';
import type { Finding } from '../report.ts';
import { buildAdvice, databaseIn, groupOfFinding, type Advice } from './advice.ts';

interface Cause {
  /** The pattern to search for in the evidence, the logs and the output of `ordinal why`. */
  readonly sign: RegExp;
  /** The cause is only possible after one of these faults. */
  readonly after?: readonly string[];
  readonly advice: string;
  readonly wish?: RecommendedChange;
}

const loggedBy = (...causes: string[]) =>
  LOGGED_CAUSES.filter(({ cause }) => causes.includes(cause));

/** The first one that matches is named, so the most specific come first. */
const CAUSES: readonly Cause[] = [
  {
    sign: /Multi-Attach|is already (exclusively )?attached/i,
    after: ['upgrade', 'rolling-restart'],
    advice:
      'The new pod waits for a ReadWriteOnce volume that the old pod still has. Set the strategy of the Deployment to Recreate, or use a StatefulSet.',
    wish: { change: 'recreate-strategy' },
  },
  {
    sign: /fsGroupChangePolicy|invalid permissions|has group or world access/i,
    advice:
      'The kubelet changes the permissions of the volume at each start, and the server refuses them. Set fsGroupChangePolicy: OnRootMismatch, or correct the mode in the entry point.',
    wish: { change: 'fs-group-policy' },
  },
  ...loggedBy('owner'),
  ...loggedBy('mode').map((cause): Cause => ({ ...cause, wish: { change: 'fs-group-policy' } })),
  {
    // A failing startup probe matches only once it has killed the container.
    sign: /liveness probe|killed because its startup probe/i,
    advice:
      'A probe kills the container before it has recovered. Add a startupProbe that allows for the longest recovery, so that the livenessProbe begins only after it.',
    wish: { change: 'startup-probe' },
  },
  ...loggedBy('version').map((cause) => ({ ...cause, after: ['upgrade'] })),
  {
    sign: /incompatible with (this )?(server|version)|cannot (up|down)grade|unsupported (data|storage|format) version|upgrade.* is not supported/i,
    after: ['upgrade'],
    advice:
      'The new version cannot open the data format of the old one. Migrate the data with the tool of the database, or with a dump and a restore, or keep the major version of the image.',
  },
  {
    sign: /authentication failed|access denied for|WRONGPASS|NOAUTH|invalid (user ?name.*)?password/i,
    after: ['upgrade', 'reinstall', 'restore'],
    advice:
      'The password in the Secret is no longer the one in the data. Put the old password back, and take it from a Secret that the chart does not generate.',
  },
  ...loggedBy('membership'),
  {
    sign: /must be ready first/,
    after: ['stop-all', 'reinstall', 'restore'],
    advice:
      'With OrderedReady, member 1 starts only when member 0 is ready. If member 0 waits for its peers, set podManagementPolicy: Parallel, and publishNotReadyAddresses on the headless Service.',
    wish: { change: 'parallel-start' },
  },
  {
    sign: /\b(lock|pid) ?file|\.(lock|pid)\b.*\b(exists|found|held|stale)|already running/i,
    after: ['crash', 'power-loss', 'disk-full', 'restore'],
    advice:
      'A killed process has left its lock or PID file behind. Remove it in the entry point, keep it off the PVC, or use a lock that ends with the process, such as flock.',
  },
  {
    sign: /no space left|MISCONF|NOSPACE/i,
    after: ['disk-full'],
    advice:
      'The server has not noticed that the volume has space again. Let a liveness probe restart a member that has stopped working.',
  },
  {
    sign: /corrupt|bad file format|unexpected (end of file|EOF)|checksum|truncated/i,
    after: ['power-loss', 'disk-full', 'crash'],
    advice:
      'The fault has left a file half written. Write files under a temporary name, sync them, and then rename them, or let the server repair them when it starts.',
  },
  // Quorum errors come last, because members log them during any election.
  ...loggedBy('quorum').map((cause) => ({ ...cause, after: ['upgrade', 'scale-down'] })),
];

export function startAdvice(finding: Finding, history: History): Advice | undefined {
  const { why = '', logs = [] } = eventsOf(history, 'diagnosis').at(-1) ?? {};
  const text = [...finding.evidence, ...logs.flatMap(({ lines }) => lines), why].join('\n');
  const faults = faultStepsOf(history).map(({ fault = '' }) => fault);
  const isPossible = ({ after }: Cause) => !after || after.some((fault) => faults.includes(fault));
  const recorded = anotherUser(history, text) ?? lostQuorum(finding, history);
  if (recorded) return recorded;
  const { advice, wish } = CAUSES.find((cause) => isPossible(cause) && cause.sign.test(text)) ?? {};
  return advice && wish ? buildAdvice(advice, wish, groupOfFinding(finding, history)) : advice;
}

function anotherUser(history: History, text: string): Advice | undefined {
  const [change] = eventsOf(history, 'user');
  if (!change || !PERMISSION_ERROR_PATTERN.test(text)) return undefined;
  const { group: object, from, to } = change;
  const nameOf = (user: number | undefined) =>
    user === undefined ? "the image's default user" : `user ${user}`;
  return {
    fix: `The upgrade runs ${object} as ${nameOf(to)}, but its files belong to ${nameOf(from)}; fsGroup changes only their group. Change their owner with chown in an init container, or else set runAsUser back.`,
    wanted: from === undefined ? undefined : { change: 'user', value: from, object },
  };
}

/** An upgrade has removed at least half of the members of a database that needs a majority. */
function lostQuorum(finding: Finding, history: History): Advice | undefined {
  const group = groupOfFinding(finding, history);
  const { members: voting } = databaseIn(group, history) ?? {};
  if (!group || !voting?.quorum || !history.isFromPrevious) return undefined;
  const states = new Map(eventsOf(history, 'member').map(({ name, state }) => [name, state]));
  const total = group.members.length;
  const left = group.members.filter(({ name }) => states.get(name) !== 'absent').length;
  if (left === 0 || 2 * left > total) return undefined;
  const fix = `The upgrade has scaled ${group.object} down from ${total} members to ${left}. The cluster still counts ${total}, so it has lost its quorum. ${voting.advice} To recover, scale up again.`;
  return buildAdvice(fix, { change: 'replicas', value: total }, group);
}
