import { expect, test } from 'vitest';
import { buildFacts } from '../facts.fixture.ts';
import { build, podNamed } from '../objects.fixture.ts';
import { attachedElsewhere } from './attached-elsewhere.ts';

const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];

function adviceFor(waiting: string, holding: string, labels: Record<string, string> = {}) {
  const pod = podNamed('waits', { owner: build(waiting, waiting), spec: { volumes } });
  const spec = { volumes, nodeName: 'b' };
  const holder = podNamed('holds', { owner: build(holding, holding), labels, spec });
  return attachedElsewhere(pod, buildFacts({ pods: [pod, holder] })).opens;
}

test("a Job that waits for another workload's PVC gets an affinity to its holder", () => {
  const member = { app: 'db', 'statefulset.kubernetes.io/pod-name': 'db-1' };
  expect(adviceFor('Job', 'StatefulSet', member)).toMatch(
    /podAffinity.*"matchLabels":\{"statefulset.kubernetes.io\/pod-name":"db-1"\}.*hostname.*delete this Job/,
  );
  expect(adviceFor('Job', 'Deployment', { app: 'web' })).toContain('"matchLabels":{"app":"web"}');
});

test('another workload may also get its own PVC', () => {
  expect(adviceFor('Deployment', 'StatefulSet')).toMatch(/podAffinity.*its own PVC/);
});

test('replicas of one workload, and a pod that waits for a Job, get no affinity', () => {
  expect(adviceFor('Deployment', 'Deployment')).toContain('Recreate');
  expect(adviceFor('StatefulSet', 'Job')).toContain('must stop first');
});
