import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { lintObjects } from './lint-objects.ts';
import {
  annotated,
  claim,
  deployment,
  object,
  secret,
  secretAs,
  set,
} from './manifests.fixture.ts';

test('a finding is accepted by an annotation or by an option, but only with a reason', () => {
  const rule = 'pvc-deleted-on-uninstall';
  const withReason = (name: string, reason: string) =>
    annotated(claim(name), { [`lint.ordinal.dev/accept-${rule}`]: reason });
  const current = [withReason('a', 'A cache.'), withReason('b', ' '), claim('c')];
  const { findings } = lintObjects({ current, release: 'db' }, [
    { rule, object: 'pvc/c', reason: 'Scratch.' },
  ]);
  expect(findings.map(({ accepted }) => accepted)).toEqual(['A cache.', undefined, 'Scratch.']);
});

/** All copies of the value in which one member, at any depth, is replaced. */
function variantsOf(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value)
    .filter(([key]) => !['apiVersion', 'kind'].includes(key))
    .flatMap(([key, member]) =>
      [null, 7, {}, ...variantsOf(member)].map((other) =>
        Object.assign(structuredClone(value), { [key]: other }),
      ),
    );
}

test('a null or a wrong type anywhere in a manifest gives findings or an error message, never a crash', () => {
  const previous = [
    set('db', { container: { image: 'postgres:17', ...secretAs('PASSWORD') } }),
    deployment('web'),
    claim('web'),
    secret('one'),
    annotated(object('example.com/v1 Cluster', 'db'), { 'helm.sh/resource-policy': 'keep' }),
  ];
  const crashes = previous.flatMap((original, index) =>
    (variantsOf(original) as KubernetesObject[])
      // The reader of manifests refuses these.
      .filter(({ metadata }) => typeof metadata?.name === 'string')
      .flatMap((variant) => {
        const current = previous.with(index, variant);
        try {
          lintObjects({ previous, current, release: 'db' });
          lintObjects({ previous: current, current: previous, release: 'db' });
          return [];
        } catch (error) {
          return error instanceof OrdinalError
            ? []
            : `${String(error)}: ${JSON.stringify(variant)}`;
        }
      }),
  );
  expect(crashes).toEqual([]);
});
