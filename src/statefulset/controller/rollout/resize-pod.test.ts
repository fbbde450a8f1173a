import { expect, it } from 'vitest';
import { uidOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { pods } from '../../../core/api/resources.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates));

const templateOf = (memory: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image: 'db', resources: { requests: { memory } } }] },
});

it.each([
  ["node didn't have enough allocatable resources: memory", true],
  ['exceeded quota: memory', false],
  ['cannot patch resource "pods/resize"', false],
])('OS-317: after the 403 "%s", the member is replaced: %s', async (message, isReplaced) => {
  const updateStrategy = {
    type: 'RollingUpdate',
    rollingUpdate: { podUpdatePolicy: 'InPlaceIfPossible' },
  };
  await kit.create({ replicas: 1, template: templateOf('1Gi'), updateStrategy });
  await kit.ready('web-0');
  const pod = kit.pod('web-0');
  const uid = uidOf(pod);
  await kit.client
    .resource(pods)
    .updateStatus({ ...pod, status: { ...pod.status, observedGeneration: 1 } });
  kit.refuse(/\/resize$/, () => statusError('Forbidden', message));
  await kit.change(({ spec }) => void (spec!.template = templateOf('2Gi')));
  expect(kit.writes()).toContain('PATCH pods/web-0/resize');
  expect(uidOf(kit.pod('web-0')) !== uid).toBe(isReplaced);
});
