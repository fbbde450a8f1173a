// The CRDs that we create: those of an older version are updated, and third-party ones stay.
import { expect, test } from 'vitest';
import { bundledCrdsFor, updateBundledCrd } from '../../src/cluster/embedded/defaults.ts';
import { ADMIN_USER_AGENT } from '../../src/cluster/embedded/in-process-transport.ts';
import type { CustomResourceDefinition } from '../../src/core/api/generated/types.ts';
import { nameOf } from '../../src/core/api/meta/object.ts';
import { isAlreadyExists } from '../../src/core/api/meta/status-error.ts';
import { customResourceDefinitions } from '../../src/core/api/other-resources.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster();
const MARK = 'apps.ordinal.dev/definition';
const all = bundledCrdsFor({
  controllers: new Set(['ordinalset', 'gateway', 'serviceimport']),
  snapshotBackend: {},
});
const columnsOf = ({ spec }: CustomResourceDefinition) =>
  spec.versions[0]?.additionalPrinterColumns?.length ?? 0;

/** Brings it into the form of an older version. */
async function makeOlder(definition: CustomResourceDefinition, fieldManager: string) {
  const api = cluster.client.resource(customResourceDefinitions);
  await api.create(definition, { fieldManager: ADMIN_USER_AGENT }).catch((error: unknown) => {
    if (!isAlreadyExists(error)) throw error;
  });
  const versions = definition.spec.versions.map((version) => ({
    ...version,
    additionalPrinterColumns: [],
  }));
  const body = { metadata: { annotations: { [MARK]: null } }, spec: { versions } };
  await api.patch({ name: nameOf(definition) }, { type: 'merge', body }, { fieldManager });
  return async () => await api.get({ name: nameOf(definition) });
}

test.each(all.map((definition) => [nameOf(definition), definition] as const))(
  'the built-in CRD %s is updated once from an older version',
  async (_name, definition) => {
    const read = await makeOlder(definition, ADMIN_USER_AGENT);
    await updateBundledCrd(cluster.client, definition);
    const updated = await read();
    expect(columnsOf(updated)).toBe(columnsOf(definition));
    expect(columnsOf(updated)).toBeGreaterThan(0);
    await updateBundledCrd(cluster.client, definition);
    expect((await read()).metadata.resourceVersion).toBe(updated.metadata.resourceVersion);
  },
);

test.each(['httproutes', 'serviceimports'])(
  'the built-in CRD %s can be overwritten by server-side apply, also after an update',
  async (plural) => {
    const definition = all.find((resourceDefinition) =>
      nameOf(resourceDefinition).startsWith(`${plural}.`),
    );
    if (!definition) throw new Error('there is one');
    const read = await makeOlder(definition, ADMIN_USER_AGENT);
    await updateBundledCrd(cluster.client, definition);
    const { apiVersion, kind, spec } = definition;
    const annotations = { 'gateway.networking.k8s.io/bundle-version': 'v9.0.0' };
    const versions = spec.versions.map((version) => ({ ...version, additionalPrinterColumns: [] }));
    const metadata = { name: nameOf(definition), annotations };
    const theirs = { apiVersion, kind, metadata, spec: { ...spec, versions } };
    await cluster.client
      .resource(customResourceDefinitions)
      .apply(theirs, { fieldManager: 'kubectl' });
    expect(columnsOf(await read())).toBe(0);
  },
);

test('a built-in CRD that somebody else has changed or installed is not updated', async () => {
  const [definition] = all;
  if (!definition) throw new Error('there are definitions');
  const read = await makeOlder(definition, 'kubectl-edit');
  await updateBundledCrd(cluster.client, definition);
  expect(columnsOf(await read())).toBe(0);
});
