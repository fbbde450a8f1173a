// The backup guide's schedule in a cluster that has addons and is never all healthy: three nights
// with the printed CronJobs, and then one command that restores into a cluster with other storage.
import { randomUUID } from 'node:crypto';
import { persistentVolumeClaims, persistentVolumes } from 'ordinalset';
import { expect } from 'vitest';
import { jobs } from '../../src/core/api/other-resources.ts';
import { until } from '../e2e/support/until.ts';
import { CLOUD_DRIVER } from '../real/storage/disks.ts';
import { NODE_OBJECT_KINDS, RETURNING_CONFIG_MAP } from './addons.ts';
import { TIMEOUT } from './backups.ts';
import { outputOf, type Cluster } from './cluster.ts';
import { deleteNamespace } from './installed-applications.ts';
import { applySchedule, type PrintedSchedule } from './printed-schedule.ts';
import { resticStorage } from './restic-storage.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { manifestOf, sized, SLEEP, TestSet } from './test-set.ts';

const WRITERS = ['editor', 'indexer'];
const LOGS = /\.log$/;
/** At its start, it notes the checksum of what it had written when it was stopped. */
const writerScript = (name: string) => `trap exit TERM; cd /data; touch ${name}.log
  md5sum ${name}.log >/tmp/found; while sleep 0.2; do date >>${name}.log; done`;

/** The namespaces, in the order of their names, in which the verification takes them. */
interface Tenants {
  /** Its only member crashes from the start. */
  readonly broken: TestNamespace;
  /** It is deleted after the first night. */
  readonly gone: TestNamespace;
  /** No pod can opt out of the mesh here. It has a set on each addon driver, and a running Job. */
  readonly shop: TestNamespace;
  /** Two Deployments write to one PVC, beside a set that has snapshots. */
  readonly wiki: TestNamespace;
}

interface Story extends Stage, Tenants {
  readonly schedule: PrintedSchedule;
}

export const threeNightsScenario: Scenario = {
  name: 'three-nights',
  usesRestic: true,
  needsRealCluster: true,
  withoutController: true,
  runsAlone: true,
  profiles: ['addons'],
  images: ['controller'],
  changing: LOGS,
  timeoutMs: 3_600_000,
  async run(stage) {
    // With this retention, only a hold or a verification keeps an earlier backup, as after weeks.
    const schedule = await applySchedule(stage, [
      '--openshift',
      '--keep-within=1s',
      '--keep=1',
      ...TIMEOUT,
    ]);
    try {
      const story = { ...stage, ...(await startTenants(stage)), schedule };
      const { broken, gone, shop, wiki } = story;
      await workDay([gone, shop, wiki], 1);
      await night(story, { passes: gone, inconclusive: broken });
      const ofGone = await filesByClaim(stage.cluster, [gone]);
      await counted('the deletion of a namespace', () => deleteNamespace(gone));
      await workDay([shop, wiki], 2);
      await night(story, { passes: shop });
      await workDay([shop, wiki], 3);
      await night(story, { passes: wiki });
      await expectAddonsMet(story);

      const second = await startOtherCluster(stage);
      await restoreCluster(story, second);
      await restoreDeleted(story, second, ofGone);
      await expectNoJobBlocks(story);
    } finally {
      await schedule.remove();
    }
  },
};

async function startTenants({ namespace: broken, otherNamespace }: Stage): Promise<Tenants> {
  const [gone, shop, wiki] = await Promise.all([
    otherNamespace('gone'),
    otherNamespace('shop'),
    otherNamespace('wiki'),
  ]);
  await shop.kubectl('label', 'namespace', shop.name, 'mesh=enabled');
  const on = (storageClassName: string) => ({ claims: { data: { storageClassName } } });
  const crash = `[ -e /data/id ] || echo ${randomUUID()} >/data/id; echo 'FATAL: data is corrupt'; exit 1`;
  const container = { command: ['sh', '-c', crash] };
  await new TestSet(broken).apply({ ...on('one-mode'), container });
  await wiki.apply(writersIn(wiki));
  await shop.apply([runningJobIn(shop)]);
  await Promise.all([
    new TestSet(gone).start(1),
    new TestSet(shop).start(1, on('exclusive')),
    new TestSet(shop, 'queue').start(1, on('one-mode')),
    new TestSet(wiki).start(1),
  ]);
  await broken.until('its member has crashed', () =>
    broken.pod('db-0')?.status?.containerStatuses?.some(({ restartCount }) => restartCount > 0),
  );
  return { broken, gone, shop, wiki };
}

function writersIn(namespace: TestNamespace): object[] {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'pages' } }];
  const claim = { accessModes: ['ReadWriteMany'], storageClassName: 'shared', ...sized('32Mi') };
  const deployments = WRITERS.map((name) => {
    const container = { command: ['sh', '-c', writerScript(name)] };
    const { selector, template } = manifestOf(namespace, name, {
      pod: { volumes },
      container,
    }).spec;
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { selector, template },
    };
  });
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'pages' }, spec: claim },
    ...deployments,
  ];
}

function runningJobIn({ cluster }: TestNamespace): object {
  const containers = [{ name: 'main', image: cluster.shellImage, command: ['sh', '-c', SLEEP] }];
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } };
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'import' }, spec };
}

/** Adds a file that only its owner can read to each volume. */
async function workDay(tenants: readonly TestNamespace[], day: number): Promise<void> {
  for (const tenant of tenants) {
    for (const pod of tenant.podNames(isRunning).filter((name) => !name.startsWith('import-')))
      await tenant.shell(pod, `umask 077; echo ${randomUUID()} >/data/${pod}-day-${day}; sync`);
  }
}

/** Runs each CronJob once, in the order of their times. */
async function night(
  { schedule: { run }, shop, wiki }: Story,
  { passes, inconclusive }: { passes: TestNamespace; inconclusive?: TestNamespace },
): Promise<void> {
  const stopsBefore = wiki.stops.length;
  const log = await run('backup');
  expect(log).toMatch(/^1\/ /);
  expect(log).toMatch(new RegExp(`stopped pod ${shop.name}/db-0 for [\\d.]+ s`));
  expect(log).toMatch(/stopped Deployment \S+editor and Deployment \S+indexer for [\d.]+ s/);
  const stopped = wiki.stops.slice(stopsBefore).map(({ pod }) => pod.split('-')[0]!);
  expect(stopped.filter((name) => name !== 'ordinal').toSorted()).toEqual(WRITERS);
  expect(await run('backup-age')).toMatch(/^1\/ /);

  const verification = await run('backup-verify');
  expect(verification).toMatch(new RegExp(`namespace ${passes.name}\n.*verified `, 's'));
  expect(verification).toMatch(
    inconclusive
      ? new RegExp(`^/1 .*could not be verified: ${inconclusive.name}\\s`, 's')
      : /^1\/ /,
  );
  expect(await run('backup-verified')).toMatch(/^1\/ /);
  expect(await run('backup-prune')).toMatch(/^1\/ .*of the data is intact/s);
}

/** The stand-ins were in force, so the nights prove something about them. */
async function expectAddonsMet({ cluster: { api }, schedule, shop }: Story): Promise<void> {
  const refusals = (await shop.events('FailedMount')).join('\n');
  expect(refusals).toContain('device already mounted');
  expect(refusals).not.toContain('would change RO state');
  expect(await shop.shell('db-0', 'id -u')).toMatch(/^1\d{9}$/);
  const scratch = `${schedule.home}-cluster-verify`;
  expect(await api.kubectl(['get', 'configmaps', '-n', scratch])).toContain(RETURNING_CONFIG_MAP);
}

/** It has the driver of the old default class, but none of the old classes. */
async function startOtherCluster({ secondCluster }: Stage): Promise<Cluster> {
  const second = await secondCluster();
  await resticStorage(second, 'addons');
  await second.api.kubectl(['delete', 'storageclasses', '--all']);
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const classes = [
    { metadata: { name: 'standard', annotations }, provisioner: CLOUD_DRIVER },
    { metadata: { name: 'fast' }, provisioner: CLOUD_DRIVER },
    { metadata: { name: 'files' }, provisioner: 'cloud.test/shared' },
  ];
  const common = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  await second.api.apply(classes.map((one) => ({ ...common, ...one })));
  return second;
}

async function restoreCluster(story: Story, second: Cluster): Promise<void> {
  const { cluster, location, broken, gone, shop, wiki } = story;
  const get = (...words: string[]) => second.api.kubectl(['get', ...words]);
  const ofNodes = () => get(NODE_OBJECT_KINDS, '--all-namespaces', '--selector=node', '-o=name');
  const lastNight = await filesByClaim(cluster, [broken, shop, wiki]);
  const ownMachines = await ofNodes();
  await workDay([shop, wiki], 4);

  // The class `one-mode` is left to the default.
  const classes = ['cloud=standard', 'exclusive=fast', 'shared=files'].map(
    (one) => `--storage-class=${one}`,
  );
  const result = await second.api.tryOrdinal([
    'restore',
    location,
    '--all-namespaces',
    ...classes,
    ...TIMEOUT,
  ]);
  const printed = result.stdout + result.stderr;
  expect(result.code, printed).toBe(0);
  for (const name of [gone.name, 'NodeClaim', `${shop.name}/import`])
    expect(printed).toContain(name);

  expect(await filesByClaim(second, [broken, gone, shop, wiki])).toEqual(lastNight);
  for (const name of WRITERS)
    expect(await inWorkload(second, wiki, `deploy/${name}`, 'cat /tmp/found')).toBe(
      await inWorkload(cluster, wiki, `deploy/${name}`, 'cat /tmp/found'),
    );
  // The assigned users can read and write their private files.
  for (const [tenant, set] of [
    [shop, 'db'],
    [shop, 'queue'],
    [wiki, 'db'],
  ] as const)
    await inWorkload(second, tenant, `sts/${set}`, `cat /data/*-day-*; : >>/data/${set}-0-day-3`);

  const classesIn = ({ name }: TestNamespace) =>
    get('pvc', '-n', name, '-o=jsonpath={..storageClassName}');
  const used = await Promise.all([broken, shop, wiki].map(classesIn));
  expect(used).toEqual(['standard', 'fast standard', 'standard files']);
  const marked =
    '{.items[?(@.metadata.annotations.storageclass\\.kubernetes\\.io/is-default-class=="true")].metadata.name}';
  expect(await get('storageclasses', `-o=jsonpath=${marked}`)).toBe('standard');
  expect(await ofNodes()).toBe(ownMachines);
  expect(await get('job/import', '-n', shop.name, '-o=jsonpath={.spec.suspend}')).toBe('true');
  expect(await get('pods', '-n', shop.name, '-o=name')).not.toContain('import');
}

/** Two nights and prunes later, only its hold keeps the backup of the deleted namespace. */
async function restoreDeleted({ location, gone }: Story, second: Cluster, files: object) {
  const { api } = second;
  const listed = await api.ordinal(['backup', 'list', location]);
  const [, held = 'no backup is held'] = /^(\S+) is held/m.exec(listed) ?? [];
  const expectExpiry = async (expires: boolean) => {
    const command = ['backup', 'prune', location, '--keep=1', '--dry-run', '--output=json'];
    const plan = await api.tryOrdinal(command);
    const { deleted } = JSON.parse(outputOf(command, plan)) as { deleted: string[] };
    // The command prints its reason for keeping a backup to stderr.
    expect(deleted.includes(held), `${held}\n${plan.stderr}`).toBe(expires);
  };
  await expectExpiry(false);

  const subject = [`namespace/${gone.name}`, '--storage-class=standard'];
  await api.ordinal(['restore', location, ...subject, ...TIMEOUT]);
  expect(await filesByClaim(second, [gone])).toEqual(files);
  await inWorkload(second, gone, 'sts/db', 'cat /data/db-0-day-1');

  await api.ordinal(['backup', 'release', `${location}/${held}`, '-n', gone.name]);
  await expectExpiry(true);
}

/** A Job that a sidecar keeps active ends at its deadline, and the next one starts. */
async function expectNoJobBlocks({ cluster: { api }, schedule: { home } }: Story): Promise<void> {
  const kubectl = (...words: string[]) => api.kubectl(['-n', home, ...words]);
  const patch = (name: string, spec: object) =>
    kubectl('patch', name, '-p', JSON.stringify({ spec }));
  const list = async () => (await api.client.resource(jobs).list({ namespace: home })).items;
  const waiting = { seconds: 180, everyMs: 1000 };
  await kubectl('label', 'namespace', home, 'mesh=enabled');
  await patch('cronjob/cluster-backup-age', { suspend: false, schedule: '* * * * *' });
  const exitCode =
    '-o=jsonpath={.items[*].status.containerStatuses[?(@.name=="check")].state.terminated.exitCode}';
  await until(
    'a check has passed',
    async () => (await kubectl('get', 'pods', exitCode)) === '0',
    waiting,
  );

  const [stuck] = await list();
  expect(stuck?.status?.active).toBe(1);
  expect(stuck?.spec?.activeDeadlineSeconds).toBeLessThan(3600);
  // This stands in for the time until the deadline.
  await patch(`job/${stuck?.metadata.name}`, { activeDeadlineSeconds: 1 });
  await until('the next Job has started', async () => (await list()).length > 1, waiting);
}

async function inWorkload(
  { api }: Cluster,
  { name }: TestNamespace,
  workload: string,
  script: string,
) {
  await api.kubectl(['rollout', 'status', workload, '-n', name, '--timeout=180s']);
  return await api.kubectl(['exec', workload, '-n', name, '-c', 'main', '--', 'sh', '-ec', script]);
}

/** The files on the volumes of these namespaces in a cluster, except for the growing logs. */
async function filesByClaim(cluster: Cluster, tenants: readonly TestNamespace[]) {
  const { client } = cluster.api;
  const found: Record<string, string[]> = {};
  for (const { name: namespace } of tenants) {
    const { items } = await client.resource(persistentVolumeClaims).list({ namespace });
    for (const { metadata, spec } of items) {
      const volume = await client.resource(persistentVolumes).get({ name: spec?.volumeName ?? '' });
      const files = (await cluster.filesOf(volume)).filter((file) => !LOGS.test(file));
      expect(files, `the files of ${namespace}/${metadata.name}`).not.toEqual([]);
      found[`${namespace}/${metadata.name}`] = files.toSorted();
    }
  }
  return found;
}
