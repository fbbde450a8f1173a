// Restores volumes with restic, which runs in the helper pod. Reading takes no lock, so neither a
// stale one nor credentials that may only read can keep a restore from running.
import { formatBytes } from '../../../../core/api/meta/byte-size.ts';
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import { emptyVolumeScript } from '../../../../core/volume-copy/archive-scripts.ts';
import {
  checkWritable,
  reportStorageEntries,
} from '../../../../core/volume-copy/examine-volume.ts';
import { outputOf, type Shell } from '../../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { ownersWarning, abbreviatedList } from '../../../../core/volume-copy/plan/tar-messages.ts';
import type { WithWritablePath } from '../../../../core/volume-copy/volume-archive.ts';
import { writable } from '../../../../core/volume-guard/plan/reason.ts';
import {
  damagedBackupError,
  type BackupInfo,
  type StoredVolumeFiles,
} from '../../format/backup-format.ts';
import {
  namespaceOfSnapshot,
  RAW_FILE,
  type ResticSnapshot,
} from '../../format/restic-snapshot.ts';
import type { RestoreDestination, VolumeReader, VolumeTarget } from '../../format/volume-data.ts';
import type { HelperKeys } from './helper-keys.ts';
import {
  connectHelper,
  resticHelperRequirements,
  helperRestic,
  type HelperRestic,
} from './helper-restic.ts';
import { listSnapshots, stdoutOrThrow } from './outcome.ts';
import { isDamaged, dumpSnapshotArguments } from './repositories.ts';
import { visitSnapshot } from './restic-files.ts';
import type { ResticStore } from './restic-store.ts';
import { restoreOutcomeOf, EXPECTED_ERRORS } from './restore-errors.ts';
import { deleteUnsafeFilesScript } from './unsafe-files.ts';

/** Throws unless restic has succeeded: `ORD_BACKUP_DAMAGED` if the data is the cause. */
type Judge = (outcome: ExecOutcome, volume: StoredVolumeFiles, what: string) => Promise<void>;

export function resticReader(
  { repositories }: ResticStore,
  { name, info }: { readonly name: string; readonly info: BackupInfo },
): VolumeReader {
  const snapshotOf = ({ files }: StoredVolumeFiles) =>
    info.snapshots!.find(({ id }) => id === files[0])!;
  // In a refresh, `volume.namespace` is that of the copy.
  const homeOf = (volume: StoredVolumeFiles) => namespaceOfSnapshot(snapshotOf(volume));
  const judge: Judge = async (outcome, volume, what) => {
    if (outcome.exitCode === 0) return;
    const restic = repositories.volumes(homeOf(volume));
    const { id } = snapshotOf(volume);
    const fault = (text: string) => damagedBackupError(name, id, `(PVC ${volume.claim}) ${text}`);
    if (!(await listSnapshots(restic)).some((snapshot) => snapshot.id === id))
      throw fault('is missing');
    if (await isDamaged(restic, id)) throw fault('cannot be read; see `restic check`');
    stdoutOrThrow(outcome, what);
  };
  return {
    helper: resticHelperRequirements(repositories),
    isFetchedByHelper: true,
    ownerOf: async (volume) => snapshotOf(volume).user,
    async check(volume) {
      const restic = repositories.volumes(homeOf(volume));
      const outcome = await restic(dumpSnapshotArguments(snapshotOf(volume).id), {
        onStdout: () => {},
      });
      await judge(outcome, volume, `read PVC ${volume.claim}`);
    },
    async visit(volume, wanted) {
      const restic = repositories.volumes(homeOf(volume));
      const check = (outcome: ExecOutcome) => judge(outcome, volume, `read PVC ${volume.claim}`);
      await visitSnapshot({ repositories, restic, snapshot: snapshotOf(volume), check }, wanted);
    },
    async open({ client, namespace, shell, volumes }, work) {
      const owner = volumes[0] ? homeOf(volumes[0]) : namespace;
      const access = { client, namespace, owner, shell, writes: false };
      const keys = await connectHelper(repositories, access, work);
      const resticIn = (one: Shell) => helperRestic(one, keys, work);
      return targetOf({ shell, keys, resticIn, snapshotOf, judge }, work);
    },
  };
}

interface Connection {
  readonly shell: Shell;
  readonly keys: HelperKeys;
  readonly resticIn: (shell: Shell) => HelperRestic;
  readonly snapshotOf: (volume: StoredVolumeFiles) => ResticSnapshot;
  readonly judge: Judge;
}

/**
 * The duration of a replacement, as a multiple of the time to read the data once. Storing the
 * present data and writing the new data each take about that long.
 */
const REPLACEMENT_READS = 2;

function targetOf(connection: Connection, work: OperationContext): VolumeTarget {
  const { shell, resticIn, snapshotOf, judge } = connection;
  const check = async (volume: StoredVolumeFiles) => {
    const startMs = monotonicMs(systemClock);
    const outcome = await resticIn(shell)(dumpSnapshotArguments(snapshotOf(volume).id), {
      outputTo: '/dev/null',
    });
    await judge(outcome, volume, `read PVC ${volume.claim}`);
    await connection.keys.require((monotonicMs(systemClock) - startMs) * REPLACEMENT_READS);
  };
  return {
    check,
    async fill(destination, checkUnused) {
      let hasFailed = false;
      const exec: Shell['exec'] = async (...call) => {
        if (hasFailed) await checkUnused();
        return await shell.exec(...call).catch((error: unknown) => {
          hasFailed = true;
          throw error;
        });
      };
      await write({ ...connection, shell: { exec } }, { ...destination, mayEmpty: false }, work);
    },
    async planReplacement(destination) {
      await checkWritable(shell, { ...destination, kind: destination.volume.kind });
      await checkFits(shell, destination, snapshotOf(destination.volume));
      await check(destination.volume);
      return {
        stage: async () => {},
        unstage: async () => {},
        replace: (one, reason) =>
          write(
            { ...connection, shell: one },
            { ...destination, path: writable(destination.path, reason), mayEmpty: true },
            work,
          ),
      };
    },
  };
}

/**
 * Restores a snapshot into a volume. restic compares the content of each existing file, and writes
 * only what differs.
 */
async function write(
  { shell, resticIn, snapshotOf, judge }: Connection,
  {
    volume,
    path,
    claim,
    mayEmpty,
  }: WithWritablePath<RestoreDestination> & { readonly mayEmpty: boolean },
  work: OperationContext,
): Promise<void> {
  const restic = resticIn(shell);
  const snapshot = snapshotOf(volume);
  const { id, bytes, diskBytes, root } = snapshot;
  const what = `write PVC ${claim}`;
  if (volume.kind === 'raw') {
    await judge(
      await restic(['dump', '--no-lock', id, `/${RAW_FILE}`], { outputTo: path }),
      volume,
      what,
    );
    const rest = `$(($(blockdev --getsize64 ${path}) - ${bytes}))`;
    const zeros = `head -c ${rest} /dev/zero | dd of=${path} bs=1M seek=${bytes} oflag=seek_bytes conv=notrunc,fsync`;
    await outputOf(shell, zeros);
    return;
  }
  const excluded = ['lost+found', ...(await reportStorageEntries(shell, { path, claim }, work))];
  // Holes are made only if the original files had some. Otherwise the space that a database has
  // preallocated for its log would become holes.
  const keepsHoles = diskBytes < bytes * SPARSE_SHARE;
  const words = [
    'restore',
    '--no-lock',
    id,
    `--target=${path}`,
    '--overwrite=always',
    ...(mayEmpty ? ['--delete'] : []),
    ...excluded.map((name) => `--exclude=/${name}`),
    '--exclude-xattr=security.selinux',
    ...(keepsHoles ? ['--sparse'] : []),
  ];
  // A new volume needs this too, because a run that has failed may have linked an incomplete file.
  const before = deleteUnsafeFilesScript(path, { excluded, keepsHoles });
  const restore = () =>
    restic(words, { what: `writing PVC ${claim}`, expected: EXPECTED_ERRORS, before });
  // restic does not delete old files when it restores an empty snapshot, so the volume is emptied
  // here.
  if (mayEmpty && bytes === 0) await outputOf(shell, emptyVolumeScript(path, 'tar'));
  let outcome = await restore();
  if (mayEmpty && restoreOutcomeOf(outcome).is === 'blocked-by-old-files') {
    await judge(await restic(dumpSnapshotArguments(id), { outputTo: '/dev/null' }), volume, what);
    work.warn(`PVC ${claim} cannot be changed file by file, so its old data is deleted first`);
    await outputOf(shell, emptyVolumeScript(path, 'tar'));
    outcome = await restore();
  }
  const result = restoreOutcomeOf(outcome);
  if (result.is !== 'written') return await judge(outcome, volume, what);
  if (result.unowned.length > 0)
    work.warn(
      `PVC ${claim}: ${ownersWarning(true)}, among others: ${abbreviatedList(result.unowned)}`,
    );
  const attributes =
    root &&
    `chown ${root.uid}:${root.gid} ${path} && chmod 0${root.mode.toString(8).padStart(4, '0')} ${path}`;
  await outputOf(shell, `{ ${attributes ?? ':'}; } 2>/dev/null\nsync -f ${path}`);
}

/**
 * The files are treated as sparse if their disk usage is below this fraction of their apparent
 * size.
 */
const SPARSE_SHARE = 0.95;

/**
 * Throws OrdinalError `ORD_VOLUME_DATA` if the snapshot does not fit into the volume. It changes
 * nothing.
 */
async function checkFits(
  shell: Shell,
  { path, claim }: RestoreDestination,
  snapshot: ResticSnapshot,
) {
  const script =
    snapshot.kind === 'raw'
      ? `blockdev --getsize64 ${path}`
      : `set -- $(stat -f -c '%S %a' ${path}) $(du -skx ${path} 2>/dev/null); echo $(($1 * $2 + $3 * 1024))`;
  const available = Number(await outputOf(shell, script));
  if (snapshot.diskBytes > available) {
    const message = `PVC ${claim} is too small: the backup needs ${formatBytes(snapshot.diskBytes)}, and the volume can hold ${formatBytes(available)}`;
    throw new OrdinalError('ORD_VOLUME_DATA', message, {
      action: 'expand the PVC, then try again',
    });
  }
}
