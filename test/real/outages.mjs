#!/usr/bin/env node
// Stops the API server, the kubelet and MinIO for two minutes each, while backups and restores of
// every kind are in the middle of a transfer: outages.mjs [--restic] [apiserver|kubelet|bucket]...
// It starts its own cluster, so it needs what cluster.sh needs, and minio (on the PATH, or MINIO).
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { setTimeout as wait } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';

const OUTAGE_MS = 120_000;
const COMMAND_MS_MAX = 900_000;
/** More than all buffers between the helper pod and the bucket hold. */
const VOLUME_BYTES = 60e6;
const CHECKSUM = 'cd /data && { ls -A; cat db small; } | sha256sum';

/** The outage begins when `at` times the volume's size has passed to or from the bucket. */
const CASES = [
  { name: 'snapshots', at: 0.1, verb: 'backup', flags: [] },
  { name: 'stopped', at: 0.1, verb: 'backup', flags: ['--without-snapshots'] },
  { name: 'plain', at: 0.6, verb: 'restore', flags: ['--new-name', 'copy'] },
  { name: 'in-place', at: 2.6, verb: 'restore', flags: ['--in-place'] },
  { name: 'ordinal', at: 1.6, verb: 'restore', flags: ['--ordinal', '0'] },
  { name: 'verify', at: 0.6, verb: 'backup verify', flags: ['--without-isolation'] },
];

const { values: options, positionals } = parseArgs({
  options: { restic: { type: 'boolean' } },
  allowPositionals: true,
});
const home = mkdtempSync('/srv/outages-');
const env = {
  PATH: process.env.PATH,
  HOME: home,
  KUBECONFIG: join(home, 'cluster/kubeconfig'),
  AWS_ACCESS_KEY_ID: 'tester',
  AWS_SECRET_ACCESS_KEY: 'testertester',
  AWS_REGION: 'us-east-1',
  AWS_EC2_METADATA_DISABLED: 'true',
  RESTIC_PASSWORD: 'made-up',
  MINIO_ROOT_USER: 'tester',
  MINIO_ROOT_PASSWORD: 'testertester',
  MINIO_UPDATE: 'off',
  MINIO_BROWSER: 'off',
};
const ended = new AbortController();
const { signal } = ended;
const run = promisify(execFile);
const log = (text) => console.log(`${Math.round(process.uptime())}s ${text}`);
const cluster = (verb, ...words) =>
  run(join(import.meta.dirname, 'cluster.sh'), [verb, join(home, 'cluster'), ...words]);
const kubectl = (namespace, ...words) =>
  run('kubectl', ['-n', namespace, ...words], { env, signal });

async function listen(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

const reserved = createServer();
const minioPort = await listen(reserved);
reserved.close();
let minio;
function startMinio() {
  mkdirSync(join(home, 'minio/bucket'), { recursive: true });
  const words = ['server', '--address', `127.0.0.1:${minioPort}`, join(home, 'minio')];
  minio = spawn(process.env.MINIO ?? 'minio', words, { env, stdio: 'ignore' });
}

const OUTAGES = {
  apiserver: {
    message: /waiting .* the API server/,
    begin: () => cluster('stop-apiserver'),
    end: () => cluster('start-apiserver'),
  },
  kubelet: {
    message: /waiting .* the kubelet/,
    begin: () => cluster('stop-kubelet', 'node-1'),
    end: () => cluster('start-kubelet', 'node-1'),
  },
  bucket: {
    // restic repeats its requests without a message.
    message: !options.restic && /waiting .* the bucket/,
    begin: () => minio.kill('SIGKILL'),
    end: startMinio,
  },
};

/** Passes so many bytes to and from MinIO, and holds the rest until `released` resolves. */
async function startRelay(bytes, released) {
  let resolve;
  const holding = new Promise((settle) => (resolve = settle));
  async function* pass(pieces) {
    for await (const piece of pieces) {
      if ((bytes -= piece.length) < 0) await (resolve(), released);
      yield piece;
    }
  }
  const server = createServer((near) => {
    const far = connect(minioPort, '127.0.0.1');
    pipeline(near, pass, far, () => near.destroy());
    pipeline(far, pass, near, () => far.destroy());
  });
  return { port: await listen(server), holding };
}

async function storageOf(namespace, port) {
  const url = `http://127.0.0.1:${port}`;
  if (!options.restic) return [`s3://bucket/${namespace}`, { AWS_ENDPOINT_URL: url }];
  const forwarded = (await cluster('forward', port)).stdout.trim().replace('https:', 'http:');
  const [here, inPods] = [url, forwarded].map((one) => `restic:s3:${one}/bucket/${namespace}`);
  return [here, { ORDINAL_RESTIC_IN_PODS: inPods }];
}

async function ordinal(namespace, [verb, ...flags], port = minioPort) {
  const [location, variables] = await storageOf(namespace, port);
  const program = join(import.meta.dirname, '../../bin/ordinal.js');
  const words = [program, ...verb.split(' '), location, 'sts/app', '-n', namespace, ...flags];
  const own = { ...env, ...variables };
  const running = run(process.execPath, words, { env: own, signal, timeout: COMMAND_MS_MAX });
  createInterface(running.child.stderr).on('line', (line) => log(`${namespace}: ${line}`));
  return (await running).stderr;
}

async function inPod(namespace, pod, script) {
  for (const state of ['create', 'condition=Ready'])
    await kubectl(namespace, 'wait', `--for=${state}`, `pod/${pod}`, '--timeout=5m');
  return (await kubectl(namespace, 'exec', pod, '--', 'sh', '-c', script)).stdout.trim();
}

const SET = `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: app }
spec:
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: localhost/busybox:1
          command: [sleep, '9999']
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 512Mi } } }`;

/** Returns the checksum that the case has to end with. */
async function prepare({ namespace, verb }) {
  await kubectl(namespace, 'create', 'namespace', namespace);
  const applying = kubectl(namespace, 'apply', '-f', '-');
  applying.child.stdin.end(SET);
  await applying;
  const fill = `cd /data; head -c ${VOLUME_BYTES} /dev/urandom >db; date >small; sync -f .`;
  const checksum = await inPod(namespace, 'app-0', `${fill}; ${CHECKSUM}`);
  if (verb !== 'backup') {
    await ordinal(namespace, ['backup']);
    await inPod(namespace, 'app-0', `${fill}; touch later`);
  }
  return checksum;
}

async function play({ name, namespace, verb, flags, checksum }, { port, message }) {
  const check = name === 'verify' ? ['--run', `[ "$(${CHECKSUM})" = '${checksum}' ]`] : [];
  const printed = await ordinal(namespace, [verb, ...flags, ...check], port);
  if (message) assert.match(printed, message);
  if (verb === 'backup') await ordinal(namespace, ['restore', '--new-name', 'copy']);
  const pod = verb === 'backup' || name === 'plain' ? 'copy-0' : 'app-0';
  if (name !== 'verify') assert.equal(await inPod(namespace, pod, CHECKSUM), checksum);
  log(`${namespace}: PASSED`);
  await kubectl(namespace, 'delete', 'namespace', namespace, '--wait=false');
}

function fail({ namespace }, reason) {
  log(`${namespace}: FAILED: ${reason}`);
  process.exitCode = 1;
}

async function playOutage(outage, batch) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const relays = await Promise.all(batch.map(({ at }) => startRelay(at * VOLUME_BYTES, released)));
  const { message, begin, end } = OUTAGES[outage];
  const cases = batch.map((one) => ({ ...one, namespace: `${outage}-${one.name}` }));
  const checksums = await Promise.all(cases.map(prepare));
  const plays = cases.map(async (one, index) => {
    await play({ ...one, checksum: checksums[index] }, { ...relays[index], message }).catch(
      (error) => fail(one, error.message.split('\n')[0]),
    );
  });
  const meetOutage = async ({ holding }, index) => {
    const hasEnded = await Promise.race([holding, plays[index].then(() => true)]);
    if (hasEnded) fail(cases[index], 'it has ended before the outage');
  };
  await Promise.all(relays.map(meetOutage));
  await begin();
  log(`the ${outage} is down`);
  release();
  await wait(OUTAGE_MS, undefined, { signal });
  await end();
  log(`the ${outage} is starting`);
  await Promise.all(plays);
}

for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => ended.abort());
try {
  const chosen = positionals.length > 0 ? positionals : Object.keys(OUTAGES);
  for (const outage of chosen) assert(outage in OUTAGES, `there is no outage named ${outage}`);
  startMinio();
  await once(minio, 'spawn');
  await cluster('up', '--nodes', '1');
  try {
    await cluster('image', 'node', ...(options.restic ? ['restic'] : []));
    // The cases would otherwise all begin to forward this port at once.
    if (options.restic) await cluster('forward', minioPort);
    for (const outage of chosen) {
      // The time in which a relay waits for the slower cases adds to an outage of the bucket.
      const halves = [false, true].map((isLate) => CASES.filter(({ at }) => at > 1 === isLate));
      for (const batch of outage === 'bucket' ? halves : [CASES]) await playOutage(outage, batch);
    }
  } finally {
    await cluster('down');
  }
} finally {
  ended.abort();
  minio?.kill('SIGKILL');
  rmSync(home, { recursive: true, force: true, maxRetries: 3 });
}
