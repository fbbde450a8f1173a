// Simulates the node of all pods in a cluster without kubelets. Pods are scheduled, run and become
// ready at once, and end when they are deleted.
import { afterAll, beforeAll } from 'vitest';
import type { Pod } from '../../src/core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf, uidOf } from '../../src/core/api/meta/object.ts';
import { pods } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { silentLogger } from '../../src/core/base/logger.ts';
import { systemRandom } from '../../src/core/base/random.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import type { InformerFactory } from '../../src/core/client/informer.ts';
import type { TestCluster } from './control-plane.ts';

export type Outcome = 'ready' | 'unready' | 'succeeded' | 'failed';

/** `outcomeOf`: what becomes of a pod; without it all are ready. */
export function simulatePods(
  cluster: TestCluster,
  outcomeOf: (pod: Pod) => Outcome = () => 'ready',
) {
  let informers: InformerFactory;
  beforeAll(async () => {
    const { client } = cluster;
    informers = createInformerFactory({
      client,
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
    });
    const play = (pod: Pod) => {
      // The next event tells what was not to be done any more.
      void playPod(cluster, pod, outcomeOf).catch(() => {});
    };
    informers.informer(pods).addEventHandler({ add: play, update: (_previous, pod) => play(pod) });
    await informers.start();
  });
  afterAll(() => informers.stop());
}

async function playPod(
  { client }: TestCluster,
  pod: Pod,
  outcomeOf: (pod: Pod) => Outcome,
): Promise<void> {
  const api = client.resource(pods);
  const name = { namespace: namespaceOf(pod), name: nameOf(pod) };
  if (isTerminating(pod)) {
    await api.delete(name, { gracePeriodSeconds: 0, preconditions: { uid: uidOf(pod) } });
  } else if ((pod.status?.phase ?? 'Pending') === 'Pending') {
    const outcome = outcomeOf(pod);
    const ready = { type: 'Ready', status: outcome === 'ready' ? 'True' : 'False' };
    const phases = {
      ready: 'Running',
      unready: 'Running',
      succeeded: 'Succeeded',
      failed: 'Failed',
    };
    const { generation: observedGeneration } = pod.metadata;
    const phase = phases[outcome];
    const status = { ...pod.status, phase, conditions: [ready], observedGeneration };
    await api.updateStatus({ ...pod, status });
  } else if (pod.status?.observedGeneration !== pod.metadata.generation) {
    const { generation: observedGeneration } = pod.metadata;
    await api.updateStatus({ ...pod, status: { ...pod.status, observedGeneration } });
  }
}
