import { expect, test } from 'vitest';
import { plannerOptionsFor } from './read-facts.ts';

test.for([
  [34, '1.36'],
  [37, '1.37'],
  [38, '1.38'],
  [41, '1.38'],
] as const)(
  'for Kubernetes 1.%i, the tools go by %s, and believe the strategy Recreate',
  ([minor, emulatedVersion]) => {
    expect(plannerOptionsFor(minor)).toMatchObject({ emulatedVersion, recreate: true });
  },
);
