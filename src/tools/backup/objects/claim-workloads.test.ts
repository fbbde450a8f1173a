import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { blockerSelects } from '../../../core/api/ordinal/restore-blocker.ts';
import { blockerPod } from '../plan/blocker-pod.ts';
import { blockerObstacle, claimWorkloads } from './claim-workloads.ts';

const labels = { app: 'web' };
const podSpec = {
  containers: [],
  volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'files' } }],
};
const object = (type: string, spec: object, metadata = {}) => {
  const [kind = '', apiVersion = 'v1'] = type.split(' ');
  return { apiVersion, kind, metadata: { name: 'web', ...metadata }, spec };
};
const deployment = (more = {}) =>
  object('Deployment apps/v1', {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { ...podSpec, ...more } },
  });
const pod = (metadata: object) => object('Pod', podSpec, metadata) as Pod;
const of = (apiVersion: string, kind: string) => [
  { apiVersion, kind, name: 'web-1', uid: 'u', controller: true },
];

test.for<[string, object[], Pod[], (string | undefined)[]]>([
  ['a Deployment with its pod', [deployment()], [pod({ labels })], [undefined]],
  ['a pinned Deployment', [deployment({ nodeName: 'n' })], [], ['its pod template sets nodeName']],
  [
    'a CronJob without labels, with its pod',
    [object('CronJob batch/v1', { jobTemplate: { spec: { template: { spec: podSpec } } } })],
    [pod({ labels: { 'job-name': 'web-1' }, ownerReferences: of('batch/v1', 'Job') })],
    ['its pods have no labels'],
  ],
  ['a pod by itself', [], [pod({ labels })], [undefined]],
  [
    "an operator's pod",
    [],
    [pod({ labels, ownerReferences: of('db.example.com/v1', 'Db') })],
    ['Db web-1 creates its pods'],
  ],
])(
  'blockerObstacle() reports why a restore cannot block the pods of %s, if there is a reason',
  ([, live, pods, obstacles]) => {
    const found = claimWorkloads(['files'], { live: live as Pod[], stored: [], pods });
    expect(found.map(blockerObstacle)).toEqual(obstacles);
  },
);

test("a set's blocker pod selects only the member pods whose PVCs are restored, and no helper pod", () => {
  const set = object('StatefulSet apps/v1', {
    template: { metadata: { labels } },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  });
  const [workload] = claimWorkloads(['data-web-1'], { live: [], stored: [set], pods: [] });
  const blocker = blockerPod(
    {},
    { namespace: 'n', name: 'b', labels: {}, selector: workload!.selector! },
  );
  const selects = (name: string, more = {}) =>
    blockerSelects(
      blocker,
      pod({ labels: { 'statefulset.kubernetes.io/pod-name': name, ...more } }),
    );
  expect([selects('web-0'), selects('web-1')]).toEqual([false, true]);
  expect(selects('web-1', { 'ordinal.dev/placed-as-member': 'true' })).toBe(false);
});
