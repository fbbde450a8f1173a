// The decisions of the operator, with what people complain of in other operators as cases.
import type { OrdinalSet, PersistentVolumeClaim, Pod, PodStatus } from 'ordinalset';
import { describe, expect, test } from 'vitest';
import { cassandras, type Cassandra } from './cassandra-kind.ts';
import { newLedger, type RingLedger } from './ledger.ts';
import { parseReport } from './node-output.ts';
import { ringConfigMapData } from './objects.ts';
import { readLedger } from './observe.ts';
import type { NodeAction, ObservedRing } from './observed-ring.ts';
import { plan } from './plan.ts';

const THREE = ['a-0', 'b-0', 'c-0'];
const FOUR = [...THREE, 'a-1'];
const idOf = (node: string) => `${node}-0000`.padEnd(36, '0');
const NOW_MS = Date.parse('2026-03-04T12:00:00Z');
const READY: PodStatus = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };

interface Given {
  readonly nodes?: readonly string[];
  readonly spec?: Partial<Cassandra['spec']>;
  readonly ledger?: Partial<RingLedger>;
  /** In the place of a ledger's member that has joined, a ready pod, its host ID, and `UN`. */
  readonly members?: RingLedger['members'];
  readonly pods?: Record<string, PodStatus | undefined>;
  readonly reports?: Record<string, string | undefined>;
  readonly ring?: Record<string, string | undefined>;
  readonly claims?: Record<string, object>;
  readonly copies?: number;
  readonly progress?: string;
  /** The message of the set's progress. */
  readonly detail?: string;
}

function byNode<T, R>(all: Record<string, T | undefined>, make: (value: T, node: string) => R) {
  const there = Object.entries(all).flatMap(([node, value]) =>
    value === undefined ? [] : [[node, make(value, node)] as const],
  );
  return new Map(there);
}

function wordsOf(action: NodeAction): string[] {
  const { type, node } = action;
  if (action.type === 'task') return [type, node, action.id, ...action.command.split(' ')];
  if (action.type !== 'start') return [type, node];
  return [type, node, action.seeds, ...(action.replacesAddress ? [action.replacesAddress] : [])];
}

/** Plans as the operator does: again with the answer, whenever it asks. */
function planned({ nodes = THREE, copies = 3, progress = 'Complete', ...given }: Given) {
  const each = <T>(value: (node: string) => T) =>
    Object.fromEntries(nodes.map((node) => [node, value(node)]));
  const spec = {
    version: '5.0.9',
    storage: '1Gi',
    racks: ['a', 'b', 'c'],
    nodes: nodes.length,
    ...given.spec,
  };
  const members = { ...each((node) => ({ hostId: idOf(node) })), ...given.members };
  const founded = { stage: 'founded', version: '5.0.9', repairBegunMs: NOW_MS, count: 9 } as const;
  const conditions = [
    { type: 'Progressing', status: 'True', reason: progress, message: given.detail ?? 'so so' },
  ];
  const ring = byNode(
    { ...each(() => 'UN'), ...given.ring },
    (state, node) =>
      `${state}  10.0.${node.charCodeAt(0)}.${node.at(-1)}  1.5 GiB  16  33.3%  ${idOf(node)}  ${node[0]}`,
  );
  const all = {
    status: [...ring.values()].join('\n'),
    describecluster: `\tsystem_auth -> Replication class: NetworkTopologyStrategy {dc1=3}\n\tshop -> Replication class: NetworkTopologyStrategy {other=9, dc1=${copies}}`,
  };
  let facts: ObservedRing = {
    cassandra: cassandras.object({ name: 'shop' }, spec),
    ledger: { ...newLedger('shop', []), ...founded, members, ...given.ledger },
    sets: [{ metadata: { name: 'shop-a' }, status: { conditions } } as OrdinalSet],
    pods: byNode(
      { ...each(() => READY), ...given.pods },
      (status) => ({ metadata: {}, status }) as Pod,
    ),
    claims: byNode(
      { ...each((uid) => ({ uid })), ...given.claims },
      (metadata) => ({ metadata }) as PersistentVolumeClaim,
    ),
    reports: byNode({ ...each((node) => `host ${idOf(node)}`), ...given.reports }, parseReport),
    nodetoolOutput: {},
    nowMs: NOW_MS,
  };
  for (;;) {
    const next = plan(facts);
    const question = next.wait?.needs?.query;
    const actions = next.actions.map(wordsOf);
    const chores = next.ledger.chores.map(({ node, command }) => `${node} ${command}`);
    const says = next.wait && `${next.wait.reason}: ${next.wait.message}`;
    if (!question)
      return { ...next, actions, says, chores, asked: Object.keys(facts.nodetoolOutput) };
    facts = { ...facts, nodetoolOutput: { ...facts.nodetoolOutput, [question]: all[question] } };
  }
}

const seeds = (...nodes: string[]) => nodes.map((node) => `shop-${node}.shop-nodes`).join();
const empty = (node: string) => ({ pods: { [node]: {} }, reports: { [node]: 'waiting' } });
const task = (node: string, line: string) => ({ [node]: `host ${idOf(node)}\ntask ${line}` });
const NEWCOMER = { nodes: FOUR, members: { 'a-1': {} }, ring: { 'a-1': undefined } };

test('a healthy ring with no pending work plans no action and no nodetool query', () => {
  expect(planned({})).toMatchObject({
    says: undefined,
    maintenance: undefined,
    actions: [],
    asked: [],
  });
});

describe('scaling up', () => {
  test('adds one node at a time, to each rack in turn, and none during an update', () => {
    expect(Object.keys(planned({ spec: { nodes: 9 } }).ledger.members)).toEqual(FOUR);
    const { says, ledger } = planned({ spec: { nodes: 9 }, progress: 'Updating' });
    expect([says, Object.keys(ledger.members)]).toEqual(['Updating: shop-a: so so', THREE]);
  });

  test('a new node starts with the others as seeds, and only when all of them are up', () => {
    const joining = { ...NEWCOMER, ...empty('a-1') };
    expect(planned(joining).actions).toEqual([['start', 'a-1', seeds(...THREE)]]);
    const held = planned({ ...joining, ring: { 'a-1': undefined, 'b-0': 'DN' } });
    expect(held).toMatchObject({
      actions: [],
      says: 'NodeDown: shop-b-0 is DN in nodetool status',
    });
  });

  test('the other nodes run cleanup after a node has joined, and further scaling waits for it', () => {
    expect(planned(NEWCOMER).chores).toEqual(THREE.map((node) => `${node} cleanup`));
    const ledger = { chores: [{ id: '1', node: 'b-0', command: 'cleanup' }] };
    const { says } = planned({ spec: { nodes: 4 }, ledger, reports: task('b-0', '1 running') });
    expect(says).toMatch(/^CleaningUp: .* shop-b-0/);
  });

  test('an unschedulable new node is reported, and is removed at once by a scale-down', () => {
    const conditions = [{ type: 'PodScheduled', status: 'False', message: 'Insufficient memory' }];
    const pending = { ...NEWCOMER, pods: { 'a-1': { conditions } }, reports: { 'a-1': undefined } };
    expect(planned(pending).says).toBe("NodeFails: shop-a-1 can't start: Insufficient memory");
    expect(planned({ ...pending, spec: { nodes: 3 } }).ledger.gone).toBe('a-1');
    const unnoticed = { ...pending, spec: { nodes: 3 }, ring: { 'a-1': 'DN' } };
    expect(planned(unnoticed).ledger.gone).toBeUndefined();
  });
});

describe('scaling down', () => {
  const leaving = { nodes: FOUR, spec: { nodes: 3 }, ledger: { leaving: 'a-1' } };
  const DECOMMISSION = [
    ['forget-streamed-ranges', 'a-1'],
    ['task', 'a-1', 'leave', 'decommission', '--force'],
  ];

  test("records the leaving node in the operator's membership ledger before it starts the decommission", () => {
    expect(planned({ ...leaving, ledger: {} })).toMatchObject({
      actions: [],
      ledger: leaving.ledger,
    });
    expect(planned(leaving).actions).toEqual(DECOMMISSION);
  });

  test('does not begin if too few nodes or too little disk space would remain', () => {
    const few = planned({ spec: { nodes: 2 } });
    expect(few.says).toMatch(
      /^TooFewNodes: shop-c-0 cannot leave: keyspace shop has replication factor 3/,
    );
    expect(planned({ spec: { nodes: 2 }, copies: 2 }).ledger.leaving).toBe('c-0');
    const full = planned({ ...leaving, ledger: {}, reports: { 'a-0': 'free 1000000' } });
    expect(full.says).toMatch(/^NoRoom: shop-a-1 cannot leave: shop-a-0 has no room for 1536 MiB/);
    expect([few.ledger.leaving, full.ledger.leaving]).toEqual([undefined, undefined]);
  });

  test('a decommissioned node is removed only when its host ID has left the ring', () => {
    const done = { ...leaving, reports: task('a-1', 'leave done') };
    expect(planned({ ...done, ring: { 'a-1': 'UL' } }).ledger.members).toHaveProperty('a-1');
    const { ledger } = planned({ ...done, ring: { 'a-1': undefined } });
    expect([Object.keys(ledger.members), ledger.gone]).toEqual([THREE, 'a-1']);
    expect(planned({ ledger, claims: { 'a-1': {} } }).actions).toEqual([['delete-claim', 'a-1']]);
  });

  test('retries a failed decommission, and finishes if the node has left but cannot start', () => {
    const failed = planned({ ...leaving, reports: task('a-1', 'leave failed Stream failed') });
    expect(failed).toMatchObject({
      actions: DECOMMISSION,
      says: expect.stringMatching(/Stream failed$/),
    });
    const dead = { pods: { 'a-1': {} }, reports: { 'a-1': undefined }, ring: { 'a-1': undefined } };
    expect(planned({ ...leaving, ...dead }).ledger.gone).toBe('a-1');
  });

  test('a node whose decommission is reverted half-way restarts and keeps its data', () => {
    const back = { ...leaving, spec: { nodes: 4 } };
    const running = planned({ ...back, reports: task('a-1', 'leave running') });
    expect(running.actions).toEqual([['restart-pod', 'a-1']]);
    expect(planned({ ...back, ring: { 'a-1': 'UL' } })).toMatchObject({
      actions: [],
      ledger: back.ledger,
    });
    const { ledger, chores } = planned(back);
    expect([ledger.leaving, ledger.gone, chores.length]).toEqual([undefined, undefined, 4]);
    expect(chores[0]).toBe('a-1 repair --full');
  });

  test('a decommissioned node that is scaled up again joins as a new node after its PVC is deleted', () => {
    const { ledger } = planned({ ...leaving, spec: { nodes: 4 }, ring: { 'a-1': undefined } });
    const wanted = { spec: { nodes: 4 } };
    expect(planned({ ...wanted, ledger, claims: { 'a-1': {} } }).ledger).toEqual(ledger);
    const buried = planned({ ...wanted, ledger }).ledger;
    expect(planned({ ...wanted, ledger: buried }).ledger.members['a-1']).toEqual({
      mustBeEmpty: true,
    });
  });
});

describe('replacing a node', () => {
  test('a manually deleted pod is reported as NodeDown, and causes no action', () => {
    const gone = planned({ pods: { 'a-0': undefined }, reports: { 'a-0': undefined } });
    expect(gone).toMatchObject({ actions: [], says: 'NodeDown: shop-a-0 is not ready' });
  });

  test('a node with an empty volume starts as the replacement for its old address, even if another node is down', () => {
    const lost = { ...empty('a-0'), pods: { 'a-0': {}, 'b-0': {} }, ring: { 'a-0': 'DN' } };
    expect(planned(lost).actions).toEqual([['start', 'a-0', seeds('c-0'), '10.0.97.0']]);
    expect(planned(empty('a-0'))).toMatchObject({
      actions: [],
      says: expect.stringMatching(/is down$/),
    });
  });

  test('a node that has replaced a lost one gets a full repair', () => {
    const { ledger, chores } = planned({ members: { 'a-0': { hostId: 'old', isEmpty: true } } });
    expect([ledger.members['a-0'], chores]).toEqual([
      { hostId: idOf('a-0') },
      ['a-0 repair --full'],
    ]);
  });

  test('a single node that has lost its data is not started, and DataLost is reported', () => {
    const alone = planned({ nodes: ['a-0'], ...empty('a-0') });
    expect(alone).toMatchObject({ actions: [], wait: { reason: 'DataLost', needsHelp: true } });
  });

  test("spec.replace deletes the named node's PVC once, and waits while another node is down", () => {
    const spec = { replace: [idOf('a-0')] };
    const { ledger } = planned({ spec, pods: { 'a-0': {} } });
    expect(planned({ spec, ledger }).actions).toEqual([['delete-claim', 'a-0']]);
    const going = { 'a-0': { uid: 'a-0', deletionTimestamp: 'now' } };
    expect(planned({ spec, ledger, claims: going }).actions).toEqual([['force-delete-pod', 'a-0']]);
    expect(planned({ spec, ledger, claims: { 'a-0': { uid: 'new' } } }).says).toBeUndefined();
    expect(planned({ spec, pods: { 'b-0': {} } }).ledger.replaced).toEqual([]);
  });
});

describe('volumes with foreign data', () => {
  const FOREIGN = `host ${idOf('other')}`;
  const allowedHostIds = (ledger: RingLedger) => {
    const cassandra = cassandras.object({ name: 'shop' }, { version: '5.0.9', storage: '1Gi' });
    return ringConfigMapData(cassandra, ledger)['host-ids'].split('\n');
  };

  test('no node is added on a leftover PVC, and maintenance continues', () => {
    const chores = [{ id: '1', node: 'b-0', command: 'cleanup' }];
    const blocked = planned({ spec: { nodes: 4 }, claims: { 'a-1': {} }, ledger: { chores } });
    expect(blocked.wait).toMatchObject({ reason: 'ForeignVolume', isStalled: true });
    expect(blocked.says).toMatch(/kubectl delete .* pvc\/data-shop-a-1`$/);
    expect(Object.keys(blocked.ledger.members)).toEqual(THREE);
    expect(blocked.actions).toEqual([['task', 'b-0', '1', 'cleanup']]);
  });

  test("a new node's host ID is accepted only after the operator has seen that its volume is empty", () => {
    const added = { ...NEWCOMER, members: { 'a-1': { mustBeEmpty: true } }, pods: { 'a-1': {} } };
    const foreign = planned({ ...added, reports: { 'a-1': FOREIGN } });
    expect(foreign.says).toMatch(/^ForeignVolume: .* pvc\/data-shop-a-1 pod\/shop-a-1`$/);
    expect(allowedHostIds(foreign.ledger)).toEqual(THREE.map(idOf));
    expect(allowedHostIds(planned({ ...added, ...empty('a-1') }).ledger)).toContain('any');
    const withdrawn = planned({ ...added, reports: { 'a-1': FOREIGN }, spec: { nodes: 3 } });
    expect(Object.keys(withdrawn.ledger.members)).toEqual(THREE);
  });

  test('a volume with another host ID is reported as ForeignVolume, and the ledger keeps the old ID', () => {
    const { ledger, says } = planned({ reports: { 'b-0': FOREIGN } });
    expect(says).toMatch(/^ForeignVolume: shop-b-0 cannot use PVC data-shop-b-0/);
    expect(ledger.members['b-0']).toEqual({ hostId: idOf('b-0') });
  });

  test('DataLost is reported if the ledger has members but no volume has data', () => {
    const reports = Object.fromEntries(THREE.map((node) => [node, 'waiting']));
    expect(planned({ reports })).toMatchObject({ actions: [], wait: { reason: 'DataLost' } });
  });

  test('a stored ledger is refused if its racks differ from those in the spec', () => {
    const cassandra = cassandras.object({ name: 'shop' }, { version: '5.0.9', storage: '1Gi' });
    const stored = JSON.stringify(planned({}).ledger);
    expect(() => readLedger(cassandra, new Map(), stored)).toThrow('have the racks a, b, c');
  });

  test('a dead node that is not in the ledger blocks a join, with advice to run nodetool removenode', () => {
    const ring = { 'a-1': undefined, 'b-9': 'DN' };
    const { actions, says } = planned({ ...NEWCOMER, ...empty('a-1'), ring });
    expect(actions).toEqual([]);
    expect(says).toContain(`nodetool removenode ${idOf('b-9')}`);
  });
});

describe('maintenance tasks', () => {
  test('a new snapshot is taken on all running nodes at once, and a snapshot removed from the spec is cleared', () => {
    const given = { spec: { snapshots: ['new'] }, pods: { 'c-0': {} } };
    const { ledger, chores } = planned({ ...given, ledger: { snapshots: ['old'] } });
    expect(chores).toEqual(
      expect.arrayContaining(['c-0 clearsnapshot -t old', 'c-0 snapshot -t new']),
    );
    expect(planned({ ...given, ledger }).actions.map(([, node]) => node)).toEqual(['a-0', 'b-0']);
  });

  test('scheduled repairs run node by node, and a failed repair is reported without blocking the others', () => {
    const { ledger } = planned({ ledger: { repairBegunMs: NOW_MS - 7 * 86_400_000 } });
    const repair = (node: string, id: string) => [
      ['task', node, id, 'repair', '--full', '--partitioner-range'],
    ];
    expect(planned({ ledger }).actions).toEqual(repair('a-0', '10'));
    expect(planned({ ledger, reports: task('a-0', '10 running') }).actions).toEqual([]);
    expect(planned({ ledger, pods: { 'c-0': {} } }).actions).toEqual([]);
    const failed = planned({ ledger, reports: task('a-0', '10 failed no') });
    expect(failed).toMatchObject({
      actions: repair('b-0', '11'),
      maintenance: { reason: 'ChoreFails' },
    });
    const last = { ...ledger, chores: ledger.chores.slice(2) };
    const done = planned({ ledger: last, reports: task('c-0', '12 done') });
    expect([done.chores, done.ledger.lastRepairTime]).toEqual([[], new Date(NOW_MS).toISOString()]);
  });

  test('SSTables are upgraded when all nodes have the new version', () => {
    const spec = { version: '5.0.10' };
    expect(planned({ spec, progress: 'Updating' })).toMatchObject({
      chores: [],
      ledger: { version: '5.0.9' },
    });
    expect(planned({ spec }).chores).toEqual(THREE.map((node) => `${node} upgradesstables`));
  });
});

test.each(['InvalidSpec', 'UpdateRefused'])(
  'an OrdinalSet that is stalled with the reason %s stalls the plan, which reports the cause',
  (progress) => {
    const detail = 'spec.overrides[0]: env[0].value must be a string';
    const { says, wait, actions } = planned({ progress, detail, spec: { nodes: 4 } });
    expect(says).toBe(`${progress}: env[0].value must be a string`);
    expect([wait?.isStalled, actions]).toEqual([true, []]);
  },
);
