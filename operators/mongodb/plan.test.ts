// The planner's decisions for situations that are described in a few lines.
import { ObjectId, Timestamp } from 'bson';
import { systemClock, type OrdinalSet, type PersistentVolumeClaim, type Pod } from 'ordinalset';
import { describe, expect, test } from 'vitest';
import { backupSource } from './backups.ts';
import { highestTerm } from './election-term.ts';
import { hasOplogMovedPast, readReport, type MemberReport } from './member-report.ts';
import { newMember } from './membership.ts';
import { mongodbs, type MongoDB } from './mongodb-kind.ts';
import { HEALTHY_READINESS_GATE, hostOf, OWNER_LABEL } from './names.ts';
import { divergenceOf } from './observe.ts';
import { startingOrdinals, type ObservedReplicaSet } from './observed-replica-set.ts';
import { isDownForPeers, isMemberReady, ordinalsToKeep, plan } from './plan.ts';
import type { Document, RunCommand } from './session.ts';
import { resetStatusAfterRestore, blockedOrdinals, identifyMembers } from './volumes.ts';

const OURS = 'aa'.repeat(12);
const THEIRS = 'bb'.repeat(12);
const DOWN = 'DOWN';

interface Situation {
  readonly spec?: Partial<MongoDB['spec']>;
  readonly status?: Partial<NonNullable<MongoDB['status']>>;
  /** The states of the members that have a pod, by ordinal. */
  readonly states?: Record<number, string>;
  /** The members of the configuration, all with a vote. Defaults to those with a pod. */
  readonly configured?: readonly number[];
  /** The members that report another replica set. */
  readonly foreign?: readonly number[];
  /** The annotations of the PVCs, by ordinal. */
  readonly claims?: Record<number, Record<string, string>>;
  readonly facts?: Partial<ObservedReplicaSet>;
}

const HEALTHY = { 0: 'PRIMARY', 1: 'SECONDARY', 2: 'SECONDARY' };
const INITIATED = { wasInitiated: true, replicaSetId: OURS };
const NEW = { status: {}, states: {}, facts: { set: undefined } };
const recorded = (id: string) => ({ 'databases.ordinal.dev/replica-set-id': id });

function reportOf(mongodb: MongoDB, ordinal: number, situation: Situation): MemberReport {
  const { states = HEALTHY, foreign = [] } = situation;
  const { configured = Object.keys(states).map(Number) } = situation;
  const state = (states as Record<number, string>)[ordinal] ?? DOWN;
  if (state === 'STARTUP') return { state };
  const members = configured.map((_id) => ({
    ...newMember(mongodb, _id, []),
    _id,
    votes: 1,
    priority: 1,
  }));
  const replicaSetId = new ObjectId(foreign.includes(ordinal) ? THEIRS : OURS);
  const peers = configured.map((peer) => ({
    name: hostOf(mongodb, peer),
    stateStr: (states as Record<number, string>)[peer] ?? DOWN,
    self: peer === ordinal,
  }));
  return {
    state,
    config: { _id: 'rs0', version: 5, members, settings: { replicaSetId } },
    isCommitted: true,
    term: 2,
    peers: state === 'REMOVED' ? undefined : peers,
    lastWrite: { t: 2, ts: new Timestamp(0n) },
  };
}

function factsOf(situation: Situation): ObservedReplicaSet {
  const { spec = {}, status = INITIATED, states = HEALTHY } = situation;
  const object = mongodbs.object({ namespace: 'ns', name: 'shop', uid: 'uid' }, spec);
  const mongodb = { ...object, status } as MongoDB;
  const ordinals = Object.keys(states).map(Number);
  const down = ordinals.filter((ordinal) => (states as Record<number, string>)[ordinal] === DOWN);
  const pod = (ordinal: number) =>
    ({
      metadata: { name: `shop-${ordinal}`, labels: { 'controller-revision-hash': 'r' } },
    }) as unknown as Pod;
  const claim = (annotations: object) =>
    ({
      metadata: { uid: 'pvc', labels: { [OWNER_LABEL]: 'shop' }, annotations },
    }) as unknown as PersistentVolumeClaim;
  const conditions = [{ type: 'Progressing', status: 'True', reason: 'Complete' }];
  const set = {
    metadata: { ownerReferences: [{ uid: 'uid', controller: true }] },
    spec: { replicas: ordinals.length },
    status: { updateRevision: 'r', readyReplicas: ordinals.length - down.length, conditions },
  } as OrdinalSet;
  const known = {
    mongodb,
    pods: new Map(ordinals.map((ordinal) => [ordinal, pod(ordinal)])),
    claims: new Map(
      Object.entries(situation.claims ?? {}).map(([key, value]) => [Number(key), claim(value)]),
    ),
  };
  const responding = ordinals.filter((ordinal) => !down.includes(ordinal));
  const reports = new Map(responding.map((one) => [one, reportOf(mongodb, one, situation)]));
  return {
    ...known,
    ...identifyMembers(known, reports),
    set,
    unreachable: new Map(down.map((ordinal) => [ordinal, 'does not respond'])),
    rejectingKey: [],
    diverged: new Map(),
    starting: [],
    isSnapshotMissing: false,
    ...situation.facts,
  };
}

function planned(situation: Situation) {
  const facts = factsOf(situation);
  const step = plan(facts);
  const blocked = blockedOrdinals(facts, ordinalsToKeep(facts));
  return { ...step, text: step && `${step.reason}: ${step.message}`, blocked };
}

test('a healthy replica set needs no action, and a secondary is chosen as the backup source', () => {
  expect(planned({})).toEqual({ text: undefined, blocked: [] });
  expect(backupSource(factsOf({}))).toBe(1);
});

describe('scaling down', () => {
  test('removes secondaries first, and then steps down the primary if it is also being removed', () => {
    const spec = { members: 1 };
    const three = planned({ spec, states: { 0: 'SECONDARY', 1: 'PRIMARY', 2: 'SECONDARY' } });
    expect(three.text).toMatch(/^Changing: .*remove shop-2$/);
    const two = planned({ spec, states: { 0: 'SECONDARY', 1: 'PRIMARY' } });
    expect(two.action).toMatchObject({ ordinal: 1, command: { replSetStepDown: 60 } });
  });

  test('does not step down or remove the primary while the only member that would remain is down', () => {
    const held = planned({
      spec: { members: 1 },
      states: { 0: DOWN, 1: 'PRIMARY', 2: 'SECONDARY' },
    });
    expect(held.text).toMatch(/^Held: .*shop-0 does not respond$/);
    expect(held.action).toBeUndefined();
  });
});

describe('without a primary', () => {
  const states = { 0: DOWN, 1: 'SECONDARY', 2: DOWN };

  test.each([
    ['have new pods', states],
    ['are about to get pods', { 1: 'SECONDARY' }],
  ])('no repair is offered for two minutes while the other voters %s', (_, present) => {
    const facts = factsOf({
      states: present,
      configured: [0, 1, 2],
      claims: { 0: {}, 1: {}, 2: {} },
    });
    for (const { metadata } of facts.pods.values())
      Object.assign(metadata, { creationTimestamp: new Date(0).toISOString() });
    const reasonAt = (nowMs: number) =>
      plan({ ...facts, starting: startingOrdinals(facts, nowMs) })?.reason;
    expect([reasonAt(119_000), reasonAt(120_000)]).toEqual(['Electing', 'NoMajority']);
  });

  test('a repair removes the members that do not respond', () => {
    const facts = factsOf({ states });
    expect(plan(facts)?.message).toMatch(/repair=2\.5`$/);
    const annotations = { 'databases.ordinal.dev/repair': '2.5' };
    const mongodb = { ...facts.mongodb, metadata: { ...facts.mongodb.metadata, annotations } };
    expect(plan({ ...facts, mongodb })?.action?.command).toMatchObject({
      force: true,
      replSetReconfig: { members: [{ _id: 1, votes: 1 }] },
    });
  });

  test('no repair is offered while a member sees a primary, or while members reject the keyfile', () => {
    const reports = new Map([[1, reportOf(factsOf({}).mongodb, 1, {})]]);
    expect(planned({ states, facts: { reports } }).reason).toBe('Electing');
    expect(planned({ states, facts: { rejectingKey: [0, 2] } }).reason).toBe('KeyfileMismatch');
  });

  test('a new primary is reported as PRIMARY even if it refuses commitmentStatus', async () => {
    const run = async (command: Document) => {
      if (command['commitmentStatus']) throw Object.assign(new Error('not yet'), { code: 10_107 });
      const members = [{ name: 'a', stateStr: 'PRIMARY', self: true }];
      return { members, config: {}, cursor: { firstBatch: [] } };
    };
    const report = await readReport(run as RunCommand);
    expect(report).toMatchObject({ state: 'PRIMARY', isCommitted: undefined });
  });

  test('replSetInitiate runs on empty members only if the replica set has never existed', () => {
    const empty = { 0: 'STARTUP', 1: 'STARTUP', 2: 'STARTUP' };
    expect(planned({ states: empty, status: {} }).reason).toBe('Initiating');
    expect(planned({ states: { ...empty, 2: DOWN }, status: {} }).reason).toBe('Waiting');
    expect(planned({ states: empty })).toMatchObject({ reason: 'DataLost', isStalled: true });
  });
});

describe('volumes', () => {
  const alone = { states: { 0: 'PRIMARY' } };

  test("a removed member is added again only if its oplog has not diverged from the primary's", () => {
    const back = { states: { 0: 'PRIMARY', 1: 'REMOVED' }, configured: [0], spec: { members: 2 } };
    expect(planned(back).text).toMatch(/add shop-1$/);
    const divergence = { lastWrite: '2.0', since: new Date(0).toISOString() };
    const { mongodb } = factsOf({
      status: { members: [{ name: 'shop-1', state: 'REMOVED', votes: 0, divergence }] },
    });
    const textAt = (nowMs: number, t: number) => {
      const context = { clock: { ...systemClock, now: () => nowMs }, divergedAfterMs: 30_000 };
      const seen = divergenceOf(mongodb, { ordinal: 1, t, ts: new Timestamp(0n) }, context);
      return planned({ ...back, facts: { diverged: new Map([[1, seen]]) } }).text;
    };
    expect(textAt(30_000, 2)).toMatch(/^ResyncRequired: .* pvc\/data-shop-1 pod\/shop-1`$/);
    // It is too early, or a rollback has changed the last write.
    for (const text of [textAt(29_000, 2), textAt(30_000, 1)]) {
      expect(text).toBe('Waiting: shop-1 is in state REMOVED');
    }
  });

  test.each([[recorded(THEIRS)], [recorded(OURS)], [{}]])(
    'a scale-up starts no member on a leftover PVC with the annotations %j',
    (annotations) => {
      expect(planned({ ...alone, claims: { 2: annotations } })).toMatchObject({
        reason: 'ForeignVolume',
        isStalled: true,
        blocked: [2],
      });
    },
  );

  test('a running member of another replica set is stopped, and is never the primary', () => {
    const situation = { states: { 0: 'PRIMARY', 1: 'PRIMARY' }, configured: [0], foreign: [1] };
    expect(planned(situation)).toMatchObject({ reason: 'ForeignVolume', blocked: [1] });
    // With the status of an earlier release, nothing tells which of the two is the right one.
    const undecided = planned({
      ...situation,
      spec: { members: 2 },
      status: { wasInitiated: true },
    });
    expect(undecided.text).toContain('(data-shop-0) and (data-shop-1)');
    expect(undecided.blocked).toEqual([]);
  });

  test('a recreated MongoDB starts on existing volumes only if they all belong to the same replica set', () => {
    const claims = { 0: recorded(OURS), 1: recorded(OURS), 2: {} };
    expect(planned({ ...NEW, claims }).blocked).toEqual([]);
    const mixed = planned({ ...NEW, claims: { ...claims, 2: recorded(THEIRS) } });
    expect(mixed).toMatchObject({ reason: 'ForeignVolume', blocked: [0, 1, 2] });
  });

  test('restoreFrom refuses leftover PVCs, but not those that were restored with the MongoDB', () => {
    const reasonWith = (annotations: Record<string, string>) =>
      planned({ ...NEW, spec: { restoreFrom: 'good' }, claims: { 4: annotations } }).reason;
    const restored = { 'ordinal.dev/restored-from': 'backup' };
    const usedBy = (uids: string) => ({ ...restored, 'databases.ordinal.dev/used-by': uids });
    expect(reasonWith({})).toBe('RestoreBlocked');
    expect(reasonWith(usedBy('earlier/pvc'))).toBe('RestoreBlocked');
    expect(reasonWith(usedBy('earlier/original-pvc'))).toBe('Waiting');
    expect(reasonWith(restored)).toBe('Waiting');
  });
});

describe('the readiness of a restarted member', () => {
  const REACHED = { observer: 0, stateStr: 'SECONDARY', ageMs: 1000, uptime: 4, gate: 'False' };

  test.each([
    ['all have reached it', {}, true],
    ['the primary still waits for its old address', { ageMs: 9000 }, false],
    ['a secondary still waits for its old address', { observer: 2, ageMs: 9000 }, false],
    ['the primary sees it as down', { stateStr: DOWN }, false],
    ['a member has not reached it in a minute', { stateStr: DOWN, uptime: 60 }, true],
    ['it was ready before', { stateStr: DOWN, gate: 'True' }, true],
  ])('depends on whether the other members have reached it: %s', (_, difference, expected) => {
    const { observer, stateStr, ageMs, uptime, gate } = { ...REACHED, ...difference };
    const facts = factsOf({});
    const name = hostOf(facts.mongodb, 1);
    const seen = { name, stateStr, lastHeartbeat: new Date(100_000 - ageMs) };
    const reports = new Map(facts.reports)
      .set(1, { state: 'SECONDARY', peers: [{ name, stateStr: 'SECONDARY', self: true, uptime }] })
      .set(observer, { ...facts.reports.get(observer)!, date: new Date(100_000), peers: [seen] });
    const pod = { status: { conditions: [{ type: HEALTHY_READINESS_GATE, status: gate }] } } as Pod;
    expect(isMemberReady({ ...facts, reports, pods: new Map([[1, pod]]) }, 1)).toBe(expected);
  });
});

test.each(['InvalidSpec', 'UpdateRefused'])(
  'an OrdinalSet that is stalled with the reason %s stalls the plan, which reports the cause',
  (reason) => {
    const message = 'spec.overrides[0]: env[0].value must be a string';
    const stalledAt = (observedGeneration: number) => {
      const { set } = factsOf({});
      const conditions = [{ type: 'Progressing', status: 'False', reason, message }];
      const status = { ...set?.status, observedGeneration, conditions };
      const stalled = { ...set, metadata: { ...set?.metadata, generation: 2 }, status };
      return planned({ facts: { set: stalled as OrdinalSet } });
    };
    expect(stalledAt(2)).toMatchObject({
      text: `${reason}: env[0].value must be a string`,
      isStalled: true,
    });
    expect(stalledAt(1).reason).toBe('Updating');
  },
);

describe('the election term', () => {
  const withTerm = (highestTerm: number) => ({ status: { ...INITIATED, highestTerm } });

  test('is recorded as the highest term seen so far, and the record never decreases', () => {
    expect([{}, withTerm(1), withTerm(7)].map((one) => highestTerm(factsOf(one)))).toEqual([
      2, 2, 7,
    ]);
  });

  test('is raised on the members only if their term is lower than the recorded term', () => {
    expect(planned(withTerm(2)).text).toBeUndefined();
    expect(
      planned({ ...withTerm(7), states: { 0: 'SECONDARY', 1: 'PRIMARY' } }).action,
    ).toMatchObject({
      ordinal: 1,
      command: { replSetRequestVotes: 1, dryRun: true, term: 7 },
    });
  });

  test('is raised by 1000 once after each restore', () => {
    const set = {
      metadata: { annotations: { 'ordinal.dev/last-restore': 'a' } },
    } as unknown as OrdinalSet;
    const restored = resetStatusAfterRestore(factsOf(withTerm(7)).mongodb, set);
    expect(restored.status?.highestTerm).toBe(1007);
    expect(resetStatusAfterRestore(restored, set)).toBe(restored);
  });
});

describe('a member that does not answer the operator', () => {
  test.each([
    ['a secondary', { 0: 'PRIMARY', 1: 'SECONDARY', 2: DOWN }],
    ['the primary', { 0: 'SECONDARY', 1: 'SECONDARY', 2: DOWN }],
  ])(
    'counts as down if it was %s and a majority of the members also see it as down',
    (_, states) => {
      expect(isDownForPeers(factsOf({ states }), 2)).toBe(true);
    },
  );

  test.each([
    ['the others reach it', HEALTHY, [0, 1]],
    ['the operator reaches nobody', HEALTHY, []],
    ['the only witness is itself cut off', { 0: 'SECONDARY', 1: DOWN, 2: DOWN }, [0]],
  ])('is not down if %s', (_, states, reached: number[]) => {
    const facts = factsOf({ states });
    const reports = new Map([...facts.reports].filter(([ordinal]) => reached.includes(ordinal)));
    expect(isDownForPeers({ ...facts, reports }, 2)).toBe(false);
  });
});

test('a member that has fallen off the oplog is reported as ResyncRequired, with the kubectl command to run', async () => {
  const at = (seconds: bigint) => ({ t: 2, ts: new Timestamp(seconds << 32n) });
  const primary = (async () => ({ cursor: { firstBatch: [at(100n)] } })) as RunCommand;
  const isBehind = (seconds: bigint) => hasOplogMovedPast(primary, at(seconds));
  expect(await Promise.all([99n, 100n, 0n].map(isBehind))).toEqual([true, false, false]);

  const diverged = new Map([[2, { lastWrite: '', since: '', hasLasted: true }]]);
  expect(planned({ states: { ...HEALTHY, 2: 'RECOVERING' }, facts: { diverged } }).text).toMatch(
    /^ResyncRequired: shop-2 cannot catch up.*: `kubectl delete -n ns pvc\/data-shop-2 pod\/shop-2`$/,
  );
});

test('members that do not find themselves under their names lead to spec.clusterDomain', () => {
  const messageOf = (states: Record<number, string>) => plan(factsOf({ states }))?.message;
  expect(messageOf({ 0: 'REMOVED', 1: 'REMOVED', 2: 'REMOVED' })).toContain(
    'cannot resolve its name shop-0.shop.ns.svc.cluster.local. Check that spec.clusterDomain',
  );
  expect(messageOf({ 0: 'SECONDARY', 1: DOWN, 2: DOWN })).not.toContain('clusterDomain');
});
