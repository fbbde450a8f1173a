// Stores volumes with restic, which runs in the helper pod. restic skips a file whose timestamps
// match the parent snapshot, so files that may have changed without new timestamps are first
// removed from the parent.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { OpenCluster } from '../../../../core/client/open-cluster.ts';
import {
  findPruneExpression,
  STAGING_DIRECTORY,
} from '../../../../core/volume-copy/archive-scripts.ts';
import {
  mountPathOf,
  outputOf,
  outputOrThrow,
  type HelperPodRequirements,
  type Shell,
} from '../../../../core/volume-copy/helper-job.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { RESTIC_FORMAT, sha256, namespaceIn } from '../../format/backup-format.ts';
import { excludedPaths } from '../../format/exclusions.ts';
import { missingData } from '../../format/partial.ts';
import {
  isSnapshot,
  namespaceOfSnapshot,
  RAW_FILE,
  type ResticSnapshot,
  type SecondsRange,
} from '../../format/restic-snapshot.ts';
import {
  type MountedClaims,
  type StoppableClaims,
  type WriteTotals,
  type VolumeWriter,
  archiveFormatOf,
} from '../../format/volume-data.ts';
import { verifySnapshotReadable } from './damage-marks.ts';
import { runWithDelayedRead } from './gate.ts';
import type { HelperKeys } from './helper-keys.ts';
import {
  connectHelper,
  helperRestic,
  resticHelperRequirements,
  runScriptInHelper,
  type HelperCall,
  type HelperRestic,
} from './helper-restic.ts';
import { rewrittenSnapshotHost, tagsOf } from './leftovers.ts';
import { volumeRepository } from './location.ts';
import {
  lastErrorsOf,
  listSnapshots,
  RESTIC_EXIT,
  resticSummaryOf,
  stdoutOrThrow,
  withLockRetries,
  type ListedResticSnapshot,
} from './outcome.ts';
import { forgetLater, storedSnapshots, type ResticStore } from './restic-store.ts';
import { parseFileSurvey, fileSurveyScript, type FileSurvey } from './survey.ts';

/**
 * The safety margin for comparing file times, because some file systems store whole seconds only.
 */
const TICK_SECONDS = 2;
/**
 * How long a write may take to reach the disk. Linux writes a dirty page back within 35 seconds,
 * and the journal soon after.
 */
const WRITEBACK_SECONDS = 120;
/**
 * How long to wait for a prune to release its lock while a member is stopped. It is short, to limit
 * the downtime.
 */
const STOPPED_LOCK_MS_MAX = 30_000;

/** `rewrite` has no JSON output. Without this line there is no parent, and every file is read. */
const REWRITTEN = /^saved new snapshot ([0-9a-f]{8,64})$/gm;
/** A repair has removed a part of the parent. restic then reports the backup as incomplete. */
const LOST_DIRECTORY = /tree [0-9a-f]{64} is not known/;

interface NewBackup {
  readonly backup: string;
  readonly tally: WriteTotals;
  readonly cluster: OpenCluster;
}

interface Volume {
  readonly shell: Shell;
  readonly restic: HelperRestic;
  readonly claim: PersistentVolumeClaim;
  readonly path: string;
  readonly excluded: readonly string[];
}

interface Preparation {
  readonly survey?: FileSurvey;
  /** Absent: every file is read. */
  readonly parent?: string | undefined;
  /** The pod has just read the parent. Otherwise that may be gone from the repository. */
  readonly isCached?: boolean;
}

interface Pass extends Preparation, Pick<MountedClaims, 'snapshotMs' | 'isStopped'> {
  readonly volume: Volume;
  /** Stops the member. It has to finish before the first file is read. */
  readonly stop?: StoppableClaims['stop'];
}

export class ResticWriter implements VolumeWriter {
  readonly helper: HelperPodRequirements;
  readonly #store: ResticStore;
  readonly #wanted: NewBackup;
  readonly #connections = new WeakMap<Shell, Promise<HelperKeys>>();
  /** These two maps are by `namespace/name`. */
  readonly #lastPasses = new Map<string, ResticSnapshot>();
  readonly #written = new Map<string, ResticSnapshot>();
  /** The snapshots of each namespace, as this machine has listed them after the last write. */
  readonly #listings = new Map<string, Promise<ListedResticSnapshot[]>>();
  readonly #confirmed = new Set<string>();

  constructor(store: ResticStore, wanted: NewBackup) {
    this.#store = store;
    this.#wanted = wanted;
    this.helper = resticHelperRequirements(store.repositories);
  }

  async check(
    shell: Shell,
    claims: readonly PersistentVolumeClaim[],
    work: OperationContext,
  ): Promise<void> {
    await this.#connect(shell, claims, work);
  }

  async copyAhead(shell: Shell, mounted: MountedClaims, work: OperationContext): Promise<void> {
    for (const volume of await this.#volumesOf(shell, mounted, work))
      await this.#pass({ ...mounted, volume, ...(await this.#prepare(volume, work)) }, work);
  }

  async write(shell: Shell, mounted: MountedClaims, work: OperationContext): Promise<void> {
    for (const volume of await this.#volumesOf(shell, mounted, work))
      await this.#finalPass({ ...mounted, volume, ...(await this.#prepare(volume, work)) }, work);
  }

  async stopAndWrite(
    shell: Shell,
    { claims, stop }: StoppableClaims,
    work: OperationContext,
  ): Promise<void> {
    const passes: Pass[] = [];
    for (const volume of await this.#volumesOf(shell, { claims }, work)) {
      const { parent, ...rest } = await this.#prepare(volume, work);
      // This loads the parent's directories into the cache while the member still runs.
      const isUsable = parent && (rest.isCached || (await hasSnapshot(volume.restic, parent)));
      passes.push({ volume, ...rest, ...(isUsable && { parent }) });
    }
    let stopping: Promise<boolean> | undefined;
    for (const pass of passes)
      await this.#finalPass({ ...pass, stop: () => (stopping ??= stop()) }, work);
  }

  async discard(claims: readonly PersistentVolumeClaim[]): Promise<void> {
    for (const claim of claims) this.#written.delete(keyOf(claim));
  }

  /**
   * Checks from this machine that the PVC's snapshot is in the repository. The helper pod's report
   * is not enough, because a tenant may control that pod.
   */
  async confirm(claim: string): Promise<void> {
    const { repositories, descriptions } = this.#store;
    const id = this.#written.get(claim)?.id;
    const namespace = namespaceIn(claim);
    if (id === undefined || this.#confirmed.has(id)) return;
    if (!(await this.#listed(namespace)).some((snapshot) => snapshot.id === id)) {
      const message = `the snapshot of PVC ${claim} is not below ${repositories.base}`;
      const action = 'check that helper pods reach the same storage as this machine';
      throw new OrdinalError('ORD_RESTIC', message, { action });
    }
    if (descriptions.damage.has(namespace))
      await verifySnapshotReadable(
        repositories.volumes(namespace),
        volumeRepository(repositories.base, namespace),
        id,
      );
    this.#confirmed.add(id);
  }

  async complete() {
    const snapshots = [...this.#written.values()];
    for (const { claim } of snapshots) await this.confirm(claim);
    // Also records the namespaces of failed volumes, so that the snapshots of their earlier passes
    // are pruned.
    for (const claim of this.#lastPasses.keys())
      this.#store.descriptions.namespaces.add(namespaceIn(claim));
    for (const namespace of new Set(snapshots.map(namespaceOfSnapshot))) {
      const own = new Map([[this.#wanted.backup, snapshots]]);
      forgetLater(this.#store, { namespace, own, snapshots: await this.#listed(namespace) });
    }
    return { format: RESTIC_FORMAT, snapshots };
  }

  #listed(namespace: string): Promise<ListedResticSnapshot[]> {
    const listing =
      this.#listings.get(namespace) ?? listSnapshots(this.#store.repositories.volumes(namespace));
    this.#listings.set(namespace, listing);
    return listing;
  }

  #connect(shell: Shell, claims: readonly PersistentVolumeClaim[], work: OperationContext) {
    const namespace = namespaceOf(claims[0] ?? {});
    const access = { client: this.#wanted.cluster.client, namespace, owner: namespace };
    const connection =
      this.#connections.get(shell) ??
      connectHelper(this.#store.repositories, { ...access, shell, writes: true }, work);
    this.#connections.set(shell, connection);
    return connection;
  }

  async #volumesOf(
    shell: Shell,
    { claims, ignoresExclusions }: MountedClaims,
    work: OperationContext,
  ) {
    const restic = helperRestic(shell, await this.#connect(shell, claims, work), work);
    return claims.map((claim, index): Volume => {
      const own = ignoresExclusions ? [] : excludedPaths(claim);
      const excluded = ['lost+found', STAGING_DIRECTORY, ...own];
      return { shell, restic, claim, path: mountPathOf(index), excluded };
    });
  }

  async #prepare(
    { shell, restic, claim, path, excluded }: Volume,
    work: OperationContext,
  ): Promise<Preparation> {
    if (archiveFormatOf(claim) === 'raw') return {};
    const isDamaged = this.#store.descriptions.damage.has(namespaceOf(claim));
    const stored = isDamaged
      ? []
      : [...(await storedSnapshots(this.#store)).values()].flatMap((all) => all ?? []);
    const last =
      this.#lastPasses.get(keyOf(claim)) ?? stored.findLast(({ of }) => of === identityOf(claim));
    const outcome = await runScriptInHelper(shell, fileSurveyScript(path, excluded, last?.doubt));
    outputOrThrow(outcome);
    const survey = parseFileSurvey(outcome.stdout.toString('latin1'));
    if (!survey)
      throw new OrdinalError(
        'ORD_VOLUME_DATA',
        `the files of PVC ${keyOf(claim)} cannot be listed`,
      );
    if (!last || !survey.doubtful) return { survey };
    if (survey.doubtful.length === 0) return { survey, parent: last.id };
    const host = rewrittenSnapshotHost(this.#wanted.backup);
    const exclusions = survey.doubtful.map((entry) => `--exclude=${entry}`);
    const locking = withLockRetries(restic, { ...work, waitMs: timeoutOf(work) });
    const words = ['rewrite', '--json=false', `--new-host=${host}`, ...exclusions, last.id];
    const saved = [...(await locking(words)).stdout.toString().matchAll(REWRITTEN)];
    return { survey, parent: saved.at(-1)?.[1], isCached: true };
  }

  async #finalPass(pass: Pass, work: OperationContext): Promise<void> {
    const { measures, written, leftOut } = this.#wanted.tally;
    const { snapshot, contents, unread } = await this.#pass(pass, work);
    const { claim, bytes } = snapshot;
    this.#written.set(claim, snapshot);
    written.bytes += bytes;
    measures.set(claim, { storedBytes: bytes, compression: 'restic', ...contents });
    if (unread) leftOut.set(claim, missingData.someFiles(claim, unread));
  }

  async #pass(
    { volume, survey, parent, snapshotMs, isStopped, stop }: Pass,
    work: OperationContext,
  ) {
    const { shell, claim, path } = volume;
    const key = keyOf(claim);
    const clock = async (then = ':') => Number(await outputOf(shell, `date +%s && ${then}`));
    let from: number | undefined;
    const first = async () => {
      const isInUse = !(stop ? await stop() : isStopped);
      if (survey && snapshotMs !== undefined)
        from = Math.floor(snapshotMs / 1000) - WRITEBACK_SECONDS;
      // After the flush, the next write through `mmap` changes the times of its file.
      else if (survey && isInUse) from = (await clock(`sync -f ${path}`)) - TICK_SECONDS;
    };
    const waitMs = isStopped || stop ? STOPPED_LOCK_MS_MAX : timeoutOf(work);
    const backUp = (gate?: string) => this.#backUp(volume, { parent, waitMs, gate }, work);
    // A raw volume cannot use the gate, which works by making restic wait for an exclude file.
    const { summary, unread } =
      stop && survey
        ? await runWithDelayedRead(shell, { backUp, first }, work.signal)
        : await first().then(() => backUp());
    const doubt: SecondsRange | undefined =
      from === undefined ? undefined : [from, (await clock()) + TICK_SECONDS];
    const bytes = Number(summary['total_bytes_processed']);
    const { databases, doubtful: _doubtful, ...facts } = survey ?? { diskBytes: bytes };
    const snapshot: ResticSnapshot = {
      claim: key,
      of: identityOf(claim),
      id: String(summary['snapshot_id']),
      kind: archiveFormatOf(claim),
      bytes,
      ...facts,
      ...(doubt && { doubt }),
    };
    // Validate what the helper pod has reported. A tenant may have changed the pod, and one invalid
    // value would spoil the whole backup description.
    if (!isSnapshot(snapshot))
      throw new OrdinalError('ORD_RESTIC', `restic has reported no snapshot of PVC ${key}`);
    this.#lastPasses.set(key, snapshot);
    this.#wanted.tally.written.newBytes += Number(summary['data_added_packed']);
    const files = Number(summary['total_files_processed']);
    const contents = survey && { files, fileBytes: bytes, ...(databases && { databases }) };
    return { snapshot, contents, unread };
  }

  async #backUp(
    { shell, restic, claim, path, excluded }: Volume,
    {
      parent,
      waitMs,
      gate,
    }: Pick<Preparation, 'parent'> & Pick<HelperCall, 'gate'> & { readonly waitMs: number },
    work: OperationContext,
  ) {
    const isRaw = archiveFormatOf(claim) === 'raw';
    const what = `reading PVC ${keyOf(claim)}`;
    const source = isRaw
      ? ['--stdin-from-command', `--stdin-filename=${RAW_FILE}`, '--', 'cat', path]
      : ['--one-file-system', ...excluded.map((entry) => `--exclude=${path}/${entry}`), '.'];
    const wordsWith = (id: string | undefined) => [
      'backup',
      ...tagsOf(this.#store.repositories.tag, this.#wanted.backup),
      `--tag=pvc=${nameOf(claim)}`,
      // Counting the files in advance would lengthen the downtime.
      ...(id ? [`--parent=${id}`, '--no-scan'] : ['--force']),
      ...source,
    ];
    const runIn = (directory: string, id?: string) => {
      const run = (all: readonly string[]) => restic(all, { what, directory, gate });
      return withLockRetries(run, { ...work, waitMs })(wordsWith(id));
    };
    let outcome = await runIn(isRaw ? '/' : path, parent);
    if (outcome.exitCode === 1 && !isRaw) {
      const standIn = (await outputOf(shell, standInScript(path, excluded))).trim();
      if (standIn !== '') outcome = await runIn(standIn);
    }
    // Asking for the parent first would open the repository once more in every backup.
    const isGone = parent && outcome.exitCode === 1 && !(await hasSnapshot(restic, parent));
    if (isGone || LOST_DIRECTORY.test(outcome.stderr.toString())) outcome = await runIn(path);
    const isIncomplete = outcome.exitCode === RESTIC_EXIT.incomplete;
    if (!isIncomplete) stdoutOrThrow(outcome, `store PVC ${keyOf(claim)}`);
    const unread = isIncomplete ? lastErrorsOf(outcome) : undefined;
    return { summary: resticSummaryOf(outcome.stdout) ?? {}, unread };
  }
}

async function hasSnapshot(restic: HelperRestic, id: string): Promise<boolean> {
  const { stdout } = await restic(['stats', '--no-lock', id]);
  // restic 0.19.0 prints lines of progress beside the JSON.
  return /"snapshots_count":1\b/.test(stdout.toString());
}

/**
 * restic refuses to back up an empty directory. For an empty volume, this script prints a
 * substitute directory to back up. That directory contains only `lost+found`, which a restore
 * skips.
 */
const standInScript = (path: string, excluded: readonly string[]) =>
  `cd ${path} && entries=$(find . -mindepth 1 -maxdepth 1 ${findPruneExpression(excluded)} -print) || exit
[ -n "$entries" ] || { empty=$(mktemp -d) && mkdir "$empty/lost+found" && echo "$empty"; }`;

const identityOf = (claim: PersistentVolumeClaim) => sha256(uidOf(claim)).slice(0, 16);
