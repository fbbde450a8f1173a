import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { postRender } from './helm.ts';

const OURS = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
const set = (name: string) =>
  `apiVersion: apps/v1\nkind: StatefulSet\nmetadata: { name: ${name} }\n`;
const objects = (text: string): unknown[] =>
  parseAllDocuments(text).map((document) => document.toJS());

test("postRender() changes a StatefulSet's apiVersion and kind, and no other byte", () => {
  const rest =
    'metadata: { name: db, name: db }\nmode: 0644\nbig: 9007199254740993\nnote: |\n  kind: StatefulSet\n';
  expect(
    postRender(`---\n# Source: a\napiVersion: apps/v1 # b\nkind: "StatefulSet"\n${rest}`, []),
  ).toBe(`---\n# Source: a\napiVersion: ${OURS.apiVersion} # b\nkind: "OrdinalSet"\n${rest}`);
});

test.each([
  [
    'HorizontalPodAutoscaler',
    'scaleTargetRef',
    '{ apiVersion: apps/v1, kind: StatefulSet, name: db }',
  ],
  ['VerticalPodAutoscaler', 'targetRef', '{ apiVersion: "apps/v1", kind: StatefulSet, name: db }'],
  ['ScaledObject', 'scaleTargetRef', '{ kind: StatefulSet, name: db }'],
  ['ScaledObject', 'scaleTargetRef', '\n    kind: StatefulSet\n    name: db'],
])(
  'the target reference of a %s is converted together with its StatefulSet',
  (kind, field, target) => {
    const scaler = `kind: ${kind}\nspec:\n  ${field}: ${target}\n`;
    expect(objects(postRender(`${scaler}---\n${set('db')}`, []))).toMatchObject([
      { kind, spec: { [field]: { ...OURS, name: 'db' } } },
      OURS,
    ]);
  },
);

test('does not convert unselected StatefulSets, their autoscalers, or StatefulSets of another API group', () => {
  const others = [
    set('cache'),
    'kind: ScaledObject\nspec: { scaleTargetRef: { kind: StatefulSet, name: cache } }\n',
    set('db').replace('apps/v1', 'apps.kruise.io/v1beta1'),
  ].join('---\n');
  const converted = postRender(`${others}---\n${set('db')}`, ['db']);
  expect(converted.startsWith(others)).toBe(true);
  expect(objects(converted).at(-1)).toMatchObject(OURS);
});

test('converts StatefulSets inside a List', () => {
  const list = JSON.stringify({ kind: 'List', items: objects(set('db')) });
  expect(JSON.parse(postRender(list, []))).toMatchObject({ items: [OURS] });
});

test('refuses a StatefulSet name that is not in the chart, and invalid YAML', () => {
  expect(() => postRender(set('db'), ['bd'])).toThrow('the chart has no StatefulSet bd');
  expect(() => postRender('a: [', [])).toThrow(/not valid YAML.*line 1/);
});
