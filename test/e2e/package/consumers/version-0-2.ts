// A user's program for version 0.2.0. It takes each public type as a result, and passes it back as
// an argument or an implementation, so that neither a wider nor a narrower type compiles.
// If it stops compiling, so do the programs of users. Edit it only with an upgrade step.
import * as ordinal from 'ordinalset';
import {
  configMaps,
  field,
  ordinalSets,
  pods,
  statefulSets,
  type KubernetesObject,
  type OrdinalSet,
  type Pod,
  type StatefulSet,
} from 'ordinalset/api';
import { runOperator } from 'ordinalset/program';
import * as testing from 'ordinalset/testing';

const db = { namespace: 'shop', name: 'db' };
const template = { spec: { containers: [{ name: 'main' }] } };
const set: StatefulSet = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: {},
  spec: { selector: {}, template },
};

const clock: ordinal.Clock = { now: () => 0, schedule: () => ({ cancel() {} }) };
const random: ordinal.Random = { uuid: () => '', integer: (bound: number) => bound - 1 };
const logger: ordinal.Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => logger,
};
const transport: ordinal.Transport = {
  request: async ({ method, path }: { method: string; path: string }) => ({ method, path }),
  async watch(_request, handler) {
    handler.event({ type: 'ADDED', object: {} });
    handler.end();
    return { stop() {} };
  },
  async close() {},
};
const inner: ordinal.Client = ordinal.createClient(transport);
const client: ordinal.Client = { transport, resource: (kind) => inner.resource(kind) };
const cluster: ordinal.OpenCluster = { client, connection: { server: '' }, namespace: 'shop' };
const tools = { client, clock, random, logger };

export function fakeOf<T extends KubernetesObject>(
  resource: ordinal.ResourceDefinition<T>,
  stored: T,
): ordinal.ResourceClient<T> {
  const reply = async () => stored;
  return {
    resource,
    get: reply,
    create: reply,
    update: reply,
    updateStatus: reply,
    patch: reply,
    apply: reply,
    delete: reply,
    list: async () => ({ apiVersion: 'v1', kind: 'List', metadata: {}, items: [stored] }),
    watch: async () => ({ stop() {} }),
    deleteCollection: async () => {},
    createSubresource: async () => ({}),
  };
}

export async function objects(): Promise<unknown[]> {
  const opened = ordinal.openCluster({ context: 'staging' }, logger);
  const sets = opened.client.resource(statefulSets);
  let inferred = await sets.create(set, { dryRun: true });
  const name: string = inferred.metadata.name;
  inferred = { ...set, metadata: { name } };
  const scaled = (one: StatefulSet): StatefulSet => ({
    ...one,
    spec: { selector: {}, template, replicas: 3 },
  });
  let declared: StatefulSet = await sets.update(inferred);
  declared = scaled(declared);
  const { items } = await sets.list({ labelSelector: 'app=db' });
  const all: StatefulSet[] = items;
  const ours: OrdinalSet = {
    ...declared,
    spec: { selector: {}, template, minAvailable: 'Majority', paused: true },
  };
  const { spec, status } = await opened.client
    .resource(ordinalSets)
    .apply(ours, { fieldManager: 'me' });
  const isPaused: boolean | undefined = spec?.paused;
  const leader: string | undefined = status?.leader?.name;
  let outcome = await ordinal.execInPod(opened.connection, {
    namespace: 'shop',
    pod: name,
    command: ['true'],
    stdin: '',
  });
  const exitCode: number = outcome.exitCode;
  outcome = { exitCode, stdout: Buffer.of(), stderr: Buffer.of() };
  return [items.includes(inferred), all.includes(set), isPaused, leader, outcome];
}

export function controllers(): ordinal.Runnable {
  const informers: ordinal.InformerFactory = ordinal.createInformerFactory(tools);
  const informer: ordinal.Informer<Pod> = informers.informer(pods);
  informer.addEventHandler({ add: (pod: Pod) => void informer.lister.list().includes(pod) });
  const options: ordinal.EngineOptions = { emulatedVersion: '1.36', maxUnavailable: false };
  const revision = { apiVersion: 'apps/v1', kind: 'ControllerRevision', metadata: {}, revision: 1 };
  const revisions = { current: revision, update: revision, collisionCount: 0 };
  const plans: ordinal.Plan[] = [
    ordinal.plan({ set, revisions, pods: [], claim: () => undefined, nowMs: 0, options }),
    { stages: [], status: { replicas: 0 }, waits: [] },
  ];
  const actions: ordinal.Action[] = plans.flatMap(({ stages }) =>
    stages.flatMap(({ tasks }) => tasks.flatMap((task) => task.actions)),
  );
  logger.info(actions[0]?.type ?? '');
  const onPlan = (snapshot: ordinal.Snapshot, plan: ordinal.Plan) =>
    void plans.push(plan, ordinal.plan(snapshot));
  const ofSets = ordinal.createStatefulSetController(
    { ...tools, informers },
    { ...options, onPlan },
  );
  return ordinal.createManager({
    informers,
    controllers: [ofSets, { async start() {}, async stop() {} }],
  });
}

export async function operator(): Promise<void> {
  const caches = ordinal.defineCustomKind({
    group: 'example.com',
    version: 'v1',
    kind: 'Cache',
    plural: 'caches',
    spec: field.object({ keys: field.integer({ default: 1000 }) }),
    status: field.object({ settings: field.string() }),
  });
  const controller = ordinal.controllerFor(caches, {
    owns: [configMaps],
    async reconcile(cache, { own, writeStatus }) {
      const keys: number = cache.spec.keys;
      let made = await own(configMaps, { data: { keys: `${keys}` } });
      await writeStatus({ settings: made.metadata.name });
      made = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: cache.metadata.name } };
      await client.resource(configMaps).update(made);
    },
  });
  const webhook = ordinal.webhookFor(caches, {
    mutate: (cache) => cache,
    validate: ({ spec }) => (spec.keys > 0 ? undefined : 'too few'),
  });
  const definition: ordinal.OperatorDefinition = ordinal.defineOperator({
    name: 'caching',
    kinds: [caches],
    controllers: [controller],
    webhooks: [webhook],
  });
  const planes: testing.ControlPlane[] = [
    await testing.startControlPlane({ nodes: 1, logger }),
    { ...cluster, kubeconfig: '', server: '', async stop() {} },
  ];
  for (const plane of planes) {
    const started: testing.StartedOperator = await testing.startOperator(plane, definition);
    await testing.waitFor(plane, { resource: pods, ...db, until: (pod: Pod | undefined) => !pod });
    await started.stop();
  }
  await runOperator(definition);
}

export async function explanations(): Promise<string[]> {
  const options = { clock, namespace: 'shop' };
  const waits: ordinal.Reason[] = [
    { reason: '', message: '', byItself: true, opens: [{ how: '', commands: [''] }] },
  ];
  const answers = await ordinal.why(client, {
    ...options,
    object: { kind: 'StatefulSet', name: 'db' },
  });
  answers.push({
    object: '',
    namespace: '',
    severity: 'well',
    summary: '',
    waits,
    members: [],
    unread: [],
  });
  const programs = { kubectl: 'oc', ordinal: 'npx ordinalset' };
  const forecasts = await ordinal.forecast(client, [set], {
    ...options,
    writeStep: ({ how, commands }) => ({
      how,
      commands: commands.map(({ program }) => programs[program]),
    }),
  });
  forecasts.push({ object: '', change: 'none', fields: [] });
  const changes: ('none' | 'create' | 'update' | 'refused')[] = forecasts.map(
    ({ change }) => change,
  );
  const severities: ('down' | 'degraded' | 'waiting' | 'well')[] = answers.map(
    ({ severity }) => severity,
  );
  return [
    ...changes,
    ...severities,
    ...waits.flatMap(({ opens }) => opens.flatMap(({ commands }) => commands)),
  ];
}

export async function backups(): Promise<string[]> {
  const wanted: ordinal.BackupOptions = { to: 'backups', set: 'sts/db' };
  const taken: ordinal.BackupResult = await ordinal.backup(cluster, wanted);
  const restored: ordinal.RestoreResult = await ordinal.restore(cluster, {
    from: wanted.to,
    inPlace: true,
  });
  const fakes: [ordinal.BackupResult, ordinal.RestoreResult] = [
    { name: '', objects: 0, bytes: 0, newBytes: 0, seconds: 0, leftOut: [], claims: [] },
    { backup: '', made: 0, kept: 0, volumes: 0, hasWritten: false, toApplyAgain: [] },
  ];
  return [fakes[0].name, taken.name, restored.backup, ...taken.leftOut.map(({ what }) => what)];
}
