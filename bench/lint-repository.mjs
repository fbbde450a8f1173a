// `ordinal lint` in a repository of 500 applications of which one changes, against two runs of
// `helm template` for that one. The chart comes from a repository on loopback, and is then cached.
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { median, row } from './support/measures.mjs';
import { setOf } from './support/stateful-set.mjs';

const ROUNDS = 9;
const NAMES = Array.from({ length: 500 }, (_, index) => `app-${index}`);
const OWN_URL = 'https://git.example.com/cluster.git';
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-repository-'));
const env = { PATH: process.env.PATH, HOME: folder, XDG_CACHE_HOME: join(folder, 'cache') };
const run = (cwd, program, ...args) => promisify(execFile)(program, args, { cwd, env });

function write(root, files) {
  for (const [path, content] of files) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), typeof content === 'string' ? content : stringify(content));
  }
}

const object = (apiVersion, kind, name, spec) => ({ apiVersion, kind, metadata: { name }, spec });

/** An Application with a chart and with values from the repository, below an app-of-apps. */
function argo(url) {
  const application = (name, spec) =>
    object('argoproj.io/v1alpha1', 'Application', name, {
      destination: { namespace: name },
      ...spec,
    });
  const one = (name, tag) => {
    const helm = { valueFiles: [`$own/values/${name}.yaml`] };
    const sources = [
      { repoURL: url, chart: 'db', targetRevision: '1.0.0', helm },
      { repoURL: OWN_URL, ref: 'own' },
    ];
    return [
      [`apps/${name}.yaml`, application(name, { sources })],
      [`values/${name}.yaml`, { tag }],
    ];
  };
  return {
    one,
    common: [['root.yaml', application('root', { source: { repoURL: OWN_URL, path: 'apps' } })]],
  };
}

/** A Kustomization with a HelmRelease, below a Kustomization that patches them all. */
function flux(url) {
  const sourceRef = { kind: 'GitRepository', name: 'flux-system' };
  const kustomization = (name, spec) =>
    object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', name, { sourceRef, ...spec });
  const repository = { kind: 'HelmRepository', name: 'charts', namespace: 'flux-system' };
  const chart = { spec: { chart: 'db', version: '1.0.0', sourceRef: repository } };
  const one = (name, tag) => [
    [
      `apps/${name}/ks.yaml`,
      kustomization(name, { path: `apps/${name}/app`, targetNamespace: name }),
    ],
    [`apps/${name}/app/kustomization.yaml`, { resources: ['release.yaml'] }],
    [
      `apps/${name}/app/release.yaml`,
      object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', name, { chart, values: { tag } }),
    ],
  ];
  const patch = JSON.stringify([{ op: 'add', path: '/spec/prune', value: true }]);
  const patches = [{ target: { kind: 'Kustomization' }, patch }];
  const common = [
    [
      'cluster/apps.yaml',
      kustomization('apps', { path: 'apps', targetNamespace: 'flux-system', patches }),
    ],
    [
      'apps/charts.yaml',
      object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'charts', { url }),
    ],
    [
      'apps/kustomization.yaml',
      { resources: ['charts.yaml', ...NAMES.map((name) => `${name}/ks.yaml`)] },
    ],
  ];
  return { one, common };
}

async function serveChart() {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [{ name: 'main', image: 'app:{{ .Values.tag }}', volumeMounts }];
  const set = setOf('db', { containers }, { replicas: 1, storage: '1Gi' });
  const definition = { apiVersion: 'v2', name: 'db', version: '1.0.0' };
  write(folder, [
    ['db/Chart.yaml', definition],
    ['db/templates/set.yaml', JSON.stringify(set)],
  ]);
  await run(folder, 'helm', 'package', 'db');
  const index = JSON.stringify({
    apiVersion: 'v1',
    entries: { db: [{ ...definition, urls: ['db'] }] },
  });
  const server = createServer(({ url }, response) =>
    response.end(url === '/db' ? readFileSync(join(folder, 'db-1.0.0.tgz')) : index),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

async function msOf(work) {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** Makes Node.js print its peak memory when it ends. */
const PRINT_PEAK = `--import=data:text/javascript,process.on('exit',()=>console.error('peak',process.resourceUsage().maxRSS))`;

async function measure(tool, { one, common }) {
  const cwd = join(folder, tool);
  write(cwd, [...common, ...NAMES.flatMap((name) => one(name, '1.0'))]);
  await run(cwd, 'git', 'init', '--initial-branch=main');
  await run(cwd, 'git', 'add', '--all');
  await run(
    cwd,
    'git',
    '-c',
    'user.name=a',
    '-c',
    'user.email=a@example.com',
    'commit',
    '-qm',
    'a',
  );
  write(cwd, one('app-250', '1.1').slice(-1));
  const lint = async (...flags) => {
    const result = await run(cwd, process.execPath, ...flags, command, 'lint');
    if (!/examined (\d) of \1 changed.* 1 workload/.test(result.stdout))
      throw new Error(result.stdout);
    return result;
  };
  const render = async () => {
    if (tool === 'Flux') await run(cwd, 'kustomize', 'build', 'apps/app-250/app');
    await run(folder, 'helm', 'template', 'db-1.0.0.tgz');
  };
  // This first run fills the cache.
  const peakMb = (Number(/peak (\d+)/.exec((await lint(PRINT_PEAK)).stderr)[1]) * 1024) / 1e6;
  const rounds = [];
  for (let round = 0; round < ROUNDS; round++) {
    const renders = (await msOf(render)) + (await msOf(render));
    const ms = await msOf(lint);
    rmSync(join(env.XDG_CACHE_HOME, 'ordinal/builds'), { recursive: true, force: true });
    rounds.push({ renders, ms, rebuildMs: await msOf(lint) });
  }
  const timeOf = (field) =>
    `${median(rounds.map((round) => round[field])).toFixed(0)} ms = ${median(rounds.map((round) => round[field] / round.renders)).toFixed(1)} ×`;
  row(
    `lint, one of ${NAMES.length} applications of ${tool}`,
    `${timeOf('ms')} its two renders (target: 10), ${peakMb.toFixed(0)} MB (target: 300); ${timeOf('rebuildMs')} with only the chart in the cache`,
  );
}

let server;
try {
  if (['git', 'helm', 'kustomize'].every((one) => spawnSync(one, ['version']).status === 0)) {
    server = await serveChart();
    const url = `http://127.0.0.1:${server.address().port}`;
    await measure('Argo CD', argo(url));
    await measure('Flux', flux(url));
  } else row('lint in a repository', 'skipped: it needs git, helm and kustomize');
} finally {
  server?.close();
  rmSync(folder, { recursive: true, force: true });
}
