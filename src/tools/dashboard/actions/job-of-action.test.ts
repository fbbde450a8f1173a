import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { assertDefined } from '../../../core/base/pure/assert.ts';
import { kubectl } from '../../explain/plan/command.ts';
import { makeReason } from '../../explain/plan/reason.ts';
import { commandText } from '../../explain/written.ts';
import type { DashboardAction } from '../action-protocol.ts';
import { refOf } from '../cluster/workloads.ts';
import { yamlOf } from '../views/revision-views.ts';
import { workloadOf } from '../views/workloads.fixture.ts';
import { jobOfAction } from './job-of-action.ts';

const retention = { whenScaled: 'Delete', whenDeleted: 'Retain' };
const workload = workloadOf(
  { replicas: 2, persistentVolumeClaimRetentionPolicy: retention },
  { pods: [0, 1], claims: [0, 1] },
);
const { set } = workload;
const pod = assertDefined(workload.pods[1], 'a pod');
const claim = assertDefined(workload.claims[1], 'a claim');
const advised = [kubectl('delete', pod), kubectl('delete', claim), kubectl('edit', set)];

function jobOf(object: KubernetesObject, action: Omit<DashboardAction, 'target'>) {
  const reasons = () => [makeReason('Any', { message: '', opens: 'do it:', commands: advised })];
  const situation = {
    object,
    workload,
    reasons,
    sets: () => [],
    findClaim: () => undefined,
    formatCommand: commandText,
    selectedPods: () => [
      {
        ...pod,
        spec: { containers: [{ name: 'c', ports: [{ name: 'web', containerPort: 8080 }] }] },
      },
    ],
    templates: () => [],
    wasNeverReady: () => false,
  };
  const { commands, note } = jobOfAction({ ...action, target: refOf(object) }, situation);
  return { lines: commands.map(commandText), note };
}

test('the scale action ignores spaces around the number', () => {
  expect(jobOf(set, { type: 'scale', value: ' 1 ' }).lines).toEqual([
    'kubectl scale ordinalset/db -n shop --replicas=1',
  ]);
});

test('an OrdinalSet is restarted with a patch, because kubectl rollout does not support the kind', () => {
  expect(jobOf(set, { type: 'restart', value: 'now' }).lines.join()).toMatch(
    /^kubectl patch ordinalset\/db .*restartedAt":"now"/,
  );
});

test('giving a member empty volumes deletes its PVCs before its pod', () => {
  expect(jobOf(pod, { type: 'renew' }).lines).toEqual([
    'kubectl delete pvc/data-db-1 -n shop --wait=false',
    'kubectl delete pod/db-1 -n shop --wait=false',
  ]);
});

test.each([
  ['None', 'pod/db-1 -n shop :8080'],
  ['10.0.0.1', 'service/db -n shop :80'],
])('a Service with the cluster IP %s is forwarded to its target port', (clusterIP, words) => {
  const spec = { clusterIP, ports: [{ port: 80, targetPort: 'web' }] };
  const service = { apiVersion: 'v1', kind: 'Service', metadata: set.metadata, spec };
  expect(jobOf(service, { type: 'forward', value: '80' }).lines.join()).toContain(words);
});

test('a suggested command runs only if it is still recommended, needs no terminal and loses no data', () => {
  const run = (value: string) => () => jobOf(set, { type: 'advice', value }).lines;
  const [safe = '', ...others] = advised.map(commandText);
  expect(run(safe)()).toEqual([safe]);
  for (const text of [...others, 'kubectl delete pod/db-0 -n shop']) {
    expect(run(text)).toThrow('no longer recommended');
  }
});

const before = yamlOf(set);
const older = before.replace('generation: 1', 'generation: 0');

test.each<[KubernetesObject, Omit<DashboardAction, 'target'>, string]>([
  [set, { type: 'scale', value: '-1' }, 'whole number'],
  [set, { type: 'undo' }, 'no earlier revision'],
  [set, { type: 'edit', value: before, other: before }, 'Nothing has changed'],
  [set, { type: 'edit', value: `${older}x: 1`, other: older }, 'changed in the meantime'],
  [claim, { type: 'grow', value: '1000Mi' }, 'cannot shrink'],
  [claim, { type: 'grow', value: '2 GB' }, 'such as 20Gi'],
  [pod, { type: 'break', value: 'cut' }, 'cannot be injected into a Pod'],
  [pod, { type: 'forward', value: '70000' }, '65535'],
])('an invalid dashboard action is refused with a message: %#', (object, action, sentence) => {
  expect(() => jobOf(object, action)).toThrow(sentence);
});
