// What `why` says when a verification and a migration wait for each other, and what its steps do.
import { expect, test } from 'vitest';
import { ordinalSets, type AnySetSpec } from '../../../src/core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../src/core/api/ordinal/pod-identity.ts';
import { persistentVolumeClaims, pods } from '../../../src/core/api/resources.ts';
import { withSetDefaults } from '../../../src/statefulset/controller/plan/observed-set.ts';
import type { Command } from '../../../src/tools/explain/plan/command.ts';
import type { Reason } from '../../../src/tools/explain/plan/reason.ts';
import { explainSet } from '../../../src/tools/explain/plan/sets/explain-set.ts';
import { Cluster } from '../cluster.ts';
import { factsIn, runCommand } from '../mistakes/finish-rotation.ts';
import { claimTemplates } from '../random-database.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';
import { OTHER_CLASS } from '../reverts/edits.ts';
import { quorumScenario } from '../scenario.ts';
import { describeState } from './ending.ts';
import { isReadyAndComplete } from './outcomes.ts';
import { spreadTemplate } from './random-quorum-set.ts';
import { changeSpec } from './story.ts';

const DEADLOCK = 'VerifyAwaitsMigration';
const CRASHING = 'app:crashes';
const CORRECTED = 'app:corrected';
const SPEC = {
  replicas: 5,
  serviceName: 'db',
  selector: { matchLabels: { app: 'db' } },
  template: spreadTemplate(IMAGES[0]),
  volumeClaimTemplates: claimTemplates('1Gi'),
  podManagementPolicy: 'Parallel',
  minAvailable: 'Majority',
  leader: { selector: { matchLabels: { role: 'primary' } } },
  hooks: { leave: { command: ['leave'] }, verify: { command: ['verify'] } },
  volumeMigration: { image: 'copy' },
  progressDeadlineSeconds: 90,
};
const MIGRATION = {
  volumeClaimTemplates: claimTemplates('2Gi').map((claim) => ({
    ...claim,
    spec: { ...claim.spec, storageClassName: OTHER_CLASS },
  })),
};

const podOf = ({ history }: Cluster, name: string) =>
  history.objects(pods).get(`${NAMESPACE}/${name}`);
const imagesIn = ({ history }: Cluster) =>
  [...history.objects(pods).values()].map(({ spec }) => spec?.containers[0]?.image);

const why = (cluster: Cluster, set = cluster.quorum!.set) =>
  explainSet(withSetDefaults(set), { ...factsIn(cluster), nodes: undefined });
const commandsIn = (reasons: readonly Reason[]) =>
  reasons.flatMap(({ opens }) => opens).flatMap(({ commands }) => commands);

const pass = ({ world }: Cluster, seconds: number) => world.run(world.elapsedMs + seconds * 1000);

async function until(cluster: Cluster, isMet: () => boolean): Promise<void> {
  const { world } = cluster;
  await world.run(world.elapsedMs + 900_000, isMet);
  expect(world.violation).toBeUndefined();
  expect(isMet(), describeState(cluster)).toBe(true);
}

async function edit(cluster: Cluster, spec: object): Promise<void> {
  let isStored = false;
  void changeSpec(cluster, spec).then(() => (isStored = true));
  await until(cluster, () => isStored);
  await pass(cluster, 1);
}

async function start(changes: Partial<AnySetSpec> = {}): Promise<Cluster> {
  const drawn = quorumScenario(1);
  const set = { ...drawn.sets[0]!, spec: { ...SPEC, ...changes } };
  const machines = { leaderElection: false, nodeCount: 5, latencyMs: 5, paceMs: 300 };
  const cluster = new Cluster({ ...drawn, ...machines, sets: [set], steps: [] }, undefined);
  await cluster.start();
  void cluster.users.createClass(OTHER_CLASS);
  void cluster.users.createSet(set);
  cluster.quorum!.start();
  cluster.quorum!.containers.defects.set(CRASHING, 'crashes');
  await until(cluster, () => isReadyAndComplete(cluster.quorum!.set));
  return cluster;
}

/** db-1 returns with the crashing image, which db-4 gets too before its migration has begun. */
async function crashTwoMembers(cluster: Cluster): Promise<void> {
  await edit(cluster, { ordinals: { offline: [1] } });
  await until(cluster, () => !podOf(cluster, 'db-1'));
  await edit(cluster, { ...MIGRATION, template: spreadTemplate(CRASHING) });
  void cluster.users.client.resource(pods).delete({ namespace: NAMESPACE, name: 'db-4' });
  await edit(cluster, { ordinals: { offline: [] } });
  await pass(cluster, 40);
  expect(imagesIn(cluster).filter((image) => image === CRASHING)).toHaveLength(2);
}

async function deadlocked(image: string, changes?: Partial<AnySetSpec>): Promise<Cluster> {
  const cluster = await start(changes);
  await crashTwoMembers(cluster);
  await edit(cluster, { template: spreadTemplate(image) });
  await pass(cluster, 120);
  expect(describeState(cluster)).toMatch(/db-1 app:crashes.*ProgressDeadlineExceeded/);
  return cluster;
}

/** Each reason that `why` gives between now and the end of the rollout. */
async function reasonsUntilComplete(cluster: Cluster): Promise<Set<string>> {
  const reasons = new Set<string>();
  let hasChanged = true;
  cluster.history.onEvent((_event, resource) => {
    hasChanged ||= resource === pods || resource === ordinalSets;
  });
  await until(cluster, () => {
    if (!hasChanged) return isReadyAndComplete(cluster.quorum!.set);
    hasChanged = false;
    const { waits, members } = why(cluster);
    for (const { reason } of [...waits, ...members.flatMap((member) => member.waits)])
      reasons.add(reason);
    return isReadyAndComplete(cluster.quorum!.set);
  });
  return reasons;
}

async function run(cluster: Cluster, command: Command): Promise<void> {
  const { args } = command;
  if (args[0] !== 'wait') return runCommand(cluster, command);
  const [, revision] = /labels\.controller-revision-hash\}=(\S+)/.exec(args.join(' '))!;
  for (const name of args.slice(2, args.indexOf('-n'))) {
    await until(cluster, () => {
      const pod = podOf(cluster, name);
      return pod !== undefined && revisionOf(pod) === revision;
    });
  }
}

test.each([
  ['a corrected image', CORRECTED, {}],
  [
    'the return to the first image, with Undo',
    IMAGES[0],
    { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } } },
  ],
  ['an ordered set', CORRECTED, { podManagementPolicy: 'OrderedReady' }],
])(
  'the steps of why end the deadlock, and take down no second member: %s',
  async (_title, image, changes) => {
    const cluster = await deadlocked(image, changes);
    const database = cluster.quorum!;
    const explained = why(cluster);
    expect(explained.waits).toMatchObject([
      {
        reason: DEADLOCK,
        message: expect.stringMatching(
          /reaches db-1 only after hooks.verify has succeeded in db-4/,
        ),
        byItself: false,
      },
    ]);
    expect(JSON.stringify(explained)).not.toContain('undo');

    let leastServing = Infinity;
    let wasVerifiedFirst: boolean | undefined;
    cluster.history.onEvent(() => {
      leastServing = Math.min(leastServing, database.serving.length);
      if (podOf(cluster, 'db-1')?.spec?.containers[0]?.image === image)
        wasVerifiedFirst ??= !!podOf(cluster, 'db-4')?.metadata.annotations?.[
          'apps.ordinal.dev/verified'
        ];
    });
    for (const command of commandsIn(explained.waits)) await run(cluster, command);
    await until(cluster, () => isReadyAndComplete(database.set) && database.serving.length === 5);

    expect({ leastServing, wasVerifiedFirst }).toEqual({ leastServing: 4, wasVerifiedFirst: true });
    expect(imagesIn(cluster)).toEqual(Array(5).fill(image));
    const claims = [...cluster.history.objects(persistentVolumeClaims).values()];
    expect(claims.map(({ spec }) => spec?.storageClassName)).toEqual(Array(5).fill(OTHER_CLASS));
    expect(database.set.spec?.volumeMigration).toEqual(SPEC.volumeMigration);
    expect(why(cluster).isSettled).toBe(true);
  },
);

test('the deadlock outlasts the broken pod, and why names an earlier failure and an operator', async () => {
  const cluster = await deadlocked(CORRECTED);
  const { users, quorum } = cluster;
  void users.client.resource(pods).delete({ namespace: NAMESPACE, name: 'db-1' });
  const tried = podOf(cluster, 'db-4')!;
  const annotations = { 'apps.ordinal.dev/verify-failed': `${revisionOf(tried)}: exit code 1` };
  void users.patch(pods, tried, { metadata: { annotations } });
  await pass(cluster, 40);
  expect(why(cluster).waits[0]?.message).toMatch(/deadlocked.*failed in db-4: exit code 1$/);

  const owner = { apiVersion: 'a.io/v1', kind: 'Ring', name: 'shop', uid: '1', controller: true };
  const metadata = { ...quorum!.set.metadata, ownerReferences: [owner] };
  const { waits } = why(cluster, { ...quorum!.set, metadata });
  expect([waits[0]?.reason, commandsIn(waits)]).toEqual([DEADLOCK, []]);
});

const UPDATE = { template: spreadTemplate(CORRECTED) };

test.each([
  ['a migration', MIGRATION, ['VolumeMigrates', 'MemberVerifies']],
  ['a verification', UPDATE, ['MemberVerifies']],
  ['both in one edit', { ...MIGRATION, ...UPDATE }, ['VolumeMigrates', 'MemberVerifies']],
])('why reports no deadlock in a sound rollout: %s', async (_title, spec, expected) => {
  const cluster = await start({ replicas: 3 });
  await edit(cluster, spec);
  const reasons = [...(await reasonsUntilComplete(cluster))];
  expect(reasons).toEqual(expect.arrayContaining(expected));
  expect(reasons).not.toContain(DEADLOCK);
});

test.each([
  ['no migration', { volumeMigration: undefined }],
  ['no hooks.verify', { hooks: { leave: SPEC.hooks.leave } }],
  [
    'a migration that may begin while a member is down',
    { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } } },
  ],
])('why reports no deadlock if the correction works unaided: %s', async (_title, changes) => {
  const cluster = await start(changes);
  await crashTwoMembers(cluster);
  await edit(cluster, UPDATE);
  expect(await reasonsUntilComplete(cluster)).not.toContain(DEADLOCK);
});
