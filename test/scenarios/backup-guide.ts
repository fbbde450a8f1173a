// Runs the commands of docs/guides/backup.md on a cluster on which nothing of Ordinal is installed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect } from 'vitest';
import { startS3Server, type S3Server } from '../../src/tools/backup/testing/s3-server.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { commandsOfPage, manifestOfPage } from '../e2e/support/shown-output.ts';
import { deleteWithClaims } from './backups.ts';
import { outputOf } from './cluster.ts';
import type { Scenario, Stage } from './scenario.ts';
import { TestSet } from './test-set.ts';

const DAY_MS = 24 * 3600 * 1000;

const GUIDE = 'docs/guides/backup.md';

/** The commands between this heading and the next one. */
function commandsUnder(heading: string): string[] {
  const found = commandsOfPage(GUIDE).filter(({ section }) => section === heading);
  if (found.length === 0) throw new Error(`the guide has no commands under "${heading}"`);
  return found.map(({ command }) => command);
}

/** Prepares the reader's files, and returns a shell that fills in the guide's placeholders. */
async function readersShell({ cluster, namespace, directory }: Stage, bucket: S3Server) {
  const identity = await generateIdentity();
  const recipient = await identityToRecipient(identity);
  const url = await cluster.reach(bucket.environment['AWS_ENDPOINT_URL']!);
  const inPods = { ...bucket.environment, AWS_ENDPOINT_URL: url.replace('https:', 'http:') };
  const files = {
    'key.txt': identity,
    'secrets.yaml': manifestOfPage(GUIDE, 'name: s3')
      .replace(/\{ AWS_ACCESS_KEY_ID.*/, JSON.stringify(inPods))
      .replace('AGE-SECRET-KEY-...', identity)
      .replace('age1...', recipient),
    kubeconfig: await cluster.api.kubectl(['config', 'view', '--raw', '--flatten']),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const env = { ...bucket.environment, KUBECONFIG: join(directory, 'kubeconfig') };
  const type = async (command: string) => {
    const line = command
      .replace('/mnt/nas', directory)
      .replace('-n shop', `-n ${namespace.name}`)
      .replace('IMAGE', 'localhost/ordinal:test')
      // The guide asks for this on a cluster that does not enforce NetworkPolicies.
      .replace(/backup verify|integration backup/, '$& --without-isolation');
    const script = `words=("$@"); ordinal() { "\${words[@]}" "$@"; }; ${line}`;
    const argv = ['bash', '-eo', 'pipefail', '-c', script, 'bash', ...ordinalWords];
    return outputOf([line], await runCommand(argv, { env, cwd: directory, timeoutMs: 420_000 }));
  };
  await type(`kubectl config set-context --current --namespace ${namespace.name}`);
  return type;
}

const namesIn = ({ objects }: S3Server) =>
  [...new Set([...objects.keys()].map((key) => key.split('/')[1]!))].sort();

/** Nobody can wait for 48 hours, so the backups are renamed to one day of last week. */
function backdate(bucket: S3Server): void {
  const day = new Date(Date.now() - 7 * DAY_MS).toISOString().slice(0, 10).replaceAll('-', '');
  const names = namesIn(bucket);
  for (const [key, object] of new Map(bucket.objects)) {
    bucket.objects.delete(key);
    bucket.objects.set(
      key.replace(/\d{8}T\d\d/, `${day}T0${names.indexOf(key.split('/')[1]!)}`),
      object,
    );
  }
}

async function followGuide(stage: Stage, bucket: S3Server): Promise<void> {
  const { namespace } = stage;
  const type = await readersShell(stage, bucket);
  const web = await new TestSet(namespace, 'web').start(1);
  const write = (text: string) => web.shell(0, `echo ${text} >/data/index.html; sync -f /data`);
  const expectPage = async (text: string) => {
    await web.running([0]);
    expect(await web.shell(0, 'cat /data/index.html')).toBe(text);
  };
  await write('by hand');
  for (const command of ['Take the first backup', 'Verify a backup'].flatMap(commandsUnder)) {
    if (command.startsWith('ordinal restore')) await deleteWithClaims(web);
    await type(command);
  }
  await expectPage('by hand');

  const nightly = commandsUnder('Back up and verify every night');
  const [runNow = '', restore = ''] = nightly.splice(-2);
  const night = async (text: string) => {
    await write(text);
    await type(runNow);
    expect(await namespace.jobResult('now')).toMatch(/^1\/ .*command succeeded.*\nverified /s);
  };
  const check = async () => {
    await type(runNow.replace('web-backup', 'web-backup-age'));
    return await namespace.jobResult('now');
  };
  for (const command of nightly) await type(command);
  try {
    await night('first');
    await night('second');
    backdate(bucket);
    const [first, second] = namesIn(bucket);
    expect(await check()).toMatch(/^\/1 .*the last verified backup of \S+ is [67]d/s);
    await night('third');
    // One backup after a gap of a week could have a wrong clock, so only the next one prunes.
    expect(namesIn(bucket)).toEqual([first, second, expect.any(String)]);
    expect(await check()).toMatch(/^1\/ /);
    const third = namesIn(bucket)[2];
    await night('fourth');
    expect(namesIn(bucket)).toEqual([second, third, expect.any(String)]);
    await write('damaged');
    await type(restore);
    await expectPage('fourth');
  } finally {
    await type(
      nightly.at(-1)!.replace('ordinal apply', 'kubectl delete --wait=false --ignore-not-found'),
    );
  }
}

export const backupGuideScenario: Scenario = {
  name: 'backup-guide',
  profiles: ['hardened'],
  images: ['node', 'controller'],
  needsRealCluster: true,
  withoutController: true,
  timeoutMs: 1_800_000,
  async run(stage) {
    const bucket = await startS3Server('bucket');
    try {
      await followGuide(stage, bucket);
    } finally {
      await bucket.stop();
    }
  },
};
