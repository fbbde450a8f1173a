// Looks at a volume in a helper pod, before anything is written to it or its PVC is deleted.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import { OrdinalError } from '../base/errors.ts';
import { quoted } from '../base/pure/command.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { volumeBeingBound } from '../volume-guard/guard.ts';
import {
  notEmptyText,
  reserveCommand,
  type NonEmptyVolume,
  type EmptinessResult,
  judgeEmptiness,
  emptinessScript,
} from '../volume-guard/plan/judge-emptiness.ts';
import { emptinessIfUnbound } from '../volume-guard/plan/reason.ts';
import { STORAGE_ENTRIES } from '../volume-guard/plan/storage-entries.ts';
import { type DataKind, STAGING_DIRECTORY } from './archive-scripts.ts';
import { repeatIfBroken } from './broken-script.ts';
import {
  type Shell,
  withHelper,
  mountPathOf,
  mountAll,
  type HelperRequest,
  type HelperPodRequirements,
  outputOf,
} from './helper-job.ts';
import type { OperationContext } from './operation-context.ts';
import { withoutPlacement } from './plan/placement.ts';
import { abbreviatedList } from './plan/tar-messages.ts';

export async function examineVolumeAt(
  shell: Shell,
  claim: PersistentVolumeClaim,
  path: string,
): Promise<EmptinessResult> {
  const { exitCode, stdout, stderr } = await repeatIfBroken(() =>
    shell.exec(emptinessScript(claim, path)),
  );
  return judgeEmptiness(claim, exitCode === 0 ? undefined : stdout.toString() || stderr.toString());
}

/** What a helper pod needs to be admitted. */
export type EmptinessCheckPodSettings = HelperPodRequirements &
  Pick<HelperRequest, 'member' | 'findUser'>;

/**
 * Examines a PVC that no helper pod has mounted yet. Starts a helper pod for this, unless the PVC
 * has no volume.
 */
export async function examineClaim(
  cluster: OpenCluster,
  {
    claim,
    examiner,
  }: { readonly claim: PersistentVolumeClaim; readonly examiner: EmptinessCheckPodSettings },
  work: OperationContext,
): Promise<EmptinessResult> {
  const unbound = emptinessIfUnbound(claim);
  if (unbound && !(await volumeBeingBound(cluster.client, claim))) return unbound;
  const request: HelperRequest = {
    ...examiner,
    namespace: namespaceOf(claim),
    member: withoutPlacement(examiner.member),
    placement: 'near-member',
    // Mount the volume read-write, because a new disk gets its file system only when it is first
    // mounted for writing.
    volumes: mountAll([{ claim: nameOf(claim), isRaw: isBlock(claim) }], { readOnly: false }),
  };
  return await withHelper(cluster, { request, work }, (helper) =>
    examineVolumeAt(helper, claim, mountPathOf(0)),
  );
}

const GET_EMPTY_VOLUME =
  'choose another class with --storage-class, or reserve an empty PersistentVolume with';

/** The error for a volume that already has data. `advice` names another remedy. */
export class VolumeNotEmptyError extends OrdinalError {
  constructor(claim: PersistentVolumeClaim, look: NonEmptyVolume, advice = '') {
    const action = `remove those files if nobody needs them, ${GET_EMPTY_VOLUME} ${quoted(reserveCommand(claim))}; then run the command again${advice}`;
    super('ORD_VOLUME_NOT_EMPTY', notEmptyText(claim, look), { action });
  }
}

/**
 * Returns the entries of the volume that usually belong to the storage system, except `lost+found`.
 * It also warns about them, because an application may use such a name too.
 */
export async function reportStorageEntries(
  shell: Shell,
  { path, claim }: { readonly path: string; readonly claim: string },
  { warn }: OperationContext,
): Promise<string[]> {
  const names = STORAGE_ENTRIES.filter((name) => name !== 'lost+found');
  const tests = names.map((name) => `[ ! -e '${path}/${name}' ] || echo '${name}'`);
  const printed = (await outputOf(shell, tests.join('\n'))).split('\n');
  const found = names.filter((name) => printed.includes(name));
  if (found.length > 0)
    warn(
      `PVC ${claim}: these entries usually belong to the storage, so they are not replaced, and may differ from the backup: ${found.join(', ')}`,
    );
  return found;
}

const PROBE = `${STAGING_DIRECTORY}-probe`;

/** The names that `stat` gives to file systems that never map a user or refuse `chmod`. */
const LOCAL_FILE_SYSTEMS = 'ext*|xfs|btrfs|zfs|tmpfs';

/**
 * Prints the directories that this pod could not empty. It first tests the root directory with
 * `touch`, because BusyBox's `test` always reports write access for root. If the file system is not
 * a local one, it also creates and removes a probe file, which a running application can see. The
 * owner of that file shows which user the storage maps this pod to.
 */
const unwritableScript = (path: string) => `export LC_ALL=C
test_access() {
  case $(stat -f -c %T ${path}) in ${LOCAL_FILE_SYSTEMS})
    touch -c ${path} || return
    [ -w ${path} ] || { echo 'Permission denied'; return 1; }
    echo $(id -u) $(id -g); return;;
  esac
  touch ${path}/${PROBE} && chmod 600 ${path}/${PROBE} && stat -c '%u %g' ${path}/${PROBE}
}
answer=$(test_access 2>&1); status=$?
rm -f ${path}/${PROBE} 2>/dev/null
case $status:$answer in
  0:*) set -- $(echo "$answer" | tail -n 1);;
  *'No space left'*|*uota*) set -- $(id -u) $(id -g);;
  *) echo "\${answer##*: }" >&2; exit 1;;
esac
closed=
[ $1 = $(id -u) ] || closed="! -perm -007 ! ( -group $2 -perm -070 ) -print -o"
find ${path} -xdev ${STORAGE_ENTRIES.map((name) => `-path '${path}/${name}' -prune -o`).join(' ')} \\
  ! -path ${path} -type d ! -user $1 \\( $closed -exec sh -c '
    for one; do [ -r "$one" ] && [ -w "$one" ] && [ -x "$one" ] || echo "$one"; done' sh {} + \\) 2>/dev/null | head -n 10`;

/**
 * Throws OrdinalError `ORD_VOLUME_DATA` unless this pod could replace the data. The volume may be
 * in use.
 */
export async function checkWritable(
  shell: Shell,
  { kind, path, claim }: { readonly kind: DataKind; readonly path: string; readonly claim: string },
): Promise<void> {
  const ofDevice = `[ -w ${path} ] && [ "$(blockdev --getro ${path})" != 1 ] || { echo 'it is read-only' >&2; exit 1; }`;
  const script = kind === 'raw' ? ofDevice : unwritableScript(path);
  const { exitCode, stdout, stderr } = await repeatIfBroken(() => shell.exec(script));
  const closed = stdout
    .toString()
    .split('\n')
    .filter(Boolean)
    .map((line) => `.${line.slice(path.length)}`);
  if (exitCode === 0 && closed.length === 0) return;
  const message =
    exitCode === 0
      ? `the helper pod lacks the permissions of root, and cannot empty these directories of PVC ${claim}: ${abbreviatedList(closed)}`
      : `the helper pod cannot write to PVC ${claim}: ${stderr.toString().trim()}`;
  const action =
    'correct the permissions of the volume, or restore a copy with --new-name or --new-namespace';
  throw new OrdinalError('ORD_VOLUME_DATA', message, { action });
}
