// Sorts the messages of `tar --extract` into errors, and metadata that the helper may not set.

export interface ExtractionSummary {
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

interface Limitation {
  /** Captures the file. */
  readonly pattern: RegExp;
  readonly warning: string;
  readonly alsoForRoot?: boolean;
}

const LIMITATIONS: readonly Limitation[] = [
  {
    pattern: /^tar: (.*): Cannot change ownership to uid \d+, gid \d+: Operation not permitted$/,
    warning: "the helper pod may not run as root, so these files now belong to the member's user",
  },
  {
    pattern: /^tar: (.*): Cannot mknod: Operation not permitted$/,
    warning: 'these device nodes were not restored',
    alsoForRoot: true,
  },
  {
    pattern: /^tar: \w+: Cannot set (?!'security\.selinux').* for file '(.*)': /,
    warning: 'ACLs or extended attributes of these files were not restored',
    alsoForRoot: true,
  },
];

const SUMMARY = /^tar: Exiting with failure status due to previous errors$/;
/** The kubelet labels the files of a volume itself. */
const SELINUX = /^tar: \w+: Cannot set 'security\.selinux'/;
/** The root directory of a volume belongs to root; `fsGroup` makes it writable. */
const VOLUME_ROOT = /^tar: (\.: Cannot (utime|change)|\w+: Cannot .* for file '\.')/;

const NAMES_MAX = 10;

export function summarizeExtraction(
  messages: readonly string[],
  { isRoot }: { readonly isRoot: boolean },
): ExtractionSummary {
  const isNoise = (line: string) =>
    SUMMARY.test(line) || SELINUX.test(line) || (!isRoot && VOLUME_ROOT.test(line));
  const lines = messages.filter((line) => !isNoise(line));
  const expected = LIMITATIONS.filter(({ alsoForRoot }) => alsoForRoot || !isRoot);
  const warnings = expected.flatMap(({ pattern, warning }) => {
    const files = new Set(lines.flatMap((line) => pattern.exec(line)?.[1] ?? []));
    return files.size > 0 ? `${warning}: ${listOf([...files])}` : [];
  });
  const errors = lines.filter((line) => !expected.some(({ pattern }) => pattern.test(line)));
  return { errors, warnings };
}

/** The first few of a list, and how many more there are. */
export function listOf(items: readonly string[], separator = ', '): string {
  const more = items.length > NAMES_MAX ? ` and ${items.length - NAMES_MAX} more` : '';
  return items.slice(0, NAMES_MAX).join(separator) + more;
}
