// Volumes that grow before they are full, with members that answer `df` as the test says.
import { beforeEach, expect, it } from 'vitest';
import type { AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import type { Client } from '../../../core/client/client.ts';
import { claimTemplate, storedClaim } from '../plan/testing/rules-test-kit.ts';
import { buildMember, buildSet, DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import type { FillLevel } from '../plan/volumes/fill-level.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';
import { VolumeWatcher } from './volume-watcher.ts';

const MINUTE_MS = 60_000;
const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const asked: string[] = [];
let answer = '';
let answerForInodes = '';
/** What the node tells, whether the member runs or not. */
let measured = new Map<string, FillLevel>();
/** The signals of the commands in web-0, if its mount is dead. */
let hanging: AbortSignal[] | undefined;
const kind = ordinalSetKind(gates, (pod, { command, container }, signal) => {
  if (pod.metadata.name === 'web-0' && hanging?.push(signal)) return new Promise(() => {});
  asked.push(`${pod.metadata.name} ${container}: ${command.join(' ')}`);
  const output = command.includes('-Pi') ? answerForInodes : answer;
  return Promise.resolve({ exitCode: output === '' ? 1 : 0, output: output || 'df: not found' });
});
const kit = useController(DEFAULT_OPTIONS, { ...kind, measureVolumes: async () => measured });

const filled = (used: number, free: number) =>
  `Filesystem 1024-blocks Used Available Capacity Mounted on
/dev/loop 1 ${used + free} ${used} ${free} ${Math.ceil((100 * used) / (used + free))}% /data
`;
const claims = () => kit.client.resource(persistentVolumeClaims);
const name = { namespace, name: 'data-web-0' };
const size = () =>
  kit.api.get(persistentVolumeClaims, name)?.spec?.resources?.requests?.['storage'];

/** What a driver does: the volume has the size that the claim asks for. */
async function provision(claimName = name) {
  const claim = await claims().get(claimName);
  const capacity = { storage: size() ?? '' };
  await claims().updateStatus({ ...claim, status: { phase: 'Bound', capacity } });
}

async function create(volumeGrowth: AnySetSpec['volumeGrowth'], replicas = 1) {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [
    { name: 'other', image: 'app' },
    { name: 'c', image: 'db', volumeMounts },
  ];
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers } };
  const volumeClaimTemplates = [claimTemplate('data')];
  await kit.create({ replicas, volumeClaimTemplates, volumeGrowth, template });
  await provision();
  await kit.ready('web-0');
}

beforeEach(() => {
  asked.length = 0;
  hanging = undefined;
  answerForInodes = '';
  measured = new Map();
});

it('OS-408: a volume that is nearly full grows, up to the limit', async () => {
  answer = filled(79, 21);
  await create({ limit: '1400Mi' });
  expect(asked).toEqual(['web-0 c: df -Pk /data', 'web-0 c: df -Pi /data']);
  expect(size()).toBe('1Gi');
  answer = filled(80, 20);
  await kit.pass(MINUTE_MS);
  expect(size()).toBe('1280Mi');
  // Not again before it has grown.
  await kit.pass(MINUTE_MS);
  expect(size()).toBe('1280Mi');
  await provision();
  await kit.pass(2 * MINUTE_MS);
  expect(size()).toBe('1400Mi');
  await provision();
  await kit.pass(MINUTE_MS);
  expect(size()).toBe('1400Mi');
  expect(await kit.eventTexts()).toEqual(
    expect.arrayContaining([
      'VolumeGrows: PVC data-web-0 of 1Gi is 80 % full: expanding it to 1280Mi',
      'VolumeAtLimit: PVC data-web-0 of 1400Mi is 80 % full, and has reached its limit',
    ]),
  );
});

it('OS-408: a volume grows by the configured increase once its usage passes the configured threshold', async () => {
  answer = filled(55, 45);
  await create({ threshold: '50%', increase: '2Gi', limit: '10Gi' });
  expect(size()).toBe('3072Mi');
});

it('OS-408: a volume also grows when its inodes run out', async () => {
  [answer, answerForInodes] = [filled(20, 80), filled(95, 5)];
  await create({ limit: '10Gi' });
  expect(await kit.eventTexts()).toContain(
    'VolumeGrows: PVC data-web-0 of 1Gi uses 95 % of its inodes: expanding it to 1280Mi',
  );
});

it('OS-408: a failure of df in a member is reported only the second time, because a restart can cause one failure', async () => {
  answer = '';
  await create({ limit: '10Gi' });
  expect(size()).toBe('1Gi');
  expect((await kit.eventTexts()).join()).not.toContain('FailedResize');
  await kit.pass(MINUTE_MS);
  expect(await kit.eventTexts()).toContain(
    'FailedResize: PVC data-web-0, in Pod web-0: df: not found',
  );
});

it('OS-408: a hung volume is reported and measured less often, and does not delay the others', async () => {
  answer = filled(90, 10);
  hanging = [];
  await create({ limit: '10Gi' }, 2);
  await provision({ namespace, name: 'data-web-1' });
  await kit.ready('web-1');
  await kit.pass(MINUTE_MS + 1000);
  expect(hanging.map(({ aborted }) => aborted)).toEqual([true, false]);
  expect(await kit.eventTexts()).toEqual(
    expect.arrayContaining([
      'FailedResize: PVC data-web-0, in Pod web-0: df /data timed out after 20s; check the mount and the node',
      'VolumeGrows: PVC data-web-1 of 1Gi is 90 % full: expanding it to 1280Mi',
    ]),
  );
  const passMinutes = async (minutes: number) => {
    for (let half = 0; half < 2 * minutes; half++) await kit.pass(MINUTE_MS / 2);
  };
  await passMinutes(10);
  expect(hanging).toHaveLength(4);
  hanging = undefined;
  await passMinutes(10);
  expect(size()).toBe('1280Mi');
});

it('OS-408: the usage of a member that is not running is taken from its node, without delay', async () => {
  answer = filled(20, 80);
  await create({ limit: '10Gi' });
  answer = '';
  measured.set(name.name, { used: 100, free: 0 });
  await kit.phase('web-0', 'Running');
  await kit.pass(MINUTE_MS);
  expect(size()).toBe('1280Mi');
  await provision();
  await kit.pass(11_000);
  expect(size()).toBe('1600Mi');
});

it('OS-408, SS-801: the volume watcher reports each PVC that it expands to the controller', async () => {
  const claim = { ...storedClaim('data-web-0'), status: { capacity: { storage: '1Gi' } } };
  const stored = { ...claim, metadata: { ...claim.metadata, resourceVersion: '7' } };
  const set = buildSet({ volumeClaimTemplates: [claimTemplate('data')] });
  const told: unknown[] = [];
  const watcher = new VolumeWatcher({
    client: { resource: () => ({ update: () => Promise.resolve(stored) }) } as unknown as Client,
    clock: new ManualClock(),
    recorder: { event: () => {} },
    claims: { get: () => claim },
    runInPod: () => Promise.resolve({ exitCode: 0, output: filled(90, 10) }),
    enqueueAfter: () => {},
    onGrown: (_set, written) => told.push(written),
  });
  const pod = buildMember(set, 0);
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const running = { ...pod, spec: { ...pod.spec, containers: [{ name: 'c', volumeMounts }] } };
  watcher.look({ ...set, spec: { ...set.spec!, volumeGrowth: { limit: '9Gi' } } }, [running]);
  await new Promise((resolve) => setImmediate(resolve));
  expect(told).toEqual([stored]);
});

it('OS-408: a volume that shares a larger file system does not grow', async () => {
  answer = filled(90 * 2 ** 20, 10 * 2 ** 20);
  await create({ limit: '10Gi' });
  await kit.pass(MINUTE_MS);
  expect(asked).not.toEqual([]);
  expect(size()).toBe('1Gi');
});
