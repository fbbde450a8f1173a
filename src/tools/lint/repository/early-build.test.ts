import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readdirSync, readFileSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { nodesOf } from './node.ts';
import {
  argo,
  chartServer,
  fluxFolder,
  OWN_URL,
  pvc,
  createRepositoryFixture,
  type Contents,
} from './repositories.fixture.ts';

const NAMES = Array.from({ length: 60 }, (_, index) => `app-${index}`);
const TOOLS = {
  flux: (name: string, path: string) => fluxFolder(name, path),
  argo: (name: string, path: string) => argo(name, { source: { repoURL: OWN_URL, path } }),
};

function largeParent(
  declare: (name: string, path: string) => object,
  fields: Record<string, string[]> = {},
): Contents {
  const resources = [...NAMES.map((name) => `${name}.yaml`), ...(fields['resources'] ?? [])];
  return {
    'cluster/apps.yaml': declare('apps', 'cluster/all'),
    'cluster/all/kustomization.yaml': { ...fields, resources },
    ...Object.fromEntries(
      NAMES.flatMap((name) => [
        [`cluster/all/${name}.yaml`, declare(name, `apps/${name}`)],
        [`apps/${name}/pvc.yaml`, pvc(name)],
      ]),
    ),
  };
}

/** Counts the builds of kustomize, whose version is in a file. */
function countingWorkshop(context: TestContext, files: Contents) {
  const workshop = createRepositoryFixture(context, files);
  const { root, tools, write } = workshop;
  const real = execFileSync('sh', ['-c', 'command -v kustomize'], { encoding: 'utf8' }).trim();
  const log = write('runs', '');
  const script = `#!/bin/sh
[ "$1" = version ] && exec cat ${write('version', 'v5.0.0')}
echo >>${log}
exec ${real} "$@"`;
  const program = write('bin/kustomize', script);
  chmodSync(program, 0o700);
  tools.environment.PATH = `${dirname(program)}:${tools.environment.PATH}`;
  return { ...workshop, runs: () => readFileSync(join(root, 'runs')).length };
}

test.for(['flux', 'argo'] as const)(
  'kustomize runs only once for a large parent application of %s',
  async (tool, context) => {
    const { edit, read, runs } = countingWorkshop(context, largeParent(TOOLS[tool]));
    edit({ 'apps/app-7/pvc.yaml': pvc('other') });
    await read();
    expect(runs()).toBe(1);
  },
);

test('a cached build is reused until an input file, the program or the cache file changes', async (context) => {
  const { commit, read, root, runs, write } = countingWorkshop(context, largeParent(TOOLS.flux));
  const builds = async () => {
    const before = runs();
    const { deployments } = await read();
    return { runs: runs() - before, applications: nodesOf(deployments.current).length };
  };
  expect(await builds()).toEqual({ runs: 1, applications: 61 });
  expect(await builds()).toEqual({ runs: 0, applications: 61 });
  commit({ 'cluster/all/app-7.yaml': [TOOLS.flux('app-7', 'apps/app-7'), TOOLS.flux('a', 'a')] });
  expect(await builds()).toEqual({ runs: 1, applications: 62 });
  write('version', 'v5.1.0');
  expect(await builds()).toEqual({ runs: 1, applications: 62 });
  const [file = '', ...others] = readdirSync(join(root, 'cache/ordinal/builds'));
  expect(others).toEqual([]);
  const kept = `cache/ordinal/builds/${file}`;
  write(kept, readFileSync(join(root, kept), 'utf8').replace('prune: true', 'prune: trve'));
  expect(await builds()).toEqual({ runs: 1, applications: 62 });
  truncateSync(join(root, kept), 1000);
  expect(await builds()).toEqual({ runs: 1, applications: 62 });
});

/** A root that leads to more files than the parent, and does not list it. */
const SWITCHED_OFF = {
  'cluster/root.yaml': fluxFolder('flux-system', 'cluster'),
  'cluster/kustomization.yaml': { resources: ['root.yaml', ...NAMES.map((name) => `on/${name}`)] },
  ...Object.fromEntries(
    NAMES.flatMap((name) => [
      [`cluster/on/${name}/kustomization.yaml`, { resources: ['ks.yaml'] }],
      [`cluster/on/${name}/ks.yaml`, fluxFolder(name, `apps/${name}`)],
    ]),
  ),
};

test('a failed speculative build of a folder that is not deployed is ignored', async (context) => {
  const { edit, lint, runs } = countingWorkshop(context, {
    ...largeParent(TOOLS.flux),
    ...SWITCHED_OFF,
  });
  edit({ 'cluster/all/app-7.yaml': 'no manifest' });
  expect(await lint()).toMatchObject({ reasons: [], examined: [] });
  expect(runs()).toBe(2);
});

test('a speculative build downloads nothing and runs no plugin', async (context) => {
  const workshop = createRepositoryFixture(context, SWITCHED_OFF);
  const { url, requests } = await chartServer(workshop, context);
  const ran = join(workshop.root, 'ran');
  const annotations = { 'config.kubernetes.io/function': 'exec: {path: ./run.sh}' };
  const plugin = { apiVersion: 'example.com/v1', kind: 'A', metadata: { name: 'a', annotations } };
  workshop.edit({ 'cluster/all/run.sh': `#!/bin/sh\ncat >${ran}` });
  for (const fields of [
    { resources: [`${url}/crds.yaml`] },
    { components: [`${url}/shop/base.git//part`] },
    { generators: [JSON.stringify(plugin)] },
  ]) {
    workshop.commit(largeParent(TOOLS.flux, fields));
    await workshop.read({ allowExec: true });
  }
  expect(requests).toEqual([]);
  expect(existsSync(ran)).toBe(false);
});
