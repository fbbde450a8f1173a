// Taints a new node as not ready, so that it gets no pods until it becomes ready
// (TaintNodesByCondition).
import { isSameTaint, TAINT } from '../../../core/api/core/node/taint.ts';
import type { Node } from '../../../core/api/generated/types.ts';
import { asRequestFor, type AdmissionRequest } from './admission-request.ts';

const NOT_READY = { key: TAINT.notReady, effect: 'NoSchedule' };

/** API-923: adds the not-ready taint to a new Node. The node lifecycle controller removes it. */
export function nodeTaint(request: AdmissionRequest): void {
  const node = asRequestFor<Node>(request, 'nodes', 'create')?.object;
  if (!node) return;
  const taints = node.spec?.taints ?? [];
  if (taints.some((taint) => isSameTaint(taint, NOT_READY))) return;
  node.spec = { ...node.spec, taints: [...taints, NOT_READY] };
}
