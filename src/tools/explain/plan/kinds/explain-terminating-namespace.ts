// Explains from its conditions why a namespace stays Terminating.
import type { Namespace, NamespaceCondition } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { commandOf } from '../../../../core/base/pure/command.ts';
import { plainKubectl } from '../command.ts';
import { buildExplanation, makeReason, type DerivedExplanation, type Reason } from '../reason.ts';

export function explainTerminatingNamespace(namespace: Namespace): DerivedExplanation {
  const conditions = namespace.status?.conditions?.filter(({ status }) => status === 'True') ?? [];
  const waits = conditions.map((condition) => explainCondition(nameOf(namespace), condition));
  return buildExplanation(namespace, {
    summary: 'terminating',
    waits: waits.length > 0 ? waits : [explainOwnFinalizers(namespace)],
    works: false,
  });
}

/** The names in `pods. has 2 resource instances` and in `example.com/x in 1 resource instances`. */
const namesIn = (message: string) =>
  Array.from(
    message.matchAll(/([a-z0-9]\S*?)\.? (?:has|in) \d+ resource instances/g),
    ([, name = '']) => name,
  );

function explainCondition(namespace: string, condition: NamespaceCondition): Reason {
  const { type, message = type, lastTransitionTime: since } = condition;
  if (type === 'NamespaceContentRemaining') {
    // `why` knows custom resources, whose groups have a dot, but not every built-in kind.
    const commands = namesIn(message).map((kind) =>
      /\..*\./.test(kind) && !kind.endsWith('.k8s.io')
        ? commandOf('ordinal', 'why', kind, '-n', namespace)
        : plainKubectl('get', kind, '-n', namespace),
    );
    return makeReason(type, {
      message,
      since,
      opens: 'it is deleted after these objects; look at them:',
      commands,
      byItself: true,
    });
  }
  if (type === 'NamespaceFinalizersRemaining') {
    const byItself = namesIn(message).every((name) => name.startsWith('kubernetes.io/'));
    const opens = byItself
      ? 'wait until its pods have stopped'
      : 'check that the controller of each finalizer is running; if it is gone for good, clean up in its place, and remove its finalizer from the metadata of those objects';
    return makeReason(type, { message, since, opens, byItself });
  }
  return makeReason(type, {
    message,
    since,
    opens:
      'repair the API or the webhook that the message names; an APIService that is not available blocks every deletion of a namespace:',
    commands: [plainKubectl('get', 'apiservices')],
  });
}

function explainOwnFinalizers({ metadata, spec }: Namespace): Reason {
  const foreign = [...(metadata.finalizers ?? []), ...(spec?.finalizers ?? [])].filter(
    (name) => name !== 'kubernetes',
  );
  return makeReason('BeingDeleted', {
    message:
      foreign.length > 0
        ? `it has the finalizers ${foreign.join(', ')}`
        : 'its objects are being deleted',
    since: metadata.deletionTimestamp,
    opens:
      foreign.length > 0
        ? 'check that the controller of each finalizer is running'
        : 'wait for the namespace controller',
    byItself: foreign.length === 0,
  });
}
