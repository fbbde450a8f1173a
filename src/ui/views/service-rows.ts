// Services with the pods behind them, and why a connection would be refused.
import type { Pod, Service } from '../../api/generated/types.ts';
import { nameOf } from '../../api/meta/object.ts';
import type { Facts } from '../../explain/plan/facts.ts';
import type { WriteStep } from '../../explain/written.ts';
import { isRunningReady, isTerminal } from '../../workload/plan/pod-state.ts';
import { refOf } from '../cluster/workloads.ts';
import type { ServiceRow } from '../protocol.ts';
import { podsInOrder } from './workload-view.ts';

const BEHIND_MAX = 8;

export function serviceRow(service: Service, facts: Facts, _write: WriteStep): ServiceRow {
  const { clusterIP = '', externalName, ports = [] } = service.spec ?? {};
  const pods = selected(service, facts.pods);
  return {
    ...refOf(service),
    tone: 'ok',
    summary: '',
    address: externalName ?? (clusterIP === 'None' ? 'headless' : clusterIP),
    ports: ports.map(({ port, targetPort = port, protocol = 'TCP' }) => ({
      port,
      text: `${port}${targetPort === port ? '' : ` → ${targetPort}`}${protocol === 'TCP' ? '' : ` ${protocol}`}`,
    })),
    behind: podsInOrder(pods)
      .slice(0, BEHIND_MAX)
      .map((pod) => ({ name: nameOf(pod), isReady: isRunningReady(pod) })),
    more: Math.max(pods.length - BEHIND_MAX, 0),
    waits: [],
  };
}

function selected({ spec }: Service, pods: readonly Pod[]): Pod[] {
  const selector = Object.entries(spec?.selector ?? {});
  if (selector.length === 0) return [];
  return pods.filter(
    (pod) =>
      selector.every(([key, value]) => pod.metadata.labels?.[key] === value) && !isTerminal(pod),
  );
}
