import { expect, test } from 'vitest';
import { errorMessage } from '../../../core/base/errors.ts';
import { NightlyLocation } from '../testing/nightly-location.ts';
import { partArguments, type CommandForBackup } from './candidates.ts';
import { refuseSeveralClusters } from './several-clusters.ts';

/** Since Monday, production has lost the data of `shop`, and `blog` fails its verification. */
async function listFor(scope: string): Promise<string[]> {
  const location = new NightlyLocation();
  const monday = await location.night({ shop: 'healthy', blog: 'healthy', wiki: 'healthy' }, {});
  const run = { policy: {}, nowMs: location.nowMs, identity: { system: 'staging' } };
  const staging = await location.backUp({ shop: 'healthy' }, run);
  location.contents.set('shop', { storedBytes: 100, compression: '' });
  const tuesday = await location.night({ shop: 'healthy', blog: 'failing', wiki: 'healthy' }, {});
  const names = { [monday]: 'MONDAY', [staging]: 'STAGING', [tuesday]: 'TUESDAY' };
  const commandFor: CommandForBackup = (name, part) =>
    [names[name], ...partArguments(part)].join(' ');
  const all = location.backups;
  try {
    refuseSeveralClusters(all, { all, scope, here: { system: 'new' }, commandFor });
    return [];
  } catch (error) {
    return errorMessage(error).match(/(?<=^ .*: ).*/gm) ?? [];
  }
}

test("the list of clusters offers an application's held backup before its empty one", async () => {
  expect(await listFor('shop.namespace.shop')).toEqual([
    'STAGING',
    'its last backup does not continue the earlier data',
    'MONDAY',
    'TUESDAY',
  ]);
});

test("the listed command for a whole cluster chooses each namespace's backup", async () => {
  expect(await listFor('all')).toEqual([
    'STAGING',
    'TUESDAY --exclude-namespace=blog --exclude-namespace=shop; MONDAY namespace/blog',
    'MONDAY namespace/shop',
    'TUESDAY namespace/shop',
  ]);
});
