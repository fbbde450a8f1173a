// One seed: a set over two or three clusters is changed while links are cut, controllers die and
// clusters are lost. Then all faults are healed. The set must converge, and disappear when it is
// deleted.
import { nameOf } from '../../../src/core/api/meta/object.ts';
import {
  type AnySetSpec,
  ordinalSets,
  type SetCluster,
} from '../../../src/core/api/ordinal/any-set.ts';
import {
  formatOrdinals,
  ordinalsIn,
  parseOrdinals,
} from '../../../src/core/api/ordinal/ordinal-ranges.ts';
import { type Random, seededRandom } from '../../../src/core/base/random.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { SET, type Site } from './site.ts';
import { reasonOf, Sites, templateOf } from './sites.ts';

export type DividedBug = 'budgets-ask-nothing';

const STEPS = 14;
const ORDINALS = [0, 1, 2, 3, 4, 5];
const END_MS = 240_000;

interface Run {
  readonly sites: Sites;
  readonly random: Random;
  /** Else there are drains: a budget can't know of a cluster that is lost behind a cut. */
  readonly losesClusters: boolean;
}

const pick = <T>(random: Random, list: readonly T[]) => list[random.integer(list.length)] as T;

/** Resolves with the clusters; their world has the violation, if there is one. */
export async function runDivided(seed: number, bug?: DividedBug): Promise<Sites> {
  const random = seededRandom(seed ^ 0xd171);
  const names = ['a', 'b', 'c'].slice(0, 2 + random.integer(2));
  const onSend = bug === 'budgets-ask-nothing' ? withoutQuorum : undefined;
  const sites = new Sites({ seed, names, onSend });
  try {
    await play({ sites, random, losesClusters: random.integer(3) > 0 });
  } catch (error) {
    if (!sites.world.violation) throw error;
  }
  return sites;
}

export function randomDividedSpec(
  { random, losesClusters }: Omit<Run, 'sites'>,
  names: readonly string[],
): Partial<AnySetSpec> {
  const fence = losesClusters && random.integer(2) === 0;
  return {
    replicas: 5,
    minAvailable: 3 + random.integer(2),
    podManagementPolicy: pick(random, ['OrderedReady', 'Parallel']),
    clusters: divided(
      random,
      names.map((context) => ({ context })),
    ),
    hooks: {
      join: { command: ['join'] },
      ...(fence && { fence: { command: ['fence'], container: 'main', afterSeconds: 8 } }),
    },
  };
}

async function play(run: Run): Promise<void> {
  const { sites, random } = run;
  const names = sites.all.map(({ name }) => name);
  await sites.start();
  const spec = randomDividedSpec(run, names);
  await sites.apply(pick(random, names), spec);
  // The same manifest in another one, too, unless its copy is there already.
  await sites.apply(pick(random, names), spec).catch(() => {});
  await sites.pass(random.integer(20_000));
  for (let step = 0; step < STEPS && !sites.world.violation; step++) {
    await pick(random, HAPPENINGS)(run);
    await sites.pass(random.integer(pick(random, [300, 3000, 20_000])));
  }
  if (!sites.world.violation) await mend(run);
  if (!sites.world.violation) await remove(sites);
}

function withoutQuorum(request: TransportRequest): TransportRequest {
  const { kind, spec } = (request.body ?? {}) as { kind?: string; spec?: object };
  if (kind !== 'PodDisruptionBudget') return request;
  return { ...request, body: { ...request.body, spec: { ...spec, minAvailable: 0 } } };
}

function divided(random: Random, clusters: readonly SetCluster[]): SetCluster[] {
  const owners = ORDINALS.map(() => pick(random, clusters));
  return clusters.map(({ ordinals: _before, ...one }, at) => {
    const own = ORDINALS.filter((ordinal) => owners[ordinal] === clusters[at]);
    return own.length > 0 ? { ...one, ordinals: formatOrdinals(own) } : one;
  });
}

function atHome(change: (spec: AnySetSpec, run: Run) => Partial<AnySetSpec>) {
  return async (run: Run) => {
    const { home } = run.sites;
    if (home?.isOn) await run.sites.edit(home.name, (spec) => change(spec, run));
  };
}

const update = atHome((_, { sites }) => ({ template: templateOf(`app:${sites.world.elapsedMs}`) }));

function cut({ sites, random }: Run): void {
  const from = pick(random, sites.all);
  const to = pick(random, sites.all);
  if (from === to) return;
  const how = pick(random, ['refuses', 'holds'] as const);
  sites.world.log('world', `the way from ${from.name} to ${to.name} ${how}`);
  from.cuts.set(to.name, how);
  if (random.integer(3) > 0) to.cuts.set(from.name, how);
}

function heal({ sites, random }: Run): void {
  sites.world.log('world', 'all ways are open');
  for (const site of sites.all) {
    site.cuts.clear();
    for (const arrive of site.held.splice(0)) sites.world.schedule(random.integer(30_000), arrive);
  }
}

/** A person switches a cluster off, and says so where it counts. */
async function lose({ sites, random }: Run): Promise<void> {
  const on = sites.all.filter(({ isOn, set }) => isOn && set?.status?.division);
  if (on.length < 2) return;
  const lost = pick(random, on);
  sites.switchOff(lost.name);
  await sites.pass(random.integer(15_000));
  const others = on.filter(({ isOn }) => isOn);
  const told = sites.home?.isOn ? sites.home : pick<Site | undefined>(random, others);
  if (!told) return;
  for (const { name, isOn } of sites.all) {
    if (!isOn || name === told.name) await sites.say(told.name, name, isOn ? undefined : true);
  }
}

async function drain({ sites, random }: Run): Promise<void> {
  for (let tries = 0; tries < 4; tries++) {
    const site = pick(random, sites.all);
    if (site.pods.length > 0) await sites.evict(site, nameOf(pick(random, site.pods)));
  }
}

const HAPPENINGS: readonly ((run: Run) => unknown)[] = [
  update,
  update,
  atHome((_, { random }) => ({ replicas: 5 + random.integer(2) })),
  atHome(({ clusters = [] }, { random }) => ({ clusters: divided(random, clusters) })),
  cut,
  cut,
  heal,
  heal,
  ({ sites, random }) => {
    const { isOn, engine } = pick(random, sites.all);
    if (isOn) engine.crash(random.integer(3000));
  },
  (run) => (run.losesClusters ? lose(run) : drain(run)),
  (run) => (run.losesClusters ? pick(run.random, run.sites.all).switchOn() : drain(run)),
];

async function mend(run: Run): Promise<void> {
  const { sites } = run;
  heal(run);
  for (const site of sites.all) site.switchOn();
  await sites.pass(40_000);
  const lift = atHome(({ clusters }) => ({
    clusters: clusters?.map((cluster) => ({ ...cluster, fenced: false })),
  }));
  // A hook that ran till now may have switched one off.
  for (const site of sites.all) site.switchOn();
  await lift(run);
  await sites.pass(END_MS, () => lackOf(sites) === undefined);
  const lack = lackOf(sites);
  if (lack) sites.world.fail('comesRight', lack);
}

function lackOf(sites: Sites): string | undefined {
  const set = sites.home?.set;
  const { clusters = [], replicas = 0, template } = set?.spec ?? {};
  if (reasonOf(set, 'Progressing') !== 'Complete')
    return `not complete: ${JSON.stringify(set?.status)}`;
  const wanted = clusters.flatMap(({ context, ordinals }) =>
    ordinalsIn(parseOrdinals(ordinals)).flatMap((n) => (n < replicas ? `${context}/db-${n}` : [])),
  );
  if (sites.running.join() !== wanted.join()) return `${sites.running.join()} for ${wanted.join()}`;
  const image = template?.spec?.containers[0]?.image;
  const old = sites.all
    .flatMap(({ pods }) => pods)
    .find((pod) => pod.spec?.containers[0]?.image !== image);
  if (old) return `${nameOf(old)} is not up to date`;
  const odd = sites.all.find(
    ({ set: own }) =>
      reasonOf(own, 'ClustersReady') !== 'AllAnswer' || own?.status?.readyReplicas !== replicas,
  );
  return odd && `${odd.name} says ${JSON.stringify(odd.set?.status)}`;
}

async function remove(sites: Sites): Promise<void> {
  const { claims, home, world } = sites;
  await sites.during((home as Site).users.client.resource(ordinalSets).delete(SET));
  const isGone = () => sites.all.every(({ set, pods }) => !set && pods.length === 0);
  await sites.pass(END_MS, isGone);
  if (!isGone()) world.fail('goes', 'the set or its pods are still there');
  if (sites.claims.join() !== claims.join()) world.fail('claimsStay', sites.claims.join());
}
