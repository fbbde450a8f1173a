// The edits that need several clusters, which are simulated.
import { expect } from 'vitest';
import type { AnySetSpec } from '../../src/core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../src/core/api/resources.ts';
import { reasonOf, Sites } from '../simulation/divided/sites.ts';
import type { Story } from './rows.ts';

const clusters = (inA: string, inB: string, more = {}) => ({
  clusters: [
    { context: 'a', ordinals: inA },
    { context: 'b', ordinals: inB, ...more },
  ],
});

interface Edit {
  readonly from?: Partial<AnySetSpec>;
  readonly edit: (spec: AnySetSpec) => Partial<AnySetSpec>;
  readonly after?: (sites: Sites) => void;
  readonly read: (sites: Sites) => unknown;
  readonly becomes: unknown;
}

const story = (fields: string[], { from, edit, after, read, becomes }: Edit): Story => ({
  fields,
  async run() {
    const sites = new Sites({ seed: 1, names: ['a', 'b'] });
    await sites.start();
    await sites.apply('a', {
      replicas: 3,
      minAvailable: 2,
      podManagementPolicy: 'Parallel',
      ...from,
    });
    await sites.pass(90_000, () => reasonOf(sites.at('a').set, 'Progressing') === 'Complete');
    expect(read(sites)).not.toEqual(becomes);
    await sites.edit('a', edit);
    after?.(sites);
    // A fence hook waits for longer than this by default.
    await sites.pass(50_000, () => JSON.stringify(read(sites)) === JSON.stringify(becomes));
    expect([read(sites), sites.world.violation]).toEqual([becomes, undefined]);
  },
});

const from = clusters('0-1', '2');
const running = (sites: Sites) => sites.running;

export const dividedStories: readonly Story[] = [
  story(['clusters.context'], {
    edit: () => from,
    read: running,
    becomes: ['a/db-0', 'a/db-1', 'b/db-2'],
  }),
  story(['clusters.ordinals'], {
    from,
    edit: () => clusters('0', '1-2'),
    read: running,
    becomes: ['a/db-0', 'b/db-1', 'b/db-2'],
  }),
  story(['clusters.fenced'], {
    from,
    edit: () => clusters('0-1', '2', { fenced: true }),
    after: (sites) => sites.switchOff('b'),
    read: running,
    becomes: ['a/db-0', 'a/db-1', 'a/db-2'],
  }),
  story(['hooks.fence.command', 'hooks.fence.container', 'hooks.fence.afterSeconds'], {
    from,
    edit: () => ({ hooks: { fence: { command: ['fence'], container: 'main', afterSeconds: 5 } } }),
    after: (sites) => sites.at('a').cuts.set('b', 'refuses'),
    read: ({ hooks, hookContainers }) =>
      hooks.map((hook, at) => `${hook} in ${hookContainers[at]}`),
    becomes: ['a db-0 fence b in main'],
  }),
  story(['volumeClaimTemplates.metadata.labels'], {
    from,
    edit: ({ volumeClaimTemplates = [] }) => ({
      volumeClaimTemplates: volumeClaimTemplates.map((template) => ({
        ...template,
        metadata: { ...template.metadata, labels: { backup: 'daily' } },
      })),
    }),
    read: ({ all }) =>
      all
        .flatMap((site) => [...site.history.objects(persistentVolumeClaims).values()])
        .map(({ metadata }) => metadata.labels?.['backup']),
    becomes: ['daily', 'daily', 'daily'],
  }),
];
