// Services with the pods behind them, and why a connection would be refused.
import type { Pod, Service } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { indexedBy } from '../../../core/base/pure/memoize.ts';
import { isRunningReady, isTerminal } from '../../../core/workload/plan/pod-state.ts';
import type { ClusterFacts } from '../../explain/plan/facts.ts';
import { explainService } from '../../explain/plan/kinds/explain-service.ts';
import { noteText } from '../../explain/published.ts';
import type { WriteStep } from '../../explain/written.ts';
import { refOf } from '../cluster/workloads.ts';
import type { ServiceRow } from '../protocol.ts';
import { TONE_OF_SEVERITY, waitView } from './diagnosis.ts';
import { podsInOrder } from './workload-view.ts';

const BEHIND_MAX = 8;

export function serviceRow(service: Service, facts: ClusterFacts, write: WriteStep): ServiceRow {
  const { clusterIP = '', externalName, ports = [] } = service.spec ?? {};
  const pods = selectedPods(service, facts.pods);
  // If the selector matches no pod, `explainService` gets all pods, so that it can suggest a near
  // match.
  const {
    summary,
    severity,
    waits,
    notes = [],
  } = explainService(service, pods.length > 0 ? { ...facts, pods } : facts);
  return {
    ...refOf(service),
    tone: TONE_OF_SEVERITY[severity],
    summary,
    notes: notes.map(noteText),
    address: externalName ?? (clusterIP === 'None' ? 'headless' : clusterIP),
    ports: ports.map(({ port, targetPort = port, protocol = 'TCP' }) => ({
      port,
      text: `${port}${targetPort === port ? '' : ` → ${targetPort}`}${protocol === 'TCP' ? '' : ` ${protocol}`}`,
    })),
    behind: podsInOrder(pods)
      .slice(0, BEHIND_MAX)
      .map((pod) => ({ name: nameOf(pod), isReady: isRunningReady(pod) })),
    more: Math.max(pods.length - BEHIND_MAX, 0),
    waits: waits.map((reason) => waitView({ who: '', reason }, write)),
  };
}

/** Pods by `label=value`, indexed once for all Services of a namespace. */
const withLabel = indexedBy((pod: Pod) =>
  isTerminal(pod) ? [] : Object.entries(pod.metadata.labels ?? {}).map((label) => label.join('=')),
);

export function selectedPods({ spec }: Service, pods: readonly Pod[]): Pod[] {
  const selector = Object.entries(spec?.selector ?? {});
  const [fewest = []] = selector
    .map((label) => withLabel(pods, label.join('=')))
    .toSorted((left, right) => left.length - right.length);
  return fewest.filter(({ metadata }) =>
    selector.every(([key, value]) => metadata.labels?.[key] === value),
  );
}
