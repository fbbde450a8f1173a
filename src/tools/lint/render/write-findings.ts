// Makes a report of findings, with commands for the user's shell, application and cluster.
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { ordinalCommand, quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import { RECENT_HELM, canRollBackKeptObjects } from '../plan/effect/helm-versions.ts';
import type { Command, Finding, Step } from '../plan/finding.ts';
import { kindAndNameOf, listText } from '../plan/object-names.ts';
import { withoutSecrets } from '../plan/without-secrets.ts';
import type { LintReport, WrittenFinding, WrittenStep } from '../report/report.ts';
import { fieldFinder } from './finding-places.ts';
import type { LintResult } from './lint-sources.ts';
import {
  hasUnprintedValues,
  selectsRepositoryApplication,
  manifestArguments,
  optionArguments,
  rollbackCommand,
  upgradeCommand,
  valueArguments,
  type PrintedCommandFlags,
  writeCommand,
  writerOf,
} from './printed-helm.ts';
import { settingsInSecrets } from './report-secrets.ts';
import { allSettings, previousValuesOf } from './resolve-sources.ts';

export function writeFindings(result: LintResult, given: PrintedCommandFlags): LintReport {
  const { change, examined } = result;
  const findings = withoutSecrets(result.findings, change);
  const secret = new Set(
    allSettings(given).filter((setting) => settingsInSecrets([setting], change).length > 0),
  );
  const flags = { ...given, isSecret: (setting: string) => secret.has(setting) };
  const open = findings.filter(({ accepted }) => accepted === undefined);
  const hasCommands = open.some(
    ({ steps, isUnchanged }) => !isUnchanged && steps.some(({ commands }) => commands),
  );
  const assumesRelease = hasCommands && flags.chart !== undefined && flags.release === undefined;
  const findField = fieldFinder(given);
  const placeOf = ({ object, path }: Finding) => path && findField({ object, path });
  return {
    findings: open.map((finding) => ({ ...writeFinding(finding, flags), ...placeOf(finding) })),
    accepted: findings.flatMap((finding) =>
      finding.accepted === undefined
        ? []
        : { ...writeFinding(finding, flags), reason: finding.accepted },
    ),
    ...remedyOf(result, flags),
    ...(assumesRelease && { note: RELEASE_NOTE }),
    examined,
  };
}

const RELEASE_NOTE =
  'The names in the commands are those of a release named check. For yours, pass --release and -n.';

function remedyOf(result: LintResult, flags: PrintedCommandFlags): Partial<LintReport> {
  const errors = result.findings.filter(({ severity }) => severity === 'error');
  // The commands of an accepted error are not printed, so they resolve nothing.
  const solved = errors.filter((finding) => finding.solved && finding.accepted === undefined);
  if (solved.length === 0) return {};
  const details = {
    valuesFiles: solved.flatMap((finding) => finding.solved?.valuesFile ?? []),
    chartVersion: result.releases?.[0]?.chartVersion,
    usesPlainHttp: result.usesPlainHttp === true,
    postRenderer: result.postRenderer,
  };
  // Helm itself has failed to render this upgrade, so the command would probably fail too.
  const isComplete = solved.length === errors.length && result.change.renders.refusal === undefined;
  const upgrade = isComplete ? upgradeCommand(flags, details) : undefined;
  // While an error blocks the upgrade, rollback steps are printed only for commands that need
  // undoing.
  const isBlocked = errors.some((finding) => !finding.solved && finding.accepted === undefined);
  const hasWayBack = !isBlocked || solved.some((finding) => finding.solved?.undo?.length);
  return {
    resolved: solved.map(({ rule, object }) => ({ rule, object: kindAndNameOf(object) })),
    ...(upgrade === undefined ? {} : { upgrade }),
    ...(hasWayBack && { rollback: wayBack(solved, result, flags) }),
  };
}

function wayBack(solved: readonly Finding[], result: LintResult, flags: PrintedCommandFlags) {
  const undo = solved.toReversed().flatMap((finding) => finding.solved?.undo ?? []);
  const command = rollbackCommand(flags, result.revision);
  // Several findings may need the same pods stopped.
  const printed = new Set<string>();
  const isNew = (text: string) => !printed.has(text) && printed.add(text);
  const steps = undo
    .map((step) => writeStep(step, flags))
    .map(({ how, commands }) => ({ how, commands: commands.filter(isNew) }))
    .filter(({ commands }) => commands.length > 0);
  if (flags.chart === undefined) {
    const how = `Apply the previous version${command ? ':' : '.'}`;
    return [...steps, { how, commands: command ? [command] : [] }];
  }
  const { effect, renders } = result.change;
  const returned = new Set(
    undo.flatMap(({ commands = [] }) => commands.flatMap(({ args }) => args)),
  );
  const doomed = [...result.change.rollback().outcomes.values()]
    .filter(({ action, object }) => action === 'delete' && object.kind === 'PersistentVolumeClaim')
    .filter(({ object }) => effect.outcomeOf(object)?.action === 'create')
    .map(({ object }) => nameOf(object))
    .filter((name) => !returned.has(`pvc/${name}`));
  const sentences = [
    'Roll the release back.',
    doomed.length > 0 &&
      `That deletes ${listText(doomed)}, with what the new version has written there.`,
    result.revision === undefined &&
      'Replace REVISION with the one that was deployed before the upgrade (see `helm history`). Without it, Helm may go to the failed upgrade.',
    canRollBackKeptObjects(renders.helmVersion ?? RECENT_HELM)
      ? 'Helm before 4.2 may stop at a kept PVC; then repeat the command.'
      : 'This version of Helm stops at an object that was kept ("no … with the name … found"). Then repeat the command, and delete the workloads that only the new version has.',
  ];
  return [
    ...steps,
    { how: sentences.filter(Boolean).join(' '), commands: command ? [command] : [] },
  ];
}

const writeStep = ({ how, commands = [] }: Step, flags: PrintedCommandFlags): WrittenStep => ({
  how: writerOf(flags).message(how),
  commands: commands.map((command) => commandText(command, flags)),
});

function writeFinding(finding: Finding, flags: PrintedCommandFlags): WrittenFinding {
  const { rule, severity, object, message, scenarios, from, isUnchanged } = finding;
  const steps = [
    ...finding.steps.map((step) => writeStep(step, flags)),
    ...(scenarios ? [checkStep(scenarios, flags)] : []),
  ];
  const fix = steps.flatMap(({ how, commands }) => [how, ...commands]).join('\n');
  const namespace = namespaceOf(object);
  const place = namespace === '' ? {} : { namespace };
  const origin = {
    ...(from !== undefined && { from }),
    ...(isUnchanged && { unchanged: true as const }),
  };
  return {
    rule,
    severity,
    object: kindAndNameOf(object),
    ...place,
    message,
    fix,
    steps,
    ...origin,
  };
}

function commandText({ outputFile, ...command }: Command, flags: PrintedCommandFlags): string {
  const text = writeCommand(command, flags);
  if (outputFile === undefined) return text;
  const saving = `${text} >${quoteForUserShell(outputFile)}`;
  // The file contains a password, so only the user may read it.
  return process.platform === 'win32' ? saving : `(umask 077 && ${saving})`;
}

function checkStep(scenarios: readonly string[], flags: PrintedCommandFlags): WrittenStep {
  if (selectsRepositoryApplication(flags)) return repositoryCheckStep(scenarios, flags);
  const upgrades = scenarios.includes('upgrade');
  const ofPrevious = upgrades ? previousValuesOf(flags) : undefined;
  const words = [
    ...manifestArguments(flags),
    ...optionArguments({
      '--chart': flags.chart,
      '--version': flags.version,
      '--repo': flags.repo,
    }),
    ...valueArguments(flags, flags),
    ...optionArguments({
      '--kube-version': flags.kubeVersion,
      '--api-versions': flags.apiVersions,
      '--release': flags.release,
      '-n': flags.namespace,
      '--previous': upgrades ? flags.previous : undefined,
      '--previous-version': upgrades ? flags.previousVersion : undefined,
    }),
    ...valueArguments(ofPrevious ?? {}, flags, '--previous-'),
    ...optionArguments({ '--only': scenarios.join() }),
  ];
  const isHiding = [flags, ofPrevious ?? {}].some((given) => hasUnprintedValues(given, flags));
  const lacking = [
    (isHiding || flags.reusesValues === true) && 'your other values',
    upgrades &&
      (flags.previous ?? flags.previousVersion ?? ofPrevious) === undefined &&
      '--previous',
  ].filter((text) => text !== false);
  const missing = lacking.length > 0 ? `, with ${lacking.join(' and ')} added` : '';
  const how = `See what happens on a throw-away cluster${missing}:`;
  return { how, commands: [ordinalCommand('check', ...words)] };
}

/**
 * The `ordinal check` command for an application of a repository. It needs no values or previous
 * version, because those are read from the repository.
 */
function repositoryCheckStep(
  scenarios: readonly string[],
  flags: PrintedCommandFlags,
): WrittenStep {
  const words = [
    ...optionArguments({ '--app': flags.app, '--since': flags.since }),
    ...(flags.offline ? ['--offline'] : []),
    ...(flags.allowExec ? ['--allow-exec'] : []),
    ...optionArguments({ '--only': scenarios.join() }),
  ];
  const how = 'See what happens on a throw-away cluster:';
  return { how, commands: [ordinalCommand('check', ...words)] };
}
