// Empties terminating namespaces, and then finalizes them.
import type { Namespace, NamespaceCondition } from '../../../core/api/generated/types.ts';
import { setCondition } from '../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { isNotFoundOrConflict } from '../../../core/api/meta/status-error.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { namespaces } from '../../../core/api/resources.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Runnable } from '../../../core/base/runnable.ts';
import type {
  ControllerContext,
  ReconcileResult,
  AggregatedApiResources,
} from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { watchObjects } from '../../../core/client/watches.ts';
import { deleteContent, isEmpty } from './delete-content.ts';
import { deletionConditions, type RemainingContent } from './plan/deletion-conditions.ts';

const FINALIZER = 'kubernetes';
/** How often a terminating namespace is checked again. Its contents are polled, not watched. */
const POLL_MS = 500;

export function createNamespaceController(
  context: ControllerContext,
  { remoteTypes }: { readonly remoteTypes: AggregatedApiResources },
): Runnable {
  const { client, informers, clock, logger, metrics } = context;
  const informer = informers.informer(namespaces);

  const finalize = async (namespace: Namespace) => {
    const name = nameOf(namespace);
    const finalizers = (namespace.spec?.finalizers ?? []).filter((entry) => entry !== FINALIZER);
    const path = resourcePath(namespaces, { name, subresource: 'finalize' });
    const body = { ...namespace, spec: { ...namespace.spec, finalizers } };
    await client.transport.request({ method: 'PUT', path, body });
  };

  const tell = async (namespace: Namespace, content: RemainingContent) => {
    const now = formatTime(clock.now());
    const before = namespace.status?.conditions ?? [];
    let conditions: readonly NamespaceCondition[] = before;
    for (const condition of deletionConditions(content)) {
      conditions = setCondition(conditions, condition, now);
    }
    if (conditions === before) return;
    const status = { ...namespace.status, conditions: [...conditions] };
    await client.resource(namespaces).updateStatus({ ...namespace, status });
  };

  const reconcile = async (name: string): Promise<ReconcileResult | void> => {
    const namespace = informer.lister.get({ name });
    if (!namespace || !isTerminating(namespace)) return;
    if (!namespace.spec?.finalizers?.includes(FINALIZER)) return;
    const nowMs = clock.now();
    const content = await deleteContent(client, namespace, { nowMs, remoteTypes });
    // Wait for unreachable extension API servers, which may hold objects of this namespace.
    const isDone = isEmpty(content) && content.silent.length === 0;
    try {
      if (isDone) await finalize(namespace);
      else await tell(namespace, content);
    } catch (error) {
      if (!isNotFoundOrConflict(error)) throw error;
    }
    return isDone ? undefined : { requeueAfterMs: POLL_MS };
  };

  return createController({
    name: 'namespace',
    reconcile,
    watches: [watchObjects(informer)],
    workers: 10,
    clock,
    logger,
    metrics,
  });
}
