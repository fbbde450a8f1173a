// Bundles the command and the library into dist/. One file a program makes a fast start: that is a
// feature. Declarations come from tsc. Only the `dependencies` stay outside the bundles.
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildCheckAgents } from './build-check-agents.mjs';
import { buildId } from './build-id.mjs';
import { buildPage } from './build-page.mjs';
import { buildPrograms } from './build-programs.mjs';
import { build, licences } from './bundled-packages.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
// CommonJS packages inside an ES module bundle still ask for Node's built-ins with require().
const requireBanner = {
  js: "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);",
};

/** Tables of data: as text they are read faster than as a part of the program. */
const tables = {
  name: 'tables',
  setup({ onLoad }) {
    onLoad({ filter: /src\/core\/api\/generated\/[a-z-]+\.json$/ }, ({ path }) => {
      const text = JSON.stringify(JSON.parse(readFileSync(path, 'utf8')));
      return { contents: `export default JSON.parse(${JSON.stringify(text)});`, loader: 'js' };
    });
  },
};

/**
 * Of undici, programs need its agents alone. Loading all of it from its own files took a third of
 * the start of each command that speaks to a cluster.
 */
const agentsOfUndici = {
  name: 'agents-of-undici',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^undici$/ }, ({ path }) => ({ path, namespace: 'agents' }));
    onLoad({ filter: /^/, namespace: 'agents' }, () => ({
      resolveDir: join(root, 'node_modules/undici/lib'),
      contents: `
        require('./dispatcher/dispatcher').prototype.request = require('./api/api-request');
        require('./dispatcher/dispatcher').prototype.connect = require('./api/api-connect');
        export const Agent = require('./dispatcher/agent');
        export const buildConnector = require('./core/connect');
        export const ProxyAgent = require('./dispatcher/proxy-agent');`,
    }));
  },
};

/** Large libraries that few commands need. In a program's bundle they would slow every start. */
const ON_DEMAND = {
  'age-library': 'src/tools/backup/format/age-library.ts',
  'aws-providers': 'src/tools/backup/storage/s3/aws-providers.ts',
};
const onDemand = {
  name: 'on-demand',
  setup({ onResolve }) {
    onResolve(
      { filter: new RegExp(`^\\./(${Object.keys(ON_DEMAND).join('|')})\\.(ts|cjs)$`) },
      ({ path }) => ({
        path: path.replace(/ts$/, 'cjs'),
        external: true,
      }),
    );
  },
};

// Built aside and put in place at the end: what runs from the old build keeps its files until then.
const staging = 'dist.new';
rmSync(join(root, staging), { recursive: true, force: true });

const common = {
  absWorkingDir: root,
  outdir: staging,
  bundle: true,
  platform: 'node',
  target: 'node20',
  // Half the size is half the time to parse it; names stay for readable stack traces.
  minifySyntax: true,
  minifyWhitespace: true,
  // Node shows the line where an uncaught error was thrown: it must not be the whole program.
  lineLimit: 160,
  sourcemap: true,
  sourcesContent: false,
  legalComments: 'linked',
  logLevel: 'warning',
  external: Object.keys(manifest.dependencies),
  plugins: [tables, onDemand],
  define: { ORDINAL_BUILD: JSON.stringify(buildId(root)) },
};

await build({
  ...common,
  entryPoints: {
    index: 'src/index.ts',
    testing: 'src/testing.ts',
    program: 'src/cmd/operator/operator-program.ts',
  },
  splitting: true,
  format: 'esm',
  banner: requireBanner,
});

// Of its own, so that nothing of Node.js gets into browsers.
await build({
  ...common,
  entryPoints: { api: 'src/core/api/index.ts' },
  platform: 'neutral',
  target: 'es2022',
  format: 'esm',
});

const programs = {
  ...common,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  define: { ...common.define, 'import.meta.url': '__url' },
  // Of other packages: a script has no import().
  supported: { 'dynamic-import': false },
};
const ownUrl = "const __url = require('node:url').pathToFileURL(__filename).href;";
await build({
  ...programs,
  entryPoints: {
    'run-program': 'src/cluster/host/run-program.ts',
    'host-dialer': 'src/cluster/host/network/host-dialer.ts',
    'network-process': 'src/cluster/host/network/network-process.ts',
    'move-agent': 'src/core/volume-copy/agent/move-agent.ts',
    'github-action': 'src/tools/lint/github/action-program.ts',
    'envtest-etcd': 'src/cluster/envtest/etcd-program.ts',
  },
  banner: { js: ownUrl },
});
await build({
  ...programs,
  entryPoints: ON_DEMAND,
  sourcemap: false,
  // An ES module can import their exports by name only from unminified code.
  minifyWhitespace: false,
  plugins: [],
});
// As a user's: of the package that was just built. A server reads only their definitions at first.
await build({
  ...programs,
  entryPoints: { operators: 'operators/index.ts' },
  alias: { ordinalset: `./${staging}/index.js` },
  banner: { js: ownUrl },
});
const { operators } = createRequire(import.meta.url)(join(root, staging, 'operators.cjs'));
for (const [name, { definition }] of Object.entries(operators)) {
  const text = JSON.stringify(definition.kinds[0].definition);
  writeFileSync(join(root, staging, `${name}-definition.json`), text);
}
const mark = await buildPrograms(
  { ...common, plugins: [...common.plugins, agentsOfUndici] },
  join(root, staging),
);
for (const name of ['ordinal', 'inner-server', 'image-program', 'envtest-api-server']) {
  const call = `require('./run-program.cjs').runProgram('${name}', { folder: __dirname, mark: '${mark}' });\n`;
  writeFileSync(join(root, staging, `${name}.cjs`), call);
}

await buildPage(root, join(root, staging, 'ui'));
await buildCheckAgents(root, join(root, staging, 'check-agents'));

// What the demo's pods run: one file each, delivered to them in a ConfigMap.
await build({
  absWorkingDir: root,
  entryPoints: ['member', 'ready', 'sql'].map((name) => `demo/pod/${name}.mjs`),
  outdir: `${staging}/demo`,
  outExtension: { '.js': '.mjs' },
  bundle: true,
  minify: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  logLevel: 'warning',
  external: ['pg-native', 'cloudflare:sockets'],
  banner: requireBanner,
});

// It is compiled on the user's machine.
copyFileSync(
  join(root, 'src/cluster/host/resolver/pod-resolver.c'),
  join(root, staging, 'pod-resolver.c'),
);

writeFileSync(join(root, staging, 'LICENSES.txt'), licences());

if (!process.argv.includes('--no-types')) {
  const types = spawnSync(
    process.execPath,
    [
      join(root, 'node_modules/typescript/bin/tsc'),
      '-p',
      'tsconfig.build.json',
      '--outDir',
      `${staging}/types`,
    ],
    { cwd: root, stdio: 'inherit' },
  );
  if (types.status !== 0) process.exit(types.status ?? 1);
}

rmSync(join(root, 'dist'), { recursive: true, force: true });
renameSync(join(root, staging), join(root, 'dist'));
