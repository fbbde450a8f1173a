import { expect, it, onTestFinished } from 'vitest';
import type { Pod } from '../../api/generated/types.ts';
import { createTestApi } from '../testing/test-api.ts';
import type { AdmissionSettings } from './admission-settings.ts';

async function apiWith(admission: AdmissionSettings) {
  const api = await createTestApi({ admission });
  onTestFinished(() => api.store.stop());
  return api;
}

const into = (namespace: string) => `POST /api/v1/namespaces/${namespace}/pods`;
const body = {
  metadata: { name: 'p' },
  spec: { hostPID: true, containers: [{ name: 'c', image: 'app:1' }] },
};

it('plugins are switched on and off', async () => {
  const api = await apiWith({
    plugins: { AlwaysPullImages: true, DefaultTolerationSeconds: false },
  });
  const { spec } = await api.ok<Pod>(into('default'), body);
  expect([spec?.containers[0]?.imagePullPolicy, spec?.tolerations]).toEqual(['Always', undefined]);
});

it('defaults of pod security hold where a namespace has no label and is not exempt', async () => {
  const enforce = 'pod-security.kubernetes.io/enforce';
  const api = await apiWith({
    podSecurity: { defaults: { [enforce]: 'baseline' }, exemptNamespaces: ['kube-system'] },
  });
  await expect(api.ok(into('default'), body)).rejects.toThrow('violates PodSecurity');
  await api.ok('POST /api/v1/namespaces', {
    metadata: { name: 'open', labels: { [enforce]: 'privileged' } },
  });
  for (const name of ['kube-system', 'open']) {
    const account = { metadata: { name: 'default' } };
    await api.ok(`POST /api/v1/namespaces/${name}/serviceaccounts`, account);
    await api.ok(into(name), body);
  }
});
