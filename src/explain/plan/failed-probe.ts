// What is known of a probe that fails: what its node said, and whether it asks at the wrong port.
import type { Container, ContainerStatus, Pod } from '../../api/generated/types.ts';
import { parseTime } from '../../base/pure/time.ts';
import { eventTime, newestEvent, type Facts } from './facts.ts';
import { listed } from './reason.ts';

type ProbeName = 'startup' | 'readiness' | 'liveness';

export function containerOf({ spec }: Pod, name: string): Container | undefined {
  const all = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return all.find((container) => container.name === name);
}

function newestFailure(pod: Pod, probe: ProbeName, facts: Facts) {
  return newestEvent(
    facts,
    pod,
    ({ reason, message = '' }) => reason === 'Unhealthy' && message.toLowerCase().startsWith(probe),
  );
}

/** What the node said when it last failed; undefined: it has not, as far as the events tell. */
export function probeFailure(pod: Pod, probe: ProbeName, facts: Facts): string | undefined {
  const event = newestFailure(pod, probe, facts);
  return event && (event.message ?? '').replace(/^\w+ probe (failed|errored)[^:]*: ?/, '').trim();
}

/** Exit codes of a program that was told to stop, or killed. */
const STOPPED = new Set([0, 137, 143]);

/** The probe for which the node has stopped the container. */
export function deadlyProbe(
  pod: Pod,
  { name, state, lastState }: ContainerStatus,
  facts: Facts,
): { probe: ProbeName; said: string } | undefined {
  const { exitCode = 1, startedAt } = state?.terminated ?? lastState?.terminated ?? {};
  for (const probe of ['liveness', 'startup'] as const) {
    const failure = containerOf(pod, name)?.[`${probe}Probe`] && newestFailure(pod, probe, facts);
    if (!failure) continue;
    const isOfLastRun = (parseTime(eventTime(failure)) ?? 0) >= (parseTime(startedAt) ?? 0);
    // Nodes tell of the same thing ever more rarely: the last run may have no event of its own.
    const killing = newestEvent(facts, pod, ({ message = '' }) =>
      message.includes(`${name} failed ${probe} probe`),
    );
    if (killing && (isOfLastRun || STOPPED.has(exitCode))) {
      return { probe, said: probeFailure(pod, probe, facts) ?? '' };
    }
  }
  return undefined;
}

interface OtherPort {
  readonly text: string;
  readonly remedy: string;
}

/** Set when the container names ports, and the probe asks at none of them. */
export function otherPort(
  pod: Pod,
  name: string,
  { probe, said }: { probe: ProbeName; said: string },
): OtherPort | undefined {
  // A program that has answered, however badly, listens there.
  if (/statuscode|NOT_SERVING/i.test(said)) return undefined;
  const container = containerOf(pod, name);
  const { httpGet, tcpSocket, grpc } = container?.[`${probe}Probe`] ?? {};
  const asked = (httpGet ?? tcpSocket ?? grpc)?.port;
  const ports = container?.ports ?? [];
  const isNamed = ports.some((port) => port.containerPort === asked || port.name === asked);
  if (asked === undefined || isNamed || ports.length === 0) return undefined;
  const named = listed(ports.map(portText));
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

/** The wrong port first. */
export function probeCause(said: string, port: OtherPort | undefined): string {
  if (!port) return said;
  return said === '' ? port.text : `${port.text}; ${said}`;
}

/** ` (GET /ready on port 8080)`; empty for a probe that runs a command. */
export function probeTarget(pod: Pod, name: string, probe: ProbeName): string {
  const { httpGet, tcpSocket, grpc } = containerOf(pod, name)?.[`${probe}Probe`] ?? {};
  if (httpGet) return ` (GET ${httpGet.path ?? '/'} on port ${httpGet.port})`;
  if (tcpSocket) return ` (TCP port ${tcpSocket.port})`;
  return grpc ? ` (gRPC port ${grpc.port})` : '';
}
