// The planted bugs that hide pods from a move, by changing what its requests ask or return.
import type { Pod } from '../../../src/core/api/generated/types.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { isOfApplication } from './application.ts';

/** Asks for a pod that is never there. Its placeholder, which would notice the pod, is refused. */
export function blindToMembers(request: TransportRequest): TransportRequest {
  if (request.method === 'POST' && request.path.endsWith('/pods')) {
    return { ...request, body: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'invalid' } } };
  }
  const isOfPod = request.method === 'GET' && /\/pods\/./.test(request.path);
  return isOfPod ? { ...request, path: `${request.path}-none` } : request;
}

/** A list without Jobs, and without the pods of Jobs and Deployments. */
export function withoutWorkloadPods<T>({ method, path }: TransportRequest, answer: T): T {
  if (method !== 'GET' || !/\/(pods|jobs)$/.test(path)) return answer;
  const { items } = answer as { items: Pod[] };
  return {
    ...answer,
    items: path.endsWith('/jobs') ? [] : items.filter((pod) => !isOfApplication(pod)),
  };
}
