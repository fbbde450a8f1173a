// Sets the labels and readiness gates through which an operator reports a member's state to sets
// and Services.
import type { Pod } from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';

export interface PodMarks {
  /** `undefined` removes a label. It needs `may(pods, 'patch')`. */
  readonly labels?: Readonly<Record<string, string | undefined>>;
  /**
   * The pod conditions to set, keyed by their type in the pod's `readinessGates`. This needs
   * `may([pods, 'status'], 'patch')`.
   */
  readonly gates?: Readonly<Record<string, boolean>>;
}

/** Writes only the differences, and never to a newer pod of the same name. */
export async function markPod(client: Client, pod: Pod, marks: PodMarks): Promise<void> {
  const { uid, labels: had = {} } = pod.metadata;
  const isGone = (error: unknown) => isNotFound(error) || /metadata\.uid|UID/.test(String(error));
  const patch = (subresource: string, body: object) => {
    const name = { namespace: namespaceOf(pod), name: nameOf(pod), subresource };
    return client.resource(pods).patch(name, { type: 'strategic', body }).catch(ignoring(isGone));
  };
  const labels = Object.entries(marks.labels ?? {})
    .filter(([key, value]) => had[key] !== value)
    .map(([key, value]) => [key, value ?? null] as const);
  if (labels.length > 0) await patch('', { metadata: { uid, labels: Object.fromEntries(labels) } });
  const conditions = Object.entries(marks.gates ?? {})
    .map(([type, isOpen]) => ({ type, status: isOpen ? 'True' : 'False' }))
    .filter(({ type, status }) => findCondition(pod.status?.conditions, type)?.status !== status);
  if (conditions.length > 0) await patch('status', { metadata: { uid }, status: { conditions } });
}
