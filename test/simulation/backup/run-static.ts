// A set is restored among volumes that have other applications' files and fit its PVC. The first
// restore may be killed at any step, and the user then does what the messages say.
import { createHash } from 'node:crypto';
import { writeFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { nameOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { persistentVolumeClaims, persistentVolumes } from '../../../src/core/api/resources.ts';
import type { OrdinalError } from '../../../src/core/base/errors.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { filesIn } from '../../support/ledger/data-ledger.ts';
import type { Command, Interruption } from './command.ts';
import type { Outage } from './network.ts';
import { NAMESPACE, addressOf, contentsOf } from './owned-application.ts';
import type { Site } from './site.ts';
import { Stage, LEASE_OVER_MS, Violated, type BackupRun } from './stage.ts';

const CLASS = { storageClassName: 'manual' };
const CLAIM = { namespace: NAMESPACE, name: 'data-db-0' };
const KINDS = ['any volume', 'own volume', 'own empty volume', 'reused folder'] as const;

export interface StaticStory {
  /** What the new PVC gets. A provisioner that reuses folders gives it one that has files. */
  readonly gets: (typeof KINDS)[number];
  readonly interruption?: Interruption | undefined;
  /** Only in scripts: interrupts the restore onto the volume that the user has reserved. */
  readonly onSpare?: Interruption;
  /** Only in scripts: strikes the first restore that is not interrupted. */
  readonly outage?: Outage;
}

export async function runStatic(seed: number, script?: StaticStory): Promise<BackupRun> {
  const stage = new Stage(seed, { isScripted: !!script });
  const interruption = {
    type: stage.oneIn(4) ? 'interrupt' : 'kill',
    step: 1 + stage.random.integer(26),
  } as const;
  const story = script ?? { gets: stage.pick(KINDS), interruption };
  const run = new Run(stage, await stage.startSite('source', 0x5a5a5a), story);
  return await stage.play(() => run.play());
}

/** A backup by a user who may not list volumes, whose temporary PVC meets an Available one. */
export async function runBlindBackup(interruption: Interruption | undefined): Promise<BackupRun> {
  const stage = new Stage(1, { isScripted: true });
  const site = await stage.startSite('source', 0x5a5a5a);
  const admit = ({ path }: TransportRequest) => {
    if (/persistentvolumes\b/.test(path)) throw statusError('Forbidden', 'no volumes');
  };
  const backUp = async (own?: Interruption) => {
    const options = {
      site,
      namespace: NAMESPACE,
      unreadable: new Set<string>(),
      admit,
      interruption: own,
    };
    await stage
      .command('backup', options, ({ cluster, work }) =>
        backup(cluster, { to: join(stage.directory, 'backups'), set: 'sts/db', ...work }),
      )
      .catch((error: OrdinalError) => {
        if (error.code !== 'ORD_SNAPSHOT') throw error;
      });
    await stage.time.pass(LEASE_OVER_MS);
  };
  return await stage.play(async () => {
    await site.create(setOf({}));
    await stage.time.pass(3000);
    await backUp(interruption);
    await backUp();
    const left = [
      ...(await site.list('v1', 'PersistentVolumeClaim')),
      ...(await site.list('batch/v1', 'Job')),
    ];
    if (left.length > 1) throw new Violated('leavesNothingBehind', left.map(nameOf).join());
    const fields = { storageClassName: 'local', persistentVolumeReclaimPolicy: 'Delete' };
    writeFileSync(join(await site.addVolume('media', fields), 'table'), 'media');
    await stage.ledger.record();
    await backUp(interruption);
    await backUp();
  });
}

function setOf(claim: object) {
  const labels = { app: 'db' };
  const spec = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
    ...claim,
  };
  const containers = [
    { name: 'main', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
  ];
  return {
    ...addressOf('StatefulSet', 'db'),
    apiVersion: 'apps/v1',
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }],
    },
  };
}

class Run {
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #story: StaticStory;
  readonly #place: string;

  constructor(stage: Stage, site: Site, story: StaticStory) {
    this.#stage = stage;
    this.#site = site;
    this.#story = story;
    this.#place = join(stage.directory, 'backups');
  }

  async play(): Promise<void> {
    const { time, trace } = this.#stage;
    const site = this.#site;
    const { gets, interruption } = this.#story;
    trace.push(`the PVC gets: ${gets}`);
    const wanted = await this.#backUpAndLose();
    await this.#addOtherVolumes();
    if (interruption) await this.#restore(interruption);
    const isRefused = await this.#restore(undefined, this.#story.outage);
    if (isRefused === gets.startsWith('own'))
      throw new Violated(
        'refusesVolumesWithFiles',
        isRefused ? 'its own volume was refused' : 'nothing was refused',
      );
    if (isRefused) {
      await site.addVolume('spare', {
        storageClassName: gets === 'any volume' ? 'manual' : 'local',
        claimRef: CLAIM,
      });
      if (this.#story.onSpare) await this.#restore(this.#story.onSpare);
      await this.#restore();
    }
    await time.pass(5000);
    const claim = await site.client.resource(persistentVolumeClaims).get(CLAIM);
    trace.push(`the PVC has the volume ${claim.spec?.volumeName}`);
    if (contentsOf(await site.directoryOf(NAMESPACE, CLAIM.name)) !== wanted)
      throw new Violated('restoredMeansWritten', 'the PVC has other data');
    const pods = site.pods.map((pod) => `${nameOf(pod)} ${pod.status?.phase}`).join();
    if (pods !== 'db-0 Running') throw new Violated('applicationRuns', pods);
    const { spec } = await site.client.resource(persistentVolumes).get({ name: 'media' });
    if (spec?.claimRef || spec?.persistentVolumeReclaimPolicy !== 'Delete')
      throw new Violated('givesVolumesBack', JSON.stringify(spec));
  }

  /** Returns what the PVC must have in the end. */
  async #backUpAndLose(): Promise<string> {
    const { time, random } = this.#stage;
    const site = this.#site;
    const { gets } = this.#story;
    const set = setOf(
      gets === 'reused folder'
        ? {}
        : { ...CLASS, ...(gets !== 'any volume' && { volumeName: 'own' }) },
    );
    if (gets !== 'reused folder') await site.addVolume('own', CLASS);
    await site.create(set);
    await time.pass(3000);
    const directory = await site.directoryOf(NAMESPACE, CLAIM.name);
    const table = join(directory, 'table');
    writeFileSync(
      table,
      createHash('shake128', { outputLength: 200_000 }).update(random.uuid()).digest(),
    );
    await this.#command('backup', { interruption: undefined }, ({ cluster, work }) =>
      backup(cluster, { to: this.#place, set: 'sts/db', withoutSnapshots: true, ...work }),
    );
    if (gets === 'own volume') writeFileSync(table, 'newer');
    const wanted = contentsOf(directory);
    if (gets === 'own empty volume') rmSync(table);
    await site.delete(set);
    await site.delete(addressOf('PersistentVolumeClaim', CLAIM.name));
    await time.pass(5000);
    return wanted;
  }

  async #addOtherVolumes(): Promise<void> {
    const { ledger, time } = this.#stage;
    const site = this.#site;
    const others = {
      media: { persistentVolumeReclaimPolicy: 'Delete' },
      earlier: { claimRef: { ...CLAIM, uid: 'earlier' } },
    };
    for (const [name, fields] of Object.entries(others))
      writeFileSync(join(await site.addVolume(name, { ...CLASS, ...fields }), 'table'), name);
    await time.pass(1000);
    await ledger.record();
    site.onVolume = (name) => {
      if (!name.startsWith('pvc-')) return;
      const directory = site.directoryOfVolume(name);
      writeFileSync(join(directory, 'table'), name);
      ledger.add(directory, filesIn(directory));
    };
  }

  /** Returns true if it has refused a volume. */
  async #restore(interruption?: Interruption, outage?: Outage): Promise<boolean> {
    const call = ({ cluster, work }: Command) =>
      restore(cluster, { from: this.#place, set: 'sts/db', ...work });
    const isRefused = await this.#command('restore', { interruption, outage }, call).then(
      () => false,
      (error: OrdinalError) => {
        if (error.code !== 'ORD_VOLUME_NOT_EMPTY') throw error;
        return true;
      },
    );
    await this.#stage.time.pass(interruption ? LEASE_OVER_MS : 1000);
    await this.#stage.checkLedger();
    return isRefused;
  }

  #command(
    title: string,
    faults: { interruption: Interruption | undefined; outage?: Outage | undefined },
    call: (command: Command) => Promise<unknown>,
  ) {
    const options = { site: this.#site, namespace: NAMESPACE, unreadable: new Set<string>() };
    return this.#stage.command(title, { ...options, ...faults, admit: () => {} }, call);
  }
}
