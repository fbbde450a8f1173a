// Explores every order of the controller's writes, late counts of the disruption controller,
// changes of the leader and evictions. The eviction rule is that of Kubernetes' API server.
import { expect, test } from 'vitest';
import type { Pod, PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { controllerReference } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { POD_NAME_LABEL } from '../../../../core/api/ordinal/pod-identity.ts';
import { budgetSelectsLabels } from '../../../../core/workload/plan/budgets.ts';
import { buildMember, buildSet } from '../testing/set-builder.ts';
import {
  budgetWrites,
  PROTECTED_LEADER,
  type BudgetSpec,
  type BudgetWrite,
} from './leader-budgets.ts';

const QUORUM = 2;
const ORDINALS = [0, 1, 2];
const plain = buildSet();
const set = { ...plain, kind: 'OrdinalSet', spec: { ...plain.spec, leader: {} } } as AnySet;

interface Budget {
  readonly spec: BudgetSpec;
  /** Absent until the disruption controller has seen the spec. */
  readonly count?: {
    readonly expected: number;
    readonly healthy: number;
    readonly allowed: number;
  };
}

interface State {
  readonly members?: Budget | undefined;
  readonly leader?: Budget | undefined;
  readonly labelled: readonly number[];
  readonly evicted: readonly number[];
  /** The member to protect, or -1. */
  readonly wanted: number;
  /** The rest of the sync that is running. */
  readonly writes: readonly BudgetWrite[];
}

function podOf({ labelled, evicted }: State, ordinal: number): Pod {
  const pod = buildMember(plain, ordinal, {
    state: evicted.includes(ordinal) ? 'terminating' : 'ready',
  });
  if (labelled.includes(ordinal)) pod.metadata.labels![PROTECTED_LEADER] = 'web';
  return pod;
}

const asObject = (budget: Budget | undefined) =>
  budget &&
  ({
    metadata: { generation: 2, ownerReferences: [controllerReference(set)] },
    spec: budget.spec,
    status: {
      observedGeneration: budget.count ? 2 : 1,
      expectedPods: budget.count?.expected ?? 0,
      currentHealthy: budget.count?.healthy ?? 0,
    },
  } as PodDisruptionBudget);

const covers = (state: State, type: 'members' | 'leader', ordinal: number) =>
  state[type] !== undefined &&
  budgetSelectsLabels(asObject(state[type])!, podOf(state, ordinal).metadata.labels);

const budgetsOn = (state: State, ordinal: number) =>
  (['members', 'leader'] as const).filter((type) => covers(state, type, ordinal));

function counted(state: State, type: 'members' | 'leader'): State {
  const { spec } = state[type] ?? {};
  if (!spec) return state;
  const selected = ORDINALS.filter((ordinal) => covers(state, type, ordinal));
  const healthy = selected.filter((ordinal) => !state.evicted.includes(ordinal)).length;
  const count = { expected: selected.length, healthy, allowed: healthy - spec.minAvailable };
  return { ...state, [type]: { spec, count } };
}

function evicted(state: State, ordinal: number): State {
  const [type = 'members'] = budgetsOn(state, ordinal);
  const { spec, count } = state[type]!;
  if (state.evicted.includes(ordinal) || !count || count.allowed <= 0) return state;
  const budget = { spec, count: { ...count, allowed: count.allowed - 1 } };
  return {
    ...state,
    [type]: budget,
    evicted: [...state.evicted, ordinal].toSorted((a, b) => a - b),
  };
}

type Planner = typeof budgetWrites;

function written(state: State, planner: Planner): State {
  const [write, ...writes] = state.writes;
  if (!write) {
    const pods = ORDINALS.map((ordinal) => podOf(state, ordinal));
    const seen = {
      set,
      pods,
      ofMembers: asObject(state.members),
      ofLeader: asObject(state.leader),
    };
    const isProtected = state.wanted >= 0 && !state.evicted.includes(state.wanted);
    const wanted = {
      minAvailable: QUORUM,
      ...(isProtected && { protectedLeader: `web-${state.wanted}` }),
    };
    return { ...state, writes: planner(seen, wanted) };
  }
  if ('pod' in write) {
    const ordinal = Number(write.pod.metadata.name!.at(-1));
    const isLabelled = (one: number) =>
      one === ordinal ? write.type === 'label' : state.labelled.includes(one);
    return { ...state, writes, labelled: ORDINALS.filter(isLabelled) };
  }
  if (semanticEqual(state[write.type]?.spec, write.spec)) return { ...state, writes };
  return { ...state, writes, [write.type]: write.spec && { spec: write.spec } };
}

/** Returns the first violation, and whether a follower could ever be evicted beside a leader. */
function explore(first: State, planner: Planner = budgetWrites) {
  const keyOf = ({ members, leader, labelled, evicted: gone, wanted, writes }: State) =>
    JSON.stringify([
      members,
      leader,
      labelled,
      gone,
      wanted,
      writes.map((write) => ('pod' in write ? [write.type, write.pod.metadata.name] : write)),
    ]);
  const seen = new Map([[keyOf(first), first]]);
  let isLowered = false;
  for (const state of seen.values()) {
    if (ORDINALS.some((ordinal) => budgetsOn(state, ordinal).length !== 1))
      return { violation: 'a pod has two PDBs or none' };
    if (ORDINALS.length - state.evicted.length < QUORUM) return { violation: 'the quorum is lost' };
    isLowered ||=
      state.labelled.length === 1 &&
      state.members?.count?.allowed === 1 &&
      state.members.count.expected === 2;
    const next = [
      written(state, planner),
      { ...state, writes: [] }, // the controller crashes
      counted(state, 'members'),
      counted(state, 'leader'),
      ...ORDINALS.map((ordinal) => evicted(state, ordinal)),
      ...[-1, 0, 1].map((wanted) => ({ ...state, wanted })),
    ];
    for (const one of next) if (!seen.has(keyOf(one))) seen.set(keyOf(one), one);
  }
  return { isLowered };
}

const selector = set.spec!.selector;
const START: State = {
  members: { spec: { minAvailable: QUORUM, selector } },
  labelled: [],
  evicted: [],
  wanted: -1,
  writes: [],
};

test('OS-329: between any two writes, each pod has one PDB and evictions leave the quorum', () => {
  expect(explore(START)).toEqual({ isLowered: true });
});

test('OS-329: evictions also leave the quorum when starting from the PDBs of version 0.1.0, which name the leader', () => {
  const others = { key: POD_NAME_LABEL, operator: 'NotIn', values: ['web-0'] };
  const members = {
    spec: { minAvailable: 1, selector: { ...selector, matchExpressions: [others] } },
  };
  const leader = {
    spec: { minAvailable: 1, selector: { matchLabels: { [POD_NAME_LABEL]: 'web-0' } } },
  };
  expect(explore({ ...START, members, leader, wanted: 0 })).toEqual({ isLowered: true });
});

test('the state search detects a faulty planner that lowers the PDB while the leader label moves', () => {
  const neverRaises: Planner = (seen, wanted) =>
    budgetWrites(seen, wanted).map((write) =>
      write.type === 'members' && write.spec?.selector?.matchExpressions
        ? { ...write, spec: { ...write.spec, minAvailable: QUORUM - 1 } }
        : write,
    );
  expect(explore(START, neverRaises)).toEqual({ violation: 'the quorum is lost' });
});
