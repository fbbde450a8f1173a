import { expect, onTestFinished, test } from 'vitest';
import {
  crdVersion,
  DEFINITIONS,
  widget,
  widgets,
  type Widget,
} from '../custom-resources/definitions.fixture.ts';
import { createTestApi } from '../testing/test-api.ts';
import {
  allowWithPatch,
  startWebhookServer,
  type WebhookReply,
} from '../testing/webhook-server.ts';

const GROUP = '/apis/admissionregistration.k8s.io/v1';
const V2 = '/apis/example.com/v2/namespaces/default/widgets';
const RULE = { apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['*'] };
const ON_V1 = [{ ...RULE, resources: ['widgets'] }];

/** v1 has `spec.size`, v2 has `spec.members`. The number 13 cannot be converted to v1. */
const convert: WebhookReply = ({ objects, desiredAPIVersion: apiVersion }) => {
  const field = apiVersion === 'example.com/v1' ? 'size' : 'members';
  const convertedObjects = (objects as Widget[]).map(({ spec = {}, ...rest }) => ({
    ...rest,
    apiVersion,
    spec: { [field]: spec['size'] ?? spec['members'] },
  }));
  const fails = convertedObjects.some(({ spec }) => spec['size'] === 13);
  return { result: { status: fails ? 'Failure' : 'Success' }, convertedObjects };
};

interface Setting {
  readonly admit?: WebhookReply;
  readonly byWebhook?: boolean;
  readonly isV1Served?: boolean;
}

async function setUp({ admit = () => ({ allowed: true }), ...setting }: Setting = {}) {
  const { byWebhook = true, isV1Served = true } = setting;
  const converter = await startWebhookServer(convert);
  const hooks = await startWebhookServer(admit);
  const api = await createTestApi();
  onTestFinished(async () => {
    await Promise.all([converter.stop(), hooks.stop(), api.store.stop()]);
  });
  const versionWith = (field: string, more: object) =>
    crdVersion(
      { type: 'object', properties: { [field]: { type: 'integer' } } },
      {
        subresources: {
          scale: { specReplicasPath: `.spec.${field}`, statusReplicasPath: '.status.count' },
        },
        ...more,
      },
    );
  const versions = [
    versionWith('size', { storage: false, served: isV1Served }),
    versionWith('members', { name: 'v2' }),
  ];
  const webhook = { clientConfig: converter.clientConfig(), conversionReviewVersions: ['v1'] };
  const conversion = byWebhook ? { strategy: 'Webhook', webhook } : { strategy: 'None' };
  await api.ok(`POST ${DEFINITIONS}`, widgets(versions, { conversion }));
  const addHook = (kind: string, more: object = {}) => {
    const clientConfig = hooks.clientConfig(`/${kind}`);
    const common = { admissionReviewVersions: ['v1'], sideEffects: 'None', rules: ON_V1 };
    return api.ok(`POST ${GROUP}/${kind}webhookconfigurations`, {
      metadata: { name: 'w' },
      webhooks: [{ name: 'w.example.com', clientConfig, ...common, ...more }],
    });
  };
  const addPolicy = async (kind: string, spec: object, binding: object = {}) => {
    const metadata = { name: 'p' };
    await api.ok(`POST ${GROUP}/${kind}admissionpolicies`, {
      metadata,
      spec: { matchConstraints: { resourceRules: ON_V1 }, ...spec },
    });
    await api.ok(`POST ${GROUP}/${kind}admissionpolicybindings`, {
      metadata,
      spec: { policyName: 'p', ...binding },
    });
  };
  const create = (members: number, name = 'w') =>
    api.call<Widget>(`POST ${V2}`, { body: widget(name, { members }, 'example.com/v2') });
  return { api, converter, hooks, addHook, addPolicy, create };
}

test.each([true, false])(
  'API-932: a validating webhook receives converted objects (its version is served: %s)',
  async (isV1Served) => {
    const { api, hooks, addHook, create } = await setUp({ isV1Served });
    await addHook('validating');
    await create(1);
    await api.ok(`PATCH ${V2}/w`, { spec: { members: 2 } });
    await api.ok(`DELETE ${V2}/w`);
    expect(hooks.asked.map(({ oldObject, object }) => [oldObject?.spec, object?.spec])).toEqual([
      [undefined, { size: 1 }],
      [{ size: 1 }, { size: 2 }],
      [{ size: 2 }, undefined],
    ]);
    expect(hooks.asked[0]).toMatchObject({
      kind: { version: 'v1' },
      requestKind: { version: 'v2' },
      object: { apiVersion: 'example.com/v1' },
    });
  },
);

test('API-932: the patch of a mutating webhook is converted back', async () => {
  const double = allowWithPatch({ op: 'replace', path: '/spec/size', value: 6 });
  const { api, hooks, addHook, create } = await setUp({
    admit: (_request, path) => (path === '/mutating' ? double : { allowed: true }),
  });
  await addHook('mutating');
  await addHook('validating');
  await create(3);
  expect(hooks.asked.map(({ object }) => object?.spec)).toEqual([{ size: 3 }, { size: 6 }]);
  expect((await api.ok<Widget>(`GET ${V2}/w`)).spec).toEqual({ members: 6 });
});

test('API-932: without a conversion webhook, fields of the other version are kept', async () => {
  const label = allowWithPatch({ op: 'add', path: '/metadata/labels', value: { seen: 'yes' } });
  const { addHook, create } = await setUp({ byWebhook: false, admit: () => label });
  await addHook('mutating');
  expect((await create(3)).body).toMatchObject({
    apiVersion: 'example.com/v2',
    metadata: { labels: { seen: 'yes' } },
    spec: { members: 3 },
  });
});

test('API-932: match conditions see the converted object, which is converted once', async () => {
  const { converter, addHook, create } = await setUp({ admit: () => ({ allowed: false }) });
  const matchConditions = [{ name: 'large', expression: 'object.spec.size > 5' }];
  await addHook('mutating', { matchConditions: [{ name: 'never', expression: 'false' }] });
  await addHook('validating', { matchConditions });
  expect((await create(9)).code).toBe(400);
  // The server sets the uid between mutation and validation, so those are different objects.
  expect(converter.asked).toHaveLength(2);
  expect((await create(5)).code).toBe(201);
});

test('API-932: a failed conversion rejects the request, whatever the failure policy', async () => {
  const { hooks, addHook, create } = await setUp();
  await addHook('validating', { failurePolicy: 'Ignore' });
  expect([(await create(13)).code, hooks.asked]).toEqual([500, []]);
});

test('API-932: a webhook for the scale subresource of one version is also called for the other version', async () => {
  const { api, hooks, addHook, create } = await setUp({ admit: () => ({ allowed: false }) });
  await create(1);
  await addHook('validating', { rules: [{ ...RULE, resources: ['widgets/scale'] }] });
  expect((await api.fails(`PATCH ${V2}/w/scale`, { spec: { replicas: 9 } })).code).toBe(400);
  expect(hooks.asked).toMatchObject([
    { resource: { version: 'v1' }, object: { kind: 'Scale', spec: { replicas: 9 } } },
  ]);
});

test('API-932: a validating policy receives converted objects and parameters', async () => {
  const { addPolicy, create } = await setUp();
  await create(5, 'limit');
  await addPolicy(
    'validating',
    {
      paramKind: { apiVersion: 'example.com/v1', kind: 'Widget' },
      validations: [{ expression: 'object.spec.size <= params.spec.size', message: 'too large' }],
    },
    { validationActions: ['Deny'], paramRef: { name: 'limit', parameterNotFoundAction: 'Deny' } },
  );
  expect(JSON.stringify((await create(6)).body)).toContain('too large');
  expect(JSON.stringify((await create(13)).body)).toContain('failed to convert object version');
  expect((await create(5)).code).toBe(201);
});

test('API-932: the change of a mutating policy is converted back', async () => {
  const { addPolicy, create } = await setUp();
  const expression = '[JSONPatch{op: "replace", path: "/spec/size", value: object.spec.size + 1}]';
  await addPolicy('mutating', {
    reinvocationPolicy: 'Never',
    mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
  });
  expect((await create(3)).body.spec).toEqual({ members: 4 });
});

test('API-930: a webhook that accepts only v1beta1 reviews receives one', async () => {
  const { patch } = allowWithPatch({ op: 'add', path: '/spec/size', value: 7 }) as {
    patch: string;
  };
  // Such a response needs neither a uid nor a patch type.
  const { addHook, create } = await setUp({ admit: () => ({ allowed: true, uid: '', patch }) });
  await addHook('mutating', { admissionReviewVersions: ['v1beta1'] });
  expect((await create(3)).body.spec).toEqual({ members: 7 });
});
