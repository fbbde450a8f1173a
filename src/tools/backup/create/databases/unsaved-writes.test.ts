import { expect, test } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { unsavedWritesWarning } from './unsaved-writes.ts';

const HOOK = { 'pre.hook.backup.velero.io/command': '["/save"]' };

function warns({
  annotations = {},
  hooks = {},
  mountPath = '/data',
  state = { running: {} } as object,
}) {
  const pod = {
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db-0', annotations },
    spec: {
      containers: [{ name: 'main', image: 'redis:7', volumeMounts: [{ name: 'data', mountPath }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
    },
    status: { containerStatuses: [{ name: 'main', state }] },
  } as Pod;
  const claims = [{ metadata: { name: 'data-db-0' } }] as never;
  const copy = { title: 'StatefulSet shop/db', claims, known: { objects: new Map() }, hooks };
  return unsavedWritesWarning(pod, copy) !== undefined;
}

test.for([
  ['without a hook', {}, true],
  ['with --before', { hooks: { before: 'save' } }, false],
  ['with an annotation', { annotations: HOOK }, false],
  ['with an annotation that --after replaces', { annotations: HOOK, hooks: { after: 'a' } }, true],
  [
    'with an annotation that is ignored',
    { annotations: HOOK, hooks: { ignoreHookAnnotations: true } },
    true,
  ],
  ['that does not run', { state: { waiting: {} } }, false],
  ['that would not save to its PVC anyway', { mountPath: '/mnt' }, false],
] as const)('whether the copy of a Redis %s warns of unsaved keys', ([, situation, expected]) => {
  expect(warns(situation)).toBe(expected);
});
