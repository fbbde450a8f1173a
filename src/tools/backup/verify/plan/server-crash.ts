// Decides whether the exit of a container in the copy is evidence about the restored data.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Container, Pod, Service } from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { isTerminating, nameOf, keyOf } from '../../../../core/api/meta/object.ts';
import { dataContainerOf } from '../../../../core/volume-copy/plan/member.ts';
import { isUp, MIN_READY_MS } from '../../../../core/workload/plan/working-pods.ts';

export interface ObservedPod {
  readonly pod: Pod;
  /** The end of each container's log, by its name. One that could not be read is absent. */
  readonly logs: Readonly<Record<string, string>>;
  /** The messages of its events. Undefined if they could not be read. */
  readonly events: readonly string[] | undefined;
  /** The values of the ConfigMaps and Secrets that the pod uses. */
  readonly settings: readonly string[];
  /** The original has an operator, which does not manage the copy. */
  readonly lacksOperator: boolean;
  /** The backup was taken during a rollout, and the pod is not known to have the same revision. */
  readonly mayHaveOtherRevision?: boolean;
}

export interface ObservedCopy {
  readonly pods: readonly ObservedPod[];
  /** The names of the PVCs that have restored data. */
  readonly claims: readonly string[];
  /** The Services of the original's namespace, whether or not the copy has them. */
  readonly services: readonly Service[];
  /** The pods in the original's namespace, if they could be read. */
  readonly originals?: readonly Pod[] | undefined;
  readonly nowMs: number;
}

/**
 * The exit codes that say nothing about the data: the program could not be started, needs another
 * CPU, or was stopped from outside.
 */
export const INCONCLUSIVE_EXIT_CODES = new Set([124, 126, 127, 129, 130, 132, 137, 143]);
const OTHER_REVISION =
  'the backup was taken during a rollout, so another revision may have written its data';
export const DNS_FAILURE_PATTERN =
  /(not|n't|unable to|failed to) (resolve|translate host)|name resolution|service not known|no such host|unknown ?(server )?host|host not found|bad address|getaddrinfo|\bENOTFOUND|EAI_AGAIN|NXDOMAIN/i;
const UNREACHABLE =
  /connect\w*\b.{0,80}(refused|reset|fail|error)|(not|n't|unable to|failed to|error) (connect|reach)|ConnectException|ECONN|unreachable|no route to|no response|dial tcp|timed ?out|i\/o timeout|deadline exceeded/i;
const SURROUNDINGS =
  /permission denied|not permitted|forbidden|unauthorized|read-only file system|no space left|out ?of ?memory|cannot allocate|too many open files|already in use|exec format error|command not found/i;
const DAMAGE =
  /corrupt|(checksum|crc) (mismatch|error|verification failed)|checkpoint record|bad file format|files are incompatible|image is malformed/i;
/**
 * Matches a host outside the scratch namespace, such as `queue.shop.svc` or a URL with a domain.
 */
const OUTSIDE_HOST = /\w\.svc\b|:\/\/([^\s/@]{1,200}@)?[\w-]{1,63}\.[a-z]/i;

export const containerWithData = (pod: Pod) =>
  dataContainerOf({ name: nameOf(pod), template: pod });

/**
 * Returns the pod's server: a container that can write to restored data. If several can, it is the
 * default container, or else the first with a readiness probe, or else the first.
 */
function serverOf(pod: Pod, claims: readonly string[]): Container | undefined {
  const volumes = (pod.spec?.volumes ?? [])
    .filter(({ persistentVolumeClaim: claim }) => claims.includes(claim?.claimName ?? ''))
    .map(({ name }) => name);
  const writers = (pod.spec?.containers ?? []).filter(({ volumeMounts = [], volumeDevices = [] }) =>
    [...volumeMounts.filter(({ readOnly }) => !readOnly), ...volumeDevices].some(({ name }) =>
      volumes.includes(name),
    ),
  );
  const main = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  const probed = writers.find(({ readinessProbe }) => readinessProbe);
  return writers.find(({ name }) => name === main) ?? probed ?? writers[0];
}

export type Crash = NonNullable<ReturnType<typeof lastCrashOf>>;

/**
 * Describes the last exit of the pod's server, or returns undefined if it has not exited. `excuse`
 * is set if something other than the data explains the exit.
 */
export function lastCrashOf(seen: ObservedPod, copy: ObservedCopy) {
  const { pod, logs, events } = seen;
  const server = serverOf(pod, copy.claims);
  const status = pod.status?.containerStatuses?.find(({ name }) => name === server?.name);
  const end = status?.state?.terminated ?? status?.lastState?.terminated;
  if (!server || !status || !end) return undefined;
  const { exitCode, reason = 'Error' } = end;
  const isOwnExit = reason === 'Error' && exitCode !== 0 && !INCONCLUSIVE_EXIT_CODES.has(exitCode);
  const excuse = isOwnExit
    ? (outsideStop(seen, server) ??
      sameCrashInOriginal(pod, { container: server.name, exitCode }, copy) ??
      (seen.mayHaveOtherRevision ? OTHER_REVISION : missingSurroundings(seen, server, copy)))
    : `it was stopped, or could not run (${reason})`;
  const mayBeProbe = !events && !!(server.livenessProbe ?? server.startupProbe);
  const isExamined = logs[server.name] !== undefined && !mayBeProbe;
  const showsDamage = !excuse && DAMAGE.test(logs[server.name] ?? '');
  return { pod, status, end, excuse, isExamined, showsDamage };
}

/**
 * Returns a reason if the original pod crashes in the same way. The backup is then a faithful copy,
 * and an older one is not known to be better.
 */
function sameCrashInOriginal(
  copied: Pod,
  { container, exitCode }: { container: string; exitCode: number },
  { originals = [], nowMs }: ObservedCopy,
): string | undefined {
  const crashes = (pod: Pod) => {
    const status = pod.status?.containerStatuses?.find(({ name }) => name === container);
    const end = status?.state?.terminated ?? status?.lastState?.terminated;
    const isRecent =
      !status?.ready || nowMs - Date.parse(status.state?.running?.startedAt ?? '') < MIN_READY_MS;
    return end?.exitCode === exitCode && isRecent;
  };
  const sharesClaim = (pod: Pod) =>
    claimNames(pod).some((name) => claimNames(copied).includes(name));
  const original = originals.filter(sharesClaim).find(crashes);
  return original && `the original ${keyOf(original)} crashes in the same way`;
}

function outsideStop({ pod, events = [] }: ObservedPod, { name }: Container): string | undefined {
  const { conditions = [], phase } = pod.status ?? {};
  const isEvicted = conditions.some((condition) => condition.type === 'DisruptionTarget');
  if (isEvicted || phase === 'Failed' || isTerminating(pod))
    return 'its pod was evicted or deleted';
  const isKilled = events.some((text) => text.startsWith(`Container ${name} failed `));
  return isKilled ? 'its liveness or startup probe stopped it' : undefined;
}

function missingSurroundings(seen: ObservedPod, server: Container, copy: ObservedCopy) {
  const lines = (seen.logs[server.name] ?? '').split('\n');
  // The last matching log line decides, because a server may have recovered from earlier errors.
  for (const line of lines.toReversed()) {
    if (DNS_FAILURE_PATTERN.test(line) || UNREACHABLE.test(line))
      return 'its log shows a failed connection';
    if (SURROUNDINGS.test(line)) return 'its log shows a lack of permissions or resources';
    if (DAMAGE.test(line)) return undefined;
  }
  if (seen.lacksOperator) return 'it runs without its operator';
  const { command = [], args = [], env = [] } = server;
  const texts = [...command, ...args, ...env.map(({ value }) => value), ...seen.settings];
  const text = [...texts, lines.at(-1)].join('\n').replaceAll(/^[ \t]*#.*/gm, '');
  const words = new Set(text.replaceAll('://', ' ').match(/(?<![\w./-])[\w-]+/g));
  const present = copy.pods.map(({ pod }) => pod).filter((pod) => pod === seen.pod || isUp(pod));
  const answers = ({ spec: { selector: matchLabels } = {} }: Service) =>
    !!matchLabels &&
    present.some(({ metadata }) => matches(selectorFromObject({ matchLabels }), metadata.labels));
  const absent = copy.services.find((service) => words.has(nameOf(service)) && !answers(service));
  if (absent) return `it may need Service ${nameOf(absent)}, which has no ready pod in the copy`;
  return OUTSIDE_HOST.test(text) ? 'it may need an address outside the copy' : undefined;
}
