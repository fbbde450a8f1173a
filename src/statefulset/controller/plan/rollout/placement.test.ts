import { expect, it } from 'vitest';
import { buildOrdinalSet } from '../testing/rules-test-kit.ts';
import { buildMember, buildSnapshot } from '../testing/set-builder.ts';
import { mayFitOtherNodes } from './placement.ts';

it.each([
  [{ metadata: { annotations: { note: 'a' } } }, false],
  [{ spec: { nodeSelector: { pool: 'b' }, containers: [] } }, true],
])('OS-341: the new override %j may give a pod another node: %s', (template, mayFit) => {
  const set = buildOrdinalSet({ overrides: [{ ordinals: [0], template }] });
  const pod = buildMember(set, 0, { state: 'pending' });
  expect(mayFitOtherNodes(buildSnapshot(set, [pod]), pod)).toBe(mayFit);
});
