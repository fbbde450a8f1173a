// The operator of MongoDB: asks all members, has the next step planned, takes it, and tells.
import { connectToPod, controllerFor, defineOperator, isControlledBy, may } from 'ordinalset';
import { keepSnapshots, markPod, podTrouble, toldConditions, watching } from 'ordinalset';
import { ordinalSets, pods, secrets, services, volumeSnapshots } from 'ordinalset';
import { findCondition, isStalled, withKstatus } from 'ordinalset';
import type { KubernetesObject, Pod } from 'ordinalset';
import { isInStep, readReport } from './look.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { hostOf, IN_STEP, LABEL, labelsOf, nameOf, PORT, REPLICA_SET, ROLE } from './objects.ts';
import { serviceOf, setOf, wantedOrdinals } from './objects.ts';
import { backupSource, ordinalsFor, plan, primaryOf, type Facts, type Step } from './plan.ts';
import { logIn, type Run } from './session.ts';
import { keepUsers, keyOf, type Context } from './users.ts';

/** How it gets to members, and how often it looks; tests have others. */
const USUAL = { connect: connectToPod, busyMs: 1000, atRestMs: 5000, answerMs: 5000 };
/** Connections end then, whatever they wait for. */
const CALL_MS = 60_000;

type Call = Context &
  typeof USUAL & { readonly runs: Map<number, Run>; readonly sets: NonNullable<Facts['set']>[] };

async function look({ mongodb, set, ...found }: Facts, call: Call): Promise<void> {
  const [{ namespace = '' }, key] = [mongodb.metadata, await keyOf(mongodb, call)];
  const ask = async (pod: Pod) => {
    const [name = '', late] = [pod.metadata.name, new AbortController()];
    const at = Number(name.split('-').at(-1));
    found.pods.set(at, pod);
    if (pod.metadata.deletionTimestamp) return found.silent.set(at, 'is stopping');
    const isRunning = pod.status?.containerStatuses?.some(({ state }) => state?.running);
    if (!isRunning) return found.silent.set(at, podTrouble(pod) ?? 'is starting');
    const timer = call.clock.schedule(call.answerMs, () => late.abort(new Error('too late')));
    const signal = AbortSignal.any([call.signal, late.signal]);
    try {
      const stream = await call.connect(call.connection, {
        namespace,
        pod: name,
        port: PORT,
        signal,
      });
      const run = await logIn(stream, key.replaceAll(/\s/g, ''));
      found.reports.set(at, await readReport(run));
      return call.runs.set(at, run);
    } catch (error) {
      return found.silent.set(
        at,
        podTrouble(pod) ?? `does not answer: ${(error as Error).message}`,
      );
    } finally {
      timer.cancel();
    }
  };
  const all = call.cached(pods).list(namespace);
  await Promise.all(all.filter((pod) => set && isControlledBy(pod, set)).map(ask));
}

const failing =
  (about?: Step) =>
  (error: Error): Step => {
    const message = about ? `${about.message}: ${error.message}` : error.message;
    return { reason: 'Failing', message, needsHelp: true };
  };

async function work(facts: Facts, call: Call): Promise<Step | undefined> {
  const [{ mongodb, reports }, { namespace = '', name = '' }] = [facts, facts.mongodb.metadata];
  const there = [facts.set, call.cached(services).get({ namespace, name })];
  const foreign = there.find((one) => one && one.metadata.labels?.[LABEL] !== name);
  if (foreign) throw new Error(`there is a ${foreign.kind} ${name} of somebody else`);
  await look(facts, call);
  const primary = primaryOf(facts);
  // The engine goes by these. A silent member may be cut off from us only, and stays as it is.
  for (const [at, pod] of facts.pods) {
    const [state, role] = [reports.get(at)?.state, at === primary ? 'primary' : undefined];
    const gates = state ? { [IN_STEP]: isInStep(state) } : {};
    if (state || primary >= 0) await markPod(call.client, pod, { labels: { [ROLE]: role }, gates });
  }
  // Whatever state the members are in: the cure may be in the spec.
  await call.own(services, serviceOf(mongodb));
  const isNew = !mongodb.status?.wasInitiated;
  const set = await call.own(ordinalSets, setOf(mongodb, ordinalsFor(facts), isNew));
  call.sets.push(set);
  const [step, run] = [plan({ ...facts, set }), call.runs.get(primary)];
  const act = async () => {
    if (!step?.command) return await (run && keepUsers(mongodb, call, run));
    // Else MongoDB refuses the changes that would alter the default, such as an arbiter.
    if (run && (await run({ getDefaultRWConcern: 1 }))['defaultWriteConcernSource'] !== 'global') {
      await run({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 'majority' } });
    }
    await call.runs.get(step.to ?? -1)?.(step.command);
  };
  return await act().then(() => step, failing(step));
}

/** The journal is on the same volume: no lock is needed, which a crash would leave behind. */
async function backUp(facts: Facts, call: Call) {
  const [{ mongodb }, at = -1] = [facts, backupSource(facts)];
  const source = async () => {
    if (await call.runs.get(at)?.({ fsync: 1 })) return `data-${nameOf(mongodb, at)}`;
    return { reason: 'NoSecondary', message: 'no secondary is in step with a primary' };
  };
  const { backup } = mongodb.spec;
  if (!backup) return findCondition(mongodb.status?.conditions, 'BackedUp') && 'none is asked for';
  return await keepSnapshots(mongodb, { ...backup, labels: labelsOf(mongodb), source }, call);
}

function statusOf(facts: Facts) {
  const [{ mongodb, reports }, primary] = [facts, primaryOf(facts)];
  const listed = reports.get(primary)?.config?.members;
  const ordinals = [...facts.pods.keys()].sort((a, b) => a - b);
  const members = ordinals.map((at) => {
    const votes = listed?.find(({ host }) => host === hostOf(mongodb, at))?.votes ?? 0;
    return { name: nameOf(mongodb, at), state: reports.get(at)?.state ?? 'DOWN', votes };
  });
  const seeds = wantedOrdinals(mongodb).slice(0, Math.min(3, mongodb.spec.members));
  return {
    uri: `mongodb://${seeds.map((at) => hostOf(mongodb, at)).join()}/?replicaSet=${REPLICA_SET}`,
    primary: listed && nameOf(mongodb, primary),
    wasInitiated: primary >= 0 || mongodb.status?.wasInitiated === true,
    readyMembers: members.filter(({ state }) => isInStep(state)).length,
    members,
  };
}

async function reconcile(mongodb: MongoDB, context: Context, reach: typeof USUAL) {
  if (mongodb.metadata.deletionTimestamp) return undefined;
  const [{ namespace = '', name = '' }, end] = [mongodb.metadata, new AbortController()];
  const timer = context.clock.schedule(CALL_MS, () => end.abort(new Error('it takes too long')));
  const signal = AbortSignal.any([context.signal, end.signal]);
  const call: Call = { ...context, ...reach, signal, runs: new Map<number, Run>(), sets: [] };
  const set = context.cached(ordinalSets).get({ namespace, name });
  const facts: Facts = { mongodb, set, pods: new Map(), reports: new Map(), silent: new Map() };
  const step = await work(facts, call).catch(failing());
  const BackedUp = await backUp(facts, call).catch(failing());
  timer.cancel();
  end.abort(new Error('it is done'));
  const isQuiet = !step?.command && !step?.needsHelp;
  const told = { Ready: step ? { ...step, isQuiet } : 'all members are in step', BackedUp };
  const conditions = withKstatus(toldConditions(mongodb, told, context), {
    isStalled: call.sets.some(isStalled),
    now: new Date(context.clock.now()),
  });
  const observedGeneration = mongodb.metadata.generation;
  await context.writeStatus({ ...statusOf(facts), observedGeneration, conditions });
  return { requeueAfterMs: step || typeof BackedUp === 'object' ? reach.busyMs : reach.atRestMs };
}

export function mongodbOperatorWith(reach: Partial<typeof USUAL>) {
  const wakes = ({ metadata: at }: KubernetesObject) => [`${at.namespace}/${at.labels?.[LABEL]}`];
  const labelled = { labelSelector: LABEL, wakes };
  const controller = controllerFor(mongodbs, {
    owns: [ordinalSets, services],
    watches: [watching(pods, labelled), watching(secrets, labelled)],
    uses: [
      may(secrets, 'create'),
      may(pods, 'patch'),
      may([pods, 'status'], 'patch'),
      may([pods, 'portforward'], 'get', 'create'),
      may(volumeSnapshots, 'list', 'create', 'delete'),
    ],
    reconcile: (mongodb, context) => reconcile(mongodb, context, { ...USUAL, ...reach }),
  });
  return defineOperator({ name: 'mongodb-operator', kinds: [mongodbs], controllers: [controller] });
}

export const mongodbOperator = mongodbOperatorWith({});
