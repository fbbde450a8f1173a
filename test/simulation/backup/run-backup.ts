// One seed: a random cluster is backed up and restored into an empty one, by commands that are
// killed or interrupted at random steps and then run again. Every difference must have been
// reported.
import { join } from 'node:path';
import type {
  ObjectMeta,
  PersistentVolumeClaim,
  Pod,
} from '../../../src/core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { errorMessage, OrdinalError } from '../../../src/core/base/errors.ts';
import type { TransportRequest } from '../../../src/core/client/transport.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { listBackups } from '../../../src/tools/backup/read/read-backup.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import type { Interruption, Command, CommandOptions } from './command.ts';
import { dataSubject, differences, haveSameFiles, inventory, strays, titleOf } from './compare.ts';
import { RandomCluster, type DrawnSet } from './random-cluster.ts';
import type { Site } from './site.ts';
import { LEASE_OVER_MS, Stage, Violated, type BackupRun } from './stage.ts';
import { changeVolume, fillVolume, weightOf } from './volume-files.ts';

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const SETTLE_MS = 8000;

export async function runBackup(seed: number): Promise<BackupRun> {
  const stage = new Stage(seed);
  const source = await stage.startSite('source', 0x5a5a5a);
  const target = await stage.startSite('target', 0x7e7e7e);
  const run = new Run(Object.assign(stage, { source, target }));
  return await stage.play(() => run.play());
}

type TwoSites = Stage & { readonly source: Site; readonly target: Site };

class Run {
  readonly #stage: TwoSites;
  readonly #place: string;
  /** Undefined: the whole cluster is backed up. */
  #only: DrawnSet | undefined;
  /** A resource that the user may not list at the source. */
  #forbidden: string | undefined;
  readonly #unreadable = new Set<string>();
  /** What the backup lists as left out, and its notes. */
  #reports: string[] = [];
  /** PVCs that the user has created empty, because the backup lacks their data. */
  readonly #replaced = new Set<string>();
  #earlyStart: string | undefined;
  /** A volume has lost most of its data between the two backups, so a restore may ask. */
  #hasShrunk = false;
  #lastBackup = '';

  constructor(stage: TwoSites) {
    this.#stage = stage;
    this.#place = join(stage.directory, this.#stage.oneIn(4) ? 'backup.tar' : 'backups');
  }

  async play(): Promise<void> {
    const { source, target, time, random } = this.#stage;
    const cluster = new RandomCluster(source, time, random);
    await cluster.fill();
    const volumes = await this.#volumes();
    for (const directory of volumes.values()) fillVolume(directory, random);
    const original = new Set(await inventory(source));
    if (this.#stage.oneIn(3)) this.#only = cluster.sets[random.integer(cluster.sets.length)];
    if (this.#only?.isLeftBehind) return await this.#expectRefusal();
    if (this.#stage.oneIn(6)) {
      await this.#backUp();
      for (const directory of volumes.values()) {
        const before = weightOf(directory);
        changeVolume(directory, random);
        this.#hasShrunk ||= weightOf(directory) < before / 2;
      }
    }
    const isDamaged = this.#damageSource(cluster, volumes);
    const backupInterruptions = this.#drawInterruptions(30);
    const restoreInterruptions = this.#drawInterruptions(120);
    const deniesServices = this.#stage.oneIn(2);
    await this.#stage.ledger.record();
    for (const interruption of backupInterruptions) await this.#backUp(interruption);
    await this.#checkReport(await this.#backUp(), isDamaged);
    target.onStart = (pod) => this.#checkStart(pod);
    await this.#restoreAll(restoreInterruptions, deniesServices);
    await time.pass(this.#stage.killed.size > 0 ? LEASE_OVER_MS : SETTLE_MS);
    if (this.#earlyStart) throw new Violated('startsOnCompleteData', this.#earlyStart);
    const sets = this.#only ? [this.#only] : cluster.sets;
    const found = await differences({
      source,
      target,
      sets,
      objects: this.#only?.needs ?? cluster.objects,
    });
    const unreported = found.find(
      ({ subjects }) => !subjects.some((pattern) => this.#isReported(pattern)),
    );
    if (unreported) throw new Violated('differencesAreReported', unreported.text);
    const left = [...(await strays(source, original)), ...(await strays(target, original))];
    if (left.length > 0) throw new Violated('leavesNothingBehind', left.join(', '));
  }

  #isReported = (subject: RegExp) => this.#reports.some((report) => subject.test(report));

  #drawInterruptions(steps: number): Interruption[] {
    const { random } = this.#stage;
    return Array.from({ length: [0, 0, 1, 1, 2][random.integer(5)]! }, () => ({
      type: this.#stage.oneIn(4) ? 'interrupt' : 'kill',
      step: 1 + random.integer(this.#only ? Math.ceil(steps * 0.6) : steps),
    }));
  }

  /** The directories of the bound PVCs at the source, by `namespace/name`. */
  async #volumes(): Promise<Map<string, string>> {
    const { source } = this.#stage;
    const claims: PersistentVolumeClaim[] = await source.list('v1', 'PersistentVolumeClaim');
    const volumes = new Map<string, string>();
    for (const claim of claims.filter(({ status }) => status?.phase === 'Bound')) {
      volumes.set(keyOf(claim), await source.directoryOf(namespaceOf(claim), nameOf(claim)));
    }
    return volumes;
  }

  /** Returns true if anything may keep the backup from being complete. */
  #damageSource(
    { sets, hasDeadApi }: RandomCluster,
    volumes: ReadonlyMap<string, string>,
  ): boolean {
    const { random } = this.#stage;
    const resources = ['networkpolicies', 'poddisruptionbudgets', 'pagers'];
    if (this.#stage.oneIn(6)) this.#forbidden = resources[random.integer(resources.length)];
    if (this.#only) return this.#forbidden !== undefined;
    const broken = this.#stage.oneIn(6) && [...volumes.values()][random.integer(volumes.size || 1)];
    if (broken) this.#unreadable.add(broken);
    return !!this.#forbidden || !!broken || hasDeadApi || sets.some((set) => set.isLeftBehind);
  }

  /** Returns the command's warnings, or undefined if it was struck. Throws what it throws. */
  async #command(
    name: string,
    options: Pick<CommandOptions, 'site' | 'interruption' | 'admit'>,
    call: (command: Command, set: string | undefined) => Promise<unknown>,
  ): Promise<string[] | undefined> {
    const { set } = this.#only ?? {};
    const namespace = set ? namespaceOf(set) : 'default';
    return await this.#stage.command(
      `${name} ${set ? titleOf(set) : 'everything'}`,
      { ...options, namespace, unreadable: this.#unreadable },
      (command) => call(command, set && `${set.kind.toLowerCase()}/${nameOf(set)}`),
    );
  }

  #backUp(interruption?: Interruption) {
    const { source: site } = this.#stage;
    const admit = ({ method, path }: TransportRequest) => {
      if (method === 'GET' && path.endsWith(`/${this.#forbidden}`)) {
        throw statusError('Forbidden', `${this.#forbidden} is forbidden`);
      }
    };
    return this.#command('backup', { site, interruption, admit }, ({ cluster, work }, set) =>
      backup(cluster, { to: this.#place, set, keep: 2, ...work }),
    );
  }

  async #expectRefusal(): Promise<void> {
    const code = await this.#backUp().catch((error: OrdinalError) => error.code);
    if (code === 'ORD_BACKUP_MOVED') return;
    throw new Violated('refusesMovedSets', 'a set that a move left behind was backed up');
  }

  /** The output and the backup have the same list, and it is empty unless something was wrong. */
  async #checkReport(printed: readonly string[] = [], isDamaged = false): Promise<void> {
    const { place } = await openLocation(this.#place, {});
    const last = (await listBackups(place)).at(-1);
    const { leftOut = [], notes = [] } = last?.info ?? {};
    this.#lastBackup = last?.name ?? '';
    this.#reports = [...leftOut, ...notes].map(({ what, reason }) => `${what}: ${reason}`);
    const silent = this.#reports.find((report) => !printed.some((line) => line.endsWith(report)));
    if (silent) throw new Violated('reportsArePrinted', silent);
    if (leftOut[0] && !isDamaged) throw new Violated('completeWithoutFaults', this.#reports[0]!);
  }

  async #checkStart(pod: Pod): Promise<void> {
    if (nameOf(pod).startsWith('ordinal-')) return;
    for (const { persistentVolumeClaim } of pod.spec?.volumes ?? []) {
      if (!persistentVolumeClaim) continue;
      const metadata = { namespace: namespaceOf(pod), name: persistentVolumeClaim.claimName };
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
      if (this.#replaced.has(keyOf(claim)) || (await haveSameFiles(this.#stage, claim))) continue;
      this.#earlyStart ??= `${keyOf(pod)} started without the data of ${keyOf(claim)}`;
    }
  }

  async #restoreAll(
    interruptions: readonly Interruption[],
    deniesServices: boolean,
  ): Promise<void> {
    const { source, target } = this.#stage;
    const claims: PersistentVolumeClaim[] = await source.list('v1', 'PersistentVolumeClaim');
    const lost = claims.filter((claim) => this.#isReported(dataSubject(claim)));
    const isIncomplete = (error: unknown) => lost.length > 0 && error instanceof OrdinalError;
    for (const interruption of interruptions) {
      await this.#restore(interruption).catch((error: unknown) => {
        if (!isIncomplete(error)) throw error;
      });
    }
    if (lost.length > 0) {
      await this.#expectIncomplete(this.#restore(), lost.map(titleOf));
      for (const {
        apiVersion,
        kind,
        metadata: { namespace, name },
        spec,
      } of lost) {
        this.#replaced.add(`${namespace}/${name}`);
        const { accessModes, resources } = spec ?? {};
        const annotations = await this.#placementOf({ namespace, name });
        await target.create({
          apiVersion,
          kind,
          metadata: { namespace, name, annotations },
          spec: { accessModes, resources },
        });
      }
    } else if (interruptions.length === 0 && deniesServices) {
      await this.#expectIncomplete(this.#restore(undefined, 'services'), ['Service ']);
    }
    await this.#restore().catch((error: unknown) => {
      throw new Violated('restores', errorMessage(error));
    });
  }

  /** As the guide advises, the user puts an empty PVC on a node without other members. */
  async #placementOf({ namespace, name = '' }: ObjectMeta): Promise<Record<string, string>> {
    const { source, target } = this.#stage;
    const key = `${namespace}/${name.slice(name.indexOf('-') + 1)}`;
    const member = source.pods.find((pod) => keyOf(pod) === key);
    if (!member?.spec?.affinity) return {};
    const { nodeSelector } = member.spec;
    const taken = (await target.list('v1', 'PersistentVolumeClaim'))
      .filter(({ metadata }) => metadata.labels?.['app'] === member.metadata.labels?.['app'])
      .map(({ metadata }) => metadata.annotations?.[SELECTED_NODE]);
    const free = (await target.list('v1', 'Node')).find(
      (node) =>
        !taken.includes(nameOf(node)) &&
        (!nodeSelector || node.metadata.labels?.['pool'] === nodeSelector['pool']),
    );
    return free ? { [SELECTED_NODE]: nameOf(free) } : {};
  }

  async #expectIncomplete(restoring: Promise<unknown>, titles: readonly string[]): Promise<void> {
    const warnings = await restoring.then(
      () => [],
      (error: { warnings: string[] }) => error.warnings,
    );
    const isListed = (title: string) =>
      warnings.some((line) => line.startsWith(`not restored: ${title}`));
    const unlisted = titles.find((title) => !isListed(title));
    if (unlisted)
      throw new Violated('listsWhatIsLeft', `${unlisted} was neither restored nor listed`);
  }

  /** `denied`: a resource that a policy of the target rejects. */
  #restore(interruption?: Interruption, denied?: string) {
    const { target: site } = this.#stage;
    const converts = (pod: Pod) =>
      nameOf(pod).startsWith('converter-') && pod.status?.phase === 'Running';
    const admit = ({ method, path }: TransportRequest) => {
      if (method !== 'POST') return;
      if (path.endsWith(`/${denied}`)) throw statusError('Forbidden', 'denied by a policy');
      if (path.endsWith('/widgets') && !site.pods.some(converts)) {
        throw statusError('InternalError', 'conversion webhook failed: no endpoints available');
      }
    };
    return this.#command('restore', { site, interruption, admit }, ({ cluster, work }, set) =>
      restore(cluster, { from: this.#place, set, ...work }).catch((error: OrdinalError) => {
        if (error.code !== 'ORD_BACKUP_BREAK' || !this.#hasShrunk) throw error;
        // The user has deleted that data on purpose, and chooses the new side.
        return restore(cluster, { from: `${this.#place}/${this.#lastBackup}`, set, ...work });
      }),
    );
  }
}
