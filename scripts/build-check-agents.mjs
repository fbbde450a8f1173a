// Bundles the agent of `ordinal check` once for each protocol. It reaches its pod in a ConfigMap,
// which holds at most 1 MiB, so each bundle has one driver and is compressed.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from './bundled-packages.mjs';

/** The libraries load these only for features that the drivers do not use. */
const OPTIONAL = [
  '@aws-sdk/*',
  '@mongodb-js/zstd',
  'aws4',
  'cloudflare:sockets',
  'gcp-metadata',
  'kerberos',
  'mongodb-client-encryption',
  'pg-native',
  'snappy',
  'socks',
];

const onlyDriver = (name) => ({
  name: 'only-driver',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/drivers\/\w+\.ts$/ }, ({ path }) =>
      path === `./drivers/${name}.ts` ? undefined : { path, external: true },
    );
  },
});

export async function buildCheckAgents(root, folder) {
  mkdirSync(folder);
  for (const file of readdirSync(join(root, 'src/tools/check/agent/drivers'))) {
    const name = basename(file, '.ts');
    const { outputFiles } = await build({
      absWorkingDir: root,
      entryPoints: ['src/tools/check/agent/check-agent.ts'],
      write: false,
      bundle: true,
      platform: 'node',
      target: 'node20',
      format: 'cjs',
      // The libraries tell their errors apart by the names of classes.
      minifySyntax: true,
      minifyWhitespace: true,
      lineLimit: 160,
      logLevel: 'error',
      external: OPTIONAL,
      plugins: [onlyDriver(name)],
    });
    writeFileSync(join(folder, `${name}.cjs.gz`), gzipSync(outputFiles[0].contents));
  }
}
