import { expect, test } from 'vitest';
import { COPY_OF_ANNOTATION } from '../../../core/api/ordinal/move-record.ts';
import { concernsOf } from './concerns.ts';
import { claimFor, emptyTargetSet } from './new-objects.ts';
import { obstaclesOf, moveWarningsOf } from './obstacles.ts';
import type { MoveSettings, PreMoveState } from './pre-move-state.ts';
import type { SideView } from './view.ts';
import { budget, claim, pod, setWith, sideOf } from './views.fixture.ts';

type Changes = Partial<Omit<PreMoveState, 'source' | 'target'>> & {
  source?: Partial<SideView>;
  target?: Partial<PreMoveState['target']>;
};

function surveyOf({ source, target, ...rest }: Changes): PreMoveState {
  const nothing = { set: undefined, hasNamesake: false, pods: [], claims: [] };
  return {
    source: sideOf(setWith({}), { pods: [pod(0), pod(1), pod(2)], ...source }),
    target: { name: 'b', servesKind: true, classes: ['fast'], ...nothing, ...target },
    objects: [],
    named: [],
    autoscalers: [],
    canExport: true,
    link: 'complete',
    origin: { name: 'a' },
    members: {},
    workloads: [],
    differences: [],
    isReturn: false,
    ...rest,
  };
}

const messagesOf = (changes: Changes, settings: MoveSettings = {}) =>
  obstaclesOf(surveyOf(changes), settings).map(({ message }) => message);

const owner = { apiVersion: 'x/v1', kind: 'Cassandra', name: 'c', uid: 'c', controller: true };
const electing = { members: { electionRole: 'db' } };
const dependent = { members: { dependence: 'they form a cluster of etcd' } };
const stopped = { ...setWith({ stopped: true }), kind: 'OrdinalSet' };
const tight = { source: { budgets: [budget({ minAvailable: '100%' })] } };
const left = {
  ...claim('data-web-1'),
  metadata: { name: 'data-web-1', annotations: { [COPY_OF_ANNOTATION]: 'set' } },
};

test.each<[string, Changes, MoveSettings?]>([
  ['belongs to Cassandra c', { source: { set: setWith({}, { ownerReferences: [owner] }) } }],
  ['has no members', { source: { set: setWith({ replicas: 0 }), pods: [] } }],
  ['web is stopped', { source: { set: stopped, pods: [] } }],
  ['the autoscaler h', { autoscalers: ['h'] }],
  ['web-3 is still being removed', { source: { pods: [pod(3)] } }],
  ['web-0 is not up to date', { source: { pods: [pod(0, true, 'old')] } }],
  ['all members use the PVC files', { named: ['files'] }],
  ['b has no StatefulSets', { target: { servesKind: false } }],
  ['has a set called web', { target: { set: setWith({}) } }],
  ['has a set called web', { target: { hasNamesake: true } }],
  [
    'different volumeClaimTemplates',
    { target: { set: setWith({ replicas: 0, volumeClaimTemplates: [] }) } },
  ],
  ['has a pod web-1', { target: { pods: [pod(1)] } }],
  ['PVCs that contain other data: data-web-1', { target: { claims: [claim('data-web-1')] } }],
  ['no StorageClass slow', {}, { storageClass: 'slow' }],
  ['no member may stop', tight],
  ['its own leader', electing],
  ['the clusters are not linked', { ...dependent, link: 'none' }],
  ['another name when it moves', { ...dependent, link: 'third-party' }],
  ['pod networks overlap', { members: { dependence: 'x', usesPodIps: true }, link: 'names-only' }],
])('a move is refused: %s', (message, changes, settings) => {
  expect(messagesOf(changes, settings)).toEqual([expect.stringContaining(message)]);
});

test.each<[string, Changes, MoveSettings?]>([
  ['an empty set that people have made', { target: { set: setWith({ replicas: 0 }) } }],
  ['claims that a move has left', { target: { claims: [left] } }],
  ['a shared claim that the target has', { named: ['f'], target: { claims: [claim('f')] } }],
  [
    'the named claim of an only member',
    { named: ['f'], source: { set: setWith({ replicas: 1 }), pods: [] } },
  ],
  ['a tight budget with --at-once', tight, { isAtOnce: true }],
  ['a role to elect with --one-by-one', electing, { isAtOnce: false }],
  ['dependent members over a link', dependent],
  ['dependent members that use names over a link with NAT', { ...dependent, link: 'names-only' }],
  ['dependent members with --at-once', { ...dependent, link: 'none' }, { isAtOnce: true }],
  ['dependent members with --one-by-one', { ...dependent, link: 'none' }, { isAtOnce: false }],
  ['independent members without a link', { link: 'none' }],
])('a move is not refused: %s', (_, changes, settings) => {
  expect(messagesOf(changes, settings)).toEqual([]);
});

test('old PVCs that a scale-up at the target would use are reported', () => {
  const claims = ['data-web-3', 'data-other-3'].map((name) => claim(name));
  expect(moveWarningsOf(surveyOf({ target: { claims } }))).toEqual([
    expect.stringMatching(/a scale-up starts members on their old data: data-web-3$/),
  ]);
});

test('PVCs that belong to no member are reported as not moved', () => {
  const claims = ['data-web-2', 'data-web-3', 'data-other-3'].map((name) => claim(name));
  expect(moveWarningsOf(surveyOf({ source: { claims } }))).toEqual([
    'these PVCs belong to no member and are not moved: data-web-3',
  ]);
});

test.each([
  ['fast', undefined, 'fast'],
  ['unknown', undefined, undefined],
  ['unknown', 'fast', 'fast'],
])(
  'a PVC of the class %s, with %s as the chosen class, is created with the class %s and its current size',
  (own, chosen, wanted) => {
    const { spec = {} } = claim('', { storageClassName: own });
    const set = setWith({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }] });
    const classes = { known: ['fast'], chosen };
    const to = {
      set: emptyTargetSet(set, set, classes),
      ordinal: 1,
      room: '5Gi',
      original: set,
      classes,
    };
    const made = claimFor(claim('data-web-1', spec), to).spec;
    expect(made).toEqual({ storageClassName: wanted, resources: { requests: { storage: '5Gi' } } });
  },
);

test('the refusal of dependent members names --at-once and link, and that of a Cassandra its recipe', () => {
  const actionOf = (changes: Changes) => obstaclesOf(surveyOf(changes), {})[0]?.action;
  expect(actionOf({ ...dependent, link: 'none' })).toMatch(/--at-once.*ordinal link.*--one-by-one/);
  const ownedIn = (apiVersion: string) =>
    actionOf({ source: { set: setWith({}, { ownerReferences: [{ ...owner, apiVersion }] }) } });
  expect(ownedIn('databases.ordinal.dev/v1alpha1')).toMatch(
    /^stop the Cassandra .* back it up, restore it .* start it/,
  );
  // Another operator's kind of the same name has no `stopped`.
  expect(ownedIn('example.com/v1')).toMatch(/^copy the Cassandra/);
});

const differences = [
  {
    kind: 'Secret',
    namespace: 'shop',
    name: 'db',
    fields: ['data' as const],
    isImmutable: false,
    versions: 'a@1 b@2',
  },
];
const returning = { differences, isReturn: true };

test.each<[string, string[], Changes, MoveSettings?]>([
  ['independent members without a link', ['asks'], { link: 'none' }],
  ['them with --one-by-one', ['warns'], { link: 'none' }, { isAtOnce: false }],
  ['them with --at-once', [], { link: 'none' }, { isAtOnce: true }],
  ['a single member', [], { link: 'none', source: { set: setWith({ replicas: 1 }) } }],
  ['dependent members if the link cannot be read', ['asks'], { ...dependent, link: 'unknown' }],
  ['independent members if the link cannot be read', [], { link: 'unknown' }],
  ['Sentinel over a link', ['asks or refuses'], { members: { lossyFailover: 'Sentinel' } }],
  [
    'Sentinel with --one-by-one',
    ['warns'],
    { members: { lossyFailover: 'Sentinel' } },
    { isAtOnce: false },
  ],
  ['Sentinel with --at-once', [], { members: { lossyFailover: 'Sentinel' } }, { isAtOnce: true }],
  ['a return to another Secret', ['asks or refuses'], returning],
  ['that with its option', ['warns'], returning, { allowsDifferentConfig: true }],
  ['a first move to a prepared Secret', ['asks'], { differences }],
])('for %s, a move %j', (_, wanted, changes, settings = {}) => {
  const words = { note: 'notes', warning: 'warns', doubt: 'asks', loss: 'asks or refuses' };
  // The last concern of each rule is its gravest.
  const byRule = new Map(concernsOf(surveyOf(changes), settings).map((one) => [one.rule, one]));
  const reactions = [...byRule.values()].map(({ severity }) => words[severity]);
  expect(reactions).toEqual(wanted);
});

const ofShop = { annotations: { 'meta.helm.sh/release-name': 'shop' } };
const released = {
  source: { set: setWith({ replicas: 1 }, ofShop), pods: [pod(0)] },
  objects: [
    { apiVersion: 'v1', kind: 'Secret', metadata: { labels: { owner: 'helm', name: 'shop' } } },
  ],
};
const sibling = setWith({}, { ...ofShop, name: 'read', uid: 'other' });

test.each([true, false])(
  'a set with a separate Sentinel needs an option even over a link; the release is named: %s',
  (isInRelease) => {
    const survey = surveyOf({ ...released, members: { bond: { cause: 'watched', isInRelease } } });
    const [obstacle] = obstaclesOf(survey, {});
    expect(obstacle?.action.includes('move release/shop')).toBe(isInRelease);
    for (const isAtOnce of [true, false]) expect(obstaclesOf(survey, { isAtOnce })).toEqual([]);
  },
);

test('a primary that leaves its replicas gets a warning that names the release', () => {
  const survey = surveyOf({ ...released, members: { replicaSets: [sibling] } });
  expect(obstaclesOf(survey, {})).toEqual([]);
  expect(concernsOf(survey, {})).toMatchObject([
    { severity: 'warning', message: expect.stringMatching(/in read.*move release\/shop/) },
  ]);
  expect(concernsOf(survey, { isOfRelease: true })).toEqual([]);
});

test('other workloads of the release are mentioned only if some stay behind', () => {
  const warnings = (workloads: PreMoveState['workloads'], settings?: MoveSettings) =>
    moveWarningsOf(surveyOf({ ...released, workloads }), settings);
  expect(warnings([released.source.set, setWith({}, { name: 'foreign', uid: 'f' })])).toEqual([]);
  expect(warnings([sibling])).toEqual([expect.stringContaining('statefulset/read')]);
  expect(warnings([sibling], { isOfRelease: true })).toEqual([]);
});
