import { expect, test } from 'vitest';
import type { Secret } from '../../core/api/generated/types.ts';
import { HELM_RELEASE_NAME } from '../../core/api/meta/helm-release.ts';
import { secrets } from '../../core/api/resources.ts';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { seededRandom } from '../../core/base/random.ts';
import { createClient } from '../../core/client/create-client.ts';
import { createFakeApi } from '../../core/client/testing/fake-api.ts';
import { createTargetObjects } from './bring-objects.ts';
import { setWith } from './plan/views.fixture.ts';
import { surveyClusters } from './survey.ts';

const name = { kind: 'StatefulSet', namespace: 'default', name: 'web' };

/** `revisions` has the numbers of the release's records, of which the last is deployed. */
async function siteWith(context: string, revisions: number[]) {
  const api = createFakeApi({ clock: new ManualClock(), random: seededRandom(revisions.length) });
  const client = createClient(api.transport);
  for (const version of revisions) {
    const status = version === revisions.at(-1) ? 'deployed' : 'superseded';
    const labels = { owner: 'helm', name: 'shop', version: `${version}`, status };
    const metadata = { namespace: 'default', name: `sh.helm.release.v1.shop.v${version}`, labels };
    const data = { release: btoa(status) };
    await client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', metadata, data });
  }
  return { name: context, client, api };
}

test.each([
  ['an upgrade in the other cluster', [1, 2], [1], '2'],
  ['so many upgrades that Helm has pruned the first', [11, 12], [1], '12'],
  ['later upgrades in the target', [1, 2], [1, 2, 3], '3'],
])("after %s, Helm's history has one deployed revision", async (_, source, target, deployed) => {
  const route = { from: await siteWith('b', source), to: await siteWith('a', target), name };
  const set = setWith({}, { annotations: { [HELM_RELEASE_NAME]: 'shop' } });
  await createTargetObjects(route, await surveyClusters(route, set), () => {});
  const records: Secret[] = route.to.api.list(secrets);
  const versionsWhere = (isDeployed: (record: Secret) => boolean) =>
    records.filter(isDeployed).map(({ metadata }) => metadata.labels?.['version']);
  expect(versionsWhere(({ metadata }) => metadata.labels?.['status'] === 'deployed')).toEqual([
    deployed,
  ]);
  expect(versionsWhere(({ data }) => data?.['release'] === btoa('deployed'))).toEqual([deployed]);
});
