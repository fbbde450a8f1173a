// Describes a failing probe: the kubelet's message, and whether the probe uses the wrong port.
import type {
  Container,
  ContainerStatus,
  Pod,
  Probe,
} from '../../../../core/api/generated/types.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { eventTime, newestEvent, type ClusterFacts } from '../facts.ts';
import { truncatedListText } from '../reason.ts';

type ProbeName = 'startup' | 'readiness' | 'liveness';

export function containerOf({ spec }: Pod, name: string): Container | undefined {
  const all = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return all.find((container) => container.name === name);
}

function newestFailure(pod: Pod, probe: ProbeName, facts: ClusterFacts) {
  return newestEvent(
    facts,
    pod,
    ({ reason, message = '' }) => reason === 'Unhealthy' && message.toLowerCase().startsWith(probe),
  );
}

/** The output of the probe's last failure, on one line. Undefined if no event reports a failure. */
export function probeFailure(pod: Pod, probe: ProbeName, facts: ClusterFacts): string | undefined {
  const event = newestFailure(pod, probe, facts);
  const output = event && (event.message ?? '').replace(/^\w+ probe (failed|errored)[^:]*: ?/, '');
  // The cause can be on any line, for example in a row of a table.
  return output
    ?.split('\n')
    .map((line) => line.replaceAll(/\s+/g, ' ').trim())
    .filter((line) => !/^[-=+| ]*$/.test(line))
    .join('; ');
}

/**
 * The tolerance when comparing a run's duration with a probe's. Container times are rounded to
 * seconds, and a program needs a moment to stop.
 */
const STOP_SECONDS = 3;

/**
 * Whether the container's run time matches the time after which this probe would kill it if the
 * probe had failed from the start.
 */
function fitsProbe(probe: Probe, runSeconds: number): boolean {
  const { initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1 } = probe;
  const { failureThreshold = 3 } = probe;
  const earliest = initialDelaySeconds + periodSeconds * (failureThreshold - 1);
  const latest = earliest + periodSeconds + timeoutSeconds + STOP_SECONDS;
  return runSeconds >= Math.max(earliest - 1, 1) && runSeconds <= latest;
}

/** Exit codes of a program that was terminated or killed. */
const STOPPED = new Set([0, 137, 143]);

/** The probe whose failure made the kubelet kill the container. */
export function killingProbe(
  pod: Pod,
  { name, state, lastState }: ContainerStatus,
  facts: ClusterFacts,
): { probe: ProbeName; said: string } | undefined {
  const { exitCode = 1, startedAt, finishedAt } = state?.terminated ?? lastState?.terminated ?? {};
  const runSeconds = ((parseTime(finishedAt) ?? NaN) - (parseTime(startedAt) ?? NaN)) / 1000;
  for (const probe of ['liveness', 'startup'] as const) {
    const settings = containerOf(pod, name)?.[`${probe}Probe`];
    const failure = newestFailure(pod, probe, facts);
    if (!settings || !failure) continue;
    const isOfLastRun = (parseTime(eventTime(failure)) ?? 0) >= (parseTime(startedAt) ?? 0);
    // Look at events from any run of the container. Nodes rate-limit events, so the last run may
    // have none.
    const killing = newestEvent(facts, pod, ({ message = '' }) =>
      message.includes(`${name} failed ${probe} probe`),
    );
    if (killing && (isOfLastRun || STOPPED.has(exitCode) || fitsProbe(settings, runSeconds))) {
      return { probe, said: probeFailure(pod, probe, facts) ?? '' };
    }
  }
  return undefined;
}

interface OtherPort {
  readonly text: string;
  readonly remedy: string;
}

/** Returns a result if the container declares ports and the probe uses none of them. */
export function probePortMismatch(
  pod: Pod,
  name: string,
  { probe, said }: { probe: ProbeName; said: string },
): OtherPort | undefined {
  // Any response, even an error, shows that the port is right.
  if (/statuscode|NOT_SERVING/i.test(said)) return undefined;
  const container = containerOf(pod, name);
  const { httpGet, tcpSocket, grpc } = container?.[`${probe}Probe`] ?? {};
  const asked = (httpGet ?? tcpSocket ?? grpc)?.port;
  const ports = container?.ports ?? [];
  const isNamed = ports.some((port) => port.containerPort === asked || port.name === asked);
  if (asked === undefined || isNamed || ports.length === 0) return undefined;
  const named = truncatedListText(ports.map(portText));
  return {
    text: `it checks port ${asked}, but the container declares ${named}`,
    remedy: `point the probe at ${ports.length > 1 ? 'one of ' : ''}${named}`,
  };
}

/** `8080 (web)`. */
export function portText(port: NonNullable<Container['ports']>[number]): string {
  const { containerPort, name, protocol = 'TCP' } = port;
  return `${containerPort}${protocol === 'TCP' ? '' : `/${protocol}`}${name ? ` (${name})` : ''}`;
}

/** Puts a port mismatch before the probe's output. */
export function probeCause(said: string, port: OtherPort | undefined): string {
  if (!port) return said;
  return said === '' ? port.text : `${port.text}; ${said}`;
}

/**
 * Describes what the probe connects to, such as ` (GET /ready on port 8080)`. Empty for a probe
 * that runs a command.
 */
export function probeTarget(pod: Pod, name: string, probe: ProbeName): string {
  const { httpGet, tcpSocket, grpc } = containerOf(pod, name)?.[`${probe}Probe`] ?? {};
  if (httpGet) return ` (GET ${httpGet.path ?? '/'} on port ${httpGet.port})`;
  if (tcpSocket) return ` (TCP port ${tcpSocket.port})`;
  return grpc ? ` (gRPC port ${grpc.port})` : '';
}
