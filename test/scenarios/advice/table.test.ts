import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { problems } from './table.ts';

/** The files that explain sets, volumes, Services and drains. */
const FILES = [
  'kinds/explain-node-object',
  'kinds/explain-service',
  'network/cut-off-members',
  'network/explain-peers',
  'network/explain-policies',
  'network/explain-set-service',
  'pods/explain-breakage',
  'pods/explain-node',
  'pods/explain-placement',
  'pods/explain-pod',
  'sets/explain-creation',
  'sets/explain-hold',
  'sets/explain-leader',
  'sets/explain-leaving',
  'sets/explain-rollback',
  'sets/explain-set',
  'sets/explain-set-waits',
  'sets/outdated-pods',
  'sets/repelling-pods',
  'volumes/explain-claim',
  'volumes/explain-full-volume',
  'volumes/missing-claim',
  'volumes/unbound-claim-steps',
];

const ONLY_WAITS = [
  'AboutToBeCreated',
  'ClassComing',
  'NodeGone',
  'NotScheduled',
  'PodStops',
  'PodEnded',
  'PodEvicted',
];

/** Their commands change nothing, and the remedy lies with another program or its owner. */
const ONLY_SHOW = [
  'NodeNotReady',
  'PodNotGone',
  'NoLoadBalancer',
  'WebhookDenies',
  'WebhookFails',
  'Unschedulable',
  'SchedulingGated',
  'RecreateGateOff',
];

/** The scenarios of `restore` and `move` have them. */
const OF_OTHER_COMMANDS = ['RestoreBlocker', 'StoppedForBackup', 'Moved'];

function reasonsIn(file: string): string[] {
  const url = new URL(`../../../src/tools/explain/plan/${file}.ts`, import.meta.url);
  const heads = readFileSync(url, 'utf8').match(/(makeReason\(|reason: )[^,{]*/g) ?? [];
  return heads.flatMap((head) => head.match(/(?<=(?<!=== )')[A-Z]\w+(?=')/g) ?? []);
}

test('each kind of advice has a row in the table of advice scenarios', () => {
  const covered = problems.flatMap(({ reasons }) => reasons);
  const known = new Set([...covered, ...ONLY_WAITS, ...ONLY_SHOW, ...OF_OTHER_COMMANDS]);
  const all = FILES.flatMap(reasonsIn);
  expect(all).toContain('BudgetSpent');
  expect(all.filter((reason) => !known.has(reason))).toEqual([]);
});
