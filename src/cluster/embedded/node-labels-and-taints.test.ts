import { expect, test } from 'vitest';
import type { Node } from '../../core/api/generated/types.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { withLabelsAndTaints } from './node-labels-and-taints.ts';

const taint = (key: string) => ({ key, effect: 'NoSchedule' });

test('node labels and taints that are removed from the configuration are deleted, and others stay', () => {
  const metadata = { labels: { own: '1' } };
  const node: Node = { apiVersion: 'v1', kind: 'Node', metadata, spec: { taints: [taint('own')] } };
  const first = { labels: { old: '1' }, taints: [taint('old')] };
  const marked = assertDefined(withLabelsAndTaints(node, first), 'a change');
  expect(withLabelsAndTaints(marked, first)).toBe(undefined);
  const next = withLabelsAndTaints(marked, { labels: { new: '1' }, taints: [taint('new')] });
  expect(next?.metadata.labels).toEqual({ own: '1', new: '1' });
  expect(next?.spec?.taints).toEqual([taint('own'), taint('new')]);
});
