// exec, attach and port-forward (API-730 … API-754): finds the container and dials its kubelet.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { badRequest } from '../../../../core/api/meta/status-error.ts';
import type { PortForwardResponse, ProcessResponse } from '../../api-request.ts';
import { isQueryParameterTrue } from '../../request-info.ts';
import type { HandlerContext, ResourceRequest } from '../handler-context.ts';
import { chooseContainer, connectToPodNode, podOf } from './pod-container.ts';

/** Throws 400 and 404. */
export function handleExec(context: HandlerContext, target: ResourceRequest): ProcessResponse {
  const command = target.request.query.getAll('command');
  const { address, request, node } = processTarget(context, target, 'exec into');
  if (command.length === 0) throw badRequest('you must specify a command');
  const { stdin, tty } = request;
  const connect = () => node.exec(address, { command, stdin, tty });
  // Unlike upstream, end a TTY process on disconnect, so that no shells are orphaned.
  return { kind: 'process', request, goesOn: !tty, connect };
}

/** Throws 400 and 404. */
export function handleAttach(context: HandlerContext, target: ResourceRequest): ProcessResponse {
  const { address, request, node } = processTarget(context, target, 'attach to');
  const { stdin, tty } = request;
  return { kind: 'process', request, connect: () => node.attach(address, { stdin, tty }) };
}

/** Throws 400 and 404. */
export function handlePortForward(
  context: HandlerContext,
  target: ResourceRequest,
): PortForwardResponse {
  const pod = podOf(context, target);
  const { name = '', namespace = '' } = pod.metadata;
  const node = connectToPodNode(context, pod);
  return {
    kind: 'portforward',
    dial: (port) => node.dial({ namespace, pod: name }, port, 'localhost'),
  };
}

function processTarget(context: HandlerContext, target: ResourceRequest, what: string) {
  const { query } = target.request;
  const pod = podOf(context, target);
  const { name = '', namespace = '' } = pod.metadata;
  refuseCompleted(pod, what);
  const container = chooseContainer(pod, query.get('container') ?? '');
  const node = connectToPodNode(context, pod);
  const wants = (stream: string) => isQueryParameterTrue(query.get(stream));
  const tty = wants('tty');
  const request = {
    stdin: wants('stdin'),
    stdout: wants('stdout'),
    // A TTY merges stderr into stdout.
    stderr: wants('stderr') && !tty,
    tty,
  };
  if (!request.stdin && !request.stdout && !request.stderr) {
    throw badRequest('you must specify at least 1 of stdin, stdout, stderr');
  }
  return { address: { namespace, pod: name, container }, request, node };
}

function refuseCompleted({ status }: Pod, what: string): void {
  const phase = status?.phase ?? '';
  if (phase !== 'Succeeded' && phase !== 'Failed') return;
  throw badRequest(`cannot ${what} a container in a completed pod; current phase is ${phase}`);
}
