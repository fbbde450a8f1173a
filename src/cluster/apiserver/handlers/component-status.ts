// Serves ComponentStatuses for the store, the scheduler and the controller manager.
import type { ComponentStatus } from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { notFound } from '../../../core/api/meta/status-error.ts';
import { asSynthesizedObject, type ApiResponse } from '../api-request.ts';
import { objectResponse } from './get.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import { parseListOptions } from './list-options.ts';
import { parseSelection } from './selection.ts';

/** Handles list and get. Throws 400 and 404. */
export function handleComponentStatus(
  { components }: HandlerContext,
  target: ResourceRequest,
): ApiResponse {
  const { request, info, resource } = target;
  const all = [
    statusOf('controller-manager', components.has('controller-manager')),
    statusOf('etcd-0', true),
    statusOf('scheduler', components.has('scheduler')),
  ];
  if (info.verb === 'list') {
    const { selects } = parseSelection(target, parseListOptions(request.query, 'list'));
    const items = all.filter(selects).map(asSynthesizedObject);
    return { kind: 'list', resource, metadata: { resourceVersion: '' }, items };
  }
  const found = all.find(({ metadata }) => metadata.name === info.name);
  if (!found) throw notFound({ group: '', resource: 'componentstatus' }, info.name);
  return objectResponse(target, asSynthesizedObject(found));
}

function statusOf(name: string, runs: boolean): ComponentStatus & KubernetesObject {
  const condition = runs
    ? { type: 'Healthy', status: 'True', message: 'ok' }
    : { type: 'Healthy', status: 'False', message: 'not running' };
  return {
    apiVersion: 'v1',
    kind: 'ComponentStatus',
    metadata: { name },
    conditions: [condition],
  };
}
