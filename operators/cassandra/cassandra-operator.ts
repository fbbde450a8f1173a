// The operator of Cassandra: looks, has the next step planned, takes it, says what it waits for.
import { randomBytes } from 'node:crypto';
import { configMaps, controllerFor, defineOperator, isConflict, isPodReady } from 'ordinalset';
import { keptData, may, ordinalSets, peerCertificates, persistentVolumeClaims } from 'ordinalset';
import {
  podDisruptionBudgets,
  pods,
  secrets,
  services,
  toldConditions,
  withKstatus,
} from 'ordinalset';
import type { KubernetesObject, ReconcileContext } from 'ordinalset';
import { act, runIn, type Reach } from './act.ts';
import { cassandras, type Cassandra } from './cassandra-kind.ts';
import type { Facts, Wait } from './draft.ts';
import { firstNodes, newLedger, type Ledger } from './ledger.ts';
import { readReport, SCRIPT } from './node-script.ts';
import { CQL_PORT, faultOf, LABEL, labelsOf, named, rackSets, ringData } from './objects.ts';
import { plan } from './plan.ts';

type Context = ReconcileContext<Cassandra>;

/** Between two looks. Each costs a command in every pod, a question a JVM besides. */
const PERIOD_MS = { busy: 1000, aNode: 200, asked: 4000, atRest: 30_000 };

/** Makes all but the sets. What belongs to the data stays or goes with them. */
async function provide(cassandra: Cassandra, context: Context) {
  const [{ namespace = '' }, labels] = [cassandra.metadata, labelsOf(cassandra)];
  const at = (part = '') => ({ name: named(cassandra, part), namespace, labels });
  const goesWithOwner = cassandra.spec.whenDeleted === 'Delete';
  const keep = { client: context.client, owner: cassandra, goesWithOwner, labels };
  const ring = await keptData(configMaps, at('ring').name, keep);
  const tls = await keptData(secrets, at('tls').name, keep);
  if (ring.isForeign || tls.isForeign) throw taken(at(ring.isForeign ? 'ring' : 'tls').name);
  // `NAME` has the nodes that are ready, for clients; by `NAME-nodes` all find each other.
  const spec = { clusterIP: 'None', selector: labels, ports: [{ name: 'cql', port: CQL_PORT }] };
  for (const part of ['', 'nodes']) {
    const service = { ...spec, publishNotReadyAddresses: part !== '' };
    await own(cassandra, context)(services, { metadata: at(part), spec: service });
  }
  const budget = { maxUnavailable: 1, selector: { matchLabels: labels } };
  await own(cassandra, context)(podDisruptionBudgets, { metadata: at('nodes'), spec: budget });
  const user = await keptData(secrets, at('superuser').name, keep);
  const password = randomBytes(24).toString('base64url');
  const login = await user.write({ username: 'admin', password, ...user.data });
  // Only who has these keys is a node of this ring. A copy gets others, or it would join it.
  const [{ name }, whose] = [at(), `${namespace}/${at().name}`];
  const names = [
    name,
    `${name}.${namespace}`,
    `${name}.${namespace}.svc`,
    'localhost',
    '127.0.0.1',
  ];
  const made = tls.data['for'] !== whose && peerCertificates({ names, nowMs: context.clock.now() });
  const keys = made && {
    for: whose,
    'ca.crt': made.ca,
    'keystore.pem': made.key + made.certificate,
  };
  const { 'ca.crt': ca = '' } = await tls.write({ ...tls.data, ...keys });
  return { ring, reach: { ...context, ...login, cassandra, ca } };
}

const taken = (name: string) =>
  new Error(`the name ${name} is taken by an object of somebody else`);

function own(cassandra: Cassandra, context: Context): Context['own'] {
  return (resource, object) => {
    const [{ namespace = '' }, name] = [cassandra.metadata, object.metadata?.name ?? ''];
    const there = context.cached(resource).get({ namespace, name });
    if (there && there.metadata.labels?.[LABEL] !== named(cassandra)) throw taken(name);
    return context.own(resource, object);
  };
}

async function look(reach: Reach, stored: string | undefined) {
  const { cassandra, cached } = reach;
  const byNode = <T extends KubernetesObject>(all: readonly T[], prefix = '') => {
    const ours = all.filter(({ metadata }) => metadata.labels?.[LABEL] === named(cassandra));
    const start = `${prefix}${named(cassandra)}-`.length;
    return new Map(ours.map((one) => [one.metadata.name?.slice(start) ?? '', one]));
  };
  const { namespace } = cassandra.metadata;
  const claims = byNode(cached(persistentVolumeClaims).list(namespace), 'data-');
  const hasData = (node: string) =>
    claims.has(node) && !claims.get(node)?.metadata.deletionTimestamp;
  const found = firstNodes(cassandra.spec.racks, 999).filter(hasData);
  const ledger: Ledger = stored ? JSON.parse(stored) : newLedger(named(cassandra), found);
  const [running, reports] = [byNode(cached(pods).list(namespace)), new Map()];
  const reads = Object.entries(ledger.members).map(async ([node, { hostId, isEmpty }]) => {
    if (running.get(node)?.status?.phase !== 'Running') return;
    const words = [node, ...SCRIPT, 'report', isPodReady(running.get(node)) ? 'ready' : 'unready'];
    // A machine that is lost must not hold all up; only the first report needs a JVM.
    reports.set(
      node,
      readReport(await runIn(reach, words, hostId && !isEmpty ? 15_000 : undefined)),
    );
  });
  await Promise.allSettled(reads);
  return { cassandra, ledger, claims, pods: running, reports: reports as Facts['reports'] };
}

/** Resolves with the time until the next look; `tell` gets the plan before it is carried out. */
async function step(cassandra: Cassandra, context: Context, tell: (next: Plan) => void) {
  const { ring, reach } = await provide(cassandra, context);
  const seen = await look(reach, ring.data['ledger']);
  const { ledger, reports } = seen;
  await ring.write(ringData(cassandra, ledger));
  // A node that restarts would break the streams to it.
  const paused = reports.get(ledger.leaving ?? '')?.tasks.get('leave')?.state === 'running';
  const [wanted, sets] = [rackSets(cassandra, Object.keys(ledger.members), paused), []];
  for (const set of wanted)
    (sets as unknown[]).push(await own(cassandra, context)(ordinalSets, set));
  const facts = {
    ...seen,
    sets,
    answers: {} as Record<string, string>,
    nowMs: context.clock.now(),
  };
  let next = plan(facts);
  for (; next.wait?.ask; next = plan(facts)) {
    const [node, question] = next.wait.ask;
    facts.answers[question] = await runIn(reach, [node, 'nodetool', question]);
  }
  tell(next);
  for (const action of next.actions) await act(reach, facts, action);
  const written = await ring.write(ringData(cassandra, next.ledger));
  if (written.ledger !== JSON.stringify(ledger)) return 1;
  const pause = Object.keys(facts.answers).length > 0 ? PERIOD_MS.asked : PERIOD_MS.busy;
  return (next.wait ?? next.chore) ? pause + PERIOD_MS.aNode * reports.size : PERIOD_MS.atRest;
}

type Plan = ReturnType<typeof plan>;

async function reconcile(cassandra: Cassandra, context: Context) {
  if (cassandra.metadata.deletionTimestamp) return; // or what goes with it would be made again
  const [message, told] = [faultOf(cassandra), {} as Partial<Plan>];
  let [failure, requeueAfterMs]: [Wait | undefined, number] = [undefined, PERIOD_MS.asked];
  if (message !== undefined) failure = { reason: 'InvalidSpec', message, needsHelp: true };
  try {
    if (!failure)
      requeueAfterMs = await step(cassandra, context, (next) => Object.assign(told, next));
  } catch (error) {
    if (isConflict(error)) return { requeueAfterMs: PERIOD_MS.busy };
    const said = [told.wait?.message, `it is tried again: ${(error as Error).message}`];
    failure = { reason: told.wait?.reason ?? 'Failing', message: said.filter(Boolean).join('; ') };
  }
  const { members, version, lastRepairTime } = told.ledger ?? {};
  const Ready = failure ?? told.wait ?? 'all nodes are ready';
  const Maintained = members && (told.chore ?? 'no snapshot, clean-up or repair is due');
  const ids = Object.entries(members ?? {}).map(([node, one]) => [
    named(cassandra, node),
    one.hostId,
  ]);
  const known = members && {
    nodes: ids.length,
    hostIDs: Object.fromEntries(ids),
    version,
    lastRepairTime,
  };
  const conditions = withKstatus(toldConditions(cassandra, { Ready, Maintained }, context), {
    isStalled: (failure ?? told.wait)?.reason === 'InvalidSpec',
    now: new Date(context.clock.now()),
  });
  const observedGeneration = cassandra.metadata.generation;
  await context.writeStatus({ ...cassandra.status, ...known, observedGeneration, conditions });
  return { requeueAfterMs };
}

const wakes = ({ metadata }: KubernetesObject) => [
  `${metadata.namespace}/${metadata.labels?.[LABEL]}`,
];
const controller = controllerFor(cassandras, {
  owns: [ordinalSets, services, podDisruptionBudgets],
  watches: [pods, persistentVolumeClaims].map((resource) => ({
    resource,
    labelSelector: LABEL,
    wakes,
  })),
  uses: [
    ...[secrets, configMaps].map((kept) => may(kept, 'get', 'create', 'update')),
    ...[pods, persistentVolumeClaims].map((resource) => may(resource, 'delete')),
    ...['exec', 'portforward'].map((way) => may([pods, way], 'get', 'create')),
  ],
  reconcile,
});
const name = 'cassandra-operator';
export const cassandraOperator = defineOperator({
  name,
  kinds: [cassandras],
  controllers: [controller],
});
