// Admission for subresource bodies and for connections to pods. Only webhooks and policies see
// these requests.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { HandlerContext, ResourceRequest } from '../handlers/handler-context.ts';
import { admissionRequest } from './admission-request.ts';
import { runValidatingAdmission, runMutatingAdmission } from './admission.ts';
import { thenMaybeAsync } from './maybe-async.ts';

export interface SubresourceAdmission {
  readonly operation: 'create' | 'connect';
  readonly kind: ResourceDefinition;
  /** The request body or the connect options. Mutating webhooks may change this object. */
  readonly object: KubernetesObject;
  readonly dryRun: boolean;
}

/** Throws the rejection of a webhook or policy. Returns a promise only if it has to wait. */
export function admitSubresource(
  context: HandlerContext,
  target: ResourceRequest,
  part: SubresourceAdmission,
): void | Promise<void> {
  const request = admissionRequest(context, target, { ...part, old: undefined });
  return thenMaybeAsync(runMutatingAdmission(request), () => runValidatingAdmission(request));
}

const CONNECT_OPTIONS: Readonly<Record<string, string>> = {
  'pods/exec': 'PodExecOptions',
  'pods/attach': 'PodAttachOptions',
  'pods/portforward': 'PodPortForwardOptions',
  'pods/proxy': 'PodProxyOptions',
  'services/proxy': 'ServiceProxyOptions',
  'nodes/proxy': 'NodeProxyOptions',
};
const FLAGS = ['stdin', 'stdout', 'stderr', 'tty'] as const;

/** Runs `admitSubresource` for connect requests only. */
export function admitConnect(
  context: HandlerContext,
  target: ResourceRequest,
): void | Promise<void> {
  const { resource, info, request } = target;
  const kind = CONNECT_OPTIONS[`${resource.resource}/${info.subresource}`];
  if (kind === undefined || resource.group !== '') return undefined;
  const { query } = request;
  const flags = FLAGS.filter((name) => query.get(name) === 'true' || query.get(name) === '1');
  const object = {
    kind,
    apiVersion: 'v1',
    metadata: {},
    ...Object.fromEntries(flags.map((name) => [name, true])),
    ...(query.has('container') ? { container: query.get('container') } : {}),
    ...(query.has('command') ? { command: query.getAll('command') } : {}),
  };
  const options = { ...resource, kind, model: kind };
  return admitSubresource(context, target, {
    operation: 'connect',
    kind: options,
    object,
    dryRun: false,
  });
}
