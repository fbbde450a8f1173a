import { expect, test } from 'vitest';
import { statusError } from '../../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../../core/api/resource-definition.ts';
import { type Warning, warningLine } from '../../../../core/base/pure/warning.ts';
import { operationContextOf } from '../../../../core/volume-copy/operation-context.ts';
import { bindingOf, withExistingClasses } from './restore-class.ts';

const STORAGE = { metadata: { name: 'disk' }, provisioner: 'a.test' };
const fast = (driverName: string) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'VolumeAttributesClass',
  metadata: { name: 'fast' },
  driverName,
});
const spec = { storageClassName: 'disk', volumeAttributesClassName: 'fast' };
const metadata = { namespace: 'shop', name: 'db' };
const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec };
const set = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata,
  spec: { volumeClaimTemplates: [{ spec }] },
};

const clientWith = (answer: object) =>
  ({
    resource: ({ kind }: ResourceDefinition) => ({
      list: async () => ({ metadata: {}, items: kind === 'StorageClass' ? [STORAGE] : [] }),
      async get() {
        if (kind === 'StorageClass') return STORAGE;
        if (answer instanceof Error) throw answer;
        return answer;
      },
    }),
  }) as never;

const MISSING = statusError('NotFound', 'no such class');

test.for<[string, object, string | undefined]>([
  ['is missing', MISSING, 'it does not exist'],
  ['is of another driver', fast('b.test'), 'it is of the driver b.test'],
  ['fits', fast('a.test'), undefined],
  ['may not be read', statusError('Forbidden', 'not for this user'), undefined],
])('a VolumeAttributesClass that %s stays only if it may work', async ([, answer, problem]) => {
  const warnings: string[] = [];
  const work = operationContextOf({
    warn: (...warning: Warning) => void warnings.push(warningLine(...warning)),
  });
  const binding = await bindingOf(clientWith(answer), claim, work);
  const sets = await withExistingClasses(clientWith(answer), [{ object: set }], work);
  expect([binding, sets].map((one) => JSON.stringify(one).includes('fast'))).toEqual([
    !problem,
    !problem,
  ]);
  expect(warnings.map((text) => text.includes(`${problem}`))).toEqual(problem ? [true, true] : []);
});

test('a claim template keeps a VolumeAttributesClass that is restored with it', async () => {
  const all = [{ object: set }, { object: fast('a.test') }];
  expect(await withExistingClasses(clientWith(MISSING), all, operationContextOf({}))).toEqual(all);
});
