// A repository cannot read a file outside itself, or run a program without permission.
import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  argo,
  chartAt,
  OWN_URL,
  pvc,
  createRepositoryFixture,
  type Contents,
} from './repositories.fixture.ts';

test('lint follows no reference or symbolic link out of the repository', async (context) => {
  const { edit, lint, write, root, cwd } = createRepositoryFixture(context, {});
  const file = write('outside/pvc.yaml', JSON.stringify(pvc('outside')));
  write('outside/kustomization.yaml', 'resources: [pvc.yaml]');
  write('outside/Chart.yaml', '{apiVersion: v2, name: outside, version: 1.0.0}');
  const plugin = JSON.stringify({
    apiVersion: 'builtin',
    kind: 'ConfigMapGenerator',
    metadata: { name: 'a' },
    Files: [file],
  });
  const kustomizations = [
    { resources: [file] },
    { resources: ['../../outside'] },
    { Resources: [join(root, 'outside')] },
    { resources: ['../link/pvc.yaml'] },
    { configMapGenerator: [{ name: 'a', envs: ['../file-link'] }] },
    { generators: [plugin] },
    { helmGlobals: { chartHome: root }, helmCharts: [{ name: 'outside' }] },
    { resources: [`file://${root}/outside`] },
  ];
  const dependencies = [{ name: 'outside', version: '1.0.0', repository: 'file://../../outside' }];
  edit({
    ...Object.fromEntries(
      kustomizations.map((kustomization, index) => [`k${index}/kustomization.yaml`, kustomization]),
    ),
    ...chartAt('dependent', { dependencies }),
    ...chartAt('linked'),
    ...chartAt('chart'),
    'values.yaml': argo('values', {
      source: { repoURL: OWN_URL, path: 'chart', helm: { valueFiles: ['../../outside/pvc.yaml'] } },
    }),
    'url.yaml': argo('url', { source: { repoURL: root, path: 'outside' } }),
  });
  symlinkSync('../outside', join(cwd, 'link'));
  symlinkSync(file, join(cwd, 'file-link'));
  symlinkSync(file, join(cwd, 'linked/templates/more.yaml'));
  const { examined, reasons } = await lint();
  expect(examined).toEqual([]);
  expect(reasons).toHaveLength(kustomizations.length + 4);
  for (const reason of reasons)
    expect(reason).toMatch(/outside the repository|no URL of a git server/);
});

test('a plugin of kustomize runs only with --allow-exec', async (context) => {
  const { edit, lint, root } = createRepositoryFixture(context, {});
  const annotations = { 'config.kubernetes.io/function': 'exec: {path: ./run.sh}' };
  edit({
    'db/kustomization.yaml': { generators: ['plugin.yaml'] },
    'db/plugin.yaml': {
      apiVersion: 'example.com/v1',
      kind: 'Disk',
      metadata: { name: 'a', annotations },
    },
    'db/run.sh': `#!/bin/sh\ncat >${root}/ran; echo '${JSON.stringify(pvc('db'))}'`,
  });
  expect((await lint()).reasons).toEqual([expect.stringContaining('only with --allow-exec')]);
  expect(existsSync(join(root, 'ran'))).toBe(false);
  expect((await lint({ allowExec: true })).examined).toEqual(['db']);
  expect(existsSync(join(root, 'ran'))).toBe(true);
});

test('a helmfile runs no hook and no command, and reads nothing outside', async (context) => {
  const { edit, lint, root, write } = createRepositoryFixture(context, chartAt('chart'), [
    'helmfile',
  ]);
  const ran = join(root, 'ran');
  const outside = write('outside.yaml', 'size: 1Gi');
  const templates = {
    exec: `{{ exec "touch" (list "${ran}") }}`,
    hidden: `{{ print "}}" (exec "touch" (list "${ran}")) }}`,
    nested: `{{ tpl (print "{" "{ exec }" "}") . }}`,
    read: `{{ print "${outside}" | readFile }}`,
    vals: `note: {{ print "ref" "+file://${outside}" }}`,
  };
  const release = (name: string, values: string) => ({ name, chart: './chart', values: [values] });
  const files: Contents = Object.fromEntries(
    Object.entries(templates).map(([name, text]) => [`${name}.gotmpl`, text]),
  );
  const hooks = [{ events: ['prepare'], command: 'touch', args: [ran] }];
  const releases = [
    ...Object.keys(templates).map((name) => release(name, `${name}.gotmpl`)),
    release('path', outside),
  ];
  edit({
    ...files,
    'helmfile.yaml': `hooks: ${JSON.stringify(hooks)}\nreleases: ${JSON.stringify(releases)}`,
  });
  const { examined, reasons } = await lint();
  expect(examined).toEqual(['default/vals']);
  expect(reasons.map((reason) => /--allow-exec|outside the repository/.test(reason))).toEqual(
    Array(5).fill(true),
  );
  expect(existsSync(ran)).toBe(false);
  await lint({ allowExec: true });
  expect(existsSync(ran)).toBe(true);
});
