import { beforeEach, describe, expect, it } from 'vitest';
import type {
  SelfSubjectRulesReview,
  Status,
  SubjectAccessReview,
  TokenReview,
} from '../../../../core/api/generated/types.ts';
import { seededRandom } from '../../../../core/base/random.ts';
import type { UserInfo } from '../../api-request.ts';
import { bootstrapPolicy } from '../../authorization/bootstrap-policy.ts';
import { createTestApi, type TestApi } from '../../testing/test-api.ts';

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const AUTHORIZATION = '/apis/authorization.k8s.io/v1';
const AUTHENTICATION = '/apis/authentication.k8s.io/v1';
const jane: UserInfo = {
  name: 'jane',
  uid: 'u1',
  groups: ['system:authenticated'],
  extra: { scope: ['view'] },
};

let api: TestApi;
beforeEach(async () => {
  api = await createTestApi({
    reviewToken: (token, audiences = ['api']) =>
      token === 'good' ? { user: jane, audiences } : { error: 'invalid bearer token' },
  });
  await bootstrapPolicy({ store: api.store, clock: api.clock, random: seededRandom(1) });
  await api.ok(`POST ${RBAC}/namespaces/default/roles`, {
    metadata: { name: 'r' },
    rules: [{ apiGroups: [''], resources: ['pods'], resourceNames: ['p'], verbs: ['get'] }],
  });
  await api.ok(`POST ${RBAC}/namespaces/default/rolebindings`, {
    metadata: { name: 'b' },
    roleRef: { kind: 'Role', name: 'r' },
    subjects: [{ kind: 'User', name: 'jane' }],
  });
});

const getPod = { namespace: 'default', verb: 'get', resource: 'pods', name: 'p' };
const reason = 'RBAC: allowed by RoleBinding "b/default" of Role "r" to User "jane"';

describe('access reviews', () => {
  it('API-1106: SelfSubjectAccessReview returns whether the caller is allowed, and why', async () => {
    const ask = async (resourceAttributes: object) => {
      const reply = await api.call<SubjectAccessReview>(
        `POST ${AUTHORIZATION}/selfsubjectaccessreviews`,
        { user: jane, body: { spec: { resourceAttributes } } },
      );
      expect(reply.code).toBe(201);
      return reply.body.status;
    };
    expect(await ask(getPod)).toEqual({ allowed: true, reason });
    expect(await ask({ ...getPod, name: 'q' })).toEqual({ allowed: false });
    expect(await ask({ ...getPod, namespace: 'other' })).toEqual({ allowed: false });
  });

  it('API-1106: SubjectAccessReview answers for another user or group', async () => {
    const path = `POST ${AUTHORIZATION}/subjectaccessreviews`;
    const ask = async (spec: object) => (await api.ok<SubjectAccessReview>(path, { spec })).status;
    expect(await ask({ user: 'jane', resourceAttributes: getPod })).toEqual({
      allowed: true,
      reason,
    });
    const nonResourceAttributes = { path: '/healthz', verb: 'get' };
    const groups = ['system:unauthenticated'];
    expect(await ask({ groups, nonResourceAttributes })).toMatchObject({ allowed: true });
  });

  it('API-1106: a selector that cannot be parsed is ignored, and the response says so', async () => {
    const unread = async (selectors: object) => {
      const spec = { user: 'jane', resourceAttributes: { ...getPod, ...selectors } };
      const path = `POST ${AUTHORIZATION}/subjectaccessreviews`;
      return (await api.ok<SubjectAccessReview>(path, { spec })).status?.evaluationError;
    };
    const good = { key: 'a', operator: 'In', values: ['b'] };
    const bad = { key: 'a', operator: 'Like' };
    const at = 'spec.resourceAttributes.';
    expect(await unread({ labelSelector: { requirements: [good] } })).toBeUndefined();
    expect(await unread({ labelSelector: { requirements: [good, bad] } })).toBe(
      `${at}labelSelector partially ignored due to parse error`,
    );
    const both = { fieldSelector: { rawSelector: 'a' }, labelSelector: { requirements: [bad] } };
    expect(await unread(both)).toBe(
      `${at}fieldSelector ignored due to parse error; ${at}labelSelector ignored due to parse error`,
    );
  });

  it('API-1106: LocalSubjectAccessReview answers only for the namespace of the request', async () => {
    const path = `POST ${AUTHORIZATION}/namespaces/default/localsubjectaccessreviews`;
    const spec = { user: 'jane', resourceAttributes: getPod };
    const reply = await api.ok<SubjectAccessReview>(path, { spec });
    expect(reply.status).toEqual({ allowed: true, reason });
    const elsewhere = { ...getPod, namespace: 'other' };
    const refused = await api.fails(path, { spec: { ...spec, resourceAttributes: elsewhere } });
    expect(refused.details?.causes).toMatchObject([
      { field: 'spec.resourceAttributes.namespace', reason: 'FieldValueInvalid' },
    ]);
  });

  it.each([
    [{ user: 'u' }, 'spec.resourceAttributes'],
    [{ resourceAttributes: {} }, 'spec.user'],
    [
      { user: 'u', resourceAttributes: {}, nonResourceAttributes: {} },
      'spec.nonResourceAttributes',
    ],
    [
      { user: 'u', resourceAttributes: { fieldSelector: {} } },
      'spec.resourceAttributes.fieldSelector.requirements',
    ],
    [
      {
        user: 'u',
        resourceAttributes: {
          fieldSelector: { requirements: [{ operator: 'In' }, { key: 'k', operator: 'New' }] },
        },
      },
      'spec.resourceAttributes.fieldSelector.requirements[0].key,' +
        'spec.resourceAttributes.fieldSelector.requirements[0].values',
    ],
    [
      {
        user: 'u',
        resourceAttributes: {
          labelSelector: { requirements: [{ key: '-', operator: 'Exists', values: ['a'] }] },
        },
      },
      'spec.resourceAttributes.labelSelector.requirements[0].values,' +
        'spec.resourceAttributes.labelSelector.requirements[0].key',
    ],
  ])('API-1106: an invalid SubjectAccessReview is 422: %j', async (spec, field) => {
    const status = await api.fails(`POST ${AUTHORIZATION}/subjectaccessreviews`, { spec });
    expect(status.code).toBe(422);
    expect(status.details?.causes?.map((cause) => cause.field)).toEqual(field.split(','));
  });

  it('API-1106: a SubjectAccessReview with a name in its metadata is refused', async () => {
    const body = { metadata: { name: 'x' }, spec: { user: 'u', resourceAttributes: getPod } };
    const status = await api.fails(`POST ${AUTHORIZATION}/subjectaccessreviews`, body);
    expect(status.details?.causes?.map(({ field }) => field)).toEqual(['metadata']);
  });
});

it("API-1106: SelfSubjectRulesReview lists the caller's rules in a namespace", async () => {
  const { body } = await api.call<SelfSubjectRulesReview>(
    `POST ${AUTHORIZATION}/selfsubjectrulesreviews`,
    { user: jane, body: { spec: { namespace: 'default' } } },
  );
  expect(body.status?.incomplete).toBe(false);
  expect(body.status?.resourceRules).toContainEqual({
    verbs: ['get'],
    apiGroups: [''],
    resources: ['pods'],
    resourceNames: ['p'],
  });
  expect(body.status?.nonResourceRules).toContainEqual({
    verbs: ['get'],
    nonResourceURLs: ['/healthz', '/livez', '/readyz', '/version', '/version/'],
  });
});

describe('authentication reviews', () => {
  it("API-1106: SelfSubjectReview returns the caller's user, groups and extras", async () => {
    const { body } = await api.call(`POST ${AUTHENTICATION}/selfsubjectreviews`, {
      user: jane,
      body: {},
    });
    expect(body).toMatchObject({
      metadata: { creationTimestamp: '2026-01-01T00:00:00Z' },
      status: {
        userInfo: {
          username: 'jane',
          uid: 'u1',
          groups: ['system:authenticated'],
          extra: { scope: ['view'] },
        },
      },
    });
  });

  it('API-1106: TokenReview returns the user and the audiences of a token', async () => {
    const path = `POST ${AUTHENTICATION}/tokenreviews`;
    const ask = async (spec: object) => (await api.ok<TokenReview>(path, { spec })).status;
    expect(await ask({ token: 'good', audiences: ['vault'] })).toMatchObject({
      authenticated: true,
      audiences: ['vault'],
      user: { username: 'jane' },
    });
    expect(await ask({ token: 'bad' })).toEqual({ user: {}, error: 'invalid bearer token' });
    expect(await api.fails(path, { spec: { token: '' } })).toMatchObject({
      code: 400,
      message: 'token is required for TokenReview in authentication',
    });
  });
});

it('API-302: reviews can be created, but not read', async () => {
  for (const line of [
    `GET ${AUTHORIZATION}/subjectaccessreviews`,
    `DELETE ${AUTHENTICATION}/tokenreviews`,
    `PUT ${AUTHORIZATION}/selfsubjectaccessreviews/x`,
  ]) {
    expect((await api.call<Status>(line, { body: {} })).code).toBe(405);
  }
});
