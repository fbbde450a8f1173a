// Reads the `accept` list of the options file: the findings that the user has accepted, with
// reasons.
import { isJsonObject, type Json } from '../core/api/meta/object.ts';
import { AUDIT_ONLY_RULE_NAMES } from '../tools/audit/plan/finding.ts';
import type { AuditAcceptance } from '../tools/audit/plan/judge-cluster.ts';
import { ACCEPTABLE_RULES, type CheckAcceptance } from '../tools/check/plan/history.ts';
import type { UnexaminedAcceptance } from '../tools/lint/plan/acceptance.ts';
import { RULE_NAMES, type Acceptance } from '../tools/lint/plan/finding.ts';
import { inputError } from '../tools/lint/render/application-source.ts';

export interface Acceptances {
  /** Findings about manifests. */
  readonly accepted: readonly Acceptance[];
  /** Findings that only `check` reports. */
  readonly acceptedInCheck: readonly CheckAcceptance[];
  /** Findings about a cluster. */
  readonly acceptedInAudit: readonly AuditAcceptance[];
  /** The applications that need not be examined. */
  readonly acceptedUnexamined: readonly UnexaminedAcceptance[];
  /** The resources that `audit` need not read, each with the reason that the user gave. */
  readonly acceptedUnread: ReadonlyMap<string, string>;
}

/** The rule name for an application that cannot be rendered, or a resource that cannot be read. */
const NOT_EXAMINED = 'not-examined';
const RULES = [...RULE_NAMES, ...ACCEPTABLE_RULES, ...AUDIT_ONLY_RULE_NAMES, NOT_EXAMINED] as const;
const TARGETS = ['object', 'namespace', 'application', 'resource', 'from', 'severity'] as const;

type Entry = Partial<Record<(typeof TARGETS)[number], string>> & {
  readonly rule: (typeof RULES)[number];
  readonly reason: string;
};

export function acceptancesOf(accept: Json, file: string): Acceptances {
  const entries = [accept ?? []].flat().map((entry) => entryOf(entry, file));
  const about = <Rule extends Entry['rule']>(rules: readonly Rule[]) =>
    entries.filter((entry): entry is Entry & { rule: Rule } => rules.includes(entry.rule as Rule));
  const gaps = about([NOT_EXAMINED]);
  return {
    accepted: about(RULE_NAMES),
    acceptedInCheck: about(ACCEPTABLE_RULES),
    acceptedInAudit: about([...RULE_NAMES, ...AUDIT_ONLY_RULE_NAMES]).filter(
      ({ application }) => application === undefined,
    ),
    acceptedUnexamined: gaps.flatMap(({ application, from, reason }) =>
      application === undefined ? [] : { application, ...(from !== undefined && { from }), reason },
    ),
    acceptedUnread: new Map(
      gaps.flatMap(({ resource, reason }) => (resource === undefined ? [] : [[resource, reason]])),
    ),
  };
}

function entryOf(entry: Json, file: string): Entry {
  const refuse = (problem: string) =>
    inputError(
      `${file}: an entry of accept ${problem}`,
      'write `- { rule: RULE, object: KIND/NAME, reason: TEXT }`; object is optional, and so are `namespace: NAME` and `application: NAME`',
    );
  if (!isJsonObject(entry)) throw refuse('is not a mapping');
  const { rule: named, reason, ...targets } = entry;
  const unknown = Object.keys(targets).find((key) => !TARGETS.some((target) => target === key));
  if (unknown !== undefined) {
    const hint = targets[unknown] === null ? '; put a text that has a comma in quotes' : '';
    throw refuse(`has the unknown key "${unknown}"${hint}`);
  }
  const rule = RULES.find((name) => name === named);
  if (!rule) throw refuse(`needs one of the rules ${RULES.join(', ')}`);
  if (typeof reason !== 'string' || reason.trim() === '') throw refuse('needs a reason');
  const { object, ...names } = targets;
  if (object !== undefined && !(typeof object === 'string' && /^[^/]+\/[^/]+$/.test(object))) {
    throw refuse('has an object that is not of the form KIND/NAME');
  }
  const [mistyped] = Object.entries(names).find(([, value]) => typeof value !== 'string') ?? [];
  if (mistyped !== undefined) throw refuse(`needs a text for ${mistyped}`);
  const keys = Object.keys(targets).sort().join();
  if (rule !== NOT_EXAMINED && rule !== 'major-version' && 'from' in targets) {
    throw refuse(`has the key from, which is only for ${NOT_EXAMINED} and major-version`);
  }
  if ('severity' in targets && targets['severity'] !== 'warning') {
    throw refuse('has a severity other than warning; without the key, it accepts errors too');
  }
  if (rule === NOT_EXAMINED && !['application', 'application,from', 'resource'].includes(keys)) {
    throw refuse(`for ${NOT_EXAMINED} needs an application or a resource, and nothing else`);
  }
  if (rule !== NOT_EXAMINED && 'resource' in targets) {
    throw refuse(`has a resource, which is only for ${NOT_EXAMINED}`);
  }
  return { rule, reason, ...targets };
}
