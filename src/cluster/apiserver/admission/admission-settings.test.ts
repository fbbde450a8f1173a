import { expect, it, onTestFinished } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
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

it('admission plugins can be enabled and disabled', async () => {
  const api = await apiWith({
    plugins: { AlwaysPullImages: true, DefaultTolerationSeconds: false },
  });
  const { spec } = await api.ok<Pod>(into('default'), body);
  expect([spec?.containers[0]?.imagePullPolicy, spec?.tolerations]).toEqual(['Always', undefined]);
});

it('without the ServiceAccount plugin a pod needs no account and gets no token', async () => {
  const api = await apiWith({ plugins: { ServiceAccount: false } });
  const { spec } = await api.ok<Pod>(into('kube-system'), body);
  expect([spec?.serviceAccountName, spec?.volumes]).toEqual([undefined, undefined]);
});

it('OwnerReferencesPermissionEnforcement requires permissions for owner references', async () => {
  const api = await apiWith({ plugins: { OwnerReferencesPermissionEnforcement: true } });
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
  const grant = async (name: string, resource: string, verbs: string[]) => {
    const rules = [{ apiGroups: [''], resources: [resource], verbs }];
    await api.ok(`POST ${rbac}/roles`, { metadata: { name }, rules });
    const binding = { roleRef: { kind: 'Role', name }, subjects: [{ kind: 'User', name: 'op' }] };
    await api.ok(`POST ${rbac}/rolebindings`, { metadata: { name }, ...binding });
  };
  const send = async (method: string, path: string, owner: object) => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'u', ...owner }];
    const reply = await api.call<{ message?: string }>(
      `${method} /api/v1/namespaces/default/configmaps${path}`,
      {
        user: { name: 'op', uid: '', groups: [] },
        body: { metadata: { name: 'm', ownerReferences } },
      },
    );
    return reply.body.message ?? 'allowed';
  };
  const blocking = { blockOwnerDeletion: true };
  await grant('write', 'configmaps', ['create', 'update']);
  expect(await send('POST', '', blocking)).toContain("you can't set finalizers on");
  expect(await send('POST', '', { ...blocking, kind: 'Nothing' })).toContain('RESTMapping');
  expect(await send('POST', '', {})).toBe('allowed');
  expect(await send('PUT', '/m', {})).toBe('allowed');
  expect(await send('PUT', '/m', blocking)).toContain("a resource you can't delete");
  await grant('delete', 'configmaps', ['delete']);
  expect(await send('PUT', '/m', blocking)).toContain("you can't set finalizers on");
  await grant('finalize', 'pods/finalizers', ['update']);
  expect(await send('PUT', '/m', blocking)).toBe('allowed');
});

it('the Pod Security defaults apply to namespaces that have no label and are not exempt', async () => {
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
