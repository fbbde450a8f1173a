// `kubectl get componentstatuses`.
import { expect, it } from 'vitest';
import type { ComponentStatus } from '../../../core/api/generated/types.ts';
import { createTestApi } from '../testing/test-api.ts';

const PATH = '/api/v1/componentstatuses';

it('componentstatuses report the health of the store and of the other components', async () => {
  const api = await createTestApi({ components: new Set(['scheduler'] as const) });
  const { items } = await api.ok<{ items: ComponentStatus[] }>(`GET ${PATH}`);
  expect(
    items.map(({ metadata, conditions }) => [metadata?.name, conditions?.[0]?.status]),
  ).toEqual([
    ['controller-manager', 'False'],
    ['etcd-0', 'True'],
    ['scheduler', 'True'],
  ]);
  const { conditions } = await api.ok<ComponentStatus>(`GET ${PATH}/etcd-0`);
  expect(conditions).toEqual([{ type: 'Healthy', status: 'True', message: 'ok' }]);
  expect(await api.fails(`GET ${PATH}/kubelet`)).toMatchObject({
    code: 404,
    message: 'componentstatus "kubelet" not found',
  });
  expect((await api.fails(`DELETE ${PATH}/etcd-0`)).code).toBe(405);
  await api.store.stop();
});
