// Looks at the files of a volume inside the helper pod, and reports only a summary. It works with
// BusyBox, which restic's image has. Pure.
import { findPruneExpression } from '../../../../core/volume-copy/archive-scripts.ts';
import { INITIALIZATION_FILE_PATTERN } from '../../../catalog/plan/file-names.ts';
import type { ResticSnapshot, SecondsRange } from '../../format/restic-snapshot.ts';
import { ContentsCounter } from '../../format/volume-contents.ts';

/**
 * ext2 to ext4, XFS and Btrfs protect a mapped page when they write it back, so the next write
 * through `mmap` changes the file's times. tmpfs never does, and a network file system caches them.
 */
const RELIABLE_FILE_SYSTEMS = ['ef53', '58465342', '9123683e'];
/**
 * With more doubtful files than this, all files are read instead. That is faster, because restic
 * compares each file with each pattern.
 */
const DOUBTFUL_MAX = 2000;

export interface FileSurvey extends Pick<ResticSnapshot, 'root' | 'user' | 'diskBytes'> {
  readonly databases: readonly number[] | undefined;
  /**
   * Patterns for the files that may have changed although their timestamps have not. Undefined if
   * any file may have changed in this way.
   */
  readonly doubtful: readonly string[] | undefined;
}

/**
 * A script that summarizes the files of a volume. `doubt` is the ctime range in which a file may
 * have changed unnoticed. Names end with `//`, so a line without it has a name that was cut at a
 * newline.
 */
export function fileSurveyScript(
  path: string,
  excluded: readonly string[],
  doubt?: SecondsRange,
): string {
  const [from, to] = doubt ?? [1, 0];
  return `export LC_ALL=C; cd ${path} || exit
stat -c 'root %a %u %g' . && stat -f -c 'type %t' . || exit
find . -xdev ${findPruneExpression(excluded)} -exec stat -c '%f %Z %Y %b %h %u %g %n//' {} + 2>/dev/null | awk '
  $6 > 0 { owners[$6 " " $7]++ }
  $1 !~ /^8/ || $5 < 1 { blocks += $4; next }
  { blocks += $4 / $5 }
  /\\/(${INITIALIZATION_FILE_PATTERN})\\/\\/$/ && markers++ < 1000 { print "marker " $0 }
  $2 >= ${from} && $2 <= ${to} && doubtful++ <= ${DOUBTFUL_MAX} { print "doubtful " $0 }
  END {
    for (one in owners) if (owners[one] > most) { most = owners[one]; user = one }
    printf "user %s\\nend %.0f\\n", user, blocks
  }'`;
}

/** `output` has one character for each byte. Returns undefined if it was cut off. */
export function parseFileSurvey(output: string): FileSurvey | undefined {
  const lines = output.split('\n');
  const valuesOf = (kind: string) =>
    lines.flatMap((line) => (line.startsWith(`${kind} `) ? line.slice(kind.length + 1) : []));
  const wordsOf = (kind: string) => valuesOf(kind)[0]?.split(' ').filter(Boolean) ?? [];
  const filesOf = (kind: string) =>
    valuesOf(kind)
      .map((line) => line.split(' '))
      .map((words) => ({ modified: words[2] ?? '', name: words.slice(7).join(' ') }));
  const [blocks] = wordsOf('end');
  const [mode = '', ...owner] = wordsOf('root');
  const [uid, gid] = wordsOf('user').map(Number);
  if (blocks === undefined) return undefined;
  const counter = new ContentsCounter();
  for (const { name, modified } of filesOf('marker'))
    counter.addFile(name.slice(0, -2), { bytes: 0, modified });
  const doubtful = filesOf('doubtful').map(({ name }) => patternFor(name));
  const isReliable = RELIABLE_FILE_SYSTEMS.includes(wordsOf('type')[0] ?? '');
  return {
    root: { mode: Number.parseInt(mode, 8), uid: Number(owner[0]), gid: Number(owner[1]) },
    ...(uid && gid !== undefined && Number.isInteger(uid + gid) && { user: { uid, gid } }),
    diskBytes: Number(blocks) * 512,
    databases: counter.result().databases?.filter(Number.isFinite),
    doubtful: isReliable && doubtful.length <= DOUBTFUL_MAX ? doubtful : undefined,
  };
}

/** The pattern may match other files too, which only makes restic read them. */
const patternFor = (name: string) =>
  (name.endsWith('//') ? name.slice(1, -2) : `${name.slice(1)}*`).replaceAll(/[^\w./-]+/g, '*');
