// The scenarios. Each turns the layout of an application into a schedule, or says why it has none.
import { isReplicated, type GroupLayout, type ApplicationLayout } from '../layout.ts';
import type { ScenarioName } from '../report.ts';
import type { FaultName, Schedule, Step, FaultTarget } from './schedule.ts';

export interface ScenarioInput {
  readonly layout: ApplicationLayout;
  readonly isChart: boolean;
}

type Plan = Schedule | { readonly skip: string };

const inject = (fault: FaultName, target?: FaultTarget): Step => ({
  do: 'inject',
  fault,
  ...(target && { target }),
});
const REACT = { do: 'react' } as const;
const HEAL = { do: 'heal' } as const;
const RECOVER = { do: 'recover' } as const;
const OUTAGE = [REACT, HEAL, RECOVER];
/**
 * Lets the workload write before a power loss. The volumes were flushed when their files were
 * listed, so only later writes can be lost.
 */
const WRITE: Step = { do: 'wait', ms: 1500 };

const targetGroups = ({ groups }: ApplicationLayout) => groups.filter(({ isTarget }) => isTarget);

const membersOf = ({ object, members }: GroupLayout): FaultTarget[] =>
  members.map((_member, index) => ({ group: object, index }));

function nodesOf(layout: ApplicationLayout): FaultTarget[] {
  const nodes = targetGroups(layout).flatMap(({ members }) => members.map(({ node }) => node));
  return [...new Set(nodes)].map((node) => ({ node }));
}

function withWrites(layout: ApplicationLayout, steps: Schedule): Schedule {
  return layout.databases.length > 0 ? [WRITE, ...steps] : steps;
}

function eachReplicated(
  { databases }: ApplicationLayout,
  loss: string,
  stepsOf: (role: (name: 'leader' | 'follower') => FaultTarget) => Schedule,
): Plan {
  const replicated = databases.filter(
    (layout) => isReplicated(layout) && !layout.hasUnreplicatedShard,
  );
  if (replicated.length > 0) {
    return replicated.flatMap((layout) => stepsOf((role) => ({ role, database: layout.name })));
  }
  if (databases.some(isReplicated)) {
    return {
      skip: `no database has replicas of each shard, and one copy cannot serve through ${loss}`,
    };
  }
  if (databases.some(({ workload }) => workload !== 'commands')) {
    return { skip: `no database has replicas, and a single member cannot serve through ${loss}` };
  }
  return { skip: 'it needs a database with replicas, and a built-in workload that reads them' };
}

const UPGRADE: Schedule = [
  inject('upgrade'),
  RECOVER,
  // The upgrade may have renamed the groups, so they are looked up when the step begins.
  inject('rolling-restart'),
  RECOVER,
];

const PLANS: Readonly<Record<ScenarioName, (given: ScenarioInput) => Plan>> = {
  restart: ({ layout }) => [
    ...targetGroups(layout)
      .flatMap(membersOf)
      .toReversed()
      .flatMap((target) => [inject('restart', target), RECOVER]),
    ...layout.groups
      .filter(({ isTarget }) => !isTarget)
      .flatMap(({ object }) => [inject('restart', { group: object, index: 0 }), RECOVER]),
  ],
  crash: ({ layout }) =>
    targetGroups(layout)
      .flatMap(membersOf)
      .flatMap((target) => [inject('crash', target), RECOVER]),
  'stop-all': () => [inject('stop-all'), HEAL, RECOVER],
  upgrade: () => UPGRADE,
  drain: ({ layout }) => nodesOf(layout).flatMap((node) => [inject('drain', node), HEAL, RECOVER]),
  'node-loss': ({ layout }) => {
    const nodes = nodesOf(layout);
    // A single node loses power twice, because one failure may happen to come just after a periodic
    // flush and lose nothing.
    const repeated = layout.databases.length > 0 && nodes.length === 1 ? [nodes, nodes] : [nodes];
    const outages = repeated.flat().flatMap((node) => [inject('power-loss', node), ...OUTAGE]);
    return withWrites(layout, outages);
  },
  partition: ({ layout }) =>
    nodesOf(layout).flatMap((node) => [inject('partition', node), ...OUTAGE]),
  scale: ({ layout }) =>
    targetGroups(layout).flatMap(({ object }) => [
      inject('scale-down', { group: object }),
      HEAL,
      RECOVER,
    ]),
  'disk-full': ({ layout }) => {
    const stores = layout.groups.filter(({ isStore }) => isStore);
    if (stores.length === 0) return { skip: 'the members have no PVCs' };
    return stores.flatMap(({ object }) => [
      inject('disk-full', { group: object, index: 0 }),
      HEAL,
      RECOVER,
    ]);
  },
  restore: () => [inject('restore'), RECOVER],
  'power-loss': ({ layout }) => {
    const failure = withWrites(layout, [inject('power-loss'), HEAL, RECOVER]);
    // The power fails twice, because one failure may lose nothing: if any member has just flushed,
    // all writes survive.
    return layout.databases.length > 0 ? [...failure, ...failure] : failure;
  },
  'empty-disk': ({ layout }) =>
    eachReplicated(layout, 'the loss of its disk', (role) => [
      inject('empty-disk', role('leader')),
      RECOVER,
      inject('empty-disk', role('follower')),
      RECOVER,
    ]),
  pause: ({ layout }) =>
    eachReplicated(layout, 'a pause', (role) => [inject('pause', role('leader')), ...OUTAGE]),
  reinstall: () => [inject('reinstall'), RECOVER],
  gitops: ({ isChart }) => (isChart ? UPGRADE : { skip: 'it needs a chart' }),
  'old-disk': ({ layout }) =>
    eachReplicated(layout, 'the return of an old disk', (role) => [
      inject('snapshot', role('leader')),
      WRITE,
      inject('old-disk'),
      RECOVER,
    ]),
  corrupt: ({ layout }) => {
    const damages = eachReplicated(layout, 'a damaged file', (role) =>
      ([0, 1] as const).flatMap((file) =>
        (['flip-bit', 'truncate'] as const).flatMap((fault): Schedule => [
          WRITE,
          { do: 'inject', fault, file, target: role(file === 0 ? 'leader' : 'follower') },
          RECOVER,
        ]),
      ),
    );
    // The members are restarted first. A clean stop truncates the journal, so that, as in
    // production, old data can no longer be repaired from it.
    return 'skip' in damages ? damages : [inject('rolling-restart'), RECOVER, ...damages];
  },
};

export const planScenario = (name: ScenarioName, given: ScenarioInput): Plan => PLANS[name](given);
