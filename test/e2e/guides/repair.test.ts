// Follows the recipe of Troubleshooting for a member whose files are damaged, with a real Redis.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { parse } from 'yaml';
import { skipWithout } from '../../../src/cluster/node/runtime/needs-tools.fixture.ts';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { at } from '../../support/source-files.ts';
import { runCommand } from '../support/kubectl.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';
import { commandsOfPage, manifestOfPage } from '../support/shown-output.ts';
import { until } from '../support/until.ts';

const PAGE = 'docs/troubleshooting.md';
const SECTION = 'Repairing the files of a member';

const ping = { exec: { command: ['redis-cli', 'ping'] }, periodSeconds: 2, timeoutSeconds: 10 };
const redis = {
  name: 'redis',
  image: 'host',
  command: ['redis-server'],
  args: ['--dir', '/data', '--appendonly', 'yes', '--appendfsync', 'always'],
  readinessProbe: ping,
  livenessProbe: ping,
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};

const setOf = (kind: string, container: object, more = {}) => ({
  apiVersion: kind === 'OrdinalSet' ? 'apps.ordinal.dev/v1alpha1' : 'apps/v1',
  kind,
  metadata: { name: 'db' },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: 'db' } },
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    template: {
      metadata: { labels: { app: 'db' } },
      spec: { terminationGracePeriodSeconds: 3, containers: [container] },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '50Mi' } } },
      },
    ],
    ...more,
  },
});

describeUnless(noPods, 'the repair of a member', () => {
  let server: TestServer;
  let folder: string;
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ordinal-repair-'));
    server = new TestServer();
    await server.start();
  });
  afterEach(async () => {
    await server.dispose();
    rmSync(folder, { recursive: true });
  });

  test.for([
    ['StatefulSet', 'sts'],
    ['OrdinalSet', 'oset'],
  ])(
    'of a %s keeps its keys, and the other members',
    { timeout: 400_000 },
    async ([kind, word], context) => {
      skipWithout(context, ['redis-server', 'tar']);
      const attempt = (line: string) => {
        const env = {
          ...server.environment,
          NODE: process.execPath,
          ORDINAL: at('bin/ordinal.js'),
        };
        const script = `ordinal() { "$NODE" "$ORDINAL" "$@"; }\n${line.replace('sts/db', `${word}/db`)}`;
        return runCommand(['bash', '-ec', script], { env, cwd: folder, timeoutMs: 200_000 });
      };
      const run = async (line: string) => {
        const { code, stdout, stderr } = await attempt(line);
        expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
        return stdout;
      };
      const { template, ...edits } = parse(manifestOfPage(PAGE, 'OnDelete')).spec;
      const sleeping = { ...redis, ...template.spec.containers[0] };
      writeFileSync(join(folder, 'db.yaml'), JSON.stringify(setOf(kind!, redis)));
      writeFileSync(join(folder, 'repair.yaml'), JSON.stringify(setOf(kind!, sleeping, edits)));
      await run(`ordinal apply -f db.yaml --wait
      ordinal exec db-0 -- redis-cli set kept yes`);
      const read = async (what: string) =>
        JSON.parse(await run(`ordinal get ${what} -o json`)).items;
      const others = async () => [
        (await read('pvc')).map(({ metadata }: Pod) => metadata.uid),
        (await read('pod db-1 db-2')).map(({ status }: Pod) => status?.containerStatuses),
      ];
      const before = await others();
      await attempt(
        `ordinal exec db-0 -- sh -c 'head -c 40 /dev/zero >>$(ls /data/*/*.incr.aof); redis-cli shutdown nosave'`,
      );
      const pointsToRecipe = (line: string) => async () => {
        const { stdout, stderr } = await attempt(line);
        return (stdout + stderr).includes(SECTION);
      };
      await until('why points to the recipe', pointsToRecipe('ordinal why sts/db'), {
        seconds: 90,
      });
      await until('exec points to it', pointsToRecipe('ordinal exec db-0 -- true'), {
        seconds: 90,
      });

      for (const { command } of commandsOfPage(PAGE).filter(({ section }) => section === SECTION)) {
        if (command.includes(' tar ')) {
          const isRunning = async () =>
            (await attempt('ordinal get pod db-0')).stdout.includes('Running');
          await until('db-0 sleeps', isRunning, { seconds: 90 });
        }
        await run(command);
      }

      expect(await run('ordinal exec db-0 -- redis-cli get kept')).toBe('yes\n');
      expect(readFileSync(join(folder, 'db-0.tar'), 'latin1')).toContain('kept');
      expect(await others()).toEqual(before);
      expect((await read(word!))[0].spec.updateStrategy.type).toBe('RollingUpdate');
    },
  );
});
