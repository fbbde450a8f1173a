import { expect, test } from 'vitest';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { seededRandom, type Random } from '../../../../core/base/random.ts';
import { DeploymentSimulation } from './simulation.fixture.ts';

const rolling = (maxSurge: number | string, maxUnavailable: number | string) => ({
  strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge, maxUnavailable } },
});

test('a new Deployment gets one ReplicaSet with the same number of replicas and revision 1', () => {
  const world = new DeploymentSimulation();
  expect(world.roll()).toEqual([{ one: 3 }]);
  expect(world.progress()).toBe('NewReplicaSetAvailable');
  expect(world.sets[0]?.metadata.annotations).toMatchObject({
    'deployment.kubernetes.io/revision': '1',
    'deployment.kubernetes.io/desired-replicas': '3',
    'deployment.kubernetes.io/max-replicas': '4',
  });
});

test('a rolling update exceeds the desired replicas by at most maxSurge', () => {
  const world = new DeploymentSimulation(rolling(1, 0));
  world.roll();
  world.useImage('two');
  expect(world.roll()).toEqual([
    { one: 3, two: 1 },
    { one: 2, two: 1 },
    { one: 2, two: 2 },
    { one: 1, two: 2 },
    { one: 1, two: 3 },
    { one: 0, two: 3 },
  ]);
});

test('a rolling update without surge makes at most maxUnavailable pods unavailable', () => {
  const world = new DeploymentSimulation(rolling(0, 1));
  world.roll();
  world.useImage('two');
  world.step();
  expect(world.sizes()).toEqual({ one: 2, two: 0 });
  world.step();
  expect(world.sizes()).toEqual({ one: 2, two: 1 });
  world.step();
  expect(world.sizes(), 'the new pod does not serve yet').toEqual({ one: 2, two: 1 });
});

test('an update removes unready old pods first', () => {
  const world = new DeploymentSimulation(rolling(1, 1));
  world.roll();
  world.settle({ ready: 1 });
  world.useImage('two');
  world.step();
  expect(world.sizes()).toEqual({ one: 2, two: 1 });
});

test('Recreate ends the old pods before the first new one starts', () => {
  const world = new DeploymentSimulation({ strategy: { type: 'Recreate' } });
  world.roll();
  world.useImage('two');
  world.step();
  expect(world.sizes()).toEqual({ one: 0 });
  world.step();
  expect(world.sizes(), 'they are still there').toEqual({ one: 0 });
  world.settle();
  world.step();
  expect(world.sizes()).toEqual({ one: 0, two: 3 });
});

test('scaling during a rolling update scales the old and the new ReplicaSet proportionally', () => {
  const world = new DeploymentSimulation({ replicas: 10, ...rolling(3, 2) });
  world.roll();
  world.useImage('two');
  world.step();
  expect(world.sizes()).toEqual({ one: 8, two: 3 });
  world.step();
  expect(world.sizes()).toEqual({ one: 8, two: 5 });
  world.change({ replicas: 15 });
  world.step();
  expect(world.sizes()).toEqual({ one: 11, two: 7 });
});

test('scaling during an update ignores the proportions if too few ready pods would remain', () => {
  const world = new DeploymentSimulation({ replicas: 6, ...rolling('25%', '20%') });
  world.roll();
  world.useImage('two');
  world.step();
  world.step();
  expect(world.sizes()).toEqual({ one: 5, two: 3 });
  world.settle({ image: 'one' });
  world.settle({ image: 'two', ready: 0 });
  world.change({ replicas: 3 });
  world.step();
  expect(world.sizes(), 'in proportion it would be 2 and 2').toEqual({ one: 3, two: 1 });
});

test('a paused Deployment scales but does not roll out, and the pause does not count for its deadline', () => {
  const world = new DeploymentSimulation();
  world.roll();
  world.change({ paused: true });
  world.useImage('two');
  world.change({ replicas: 5 });
  expect(world.roll()).toEqual([{ one: 5 }]);
  expect(world.progress()).toBe('DeploymentPaused');
  world.nowMs += 3_600_000;
  world.change({ paused: false });
  world.step();
  expect(world.progress()).toBe('NewReplicaSetCreated');
});

test('rolling back to an earlier template reuses its ReplicaSet, which becomes the newest revision', () => {
  const world = new DeploymentSimulation();
  world.roll();
  const first = world.sets.map(nameOf);
  world.useImage('two');
  world.roll();
  world.useImage('one');
  world.roll();
  expect(world.sizes()).toEqual({ one: 3, two: 0 });
  const back = world.sets.find((set) => first.includes(nameOf(set)));
  expect(back?.metadata.annotations).toMatchObject({
    'deployment.kubernetes.io/revision': '3',
    'deployment.kubernetes.io/revision-history': '1',
  });
});

test('a rollout without progress is checked again at its deadline, and gets ProgressDeadlineExceeded', () => {
  const world = new DeploymentSimulation({ progressDeadlineSeconds: 10 });
  world.step();
  const { recheckMs = 0 } = world.step();
  expect(recheckMs).toBe(10_001);
  world.nowMs += recheckMs - 1;
  world.step();
  expect(world.progress()).toBe('NewReplicaSetCreated');
  world.nowMs += 1;
  expect(world.step().recheckMs).toBeUndefined();
  expect(world.progress()).toBe('ProgressDeadlineExceeded');
});

test('a revision above Number.MAX_SAFE_INTEGER is incremented exactly', () => {
  const world = new DeploymentSimulation();
  world.roll();
  const annotations = { 'deployment.kubernetes.io/revision': '3546343826724305832' };
  world.sets = world.sets.map((set) => ({ ...set, metadata: { ...set.metadata, annotations } }));
  world.useImage('two');
  world.roll();
  expect(world.sets.at(-1)?.metadata.annotations).toMatchObject({
    'deployment.kubernetes.io/revision': '3546343826724305833',
  });
});

test('the oldest ReplicaSets beyond revisionHistoryLimit are deleted', () => {
  const world = new DeploymentSimulation({ revisionHistoryLimit: 1 });
  for (const image of ['one', 'two', 'three']) {
    world.useImage(image);
    world.roll();
  }
  expect(world.sizes()).toEqual({ two: 0, three: 3 });
});

test("a ReplicaSet's failure to create pods is reported", () => {
  const world = new DeploymentSimulation();
  world.step();
  const failure = { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: 'no' };
  world.sets = world.sets.map((set) => ({
    ...set,
    status: { replicas: 0, conditions: [failure] },
  }));
  expect(world.step().status.conditions).toContainEqual(expect.objectContaining(failure));
  world.settle();
  const types = world.step().status.conditions?.map(({ type }) => type);
  expect(types).toEqual(['Available', 'Progressing']);
});

/** Simulates a ReplicaSet controller that syncs at random times. New pods never become ready. */
class Pods {
  readonly #world = new DeploymentSimulation({
    replicas: 10,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } },
  });
  readonly #random: Random;
  readonly #ready = new Map<string, number>();

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  get ready(): number {
    return [...this.#ready.values()].reduce((sum, count) => sum + count, 0);
  }

  /** The Deployment is synced whenever one of its ReplicaSets changes. */
  run(change: (world: DeploymentSimulation) => void, { works }: { works: boolean }): void {
    change(this.#world);
    for (let turn = 0; turn < 200; turn++) {
      if (this.#random.integer(2) === 0) this.#world.step();
      else this.#keepUp(works);
    }
  }

  #keepUp(works: boolean): void {
    const { sets } = this.#world;
    const chosen = sets[this.#random.integer(sets.length)];
    this.#world.sets = sets.map((set) => {
      if (set !== chosen) return set;
      const name = set.metadata.uid ?? '';
      const size = set.spec?.replicas ?? 0;
      // It counts first, and then removes those that are not ready before others.
      const before = this.#ready.get(name) ?? 0;
      const counts = { availableReplicas: before, readyReplicas: before };
      this.#ready.set(name, works ? size : Math.min(before, size));
      const observedGeneration = set.metadata.generation ?? 0;
      return { ...set, status: { replicas: size, ...counts, observedGeneration } };
    });
  }
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'a stale ReplicaSet status does not make the controller remove too many pods: seed %i',
  (seed) => {
    const pods = new Pods(seed);
    pods.run(() => {}, { works: true });
    expect(pods.ready).toBe(10);
    pods.run((world) => world.useImage('broken'), { works: false });
    expect(pods.ready).toBe(8);
    pods.run((world) => world.change({ replicas: 15 }), { works: false });
    pods.run((world) => world.change({ replicas: 7 }), { works: false });
    expect(pods.ready).toBeGreaterThanOrEqual(5);
  },
);
