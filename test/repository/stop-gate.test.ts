// Finds code of the tools that stops a pod without the gate in src/tools/stops.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EXEMPTIONS } from '../../src/tools/stops/plan/exemptions.ts';
import { STOP_CHECKS } from '../../src/tools/stops/plan/stop-reasons.ts';
import { sourceFiles } from '../support/source-files.ts';

const PODS = String.raw`resource\((?:pods|podResource)\)`;

/** The requests that evict or delete a pod, or that change the replicas of a workload. */
function stopsPods(text: string): boolean {
  const clients = [...text.matchAll(new RegExp(String.raw`(\w+) = [^;]*${PODS};`, 'g'))];
  const ofPods = [PODS, ...clients.map(([, name]) => String.raw`\b${name}`)].join('|');
  return (
    new RegExp(String.raw`(?:${ofPods})\s*\.delete(?:Collection)?\(`).test(text) ||
    /subresource: 'eviction'|(?<!function )\b(?:requestEviction|scaleObject|deleteSparePod|suspendOwners)\(/.test(
      text,
    ) ||
    /changeSet\([^;]*overriddenFieldsPatch|= overriddenFieldsPatch\(|\bchangeWorkloads\(sites/.test(
      text,
    )
  );
}

/** Each file with such a request, and what it has to contain to be allowed one. */
const OUTSIDE: readonly (readonly [path: RegExp, proof: RegExp | undefined, reason: string])[] = [
  [/^src\/tools\/stops\/(stop-gate|request-eviction)\.ts$/, undefined, 'It is the gate.'],
  [/\/unblocked-workloads\.ts$/, /gate\.stop\([^;]*suspendOwners/, 'It scales within the gate.'],
  [/\/move\/member-stops\.ts$/, /gate\.stop\([^;]*changeSet/, 'It scales within the gate.'],
  [/\/move\/mover\.ts$/, /stops\.stopWorkloads\([^;]*change\)/, 'It scales within the gate.'],
  [/\/held-member\.ts$/, /holder\.gate\.delete\(/, 'Its spare pod is a placeholder.'],
  [/\/move\/finish-move\.ts$/, /of side\.placeholders\)/, 'It deletes only placeholders.'],
  [/\/blockers\/blocker\.ts$/, /!pod\.spec\?\.nodeName/, 'It deletes blockers and pending pods.'],
  [/\/reassign\/claim-owners\.ts$/, /findOwners\(/, 'It suspends deployers, and scales nothing.'],
  [/^src\/cmd\/objects\/scale\.ts$/, /reviewScaling\([^]*confirmRisks\(/, 'It asks first.'],
  [/\/topics\/action-topics\.ts$/, /\breviewJob\(/, 'The page asks first.'],
  [/^src\/tools\/(check|lesson)\//, undefined, 'They break applications of their own on purpose.'],
];

const files = sourceFiles()
  .filter(({ path }) => /^src\/(tools|cmd)\//.test(path))
  .filter(({ path }) => !/\.(test|fixture)\.ts$|\/testing\//.test(path));

test('the tools stop a running pod only through the gate', () => {
  const around = files.filter(
    ({ path, text }) =>
      stopsPods(text) &&
      !OUTSIDE.some(([pattern, proof]) => pattern.test(path) && (proof?.test(text) ?? true)),
  );
  expect(around.map(({ path }) => path)).toEqual([]);
});

test('each exception is still needed', () => {
  const unused = OUTSIDE.filter(
    ([pattern]) => !files.some(({ path, text }) => pattern.test(path) && stopsPods(text)),
  );
  expect(unused).toEqual([]);
});

test.for([
  'await client.resource(pods).delete(name);',
  'const api = client.resource(pods);\nawait api\n  .delete(name);',
  "api.createSubresource({ ...name, subresource: 'eviction' }, body);",
  'await scaleObject(api, name, 0);',
])('a stop is recognized in %s', (text) => {
  expect(stopsPods(text)).toBe(true);
});

test('no command picks its checks', () => {
  const picking = files.filter(
    ({ path, text }) => !path.startsWith('src/tools/stops/') && text.includes('STOP_CHECKS'),
  );
  expect(picking.map(({ path }) => path)).toEqual([]);
});

test('the manual has each precaution with its effect on each command', () => {
  const page = readFileSync('docs/reference/deletions.md', 'utf8');
  const words = { refuse: /^Refuses/, ask: /^Asks/, warn: /^Warns/, skip: /^No/ };
  for (const rule of Object.keys(STOP_CHECKS)) {
    const row = page.split('\n').find((line) => line.startsWith(`| \`${rule}\``)) ?? '';
    const cells = row.split('|').slice(3, 7);
    for (const [at, exemptions] of Object.values(EXEMPTIONS).entries()) {
      const usual = exemptions.find(({ rules, when }) => rules.includes(rule as never) && !when);
      expect(cells[at]?.trim(), rule).toMatch(words[usual?.effect ?? 'refuse']);
    }
  }
});
