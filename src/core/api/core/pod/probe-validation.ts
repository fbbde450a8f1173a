// Probes and lifecycle hooks of containers.
import type {
  ExecAction,
  GRPCAction,
  HTTPGetAction,
  Lifecycle,
  PodOS,
  Probe,
  SleepAction,
  TCPSocketAction,
  StatusCause,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import {
  forbidden,
  invalidForEach,
  invalidValue,
  notSupported,
  required,
  type FieldPath,
} from '../../meta/field-errors.ts';
import { validateHttpHeaderName } from '../../meta/names.ts';
import {
  nonNegative,
  portNumber,
  portNumberOrName,
  requiredText,
  type Causes,
} from '../field-rules.ts';
import { LINUX_SIGNALS, WINDOWS_SIGNALS } from './stop-signals.ts';

interface Handler {
  exec?: ExecAction | undefined;
  httpGet?: HTTPGetAction | undefined;
  tcpSocket?: TCPSocketAction | undefined;
  grpc?: GRPCAction | undefined;
  sleep?: SleepAction | undefined;
}

const GRPC_MODES = ['Plaintext', 'TLS'];
const HANDLERS = ['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'] as const;

/** Checks that exactly one handler is set, and validates it. */
function validateHandler(handler: Handler, path: FieldPath, grace: number | undefined): Causes {
  let found = false;
  const causes: StatusCause[] = [];
  for (const kind of HANDLERS) {
    if (handler[kind] === undefined) continue;
    const kindPath = path.child(kind);
    if (found) causes.push(forbidden(kindPath, 'may not specify more than 1 handler type'));
    else addAll(causes, validateAction({ [kind]: handler[kind] }, kindPath, grace));
    found = true;
  }
  if (!found) causes.push(required(path, 'must specify a handler type'));
  return causes;
}

function validateAction(handler: Handler, path: FieldPath, grace: number | undefined): Causes {
  const { exec, httpGet, tcpSocket, grpc, sleep } = handler;
  const causes: StatusCause[] = [];
  if (exec && (exec.command ?? []).length === 0) causes.push(required(path.child('command')));
  if (httpGet) addAll(causes, validateHttpGet(httpGet, path));
  if (tcpSocket) addAll(causes, portNumberOrName(tcpSocket.port, path.child('port')));
  if (grpc) addAll(causes, portNumber(grpc.port ?? 0, path.child('port')));
  if (grpc?.mode !== undefined && !GRPC_MODES.includes(grpc.mode))
    causes.push(notSupported(path.child('mode'), grpc.mode, GRPC_MODES));
  if (sleep && grace !== undefined && (sleep.seconds < 0 || sleep.seconds > grace)) {
    const message = `must be non-negative and less than terminationGracePeriodSeconds (${grace})`;
    causes.push(invalidValue(path, sleep.seconds, message));
  }
  return causes;
}

function validateHttpGet(action: HTTPGetAction, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, requiredText(action.path, path.child('path')));
  addAll(causes, portNumberOrName(action.port, path.child('port')));
  const scheme = action.scheme ?? '';
  if (scheme !== 'HTTP' && scheme !== 'HTTPS') {
    causes.push(notSupported(path.child('scheme'), scheme, ['HTTP', 'HTTPS']));
  }
  for (const { name } of action.httpHeaders ?? []) {
    addAll(causes, invalidForEach(path.child('httpHeaders'), name, validateHttpHeaderName(name)));
  }
  addAll(causes, validateProtocol(action, path));
  return causes;
}

function validateProtocol(
  { protocol = 'HTTP1', scheme, host }: HTTPGetAction,
  path: FieldPath,
): Causes {
  if (protocol === 'HTTP1') return [];
  const own = path.child('protocol');
  if (protocol !== 'HTTP2') return [notSupported(own, protocol, ['HTTP1', 'HTTP2'])];
  if (scheme !== 'HTTP') return [invalidValue(own, protocol, 'is only supported with HTTP (H2C)')];
  const message = 'must be empty when `protocol` is "HTTP2"';
  return host ? [invalidValue(path.child('host'), host, message)] : [];
}

const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe'] as const;
type Probes = Partial<Record<(typeof PROBES)[number], Probe | undefined>>;

/** The three probes of a container at `path`. */
export function validateProbes(container: Probes, path: FieldPath, grace: number | undefined) {
  const causes: StatusCause[] = [];
  for (const kind of PROBES) {
    const probe = container[kind];
    if (probe === undefined) continue;
    const probePath = path.child(kind);
    addAll(causes, validateProbe(probe, probePath, grace));
    const period = probe.terminationGracePeriodSeconds;
    if (kind !== 'readinessProbe') {
      if (probe.successThreshold !== 1) {
        const value = probe.successThreshold ?? 0;
        causes.push(invalidValue(probePath.child('successThreshold'), value, 'must be 1'));
      }
    } else if (period !== undefined) {
      const periodPath = probePath.child('terminationGracePeriodSeconds');
      causes.push(invalidValue(periodPath, period, 'must not be set for readinessProbes'));
    }
  }
  return causes;
}

function validateProbe(probe: Probe, path: FieldPath, grace: number | undefined): Causes {
  const { exec, httpGet, tcpSocket, grpc } = probe;
  const causes: StatusCause[] = [];
  addAll(causes, validateHandler({ exec, httpGet, tcpSocket, grpc }, path, grace));
  for (const field of [
    'initialDelaySeconds',
    'timeoutSeconds',
    'periodSeconds',
    'successThreshold',
    'failureThreshold',
  ] as const) {
    addAll(causes, nonNegative(probe[field], path.child(field)));
  }
  const period = probe.terminationGracePeriodSeconds;
  if (period !== undefined && period <= 0) {
    causes.push(
      invalidValue(path.child('terminationGracePeriodSeconds'), period, 'must be greater than 0'),
    );
  }
  return causes;
}

/** Rejects probes and lifecycle hooks on an init container that is not a sidecar. */
export function forbidProbesAndLifecycle(
  container: Probes & { lifecycle?: Lifecycle | undefined },
  path: FieldPath,
): Causes {
  const causes: StatusCause[] = [];
  for (const field of ['lifecycle', ...PROBES] as const) {
    if (container[field] === undefined) continue;
    const message = 'may not be set for init containers without restartPolicy=Always';
    causes.push(forbidden(path.child(field), message));
  }
  return causes;
}

/** Validates the lifecycle hooks and the stop signal. */
export function validateLifecycle(
  lifecycle: Lifecycle,
  path: FieldPath,
  { grace, os }: { grace: number | undefined; os: PodOS | undefined },
): Causes {
  const causes: StatusCause[] = [];
  for (const hook of ['postStart', 'preStop'] as const) {
    const handler = lifecycle[hook];
    if (handler) addAll(causes, validateHandler(handler, path.child(hook), grace));
  }
  const signal = lifecycle.stopSignal;
  if (signal === undefined) return causes;
  const signalPath = path.child('stopSignal');
  if (os === undefined) {
    causes.push(forbidden(signalPath, 'may not be set for containers with empty `spec.os.name`'));
    return causes;
  }
  const supported = os.name === 'windows' ? WINDOWS_SIGNALS : LINUX_SIGNALS;
  if (!supported.includes(signal)) causes.push(notSupported(signalPath, signal, supported));
  return causes;
}
