import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { manifestLineOfProblem } from './line-of.ts';

const podOf = (namespace: string, image: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'db', namespace },
  spec: {
    containers: [
      { name: 'first', image: 'fine' },
      { name: `second-${namespace}`, image },
    ],
  },
});
const items = [podOf('a', 'other'), podOf('b', 'wrong')];
const list = { apiVersion: 'v1', items, kind: 'List' };

it.for(
  Object.entries({
    documents: items.map((item) => stringify(item)).join('---\n'),
    'documents from Windows': items
      .map((item) => stringify(item))
      .join('---\n')
      .replaceAll('\n', '\r\n'),
    'flow style': items.map((item) => JSON.stringify(item)).join('\n---\n'),
    'a List': stringify(list, { indentSeq: false }),
    'a List in JSON': JSON.stringify(list, null, 4),
    'JSON with tabs': JSON.stringify(items[1], null, '\t'),
  }),
)('finds the line of a field in %s', ([, text]) => {
  const linesAt = (field: string) => {
    const line = manifestLineOfProblem(text, items[1]!, `Pod "db" is invalid: ${field}: Required`);
    return text.split('\n').slice(line - 1);
  };
  expect(linesAt('spec.containers[1].image')[0]).toContain('wrong');
  expect(linesAt('spec.containers[second-b].image')[0]).toContain('wrong');
  // The manifest lacks this field, so the line is that of its container.
  expect(linesAt('spec.containers[1].ports[0].name').slice(0, 2).join()).toContain('second-b');
});
