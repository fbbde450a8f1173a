// Findings as people and programs get them, with commands to paste into a shell.
import { append } from '../../../core/base/pure/lists.ts';
import type { ExaminedCounts } from '../plan/examined.ts';
import type { RuleName } from '../plan/finding.ts';
import { listText } from '../plan/object-names.ts';
import type { DeployerName } from '../plan/repository/rendered-application.ts';

export interface WrittenStep {
  readonly how: string;
  readonly commands: readonly string[];
  /** In a repository, where to make the edit. */
  readonly file?: string;
  readonly line?: number;
}

export interface WrittenFinding<Rule extends string = RuleName> {
  readonly rule: Rule;
  readonly severity: 'error' | 'warning';
  /** `statefulset/db`. */
  readonly object: string;
  readonly namespace?: string;
  /**
   * For a GitOps repository: the finding's application, and the file and line at which the change
   * causes the finding.
   */
  readonly application?: string;
  readonly file?: string;
  readonly line?: number;
  readonly message: string;
  /** The steps as one text, with each command on a line of its own. */
  readonly fix: string;
  readonly steps: readonly WrittenStep[];
  /** For `major-version`: the image or version before the change. */
  readonly from?: string;
  /** The previous version has this warning too. */
  readonly unchanged?: true;
  /** The entry of the options file that accepts it. */
  readonly accept?: string;
}

export interface WrittenApplication {
  readonly name: string;
  readonly deployer: DeployerName;
  readonly examined: boolean;
  /** Why it was not examined. */
  readonly reason?: string;
  /** Why the user accepts that. */
  readonly accepted?: string;
  /** The entry for the options file that would accept that the application is not examined. */
  readonly accept?: string;
  /**
   * A digest of the application's previous version. It is set if the change may delete the
   * application's data in a way that the rules cannot see.
   */
  readonly from?: string;
  /**
   * The earlier commit with which the application was compared, because it cannot be built at the
   * base revision.
   */
  readonly comparedWith?: string;
  /**
   * The application cannot be built at the base revision, nor at any earlier commit that was tried.
   */
  readonly brokenBase?: true;
}

export interface LintReport {
  readonly findings: readonly WrittenFinding[];
  readonly accepted: readonly (WrittenFinding & { readonly reason: string })[];
  /** The errors that their commands resolve. */
  readonly resolved?: readonly Pick<WrittenFinding, 'rule' | 'object'>[];
  /**
   * The upgrade command to run after the findings' commands. It is set only if those commands
   * resolve all errors.
   */
  readonly upgrade?: string;
  /** The steps that roll back to the previous version once the findings' commands have been run. */
  readonly rollback?: readonly WrittenStep[];
  /** What the commands assume. */
  readonly note?: string;
  readonly examined: ExaminedCounts;
  /**
   * For a repository: the affected applications, or else all. For manifests: the declared
   * applications that were not read.
   */
  readonly applications?: readonly WrittenApplication[];
  /** The applications were compared with a base revision. */
  readonly compared?: true;
  /** The file that has the list `accept`, or would have it. */
  readonly optionsFile?: string;
  /** The entries of that list that match nothing. */
  readonly unusedEntries?: readonly string[];
}

const hasErrors = ({ findings }: LintReport) =>
  findings.some(({ severity }) => severity === 'error');

export const unexaminedOf = ({ applications = [] }: LintReport) =>
  applications.filter(({ examined }) => !examined);

const isIncomplete = (report: LintReport) =>
  unexaminedOf(report).some(({ accepted }) => accepted === undefined);

export function exitCodeOf(report: LintReport): 0 | 1 | 2 {
  if (hasErrors(report)) return 1;
  return isIncomplete(report) ? 2 : 0;
}

/** `apps/db.yaml:12`. */
const placeText = ({ file, line }: Pick<WrittenStep, 'file' | 'line'>) =>
  file === undefined ? undefined : `${file}:${line ?? 1}`;

/** A step's sentences, after the place of its edit. */
export const stepText = (step: WrittenStep) =>
  [placeText(step), step.how].filter(Boolean).join(': ');

/** `shop/db, apps/db.yaml:12`. Empty if neither is known. */
export const originText = (finding: WrittenFinding) =>
  [finding.application, placeText(finding)].filter(Boolean).join(', ');

export function unexaminedText({ reason = '', accepted }: WrittenApplication): string {
  return accepted === undefined ? reason : `${reason} (accepted: ${accepted})`;
}

/** Limits repetition: if a parent cannot be rendered, all its children have the same reason. */
const ALIKE_MAX = 3;

/** For people: many applications with the same reason are one entry. */
export function groupedUnexamined(report: LintReport): WrittenApplication[] {
  const groups = new Map<string, WrittenApplication[]>();
  for (const application of unexaminedOf(report))
    append(groups, application.deployer + unexaminedText(application), application);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (!first || group.length <= ALIKE_MAX) return group;
    return { ...first, name: group.map(({ name }) => name).join(', ') };
  });
}

export interface ReportViewOptions {
  /** Warnings that the upgrade does not change are only counted. */
  readonly folds?: boolean;
  /**
   * Lists each PVC that is deleted with its application as a separate finding, for output that
   * programs read.
   */
  readonly listsEach?: boolean;
}

const unfolded = ({ findings }: LintReport, { folds }: ReportViewOptions) =>
  findings.filter(({ unchanged }) => !(folds && unchanged));

const isOfUninstall = ({ rule }: WrittenFinding) => rule === 'pvc-deleted-on-uninstall';

/**
 * The findings to show. Those about PVCs that are deleted with their application are merged into
 * one, because they are so common that they would bury the others.
 */
export function shownFindings(report: LintReport, view: ReportViewOptions): WrittenFinding[] {
  const shown = unfolded(report, view);
  const alike = shown.filter(isOfUninstall);
  if (alike.length < 2 || view.listsEach) return shown;
  const byFix = new Map<string, string[]>();
  for (const { steps, object, namespace } of alike) {
    const name = namespace === undefined ? object : `${object} in ${namespace}`;
    append(byFix, steps.map(({ how }) => how).join(' '), name);
  }
  const steps = [...byFix].map(([how, names]) => ({
    how: `For each of ${[...new Set(names)].join(', ')}: ${how}`,
    commands: [],
  }));
  const summary: WrittenFinding = {
    rule: 'pvc-deleted-on-uninstall',
    severity: 'warning',
    object: countWithNoun(alike.length, 'object'),
    message:
      'Uninstalling, removing or renaming their application deletes these PVCs, or the PVCs of these sets, and with most storage classes also their data.',
    fix: steps.map(stepText).join('\n'),
    steps,
  };
  return [...shown.filter((finding) => !isOfUninstall(finding)), summary];
}

/** The placeholder for the reason in a printed `accept` entry. The user has to replace it. */
export const REASON_PLACEHOLDER = 'WHY';

/** A sentence, and the YAML that follows it. */
type Snippet = readonly [text: string, lines: readonly string[]];

/** What to add to the options file, and what to remove from it. */
export function acceptanceAdvice(report: LintReport, view: ReportViewOptions): Snippet[] {
  const { optionsFile: file, unusedEntries = [] } = report;
  // Without --all, findings that the report merges get only one entry here as well.
  const findings = view.folds ? shownFindings(report, view) : report.findings;
  const entries = [...findings, ...unexaminedOf(report)].flatMap(({ accept }) => accept ?? []);
  const items = (list: readonly string[]) => [...new Set(list)].map((item) => `  - ${item}`);
  const adding: Snippet = [
    `To accept what is intended, add its entry to the list accept in ${file}, and replace ${REASON_PLACEHOLDER} with your reason:`,
    ['accept:', ...items(entries)],
  ];
  const removing: Snippet = [
    `These entries of accept in ${file} match nothing here. Remove those that no other change needs, because they would hide a later finding:`,
    items(unusedEntries),
  ];
  return [...(unusedEntries.length > 0 ? [removing] : []), ...(entries.length > 0 ? [adding] : [])];
}

/** One sentence for each earlier commit that stands in for the base. */
export function earlierBaseTexts({ applications = [] }: LintReport): string[] {
  const byCommit = new Map<string, string[]>();
  for (const { name, comparedWith } of applications) {
    if (comparedWith !== undefined) append(byCommit, comparedWith, name);
  }
  return [...byCommit].map(
    ([commit, names]) =>
      `The base cannot build ${listText(names)}, so the comparison is with ${commit.slice(0, 12)}, the last commit without that fault.`,
  );
}

export const countWithNoun = (count: number, noun: string) =>
  `${count === 0 ? 'no' : count} ${noun}${count === 1 ? '' : 's'}`;

/** One line: what was found, and what was examined. */
export function summaryOf(report: LintReport, view: ReportViewOptions): string {
  const shown = shownFindings(report, view);
  const errors = shown.filter(({ severity }) => severity === 'error').length;
  const accepted = report.accepted.length;
  const folded = report.findings.length - unfolded(report, view).length;
  const others = [
    accepted > 0 && `${accepted} accepted`,
    folded > 0 && `${countWithNoun(folded, 'unchanged warning')} (see --all)`,
  ].filter(Boolean);
  const rest = others.length === 0 ? '' : `, besides ${others.join(' and ')}`;
  const found = `${countWithNoun(errors, 'error')} and ${countWithNoun(shown.length - errors, 'warning')}`;
  const { applications = [], compared, examined } = report;
  if (applications.length === 0 && !compared) {
    return `Found ${found}${rest}. Examined ${examinedText(examined)}`;
  }
  const { length } = applications;
  const done = length - unexaminedOf(report).length;
  const noun = `${compared ? 'changed ' : ''}application${length === 1 ? '' : 's'}`;
  const scope = `examined ${done} of ${length} ${noun}`;
  if (isIncomplete(report)) {
    // An incomplete result must not read like a pass.
    const seen = shown.length === 0 ? 'nothing' : found;
    return `The result is incomplete: ${scope}, and found ${seen} in what could be read${rest}. That was ${examinedText(examined)}`;
  }
  return `Found ${found}${rest}, and ${scope}${length === 0 ? '.' : `, with ${examinedText(examined)}`}`;
}

function examinedText({ workloads, pvcs, customResources, notExamined }: ExaminedCounts): string {
  const ifAny = (count: number, noun: string) => (count > 0 ? [countWithNoun(count, noun)] : []);
  const done = [
    countWithNoun(workloads, 'workload'),
    countWithNoun(pvcs, 'PVC'),
    ...ifAny(customResources, 'custom resource'),
  ];
  const left = [
    ...ifAny(notExamined.customResources, 'custom resource'),
    ...ifAny(notExamined.externalPvcs, 'external PVC'),
    ...ifAny(notExamined.hooks, 'hook script'),
    ...(notExamined.upgrade ? ['the chart as an upgrade renders it'] : []),
  ];
  return `${listText(done)}${left.length > 0 ? `; not examined: ${left.join(', ')}` : ''}.`;
}

/** Names the findings that the commands resolve. It promises nothing about any others. */
export function resolvedText({
  findings,
  accepted,
  resolved = [],
  upgrade,
  rollback = [],
}: LintReport) {
  const objectsOf = (wanted: RuleName) =>
    listText([
      ...new Set(resolved.filter(({ rule }) => rule === wanted).map(({ object }) => object)),
    ]);
  const rules = [...new Set(resolved.map(({ rule }) => rule))];
  const names = rules.map((rule) => `${rule} (${objectsOf(rule)})`).join(', ');
  const open = findings.filter(({ severity }) => severity === 'error').length - resolved.length;
  if (open > 0) {
    return `The commands resolve only ${names}. Do not run them before you have dealt with the ${open === 1 ? 'other error' : `other ${open} errors`}.`;
  }
  if (accepted.some(({ severity }) => severity === 'error'))
    return `The commands resolve ${names}, but not the accepted errors.`;
  const next = upgrade === undefined ? 'upgrade with all your values.' : 'upgrade:';
  const caution =
    rollback.length > 1
      ? ' A rollback needs the steps below, so do not let it happen automatically.'
      : '';
  const needsRevision = rollback.at(-1)?.commands[0]?.split(' ').includes(UNKNOWN_REVISION);
  const note = needsRevision
    ? ' First note the deployed revision that `helm history` shows, because the way back needs it.'
    : '';
  return `The commands resolve ${names}.${caution}${note} Run the commands one at a time in their order, and stop at the first that fails. Only if all have succeeded, ${next}`;
}

/** Stands for a number that only the cluster knows. Helm rejects it unless it is replaced. */
export const UNKNOWN_REVISION = 'REVISION';

export const ROLLBACK_TEXT =
  'The way back, if the upgrade fails or you want to undo it. Stop at the first command that fails:';
