// Admission of ResourceClaims beyond validation: CEL expressions and permissions.
import { beforeAll, describe, expect, it } from 'vitest';
import type { Status } from '../../../core/api/generated/types.ts';
import type { UserInfo } from '../api-request.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';

const GROUP = '/apis/resource.k8s.io/v1';
const CLAIMS = `${GROUP}/namespaces/default/resourceclaims`;
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

let api: TestApi;
beforeAll(async () => {
  api = await createTestApi();
  return () => api.store.stop();
});

const causes = async (request: string, body: object) =>
  (await api.fails(request, body)).details?.causes?.map(({ message }) => message);

describe('selectors of devices', () => {
  const write = (expression: string) => ({
    metadata: { name: 'x' },
    spec: { selectors: [{ cel: { expression } }] },
  });
  const dryRun = `POST ${GROUP}/deviceclasses?dryRun=All`;

  it.each([
    'device.driver == "x.com" && device.attributes["x.com"].flag',
    'device.capacity["x.com"].memory.compareTo(quantity("1Gi")) >= 0',
    'cel.bind(own, device.attributes["x.com"], own.a == own.b)',
  ])('API-1010: %s is accepted', async (expression) => {
    await api.ok(dryRun, write(expression));
  });

  it.each([
    ['device.driver', 'must evaluate to bool or the unknown type, not string'],
    ['device.color', "ERROR: <input>:1:7: undefined field 'color'"],
    [
      'device.attributes["a"].list.all(x, x == 1)',
      "expression of type 'any' cannot be range of a comprehension",
    ],
    [
      'device.attributes.all(a, device.attributes.all(b, device.attributes.all(c, ' +
        'device.attributes.all(d, a == b))))',
      'Forbidden: too complex, exceeds cost limit',
    ],
  ])('API-1010: %s is refused', async (expression, why) => {
    expect(await causes(dryRun, write(expression))).toEqual([expect.stringContaining(why)]);
  });
});

describe('permissions on devices', () => {
  const claim = (name: string, adminAccess = false) => {
    const exactly = { deviceClassName: 'gpu', ...(adminAccess ? { adminAccess } : {}) };
    return { metadata: { name }, spec: { devices: { requests: [{ name: 'gpu', exactly }] } } };
  };

  it('a ResourceClaim with adminAccess is refused unless its namespace has the admin-access label', async () => {
    const label = 'resource.kubernetes.io/admin-access';
    expect(await causes(`POST ${CLAIMS}`, claim('admin', true))).toEqual([
      `Forbidden: admin access to devices requires the \`${label}: true\` label on the containing ` +
        'namespace',
    ]);
    await api.ok('PATCH /api/v1/namespaces/default', { metadata: { labels: { [label]: 'true' } } });
    await api.ok(`POST ${CLAIMS}`, claim('admin', true));
  });

  it('a write to the status of a ResourceClaim needs the binding or the driver permission', async () => {
    const jane: UserInfo = { name: 'jane', uid: '', groups: ['system:authenticated'] };
    const grant = async (name: string, rule: object) => {
      const rules = [{ apiGroups: ['resource.k8s.io'], ...rule }];
      await api.ok(`POST ${RBAC}/clusterroles`, { metadata: { name }, rules });
      await api.ok(`POST ${RBAC}/clusterrolebindings`, {
        metadata: { name },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'jane' }],
      });
    };
    const write = async (status: object) => {
      const options = { body: { status }, user: jane };
      const { code, body } = await api.call<Status>(`PATCH ${CLAIMS}/c/status`, options);
      return [code, ...(body.details?.causes ?? []).map(({ message }) => message)];
    };
    const device = { driver: 'x.com', pool: 'p', device: 'd' };
    const allocation = { devices: { results: [{ request: 'gpu', ...device }] } };
    await api.ok(`POST ${CLAIMS}`, claim('c'));
    await grant('writer', { resources: ['resourceclaims/status'], verbs: ['patch'] });
    expect(await write({ allocation })).toEqual([
      422,
      'Forbidden: changing status.allocation or status.reservedFor requires ' +
        'resource="resourceclaims/binding", verb="patch" permission: ' +
        'resourceclaims.resource.k8s.io is forbidden: User "jane" cannot patch resource ' +
        '"resourceclaims/binding" in API group "resource.k8s.io" at the cluster scope',
    ]);
    await grant('binder', { resources: ['resourceclaims/binding'], verbs: ['patch'] });
    expect(await write({ allocation })).toEqual([200]);
    expect(await write({ devices: [device] })).toEqual([
      422,
      'Forbidden: changing status.devices requires resource="resourceclaims/driver", ' +
        'verb="[arbitrary-node:patch]" permission: resourceclaims.resource.k8s.io "x.com" is ' +
        'forbidden: User "jane" cannot arbitrary-node:patch resource "resourceclaims/driver" in ' +
        'API group "resource.k8s.io" in the namespace "default"',
    ]);
    const verbs = ['arbitrary-node:patch'];
    await grant('driver', {
      resources: ['resourceclaims/driver'],
      resourceNames: ['x.com'],
      verbs,
    });
    expect(await write({ devices: [device] })).toEqual([200]);
  });
});
