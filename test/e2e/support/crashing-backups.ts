// Backups of a set, and sets that are restored from them, while the server or the command itself is
// killed: a part of each round of the volume crashes.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Random } from '../../../src/core/base/random.ts';
import { shell } from './manifests.ts';
import { ordinal, type TestServer } from './server.ts';

const REPLICAS = 2;
const NAMESPACE = 'copy';
/** A busy machine takes about as long for a backup of the set below. */
const KILL_MS_MAX = 6000;

const FILL = `head -c $(($(od -An -N3 -tu4 /dev/urandom) % 1000000)) /dev/urandom >/data/bulk
cksum </data/bulk >/data/sum; cat /data/first`;
/** What a member finds goes to its log, before it writes. */
const LOOK = '[ ! -e /data/sum ] || { cat /data/first /data/second /data/sum; cksum </data/bulk; }';

/** `writer` counts in `/data/first` and `/data/second`, of which the second is never ahead. */
const setOf = (writer: string) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'rows' },
  spec: {
    serviceName: 'rows',
    replicas: REPLICAS,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: 'rows' } },
    template: {
      metadata: { labels: { app: 'rows' } },
      spec: {
        terminationGracePeriodSeconds: 5,
        containers: [
          shell(`${LOOK}\n${writer}`, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '32Mi' } } },
      },
    ],
  },
});

export function crashingBackups(server: TestServer, random: Random) {
  const place = mkdtempSync(join(tmpdir(), 'ordinal-crashing-backups-'));
  /** Those that were acknowledged, with what each member had counted to before. */
  const kept: { readonly name: string; readonly counts: readonly number[] }[] = [];
  let counts: readonly number[] = [];
  let restored: (typeof kept)[number] | undefined;
  const members = Array.from({ length: REPLICAS }, (_, index) => `rows-${index}`);

  /** Half of the commands are killed the first time. */
  const run = async (isFirst: boolean, ...words: string[]): Promise<string> => {
    if (!isFirst) await endLeases();
    const isKilled = isFirst && random.integer(2) === 0;
    const limit = isKilled ? { timeoutMs: 1 + random.integer(KILL_MS_MAX) } : {};
    const { code, stdout, stderr } = await ordinal(words, { env: server.environment, ...limit });
    if (code !== 0) throw new Error(`ordinal ${words.join(' ')}: ${stderr}`);
    return stdout;
  };
  /** What a killed command leaves goes within a minute: it is over. */
  const endLeases = async (): Promise<void> => {
    const columns = 'jsonpath={range .items[*]}{.metadata.namespace} {.metadata.name}{"\\n"}{end}';
    const found = await server.kubectl('get', 'jobs', '--all-namespaces', '--output', columns);
    for (const line of found.split('\n').filter((candidate) => candidate !== '')) {
      const [namespace = '', name = ''] = line.split(' ');
      const patch = '{"spec":{"activeDeadlineSeconds":1}}';
      // Some are gone by now.
      await server.run(['patch', 'job', name, '--namespace', namespace, '--patch', patch]);
    }
  };

  return {
    /** Between two rounds. */
    claims: REPLICAS,
    strays: () => readdirSync(place).filter((name) => name.startsWith('.')),
    endLeases,
    start: (writer: string) => server.apply(setOf(writer)),
    dispose: () => rmSync(place, { recursive: true, force: true }),

    async change(): Promise<void> {
      const fill = (name: string) => server.kubectl('exec', name, '--', 'sh', '-c', FILL);
      counts = (await Promise.all(members.map(fill))).map(Number);
    },
    async save(isFirst: boolean): Promise<void> {
      // Some of those that stay may be whole without having been acknowledged.
      const text = await run(isFirst, 'backup', place, 'sts/rows', '--keep', '6');
      kept.push({ name: text.replace(/:.*/s, ''), counts });
      if (kept.length > 3) kept.shift();
    },
    async restore(isFirst: boolean): Promise<void> {
      if (isFirst) restored = kept[random.integer(kept.length)];
      const source = join(place, restored?.name ?? '');
      await run(isFirst, 'restore', source, '--new-namespace', NAMESPACE);
    },
    async check(): Promise<void> {
      const where = ['--namespace', NAMESPACE];
      await server.kubectl('rollout', 'status', 'sts/rows', '--timeout=60s', ...where);
      for (const [index, name] of members.entries()) {
        const log = await server.kubectl('logs', name, ...where);
        const [first = '', second = '', sum, found] = log.split('\n');
        expect([0, 1]).toContain(Number(first) - Number(second));
        expect(Number(first)).toBeGreaterThanOrEqual(restored?.counts[index] ?? Infinity);
        expect(found).toBe(sum);
      }
      await server.kubectl('delete', 'namespace', NAMESPACE);
    },
  };
}
