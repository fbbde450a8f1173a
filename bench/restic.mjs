// Backups in restic on the real cluster with MinIO, beside plain restic in a pod. It needs what
// test/real/cluster.sh needs, minio and restic on the PATH, and about 40 GB of disk.
// Usage: node bench/restic.mjs [--mebibytes 512,5120] [--data postgresql,files,million]
//        node bench/restic.mjs --namespaces [--counts 3,30] [--against REV]
//        node bench/restic.mjs --downtime [--against REV]
//        node bench/restic.mjs --hourly-check
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildsToMeasure } from './support/against.mjs';

const { values: options } = parseArgs({
  options: {
    mebibytes: { type: 'string', default: '512,5120' },
    namespaces: { type: 'boolean' },
    counts: { type: 'string', default: '3,30' },
    downtime: { type: 'boolean' },
    against: { type: 'string' },
    'hourly-check': { type: 'boolean' },
    data: { type: 'string', default: 'postgresql,files,million' },
  },
});
const growth = ['namespaces', 'downtime', 'hourly-check'].find((name) => options[name]);
const builds = JSON.stringify(buildsToMeasure());
const home = mkdtempSync('/srv/bench-restic-');
const directory = join(home, 'cluster');
const script = join(import.meta.dirname, '../test/real/cluster.sh');
const cluster = (verb, ...words) => execFileSync(script, [verb, directory, ...words]);

try {
  cluster('up', '--nodes', '1', ...(growth ? [] : ['--without-snapshots']));
  cluster('image', 'restic', growth ? 'busybox' : 'postgresql');
  // The measurements run in the cluster's network, so that no proxy lies before MinIO.
  const cases = growth ? 'support/restic-namespaces.mjs' : 'support/restic-cases.mjs';
  const inside = [process.execPath, join(import.meta.dirname, cases)];
  const words = [
    'run',
    directory,
    'control',
    'env',
    `PATH=${process.env.PATH}:/usr/sbin`,
    ...inside,
  ];
  const wanted = growth
    ? [home, growth, builds, options.counts]
    : [home, options.mebibytes, options.data];
  process.exitCode = spawnSync(script, [...words, ...wanted], { stdio: 'inherit' }).status ?? 1;
} finally {
  cluster('down');
  rmSync(home, { recursive: true, force: true });
}
