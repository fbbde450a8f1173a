// An operator as a value: its kind, its permissions, its webhooks and its metrics.
import {
  afterAll,
  afterEach,
  beforeAll,
  describe,
  expect,
  expectTypeOf,
  onTestFinished,
  test,
} from 'vitest';
import {
  configMaps,
  controllerFor,
  createOperator,
  defineCustomKind,
  defineOperator,
  defineResource,
  events,
  execInPod,
  field,
  keyOf,
  leases,
  may,
  namespaces,
  pods,
  refuseForeign,
  permissionsOf,
  secrets,
  statefulSets,
  validatingWebhookConfigurations,
  watching,
  webhookFor,
  type ControllerForOptions,
  type KubernetesObject,
  type ObjectOf,
  type OperatorDefinition,
  type OperatorOptions,
} from '../../src/index.ts';
import {
  admit,
  startControlPlane,
  startOperator,
  waitFor,
  type ControlPlane,
  type TrialOptions,
} from '../../src/testing.ts';

const names = { group: 'example.com', version: 'v1', kind: 'Cache', plural: 'caches' };
const caches = defineCustomKind({
  ...names,
  spec: field.object({
    replicas: field.integer({ default: 3, minimum: 1 }),
    mode: field.oneOf(['Memory', 'Disk'], { default: 'Memory' }),
    secret: field.string({ optional: true }),
    storage: field.quantity({
      rules: [{ rule: '!quantity(self).isLessThan(quantity(oldSelf))', message: 'can only grow' }],
    }),
    zones: field.array(field.string(), { unique: true, optional: true }),
    limits: field.object({ keys: field.integer({ default: 10 }) }, { default: {} }),
  }),
  status: field.object({ seen: field.string(), conditions: field.conditions() }),
  columns: [{ name: 'Seen', type: 'string', jsonPath: '.status.seen' }],
});
type Cache = ObjectOf<typeof caches>;

describe('a kind from defineKind', () => {
  const spec = { storage: '1Gi' };

  test('has a TypeScript type in which defaulted fields are not optional', () => {
    expectTypeOf<Cache['spec']['replicas']>().toEqualTypeOf<number>();
    expectTypeOf<Cache['spec']['mode']>().toEqualTypeOf<'Memory' | 'Disk'>();
    expectTypeOf<Cache['spec']['secret']>().toEqualTypeOf<string | undefined>();
    expectTypeOf<Cache['spec']['limits']>().toEqualTypeOf<{ keys: number }>();
    expectTypeOf<{ replicas: 1 }>().not.toExtend<Parameters<typeof caches.object>[1]>();
  });

  test('applies the same defaults as the API server', async () => {
    const whole = { ...spec, replicas: 3, mode: 'Memory', limits: { keys: 10 } };
    expect((await admit(caches, { spec })).spec).toEqual(whole);
    expect(caches.object({ name: 'a' }, spec).spec).toEqual(whole);
  });

  test.each([
    [{}, 'spec.storage: Required value'],
    [{ storage: 'much' }, 'spec.storage in body should match'],
    [{ ...spec, replicas: 0 }, 'should be greater than or equal to 1'],
    [{ ...spec, mode: 'Tape' }, 'supported values: "Memory", "Disk"'],
    [{ ...spec, zones: ['a', 'a'] }, 'Duplicate value'],
    [{ ...spec, replica: 1 }, 'unknown field "spec.replica"'],
  ])('refuses %j without a server', async (given, words) => {
    await expect(admit(caches, { spec: given })).rejects.toThrow(words);
  });

  test('enforces transition rules on updates', async () => {
    await admit(caches, { spec: { storage: '2Gi' } }, { spec });
    const smaller = admit(caches, { spec: { storage: '900Mi' } }, { spec });
    await expect(smaller).rejects.toThrow('can only grow');
  });

  test('is rejected if one of its rules is invalid', async () => {
    const wrong = field.object({}, { rules: [{ rule: 'self.nothing > 1' }] });
    const tried = admit(defineCustomKind({ ...names, spec: wrong }), { spec: {} });
    await expect(tried).rejects.toThrow(/the definition of Cache is invalid.*nothing/s);
  });
});

let plane: ControlPlane;
const running: { stop(): Promise<void> }[] = [];
let count = 0;

beforeAll(async () => void (plane = await startControlPlane()));
afterEach(async () => {
  for (const operator of running.splice(0)) await operator.stop().catch(() => {});
});
afterAll(() => plane.stop());

async function newNamespace(): Promise<string> {
  const metadata = { name: `space-${count++}` };
  await plane.client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  return metadata.name;
}

const operatorWith = (options: ControllerForOptions<Cache>) =>
  defineOperator({
    name: 'caching',
    kinds: [caches],
    controllers: [controllerFor(caches, options)],
  });

/** In a namespace of its own. */
async function start(operator: OperatorDefinition, options: TrialOptions = {}) {
  const namespace = await newNamespace();
  const named = { ...operator, name: `${operator.name}-${count}` };
  const all = [namespace, ...(options.namespaces ?? [])];
  const started = await startOperator(plane, named, { ...options, namespaces: all });
  running.push(started);
  return { started, namespace, name: named.name };
}

const create = (namespace: string, spec: Partial<Cache['spec']> = {}) =>
  plane.client
    .resource(caches)
    .create(caches.object({ name: 'a', namespace }, { storage: '1Gi', ...spec }));

const seen = (namespace: string, text: string, timeoutMs = 60_000) =>
  waitFor(plane, {
    resource: caches,
    name: 'a',
    namespace,
    timeoutMs,
    until: (cache) => cache?.status?.seen === text,
  });

/** Waits for the first one. */
async function warningsIn(namespace: string): Promise<string[]> {
  const read = async () =>
    (await plane.client.resource(events).list({ namespace })).items
      .filter(({ type }) => type === 'Warning')
      .map(({ involvedObject, reason, message }) => `${involvedObject.kind} ${reason}: ${message}`);
  await expect.poll(read, { timeout: 30_000 }).not.toEqual([]);
  return [...new Set(await read())];
}

const reading = operatorWith({
  owns: [configMaps],
  watches: [
    watching(secrets, {
      wakes: (secret, candidates) => candidates(secret.metadata.namespace).map(keyOf),
    }),
  ],
  async reconcile({ metadata, spec }, { own, cached, writeStatus }) {
    await own(configMaps, { data: { mode: spec.mode } });
    const secret = cached(secrets).get({ namespace: metadata.namespace ?? '', name: 'key' });
    await writeStatus({ seen: secret ? 'the key' : 'nothing', conditions: undefined });
  },
});

describe('a controller', () => {
  test('owns objects, reacts to watched objects and writes status, only in its own namespaces', async () => {
    const second = await newNamespace();
    const foreign = await newNamespace();
    const { namespace, started } = await start(reading, { namespaces: [second] });
    for (const one of [foreign, namespace, second]) await create(one);
    await Promise.all([seen(namespace, 'nothing'), seen(second, 'nothing')]);
    const metadata = { namespace: second, name: 'key' };
    await plane.client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', metadata });
    await seen(second, 'the key');
    const made = await plane.client.resource(configMaps).get({ namespace, name: 'a' });
    expect(made.metadata.ownerReferences).toMatchObject([{ kind: 'Cache', controller: true }]);
    await started.stop();
    const other = await plane.client.resource(caches).get({ namespace: foreign, name: 'a' });
    expect(other.status).toBeUndefined();
  });

  test('gets RBAC rules that are derived from the kinds that it owns and watches', () => {
    const lines = permissionsOf(reading).map(
      ({ resources, verbs }) => `${resources?.[0]} ${verbs.join()}`,
    );
    expect(lines).toEqual([
      'configmaps create,get,list,patch,watch',
      'events create,patch',
      'secrets get,list,watch',
      'caches get,list,watch',
      'caches/finalizers update',
      'caches/status update',
    ]);
  });

  test('fails its test if it uses an undeclared permission, and reports unused ones', async () => {
    const greedy = operatorWith({
      uses: [may(pods, 'list', 'delete')],
      async reconcile({ metadata: { namespace = '' } }, { client, connection, writeStatus }) {
        await client.resource(pods).list({ namespace });
        await client.resource(secrets).get({ namespace, name: 'x' }).catch(String);
        await execInPod(connection, { namespace, pod: 'x', command: ['true'] }).catch(String);
        await writeStatus({ seen: 'all' });
      },
    });
    const { namespace, started } = await start(greedy);
    await create(namespace);
    await seen(namespace, 'all');
    expect(started.unusedRights()).toEqual(['delete pods']);
    await expect(started.stop()).rejects.toThrow(
      `may(secrets, 'get') in ${namespace}, may([pods, 'exec'], 'get', 'create') in ${namespace}`,
    );
  });

  test('that is written by hand does not start without permission to read what it watches', async () => {
    const blind = defineOperator({
      name: 'blind',
      controllers: [
        ({ informers }) => {
          const informer = informers.informer(secrets);
          let end = () => {};
          const stopped = new Promise<void>((resolve) => (end = resolve));
          return {
            start: () => Promise.race([informer.synced(), stopped]),
            stop: async () => end(),
          };
        },
      ],
    });
    await expect(start(blind)).rejects.toThrow(/lacks RBAC permissions: may\(secrets, '/);
  });

  test('that fails makes waitFor report its error, and the pods that its sets are waiting for', async () => {
    const labels = { app: 'a' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } };
    const failing = operatorWith({
      owns: [statefulSets],
      async reconcile(_, { own }) {
        await own(statefulSets, { spec: { selector: { matchLabels: labels }, template } });
        await own(secrets, {});
      },
    });
    const { namespace } = await start(failing);
    await create(namespace);
    const said = () => seen(namespace, 'never', 0).catch(String);
    await expect.poll(said).toMatch(/a-0[^]*the controller does not watch secrets/);
  });
});

describe('metrics and health', () => {
  test("use the metric names of controller-runtime, and the Lease has the host's name", async () => {
    let calls = 0;
    const shaky = operatorWith({
      async reconcile(_, { writeStatus }) {
        if (calls++ === 0) throw new Error('once');
        await writeStatus({ seen: 'at last' });
      },
    });
    const leaderElection = { leaseDurationMs: 90_000, renewDeadlineMs: 60_000 };
    const options = { metricsAddress: '127.0.0.1:0', leaderElection };
    const { namespace, started, name } = await start(shaky, options);
    await create(namespace);
    await seen(namespace, 'at last');
    const text = await (await fetch(`${started.metricsUrl}/metrics`)).text();
    expect(text.split('\n')).toEqual(
      expect.arrayContaining([
        'controller_runtime_reconcile_errors_total{controller="cache"} 1',
        'controller_runtime_reconcile_total{controller="cache",result="error"} 1',
        'workqueue_depth{controller="cache",name="cache"} 0',
        `leader_election_master_status{name="${name}"} 1`,
      ]),
    );
    expect(text).toMatch(/reconcile_time_seconds_bucket\{controller="cache",le="\+Inf"\} [1-9]/);
    expect((await fetch(`${started.metricsUrl}/readyz`)).status).toBe(200);
    const { spec } = await plane.client.resource(leases).get({ namespace: 'default', name });
    expect(spec?.leaseDurationSeconds).toBe(90);
    expect(spec?.holderIdentity?.split('_')[0]).toBe((await import('node:os')).hostname());
    await started.stop();
  });

  test('report which part of the operator is not ready', async () => {
    const absent = defineResource({ ...names, kind: 'Absent', plural: 'absents' });
    const operator = createOperator({
      name: 'early',
      client: plane.client,
      controllers: [controllerFor(absent, { reconcile: async () => {} })],
      metricsAddress: '127.0.0.1:0',
      logLevel: 'silent',
    });
    running.push(operator);
    void operator.start();
    await expect.poll(() => operator.metricsUrl).toBeDefined();
    const readiness = async () => {
      const answer = await fetch(`${operator.metricsUrl}/readyz`);
      return `${answer.status} ${await answer.text()}`;
    };
    await expect
      .poll(readiness)
      .toMatch(/^503 waiting for the list of absents \(the server does not serve absents/);
    expect((await fetch(`${operator.metricsUrl}/healthz`)).status).toBe(200);
  });

  test('inconsistent leader election durations are refused with their values', () => {
    const leaderElection = { namespace: 'default', leaseDurationMs: 5000 };
    expect(() => createOperator({ ...reading, client: plane.client, leaderElection })).toThrow(
      'the leader election durations are inconsistent: lease 5000, renewal 10000',
    );
  });
});

describe("with somebody else's ConfigMap of the same name", () => {
  const warningsWith = async (isCareful: boolean) => {
    const { namespace } = await start(
      operatorWith({
        owns: [configMaps],
        async reconcile(cache, { cached, client, own }) {
          const existing = cached(configMaps).get(cache.metadata);
          if (!existing) return { requeueAfterMs: 10 };
          if (isCareful) refuseForeign(existing, { owner: cache, labels: { of: 'cache' } });
          const made = await own(configMaps, { data: { by: 'operator' } });
          const { items } = await client.resource(configMaps).list({ namespace });
          for (const one of [cache, existing, made, ...items])
            expectTypeOf(one.metadata.name).toEqualTypeOf<string>();
          return undefined;
        },
      }),
    );
    const api = plane.client.resource(configMaps);
    const metadata = { namespace, name: 'a' };
    await api.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { by: 'user' } });
    await create(namespace);
    return { warnings: await warningsIn(namespace), by: (await api.get(metadata)).data?.['by'] };
  };

  test('`own` takes over the ConfigMap, and records a warning event', async () => {
    const warnings = [expect.stringMatching(/^Cache TookOver: ConfigMap a already existed/)];
    expect(await warningsWith(false)).toEqual({ warnings, by: 'operator' });
  });

  test('`refuseForeign` leaves the ConfigMap unchanged, and records a warning event', async () => {
    const warnings = [expect.stringMatching(/^Cache Failing: ConfigMap a already exists and/)];
    expect(await warningsWith(true)).toEqual({ warnings, by: 'user' });
  });
});

test('a failing reconcile records a warning event on its object', async () => {
  const reconcile = () => Promise.reject(new Error('no luck'));
  const { namespace } = await start(operatorWith({ reconcile }));
  await create(namespace);
  expect(await warningsIn(namespace)).toEqual(['Cache ReconcileFailed: no luck']);
});

describe('webhooks', () => {
  test('mutate and reject objects, and are removed when the operator stops', async () => {
    const webhook = webhookFor(caches, {
      operations: ['CREATE', 'DELETE'],
      mutate: (cache, { user }) => ({ ...cache, spec: { ...cache.spec, secret: user.username } }),
      validate({ spec }, { operation }) {
        if (spec.replicas === 13) throw new Error('bad luck');
        if (operation === 'DELETE') return 'it is needed';
        return spec.replicas % 2 === 0 ? ['even', 'no majority'] : undefined;
      },
    });
    const { namespace, started } = await start({ ...reading, webhooks: [webhook] });
    await expect(create(namespace, { replicas: 2 })).rejects.toThrow('request: even; no majority');
    await expect(create(namespace, { replicas: 13 })).rejects.toThrow('bad luck');
    expect((await create(namespace)).spec.secret).toMatch(/admin/);
    const remove = () => plane.client.resource(caches).delete({ namespace, name: 'a' });
    await expect(remove()).rejects.toThrow('it is needed');
    await create(await newNamespace(), { replicas: 2 });
    await started.stop();
    expect((await plane.client.resource(validatingWebhookConfigurations).list()).items).toEqual([]);
    await remove();
  });

  const refusing = defineOperator({
    name: 'refusing',
    controllers: [],
    webhooks: [webhookFor(configMaps, { matchLabels: { asks: 'yes' }, validate: () => 'no' })],
  });
  const metadata = { namespace: 'default', name: 'asks', labels: { asks: 'yes' } };
  const ask = () =>
    plane.client.resource(configMaps).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  async function runWith(webhookServer: NonNullable<OperatorOptions['webhookServer']>) {
    const { client } = plane;
    const running = createOperator({ ...refusing, client, webhookServer, logLevel: 'silent' });
    await running.start();
    onTestFinished(() => running.stop());
    const { items } = await client.resource(validatingWebhookConfigurations).list();
    return items[0]?.webhooks?.[0]?.clientConfig.url;
  }

  test('are called over connections that the operator opens, many at once', async () => {
    const url = await runWith({ over: plane.connection });
    expect(url).toMatch(/^https:\/\/refusing\.line\.ordinal\.internal\//);
    const calls = Array.from({ length: 12 }, () => expect(ask()).rejects.toThrow('request: no'));
    await Promise.all(calls);
  });

  test('fall back to loopback if the operator may not open a tunnel', async () => {
    const { server, ca } = plane.connection;
    expect(await runWith({ over: { server, ca: ca! } })).toMatch(/^https:\/\/127\.0\.0\.1:/);
    await expect(ask()).rejects.toThrow('request: no');
  });

  test('convert between the versions of a kind', async () => {
    const own = { ...names, kind: 'Queue', plural: 'queues' };
    const queues = defineCustomKind({
      ...own,
      spec: field.object({ replicas: field.integer() }),
    }).withVersion({
      version: 'v1alpha1',
      spec: field.object({ followers: field.integer() }),
      toStored: ({ spec }) => ({ spec: { replicas: spec.followers + 1 } }),
      fromStored: ({ spec }) => ({ spec: { followers: spec.replicas - 1 } }),
    });
    const { namespace } = await start({ name: 'queueing', kinds: [queues], controllers: [] });
    const old = defineResource<KubernetesObject & { spec: object }>({
      ...own,
      version: 'v1alpha1',
    });
    const metadata = { namespace, name: 'a' };
    const written = { apiVersion: 'example.com/v1alpha1', kind: 'Queue', metadata };
    await plane.client.resource(old).create({ ...written, spec: { followers: 2 } });
    expect((await plane.client.resource(queues).get(metadata)).spec).toEqual({ replicas: 3 });
    expect((await plane.client.resource(old).get(metadata)).spec).toEqual({ followers: 2 });
  });
});
