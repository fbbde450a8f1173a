// The run that ../interrupted.test.ts ends. It starts things, and cleans up none of them.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WEB_SCRIPT, webSet } from '../../e2e/support/manifests.ts';
import { noMounts, TestServer } from '../../e2e/support/server.ts';
import { until } from '../../e2e/support/until.ts';
import { makeFolderIn } from '../../support/run-folder/folder-in.ts';

test('runs a pod with a volume until the runner is ended', async () => {
  const server = await new TestServer('--detach', '--images', 'host').start();
  await server.apply(webSet(1, WEB_SCRIPT));
  expect(await server.kubectl('rollout', 'status', 'sts/web')).toContain('complete');
  const beside = makeFolderIn('/var/tmp');
  if (noMounts === undefined) {
    const mountPoint = join(tmpdir(), 'a mount');
    mkdirSync(mountPoint);
    execFileSync('mount', ['--bind', process.env['FOREIGN_FOLDER'] ?? '', mountPoint]);
  }
  console.log(`started ${JSON.stringify({ folder: tmpdir(), beside, dataDir: server.dataDir })}`);
  // The parent creates this file for a run that ends by itself.
  await until('the file "finish"', () => existsSync(join(tmpdir(), 'finish')), { seconds: 100 });
});
