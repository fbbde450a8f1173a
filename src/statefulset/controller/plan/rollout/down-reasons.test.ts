// Each row of the table of OS-302, by its name.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { findMembers } from '../find-members.ts';
import { buildOrdinalSet, claimTemplate, storedClaim } from '../testing/rules-test-kit.ts';
import {
  buildMember,
  buildSnapshot,
  NEW_REVISION,
  NOW_MS,
  OLD_REVISION,
} from '../testing/set-builder.ts';
import { reasonOf } from './down-reasons.ts';
import { HELD_BACK_ANNOTATION } from './held-back.ts';

const ago = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();
const running = { running: { startedAt: ago(100) } };
const waiting = (reason: string) => ({ waiting: { reason } });
const CONTAINERS = {
  ready: { state: running },
  runs: { state: running },
  crashes: { state: waiting('CrashLoopBackOff'), restartCount: 3 },
  unpullable: { state: waiting('ImagePullBackOff') },
  unscheduled: undefined,
};

/** `words` are such as `old crashes`. The revision `held` is the old one, in a held-back pod. */
function podOf(set: AnySet, words: string, ordinal: number): Pod {
  const [revision, state] = words.split(' ') as [string, keyof typeof CONTAINERS];
  const container = CONTAINERS[state];
  const ready = state === 'ready';
  const { metadata, spec, status, ...type } = buildMember(set, ordinal, {
    revision: revision === 'new' ? 'web-new' : 'web-old',
    state: ready ? 'ready' : container ? 'unready' : 'pending',
  });
  const annotations = revision === 'held' ? { [HELD_BACK_ANNOTATION]: 'web-new' } : {};
  const containerStatuses = container
    ? [{ name: 'c', image: '', imageID: '', ready, restartCount: 0, ...container }]
    : [];
  return {
    ...type,
    metadata: { ...metadata, annotations, creationTimestamp: ago(3600) },
    spec: { ...spec!, ...(container && { nodeName: 'node' }) },
    status: { ...status, containerStatuses },
  };
}

interface Circumstances {
  /** The edit selects other nodes. */
  readonly movesPods?: true;
  /** `web-0` has been ready since the rollout began. */
  readonly hasWorked?: true;
  /** The volume of `web-2` is lost. */
  readonly isLost?: true;
  readonly isInGroup?: true;
}

/** The reason and the verdict for `web-0`, in a set of three. */
function decision(members: string, { movesPods, hasWorked, isLost, isInGroup }: Circumstances) {
  const spec = { podManagementPolicy: 'Parallel', volumeClaimTemplates: [claimTemplate('data')] };
  const rollout = { revision: 'web-new', ...(hasWorked && { working: '0' }) };
  const set = { ...buildOrdinalSet(spec), status: { replicas: 3, rollout } };
  const at = (revision: typeof OLD_REVISION, pool: string) => {
    const template = { $patch: 'replace', spec: { containers: [], nodeSelector: { pool } } };
    return { ...revision, data: { spec: { template } } };
  };
  const other = { ...set, status: { replicas: 3, rollout: { ...rollout, updated: '2' } } };
  const pods = members.split(', ').map((words, ordinal) => podOf(set, words, ordinal));
  const snapshot = buildSnapshot(set, pods, {
    revisions: {
      current: at(OLD_REVISION, 'a'),
      update: at(NEW_REVISION, movesPods ? 'b' : 'a'),
      collisionCount: 0,
    },
    claim: (name) => (name.endsWith('-next') ? undefined : storedClaim(name)),
    lostForMs: new Map(isLost ? [['uid-of-data-web-2', 60_000]] : []),
    group: isInGroup ? [other] : [],
  });
  const found = findMembers(snapshot);
  const { trial, holdEnds } = found.downMembers!;
  const { name, verdict } = reasonOf({
    trial,
    member: found.members[0]!,
    holdEnd: holdEnds.get(0),
  });
  return [name, verdict];
}

const movesPods = true;
const hasWorked = true;

const ROWS: [name: string, verdict: string, members: string, circumstances?: Circumstances][] = [
  ['RevisionWorks', 'update', 'old runs, old ready, new ready'],
  ['GroupIsUpdating', 'keep', 'old crashes, old ready, old ready', { isInGroup: true, hasWorked }],
  ['HoldEnded', 'update', 'held unscheduled, held unscheduled, new crashes', { movesPods }],
  ['RevisionDoubtful', 'keep', 'old unscheduled, old unscheduled, new crashes', { movesPods }],
  ['FirstIsDeparting', 'keep', 'old unscheduled, old runs, old runs, new crashes', { movesPods }],
  ['EditGivesNoNode', 'keep', 'old unscheduled, old runs, old runs'],
  ['PeersAreLate', 'keep', 'old runs, old unscheduled, old unscheduled'],
  ['NobodyHasTried', 'try', 'old crashes, old crashes, old crashes'],
  [
    'FirstLostItsVolume',
    'try',
    'old unscheduled, old unscheduled, new unscheduled',
    { movesPods, isLost: true },
  ],
  ['LeftBehind', 'try', 'old unscheduled, old unscheduled, new runs', { movesPods }],
  ['MayOnlyBeLate', 'keep', 'old unscheduled, old unscheduled, new runs'],
  ['OldTemplateCannotStart', 'try', 'old unpullable, old runs, new runs', { hasWorked }],
  ['MayRecover', 'keep', 'old crashes, old runs, new runs', { hasWorked }],
  ['Crashes', 'try', 'old crashes, old ready, new runs'],
  ['AllAreDown', 'try', 'old runs, old runs, new runs'],
  ['MayLackQuorum', 'keep', 'old runs, old ready, new runs'],
];

it.each(ROWS)('OS-302: %s gives the verdict %s for %s', (name, verdict, members, more = {}) => {
  expect(decision(members, more)).toEqual([name, verdict]);
});

it('OS-302: the rule, the planner and these tests have the same rows, in the same order', () => {
  const rules = readFileSync('docs/semantics/ordinalset.md', 'utf8');
  const table = rules.slice(rules.indexOf('**OS-302**'), rules.indexOf('**OS-303**'));
  const documented = [...table.matchAll(/^ +\| `(\w+)` .*\| (Update|Its own)[^|]*\|$/gm)];
  expect(documented.map(([, name, revision]) => [name, revision === 'Its own'])).toEqual(
    ROWS.map(([name, verdict]) => [name, verdict === 'keep']),
  );
  const planner = readFileSync(new URL('down-reasons.ts', import.meta.url), 'utf8');
  expect(planner.match(/(?<=\{ name: ')\w+/g)).toEqual(ROWS.map(([name]) => name));
});
