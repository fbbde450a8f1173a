import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { afterAll, describe } from 'vitest';
import { skipFor } from '../../runtime/skip-reasons.fixture.ts';
import { attributeSuite } from './testing/attribute-suite.ts';
import { mergeSuite } from './testing/merge-suite.ts';
import {
  createTestImageStore,
  overlayUnavailableReason,
  SINGLE_USER,
  type TestImageStore,
} from './testing/overlay-test-kit.ts';

/** An unused UID, so that no existing file or process interferes. */
const ORDINARY_USER = 61_234;
/** The user's first subordinate ID. */
const SUBORDINATE_IDS = 700_000;

const isRoot = process.getuid?.() === 0;
const holder = isRoot ? await startHolder() : undefined;
becomeOrdinaryUser();

const single = await createTestImageStore(SINGLE_USER);
await describeLayers('layers of a non-root user', single);
if (holder) {
  // What newuidmap gives to users in /etc/subuid.
  const prefix = ['nsenter', '--target', `${holder.pid}`, '--user'];
  const range = await createTestImageStore({ ids: 'all', prefix });
  await describeLayers('layers of a non-root user with subordinate IDs', range);
}

async function describeLayers(title: string, bench: TestImageStore): Promise<void> {
  const refusal = await overlayUnavailableReason(bench);
  describe(title, skipFor(refusal), () => {
    mergeSuite(bench);
    attributeSuite(bench);
  });
}

/** A process of the user in a namespace that has 65,536 ids, where there may be any. */
async function startHolder(): Promise<ChildProcess | undefined> {
  const user = ['--reuid', `${ORDINARY_USER}`, '--regid', `${ORDINARY_USER}`, '--clear-groups'];
  const script = 'echo ready; exec sleep infinity';
  const argv = [...user, 'unshare', '--user', 'sh', '-c', script];
  const child = spawn('setpriv', argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [isReady] = await Promise.race([
    once(child.stdout, 'data').then(() => [true]),
    once(child, 'exit').then(() => [false]),
  ]);
  if (!isReady) return undefined; // the kernel refuses namespaces
  const ranges = `0 ${ORDINARY_USER} 1\n1 ${SUBORDINATE_IDS} 65535\n`;
  for (const file of ['uid_map', 'gid_map']) writeFileSync(`/proc/${child.pid}/${file}`, ranges);
  afterAll(() => void child.kill('SIGKILL'));
  return child;
}

/** Gives up root for the rest of this test file, which has a process of its own. */
function becomeOrdinaryUser(): void {
  if (!isRoot) return;
  process.setgroups?.([]);
  process.setgid?.(ORDINARY_USER);
  process.setuid?.(ORDINARY_USER);
}
