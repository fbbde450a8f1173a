import { expect, it } from 'vitest';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  buildOrdinalSet,
  claimTemplate,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import { buildFacts } from '../facts.fixture.ts';
import { workaroundFor } from './workarounds.ts';

it('the workaround for a renamed claim template first warns that the data is left behind', () => {
  const setWith = (...names: string[]) =>
    buildOrdinalSet({ volumeClaimTemplates: names.map((name) => claimTemplate(name)) });
  const firstStep = (wanted: AnySet) => {
    const live = setWith('data');
    return workaroundFor({ live, wanted }, buildFacts({}))[0]!.how;
  };
  expect(firstStep(setWith('pgdata'))).toMatch(/empty volume pgdata.*PVCs of data unused/);
  expect(firstStep(setWith('data', 'logs'))).toMatch(/^Delete the set without its pods/);
});
