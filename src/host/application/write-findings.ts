// Makes a report of findings, with commands for the user's shell, application and cluster.
import { statSync } from 'node:fs';
import { namespaceOf } from '../../api/meta/object.ts';
import { withoutLogin } from '../../catalog/plan/hide-secrets.ts';
import type { ClusterOptions } from '../../client/open-cluster.ts';
import type { Command, Finding } from '../../lint/plan/finding.ts';
import { labelOf } from '../../lint/plan/object-names.ts';
import type { LintReport, WrittenFinding, WrittenStep } from '../../lint/report/report.ts';
import { ordinalCommand, word } from '../shell/printed-commands.ts';
import type { ApplicationFlags } from './resolve-sources.ts';
import { hasSecretSetting } from './secret-texts.ts';
import { isUrl } from './values-files.ts';

export type WritingFlags = ApplicationFlags &
  Pick<ClusterOptions, 'kubeconfig' | 'context'> & {
    /** The upgrade starts from the values of the installed release. */
    readonly reusesValues?: boolean;
  };

export function writeFindings(findings: readonly Finding[], flags: WritingFlags): LintReport {
  const open = findings.filter(({ accepted }) => accepted === undefined);
  const errors = open.filter(({ severity }) => severity === 'error');
  // The commands of an accepted error are not printed, so nothing can be promised of the upgrade.
  const isSolved =
    errors.length > 0 &&
    findings.every((one) => one.severity !== 'error' || (one.solved && open.includes(one)));
  const valuesFiles = errors.flatMap(({ solved }) => solved?.valuesFile ?? []);
  const upgrade = isSolved ? upgradeCommand(flags, valuesFiles) : undefined;
  const hasCommands = open.some(({ steps }) => steps.some(({ commands }) => commands));
  const assumesRelease = hasCommands && flags.chart !== undefined && flags.release === undefined;
  return {
    findings: open.map((finding) => writeFinding(finding, flags)),
    accepted: findings.flatMap((finding) =>
      finding.accepted === undefined
        ? []
        : { ...writeFinding(finding, flags), reason: finding.accepted },
    ),
    ...(upgrade === undefined ? {} : { upgrade }),
    ...(assumesRelease && { note: RELEASE_NOTE }),
  };
}

const RELEASE_NOTE =
  'The names in the commands are those of a release named check. For yours, pass --release and -n.';

function writeFinding(finding: Finding, flags: WritingFlags): WrittenFinding {
  const { rule, severity, object, message, scenarios } = finding;
  const steps = [
    ...finding.steps.map(({ how, commands = [] }) => ({
      how,
      commands: commands.map((command) => commandText(command, flags)),
    })),
    ...(scenarios ? [checkStep(scenarios, flags)] : []),
  ];
  const fix = steps.flatMap(({ how, commands }) => [how, ...commands]).join('\n');
  const namespace = namespaceOf(object);
  const place = namespace === '' ? {} : { namespace };
  return { rule, severity, object: labelOf(object), ...place, message, fix, steps };
}

function commandText({ program, args, outputFile }: Command, flags: WritingFlags): string {
  const words = [...args, ...clusterWords(flags, '--context')];
  if (program === 'ordinal') return ordinalCommand(...words);
  const text = [program, ...words].map(word).join(' ');
  if (outputFile === undefined) return text;
  const saving = `${text} >${word(outputFile)}`;
  // The file has a password.
  return process.platform === 'win32' ? saving : `(umask 077 && ${saving})`;
}

function checkStep(scenarios: readonly string[], flags: WritingFlags): WrittenStep {
  const upgrades = scenarios.includes('upgrade');
  const words = [
    ...manifestWords(flags),
    ...optionWords({ '--chart': flags.chart }),
    ...chartWords(flags),
    ...optionWords({
      '--release': flags.release,
      '-n': flags.namespace,
      '--previous': upgrades ? flags.previous : undefined,
      '--previous-version': upgrades ? flags.previousVersion : undefined,
      '--only': scenarios.join(),
    }),
  ];
  const lacking = [
    hasUnprintedValues(flags) && 'your other values',
    upgrades && (flags.previous ?? flags.previousVersion) === undefined && '--previous',
  ].filter((text) => text !== false);
  const missing = lacking.length > 0 ? `, with ${lacking.join(' and ')} added` : '';
  const how = `See what happens on a throw-away cluster${missing}:`;
  return { how, commands: [ordinalCommand('check', ...words)] };
}

function upgradeCommand(flags: WritingFlags, valuesFiles: readonly string[]): string | undefined {
  const { chart, release = 'check', namespace } = flags;
  const place = optionWords({ '-n': namespace });
  if (chart === undefined) {
    if (flags.filename?.some((path) => !isRepeatable(path))) return undefined;
    const words = [...manifestWords(flags), ...place, ...clusterWords(flags, '--context')];
    return ['kubectl', 'apply', ...words].map(word).join(' ');
  }
  const words = [
    release,
    withoutLogin(chart),
    ...place,
    ...(hasUnprintedValues(flags) ? ['--reset-then-reuse-values'] : []),
    ...chartWords(flags),
    ...optionWords({ '--values': valuesFiles }),
    ...clusterWords(flags, '--kube-context'),
  ];
  return ['helm', 'upgrade', ...words].map(word).join(' ');
}

function manifestWords({ filename, recursive, kustomize }: WritingFlags): string[] {
  return [...optionWords({ '-f': filename, '-k': kustomize }), ...(recursive ? ['-R'] : [])];
}

/** Without passwords, and without pipes, which are gone. */
function chartWords({ version, repo, values, set }: WritingFlags): string[] {
  return optionWords({
    '--version': version,
    '--repo': repo,
    '--values': values?.filter(isRepeatable),
    '--set': set?.filter((setting) => !hasSecretSetting([setting]) && !isVariable(setting, set)),
  });
}

/** The name and the value of an environment variable may be given in two options. */
const isVariable = (setting: string, set: readonly string[]) =>
  /\]\.(name|value)=/.test(setting) && hasSecretSetting(set);

function hasUnprintedValues({ values = [], set = [], reusesValues }: WritingFlags): boolean {
  return reusesValues === true || hasSecretSetting(set) || !values.every(isRepeatable);
}

function isRepeatable(path: string): boolean {
  if (path === '-' || /^\/(dev|proc)\//.test(path)) return false;
  return isUrl(path) || statSync(path, { throwIfNoEntry: false })?.isFIFO() !== true;
}

const clusterWords = ({ kubeconfig, context }: WritingFlags, contextFlag: string) =>
  optionWords({ '--kubeconfig': kubeconfig, [contextFlag]: context });

function optionWords(options: Record<string, string | readonly string[] | undefined>): string[] {
  return Object.entries(options).flatMap(([flag, values = []]) =>
    [values].flat().flatMap((value) => [flag, withoutLogin(value)]),
  );
}
