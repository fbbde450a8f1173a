// What `why` says about a set over several clusters, and what its steps achieve.
import { afterEach, expect, test } from 'vitest';
import { type AnySet, ordinalSets } from '../../../src/core/api/ordinal/any-set.ts';
import { withSetDefaults } from '../../../src/statefulset/controller/plan/observed-set.ts';
import { rolloutState } from '../../../src/statefulset/rollout/plan/rollout-state.ts';
import { buildFacts } from '../../../src/tools/explain/plan/facts.fixture.ts';
import { explainSet } from '../../../src/tools/explain/plan/sets/explain-set.ts';
import { SET } from './site.ts';
import { reasonOf, Sites, templateOf } from './sites.ts';

const SPEC = { replicas: 3, minAvailable: 2, podManagementPolicy: 'Parallel' };

let sites: Sites;
afterEach(() => expect(sites.world.violation).toBeUndefined());

function start(...names: string[]): Promise<void> {
  sites = new Sites({ seed: 1, names });
  return sites.start();
}

async function untilSaid(name: string, type: string, reason: string): Promise<void> {
  await sites.pass(90_000, () => reasonOf(sites.at(name).set, type) === reason);
  expect(reasonOf(sites.at(name).set, type)).toBe(reason);
}

const readIn = (name: string) => withSetDefaults(sites.at(name).set as AnySet);
const whyIn = (name: string) => explainSet(readIn(name), buildFacts({ pods: sites.at(name).pods }));

test('OS-711: the home names a link that two copies lack, and no rollout waits for it', async () => {
  await start('a', 'b', 'c');
  sites.at('b').unlinked.add('c');
  sites.at('c').unlinked.add('b');
  const clusters = ['a', 'b', 'c'].map((context, ordinals) => ({ context, ordinals }));
  await sites.apply('a', { ...SPEC, clusters });
  await untilSaid('a', 'ClustersReady', 'LinkMissing');
  await sites.edit('a', () => ({ template: templateOf('app:2') }));
  await sites.pass(60_000);
  expect(rolloutState(readIn('a')).phase).toBe('Complete');
  const [wait, ...others] = whyIn('a').waits;
  expect([wait?.message, others]).toEqual([
    expect.stringMatching(/^b cannot reach c \(there is no link/),
    [],
  ]);
  expect(wait?.opens[0]?.commands[0]?.args).toEqual(['link', 'c', '--context', 'b']);
  for (const site of sites.all) site.unlinked.clear();
  await untilSaid('a', 'ClustersReady', 'AllAnswer');
});

test.each(['skips the hook', 'lifts the fence'])(
  'OS-336: a member that must leave is in a fenced cluster, and the user %s',
  async (remedy) => {
    await start('a', 'b');
    const clusters = [
      { context: 'a', ordinals: '0-1' },
      { context: 'b', ordinals: 2 },
    ];
    await sites.apply('a', { ...SPEC, clusters, hooks: { leave: { command: ['leave'] } } });
    await untilSaid('b', 'Progressing', 'Complete');
    const annotate = (assignment: string) => {
      const [key, value = null] = assignment.split('=');
      const body = { metadata: { annotations: { [key!]: value } } };
      return sites.during(
        sites.at('a').users.client.resource(ordinalSets).patch(SET, { type: 'merge', body }),
      );
    };
    sites.switchOff('b');
    await untilSaid('a', 'ClustersReady', 'ClusterLost');
    await sites.edit('a', () => ({ replicas: 2 }));
    await annotate('apps.ordinal.dev/fenced=b');
    await untilSaid('a', 'ClustersReady', 'Fenced');
    await sites.pass(10_000);
    const { waits } = whyIn('a');
    expect(JSON.stringify([waits, sites.at('a').set?.status])).not.toContain('PVC was deleted');
    expect(waits).toMatchObject([
      { message: expect.stringMatching(/db-2, whose cluster b is fenced/) },
    ]);
    if (remedy === 'skips the hook') await annotate(waits[0]!.opens[0]!.commands[0]!.args.at(-1)!);
    else {
      sites.at('b').switchOn();
      await annotate('apps.ordinal.dev/fenced');
    }
    await untilSaid('a', 'Progressing', 'Complete');
    expect(sites.hooks).toEqual(remedy === 'skips the hook' ? [] : ['b db-2 leave']);
    expect([whyIn('a').waits, sites.claims]).toEqual([[], expect.arrayContaining(['b/data-db-2'])]);
  },
);
