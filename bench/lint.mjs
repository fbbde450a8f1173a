// `ordinal lint` on an upgrade, against the three renders that it needs.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { median, row } from './support/measures.mjs';
import { setOf } from './support/stateful-set.mjs';

const ROUNDS = 5;
const SIZES = [50, 500, 5000];
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-lint-'));

// Node.js reads that file before any program starts, which takes longer than helm does.
delete process.env.NODE_EXTRA_CA_CERTS;

/** Half of the objects are sets, and the image of each changes with the version. */
function writeChart(version, size) {
  const path = join(folder, `${size}-${version}`);
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [{ name: 'main', image: `app:${version}`, volumeMounts }];
  const objects = [
    setOf('db-NUMBER', { containers }, { replicas: 1, storage: '1Gi' }),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'db-NUMBER' } },
  ];
  const text = objects.map((object) => `---\n${JSON.stringify(object, null, 1)}\n`).join('');
  const template = `{{ range until ${size / 2} }}\n${text.replaceAll('NUMBER', '{{ . }}')}{{ end }}`;
  mkdirSync(join(path, 'templates'), { recursive: true });
  writeFileSync(join(path, 'Chart.yaml'), `{apiVersion: v2, name: db, version: ${version}.0.0}`);
  writeFileSync(join(path, 'templates/all.yaml'), template);
  return path;
}

function msOf(program, ...args) {
  const startMs = performance.now();
  const { status } = spawnSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${status}`);
  return performance.now() - startMs;
}

function measure(size) {
  const old = writeChart(1, size);
  const next = writeChart(2, size);
  const rounds = Array.from({ length: ROUNDS }, () => ({
    helm:
      msOf('helm', 'template', old) +
      msOf('helm', 'template', next) +
      msOf('helm', 'template', '--is-upgrade', next),
    lint: msOf(process.execPath, command, 'lint', '--chart', next, '--previous', old),
  }));
  const ms = median(rounds.map(({ lint }) => lint));
  const ratio = median(rounds.map(({ lint, helm }) => lint / helm)).toFixed(1);
  const text = `${ms.toFixed(0)} ms = ${ratio} × helm template (target: 2)`;
  row(`lint, an upgrade of ${size} objects`, `${text}, ${(ms / size).toFixed(2)} ms an object`);
}

try {
  if (spawnSync('helm', ['version']).status === 0) for (const size of SIZES) measure(size);
  else row('lint', 'skipped: it needs helm');
} finally {
  rmSync(folder, { recursive: true, force: true });
}
