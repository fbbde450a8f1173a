// Runs a story, and compares what the tools announce for its change with what the cluster then
// does. Every expected value is read from the objects that the API server stores.
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../src/core/api/meta/object.ts';
import {
  namespaces,
  persistentVolumeClaims,
  pods,
  secrets,
} from '../../../src/core/api/resources.ts';
import { seededRandom } from '../../../src/core/base/random.ts';
import type { Forecast } from '../../../src/tools/explain/forecast.ts';
import { isReady } from '../plan-rules.ts';
import { NAMESPACE } from '../random-set.ts';
import { ForecastCluster } from './forecast-cluster.ts';
import { STATES, storyOf, type Story } from './stories.ts';
import { User, type Announcement } from './user.ts';

/** Long enough for any rollout here, and shorter than the progress deadline. */
const ROLLOUT_SECONDS = 120;
/** A stalled set is judged again within this time. */
const JUDGEMENT_SECONDS = 15;

export interface Comparison {
  readonly seed: number;
  readonly story: Story;
  readonly deletions: number;
  /** Wrong statements about deleted PVCs. There must be none. */
  readonly aboutData: readonly string[];
  /** The other differences, each beginning with its kind. */
  readonly others: readonly string[];
}

export const compareSeed = (seed: number) =>
  compareStory(storyOf(seededRandom(seed), STATES[seed % STATES.length]!), seed);

/** Undefined if the command refuses the change, or has nothing to change. */
export async function compareStory(story: Story, seed: number): Promise<Comparison | undefined> {
  const cluster = new ForecastCluster(seed);
  await cluster.start();
  const user = new User(cluster);
  const { users } = cluster;
  const enforce = (level: string) => {
    const metadata = { labels: { 'pod-security.kubernetes.io/enforce': level } };
    const patch = { type: 'merge', body: { metadata } } as const;
    return cluster.until(users.client.resource(namespaces).patch({ name: NAMESPACE }, patch));
  };
  const createSecret = (name: string) => {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: NAMESPACE } };
    return cluster.until(users.client.resource(secrets).create(secret));
  };
  await enforce('baseline');
  await createSecret('password');
  const before = await takeSteps(story.before, user, cluster);
  const seen = record(cluster, before);
  const announced = await cluster.until(user.change(story.change));
  if (!announced) return undefined;
  await cluster.pass(ROLLOUT_SECONDS);
  const others = differences(announced.forecast, { ...seen, before, after: cluster.pods });

  await enforce('privileged');
  await cluster.pass(JUDGEMENT_SECONDS);
  await cluster.until(user.start());
  cluster.unready.clear();
  cluster.failsToLeave = false;
  for (const name of ['pasword', 'later']) await createSecret(name);
  // A failing hook is tried again after a back-off.
  await cluster.pass(3 * ROLLOUT_SECONDS);
  const aboutData = wrongAboutData(announced, { story, before, deleted: seen.deleted });
  return { seed, story, deletions: seen.deleted.length, aboutData, others };
}

interface Before {
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  /** The UIDs of the PVCs that have belonged to one of the replicas. */
  readonly ofReplicas: ReadonlySet<string>;
}

async function takeSteps(steps: Story['before'], user: User, cluster: ForecastCluster) {
  const claims = () => [...cluster.history.objects(persistentVolumeClaims).values()];
  const ofReplicas = new Set<string>();
  let replicas = 0;
  for (const step of steps) {
    await cluster.until(user.take(step));
    await cluster.pass(step.does === 'apply' ? ROLLOUT_SECONDS / 2 : 40);
    if (step.does === 'apply') ({ replicas } = step.settings);
    for (const claim of claims())
      if (Number(nameOf(claim).at(-1)) < replicas) ofReplicas.add(uidOf(claim));
  }
  return { pods: cluster.pods, claims: claims(), ofReplicas };
}

/** Records from now on what happens to pods and PVCs. */
function record({ history, world }: ForecastCluster, before: Before) {
  const seen = {
    steps: [] as { text: string; atMs: number }[],
    created: [] as string[],
    grown: [] as string[],
    deleted: [] as PersistentVolumeClaim[],
  };
  const known = new Map([...before.pods, ...before.claims].map((one) => [uidOf(one), one]));
  const stopped = new Set<string>();
  const sizeOf = ({ spec }: PersistentVolumeClaim) => spec?.resources?.requests?.['storage'];
  history.onEvent((_event, resource) => {
    if (resource !== pods && resource !== persistentVolumeClaims) return;
    const objects = [...history.objects(resource).values()];
    const present = new Set(objects.map(uidOf));
    const step = (text: string) => seen.steps.push({ text, atMs: world.nowMs });
    const stop = (name: string) => void (step(`stop ${name}`), stopped.add(name));
    for (const [uid, old] of known) {
      if (old.kind !== resource.kind || present.has(uid)) continue;
      known.delete(uid);
      if (resource !== pods) seen.deleted.push(old as PersistentVolumeClaim);
      else if (!isTerminating(old)) stop(nameOf(old));
    }
    for (const object of objects) {
      const old = known.get(uidOf(object));
      const name = nameOf(object);
      known.set(uidOf(object), object);
      if (resource === pods) {
        if (!old && !stopped.has(name)) step(`start ${name}`);
        if (old && !isTerminating(old) && isTerminating(object)) stop(name);
      } else if (!old) seen.created.push(name);
      else if (sizeOf(old as PersistentVolumeClaim) !== sizeOf(object)) seen.grown.push(name);
    }
  });
  return seen;
}

const listed = (names: readonly string[] = []) => [...new Set(names)].toSorted().join() || 'none';

function differing(what: string, said: readonly string[] | undefined, real: readonly string[]) {
  const left = listed(said);
  const right = listed(real);
  return left === right ? [] : [`${what}: announced ${left}, but the cluster had ${right}`];
}

type Outcome = ReturnType<typeof record> & { before: Before; after: readonly Pod[] };

function differences({ rollout }: Forecast, outcome: Outcome): string[] {
  if (!rollout) return ['no forecast'];
  const stopped = new Set<string>();
  const remaining = new Set(outcome.before.pods.map(nameOf));
  const steps = rollout.steps.flatMap(({ pod, does, turn }) => {
    if (does === 'end') remaining.delete(pod);
    else remaining.add(pod);
    if (does === 'start') return stopped.has(pod) ? [] : { text: `start ${pod}`, turn };
    stopped.add(pod);
    return { text: `stop ${pod}`, turn };
  });
  const texts = (list: readonly { text: string }[]) => [
    list
      .map(({ text }) => text)
      .toSorted()
      .join(),
  ];
  const times = [...outcome.steps];
  const timed = steps.map((step) => {
    const at = times.findIndex(({ text }) => text === step.text);
    return { ...step, atMs: at < 0 ? NaN : times.splice(at, 1)[0]!.atMs };
  });
  const late = timed.find((one) => timed.some((two) => one.turn < two.turn && one.atMs > two.atMs));
  return [
    ...differing('pods', texts(steps), texts(outcome.steps)),
    ...(late ? [`order: ${late.text} came later than announced`] : []),
    ...differing('remaining pods', [...remaining], outcome.after.map(nameOf)),
    ...differing('all ready', [`${rollout.reachesEnd}`], [`${isFinished(outcome.after)}`]),
    ...differing('new PVCs', rollout.newClaims, outcome.created),
    ...differing('expanded PVCs', rollout.grownClaims, outcome.grown),
  ];
}

const isFinished = (all: readonly Pod[]) =>
  all.every((pod) => isReady(pod) && !pod.metadata.annotations?.['apps.ordinal.dev/leaving']);

function wrongAboutData(
  { forecast, question, ofLint, ofAudit }: Announcement,
  { story, before, deleted }: { story: Story; before: Before; deleted: PersistentVolumeClaim[] },
): string[] {
  const existed = new Set(before.claims.map(uidOf));
  // An extra member has only a copy, unless it got the PVC of an earlier member. Only its pod shows
  // that it is one, so the PVC of a stopped one may hold anything, and needs the question.
  const hasOwnData = (claim: PersistentVolumeClaim) =>
    !before.pods.some((pod) => nameOf(claim) === `data-${nameOf(pod)}`) ||
    before.ofReplicas.has(uidOf(claim));
  const lost = deleted.filter((claim) => existed.has(uidOf(claim)) && hasOwnData(claim));
  const named = (text: string) => text.match(/data-db-\d/g) ?? [];
  const asked = named((question.match(/PVC \S+( in \S+)? is (being )?deleted/g) ?? []).join());
  // An apply also asks if a member is to start without the data of the one that it replaces.
  const isNeedless = lost.length === 0 && question !== '' && !/data-left-behind/.test(question);
  // A PVC that was being deleted disappears anyway, which shows nothing about the scale-down.
  const terminating = before.claims.filter(isTerminating).map(nameOf);
  const byScaling = (names: string[]) => names.filter((name) => !terminating.includes(name));
  const scaled = byScaling(lost.map(nameOf));
  return [
    ...differing('question', asked, lost.map(nameOf)),
    ...(isNeedless ? [`a harmless change got the question: ${question}`] : []),
    ...differing(
      'deleted PVCs',
      forecast.deletedClaims?.map(({ name }) => name),
      deleted.map(nameOf),
    ),
    ...(ofLint !== undefined && knowsAllFromManifests(story)
      ? differing('lint', byScaling(named(ofLint)), scaled)
      : []),
    ...(ofAudit
      ? differing(
          'audit',
          scaled.filter((name) => ofAudit.includes(name)),
          scaled,
        )
      : []),
  ];
}

/** Two manifests show neither the state of a set nor the PVCs of an earlier scale-down. */
function knowsAllFromManifests({ state, before }: Story): boolean {
  const sizes = before.flatMap((step) => (step.does === 'apply' ? step.settings.replicas : []));
  return state === 'healthy' && new Set(sizes).size === 1;
}
