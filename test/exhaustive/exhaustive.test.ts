import { describe, expect, it } from 'vitest';
import { boundedConfigurations } from './configurations.ts';
import { search } from './search.ts';

const byName = new Map(
  boundedConfigurations().map((configuration) => [configuration.name, configuration]),
);

function named(name: string) {
  const found = byName.get(name);
  if (!found) throw new Error(`no configuration ${name}`);
  return found;
}

// The complete list is run by `npm run exhaustive`.
describe('every interleaving of syncs, effects, pods, caches, crashes and users', () => {
  it.each([...byName])(
    'SS-301, SS-302: violates no invariant in the configuration %s',
    (_name, configuration) => {
      const { states, goals, violation } = search(configuration);
      expect(violation).toBeUndefined();
      expect(states).toBeGreaterThan(100);
      expect(goals).toBeGreaterThan(0);
    },
  );
});

describe('where a set waits for its user for ever', () => {
  it.each([
    ['SS-492', '1.36 OrderedReady Rolling partition 0: broken template'],
    ['SS-333', '1.36 OrderedReady Rolling partition 0: pods that break'],
    ['SS-455', '1.36 gate Parallel Rolling partition 0 max 1: broken template'],
  ])('%s: the search finds this known dead end in the configuration %s', (rule, name) => {
    const { stuck, deadEnds } = search(named(name));
    expect(stuck).toBeGreaterThan(0);
    expect([...deadEnds.keys()]).toContain(rule);
  });

  it.each(['OrderedReady', 'Parallel'])(
    'OS-302: a corrected template always unblocks a rollout that a broken template has stalled (%s)',
    (policy) => {
      const name = `OrdinalSet 1.36 ${policy} Rolling partition 0: broken template`;
      // Only the broken template itself waits for the user.
      expect([...search(named(name)).deadEnds.keys()]).toEqual(['SS-491']);
    },
  );

  it('SS-456: the stuck rollout of SS-455 does not occur with Kubernetes 1.37', () => {
    const name = '1.37 gate Parallel Rolling partition 0 max 1: broken template';
    expect([...search(named(name)).deadEnds.keys()]).toEqual(['SS-491']);
  });
});
