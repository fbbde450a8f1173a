// The columns of the commands and dashboard actions that stop a pod which is meant to return.
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';
import type { AnySetSpec } from '../../src/core/api/ordinal/any-set.ts';
import type { DashboardAction } from '../../src/tools/dashboard/action-protocol.ts';
import { DashboardPage } from './dashboard-page.ts';
import { MEMBER, ROWS } from './stock-databases.ts';
import { newWord, type Outcome, type StockSet } from './stock-set.ts';
import {
  CONSENT,
  expectDirectoryNamed,
  expectQuestion,
  expectQuietSuccess,
  expectSuccess,
  untouched,
  type Cell,
} from './verdicts.ts';

interface Stop {
  /** The fields of the spec that let the member return, if it does not do so by itself. */
  readonly start?: object;
  readonly expectAsked?: typeof expectQuestion;
}

/** A sound set returns with its rows. For any other, the command asks and changes nothing. */
function stopCell(
  stop: (set: StockSet) => Promise<Outcome>,
  { start, expectAsked = expectQuestion }: Stop = {},
): Cell {
  return async (set) => {
    const mark = await set.write();
    if (!set.isSound) {
      expectAsked(set, await untouched(set, mark, () => stop(set)));
      return 'asks';
    }
    const uid = await set.podUid();
    expectQuietSuccess(await stop(set));
    await gone(set, uid);
    if (start) await set.patch({ spec: start });
    await set.settle();
    expect(await set.count(mark), 'the rows after the stop').toBe(ROWS);
    return 'keeps the rows';
  };
}

const gone = ({ namespace }: StockSet, uid: string | undefined) =>
  namespace.until('the pod is gone', () => namespace.pod(MEMBER)?.metadata.uid !== uid);

const newTemplate = () => ({ annotations: { version: newWord() } });
const deletePod = (set: StockSet, ...more: string[]) =>
  set.ordinal('delete', 'pod', MEMBER, ...more);

/** Only an OrdinalSet has `stopped`. The conversion restarts no pod. */
const asOrdinalSet =
  (cell: Cell): Cell =>
  async (set) => {
    if (set.kind === 'StatefulSet') {
      const uid = await set.podUid();
      expectSuccess(await set.ordinal('adopt', set.word));
      set.kind = 'OrdinalSet';
      await set.settle();
      expect(await set.podUid(), 'the pod after adopt').toBe(uid);
    }
    return await cell(set);
  };

/** The template changes during a pause, so it is `resume` that stops the pod. */
const resume: Cell = async (set) => {
  const { annotations } = (await set.read()).spec?.template.metadata ?? {};
  const annotate = (pending: string | null) =>
    set.patch({ spec: { template: { metadata: { annotations: { ...annotations, pending } } } } });
  const resumeRollout = () => set.ordinal('rollout', 'resume', set.word);
  expectQuietSuccess(await set.ordinal('rollout', 'pause', set.word));
  await annotate(newWord());
  const verdict = await stopCell(resumeRollout)(set);
  if (set.isSound) return verdict;
  await annotate(null);
  // With the edit taken back, it stops no pod.
  expectSuccess(await resumeRollout());
  return verdict;
};

/** Accepting the finding silences its warning, and allows no stop. */
const accepted: Cell = async (set) => {
  const annotate = (reason: string | null) =>
    set.patch({ metadata: { annotations: { 'lint.ordinal.dev/accept-data-not-on-pvc': reason } } });
  await annotate('We know.');
  try {
    return await stopCell(deletePod)(set);
  } finally {
    await annotate(null);
  }
};

/** Shows that the questions of the other columns are true, and that their option works. */
const consent: Cell = async (set) => {
  const mark = await set.write();
  const uid = await set.podUid();
  expectSuccess(await deletePod(set, CONSENT));
  await gone(set, uid);
  expect(await set.count(mark), 'the rows after the stop').toBe(set.isSound ? ROWS : 0);
  return set.isSound ? 'keeps the rows' : 'loses the rows, as asked';
};

type Button = (set: StockSet, page: DashboardPage) => Promise<DashboardAction> | DashboardAction;

function buttonCell(button: Button, start?: object): Cell {
  return async (set) => {
    const page = await DashboardPage.open(set.namespace);
    let losses: readonly string[] = [];
    const press = async () => {
      // The answer comes when the dashboard has read the cluster.
      await page.yamlOf(targetOf(set));
      const action = await button(set, page);
      const outcome = await page.press(action);
      set.transcript.push(`the dashboard's action ${action.type}:\n${outcome.text}`);
      ({ losses } = outcome);
      return outcome;
    };
    const expectAsked = (_: StockSet, { succeeded }: Outcome) => {
      expect(succeeded, 'the action runs without a confirmation').toBe(false);
      expectDirectoryNamed(set, { succeeded, text: losses.join('\n') });
    };
    try {
      return await stopCell(press, { expectAsked, ...(start && { start }) })(set);
    } finally {
      await page.stop();
    }
  };
}

const targetOf = ({ kind, namespace }: StockSet) => ({
  kind,
  namespace: namespace.name,
  name: 'db',
});

const onSet =
  (type: DashboardAction['type'], value: (set: StockSet) => string): Button =>
  (set) => ({ type, target: targetOf(set), value: value(set) });

const editSpec =
  (change: (spec: AnySetSpec) => unknown): Button =>
  async (set, page) => {
    const other = await page.yamlOf(targetOf(set));
    const edited = parse(other) as { spec: AnySetSpec };
    change(edited.spec);
    return { type: 'edit', target: targetOf(set), value: stringify(edited), other };
  };

const SCALE_UP = { replicas: 1 };
const START = { stopped: false };

export const STOP_CELLS: Readonly<Record<string, Cell>> = {
  'delete-pod': stopCell(deletePod),
  accepted,
  scale: stopCell((set) => set.ordinal('scale', set.word, '--replicas=0'), { start: SCALE_UP }),
  'apply-replicas': stopCell((set) => set.ordinalApply({ spec: { replicas: 0 } }), {
    start: SCALE_UP,
  }),
  'apply-template': stopCell((set) => set.ordinalApply(newTemplate())),
  restart: stopCell((set) => set.ordinal('rollout', 'restart', set.word)),
  undo: stopCell((set) => set.ordinal('rollout', 'undo', set.word)),
  resume,
  'ui-replace': buttonCell((set) => ({
    type: 'replace',
    target: { ...targetOf(set), kind: 'Pod', name: MEMBER },
  })),
  'ui-scale': buttonCell(
    onSet('scale', () => '0'),
    SCALE_UP,
  ),
  'ui-restart': buttonCell(onSet('restart', () => new Date().toISOString())),
  'ui-undo': buttonCell(onSet('undo', () => '')),
  'ui-apply': buttonCell(onSet('apply', (set) => JSON.stringify(set.manifest(newTemplate())))),
  'ui-edit': buttonCell(
    editSpec(({ template }) => Object.assign(template.metadata ?? {}, newTemplate())),
  ),
  'ui-stopped': asOrdinalSet(
    buttonCell(
      editSpec((spec) => Object.assign(spec, { stopped: true })),
      START,
    ),
  ),
  stopped: asOrdinalSet(
    stopCell((set) => set.ordinalApply({ spec: { stopped: true } }), { start: START }),
  ),
  consent,
};
