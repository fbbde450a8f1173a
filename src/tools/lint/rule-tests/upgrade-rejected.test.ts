import { expect, test } from 'vitest';
import {
  annotated,
  CLAIM,
  claim,
  deployment,
  hook,
  linesOf,
  object,
  set,
  workload,
} from '../manifests.fixture.ts';

const found = linesOf('upgrade-rejected');

test('the fix for a changed immutable field recreates the set without deleting its pods', () => {
  const current = [set('db', { spec: { podManagementPolicy: 'Parallel' } })];
  expect(found({ previous: [set('db')], current })).toMatch(
    /^error: .*podManagementPolicy.*--cascade=orphan/,
  );
});

test('setting an immutable field explicitly to its default value is not reported as a change', () => {
  const template = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: CLAIM,
  };
  const spec = { podManagementPolicy: 'OrderedReady', volumeClaimTemplates: [template] };
  expect(found({ previous: [set('db')], current: [set('db', { spec })] })).toBe('');
});

test('immutable changes to Services and PVCs are reported, and the fix never deletes a PVC', () => {
  const service = (spec: object) => [
    object('v1 Service', 'db', { spec: { ports: [{ port: 1 }], ...spec } }),
  ];
  expect(found({ previous: service({}), current: service({ clusterIP: 'None' }) })).toMatch(
    /^error: .*clusterIP/,
  );
  const named = [claim('db', { storageClassName: 'fast' })];
  const unnamed = [claim('db')];
  expect(found({ previous: named, current: unnamed })).toMatch(
    /^error: [^;]*storageClassName[^;]*$/,
  );
  expect(found({ previous: unnamed, current: named })).toMatch(/^warning: .*default storage class/);
});

test('switching a Deployment to Recreate gives a warning, unless rollingUpdate is set to null', () => {
  const to = (strategy: object) =>
    found({ previous: [deployment('db')], current: [deployment('db', { spec: { strategy } })] });
  expect(to({ type: 'Recreate' })).toMatch(/^warning: .*patch deployment\/db/);
  expect(to({ type: 'Recreate', rollingUpdate: null })).toBe('');
});

test.each([
  ['kubectl delete statefulset db --cascade=orphan', 'warning'],
  ['NAME=db\nkubectl -n shop delete sts "$NAME"', 'warning'],
  ['kubectl delete statefulset other -n $NAMESPACE; echo db', 'error'],
  ['kubectl get statefulset db', 'error'],
])(
  'an immutable change is only a warning if the pre-upgrade hook %j deletes the set, else an error',
  (script, severity) => {
    const job = workload('batch/v1 Job', 'prepare', {
      container: { command: ['sh', '-c', script] },
    });
    const current = [set('db', { spec: { serviceName: 'new' } }), hook(job, 'pre-upgrade')];
    expect(found({ previous: [set('db')], current }).split(':')[0]).toBe(severity);
  },
);

test("the fix for a hook that becomes a regular object adds Helm's ownership metadata and keep annotation", () => {
  const previous = [hook(claim('db'), 'pre-install')];
  expect(found({ previous, current: [claim('db')] })).toMatch(
    /^error: .*as a hook.*resource-policy=keep meta.helm.sh\/release-name=db.*managed-by=Helm/,
  );
  // Helm would remove the annotation that it has set itself.
  const kept = [
    annotated(claim('db'), { 'helm.sh/hook': 'pre-install', 'helm.sh/resource-policy': 'keep' }),
  ];
  expect(found({ previous: kept, current: [claim('db')] })).toMatch(
    /resource-policy-.*resource-policy=keep/,
  );
  const overwriting = annotated(claim('db'), { 'helm.sh/resource-policy': '' });
  expect(found({ previous, current: [overwriting] })).toMatch(/^error: [^;]*$/);
});

test("setting a PVC's volumeName is a warning, and changing it is an error", () => {
  const named = (volumeName?: string) => [claim('data', volumeName ? { volumeName } : {})];
  const after = (from: string | undefined, to: string) =>
    linesOf('upgrade-rejected')({ previous: named(from), current: named(to) });
  expect(after(undefined, 'first')).toMatch(/^warning: .*If it is bound to another one/);
  expect(after('first', 'second')).toMatch(/^error/);
});

test('a PVC whose storageClassName has no value gets a warning, even if it is unchanged', () => {
  const spec = {
    storageClassName: null,
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  const objects = [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data', namespace: 'default' },
      spec,
    },
  ];
  expect(found({ previous: objects, current: objects })).toMatch(/^warning: .*without a value/);
});
