// How `ordinal backup` parses its arguments. `ordinal audit` reads those of a CronJob in the same
// way.
import { Command } from 'commander';

export const BACKUP_VERBS = ['list', 'verify', 'files', 'extract', 'release', 'prune'] as const;
export type BackupVerb = (typeof BACKUP_VERBS)[number];

/** The options of `ordinal backup`. A test checks that they match the help text. */
export const BACKUP_FLAGS = [
  '--kubeconfig <file>',
  '--context <name>',
  '-n, --namespace <name>',
  '--image <name>',
  '--timeout <duration>',
  '-A, --all-namespaces',
  '--exclude-namespace <name>',
  '--without-snapshots',
  '--allow-downtime',
  '--share-credentials',
  '--cronjob <name>',
  '--before <command>',
  '--after <command>',
  '--container <name>',
  '--ignore-hook-annotations',
  '--keep <n>',
  '--keep-within <duration>',
  '--keep-daily <n>',
  '--keep-weekly <n>',
  '--keep-monthly <n>',
  '--recipient <key>',
  '--recipients-file <file>',
  '-o, --output <format>',
];

const KIND =
  /^(sts|statefulsets?|oset|ordinalsets?|deploy|deployments?|release|helm|ns|namespaces?|pvc?|persistentvolumeclaims?|pods?|ds|daemonsets?|svc)(\.[a-z0-9.-]+)?\/[^/]+$/i;

/** True for `sts/db`. Only a cluster can tell whether `kafka/main` is an object or a path. */
export const looksLikeObject = (word: string) => KIND.test(word);

export interface BackupArguments {
  /** Present if the first operand is the name of a subcommand. */
  readonly verb: BackupVerb | undefined;
  readonly operands: readonly string[];
  readonly options: {
    namespace?: string;
    allNamespaces?: boolean;
    kubeconfig?: string;
    context?: string;
    cronjob?: string;
    excludeNamespace?: string[];
    before?: string;
    withoutSnapshots?: boolean;
  };
}

/** Undefined if these words cannot take a backup, as with `--help` or an unknown option. */
export function readBackupArguments(words: readonly string[]): BackupArguments | undefined {
  const parser = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  for (const flags of BACKUP_FLAGS) parser.option(flags);
  const excludeNamespace: string[] = [];
  parser.on('option:exclude-namespace', (name: string) => excludeNamespace.push(name));
  try {
    const { operands, unknown } = parser.parseOptions([...words]);
    if (unknown.length > 0 || operands.length > 2) return undefined;
    const verb = BACKUP_VERBS.find((backupVerb) => backupVerb === operands[0]);
    return { verb, operands, options: { ...parser.opts(), excludeNamespace } };
  } catch {
    // An option lacks its value.
    return undefined;
  }
}
