// Separates the real errors of `tar --extract` from its messages about metadata that the helper is
// not allowed to set.
import { STORAGE_ENTRIES } from '../../volume-guard/plan/storage-entries.ts';

export interface ExtractionSummary {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

interface Limitation {
  /** Captures the file. */
  readonly pattern: RegExp;
  readonly warning: string;
}

/**
 * The warning for files whose owner could not be restored. This can happen to root too, because EFS
 * and NFS with `root_squash` refuse its `chown`.
 */
export const ownersWarning = (isRoot: boolean) =>
  isRoot
    ? 'the volume does not allow changing owners, so these files have another owner than before'
    : "the helper pod may not run as root, so these files now belong to the member's user";

/**
 * Matches the errors with which storage refuses a `chown`. NFSv4 returns "Invalid argument" for an
 * owner that it cannot map.
 */
export const CHOWN_REFUSALS =
  '([Oo]peration not (permitted|supported)|[Ii]nvalid argument|[Pp]ermission denied)';

export const OWNER_REFUSED = new RegExp(
  `^tar: (.*): Cannot change ownership to uid \\d+, gid \\d+: ${CHOWN_REFUSALS}$`,
);

const limitationsOf = (isRoot: boolean): readonly Limitation[] => [
  {
    pattern: OWNER_REFUSED,
    warning: ownersWarning(isRoot),
  },
  {
    pattern: /^tar: (.*): Cannot mknod: Operation not permitted$/,
    warning: 'these device nodes were not restored',
  },
  {
    pattern: /^tar: \w+: Cannot set (?!'security\.selinux').* for file '(.*)': /,
    warning: 'ACLs or extended attributes of these files were not restored',
  },
];

const SUMMARY = /^tar: Exiting with failure status due to previous errors$/;
/**
 * Matches a failure to set an SELinux label. That is harmless, because the kubelet labels the files
 * of a volume.
 */
const SELINUX = /^tar: \w+: Cannot set 'security\.selinux'/;
/** Captures a file whose attributes were not set. */
const OF_ATTRIBUTES = /^tar: (?:(.*): Cannot (?:utime|change)|\w+: Cannot .* for file '(.*)')/;
/** The paths that the storage system manages. It may refuse any change to their attributes. */
const OF_STORAGE = new Set(['.', ...STORAGE_ENTRIES.map((name) => `./${name}`)]);

const isOfStorage = (line: string) =>
  OF_ATTRIBUTES.exec(line)?.some((file) => OF_STORAGE.has(file));

const NAMES_MAX = 10;

export function summarizeExtraction(
  messages: readonly string[],
  { isRoot }: { readonly isRoot: boolean },
): ExtractionSummary {
  const isNoise = (line: string) => SUMMARY.test(line) || SELINUX.test(line) || isOfStorage(line);
  const lines = messages.filter((line) => !isNoise(line));
  const expected = limitationsOf(isRoot);
  const warnings = expected.flatMap(({ pattern, warning }) => {
    const files = new Set(lines.flatMap((line) => pattern.exec(line)?.[1] ?? []));
    return files.size > 0 ? `${warning}: ${abbreviatedList([...files])}` : [];
  });
  const errors = lines.filter((line) => !expected.some(({ pattern }) => pattern.test(line)));
  return { errors, warnings };
}

/** The first few of a list, and how many more there are. */
export function abbreviatedList(items: readonly string[], separator = ', '): string {
  const more = items.length > NAMES_MAX ? ` and ${items.length - NAMES_MAX} more` : '';
  return items.slice(0, NAMES_MAX).join(separator) + more;
}
