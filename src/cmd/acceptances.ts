// Reads the list `accept` of the options file: what the user knows, and accepts with a reason.
import { isJsonObject, type Json } from '../api/meta/object.ts';
import { ACCEPTABLE, type Accepted } from '../check/plan/history.ts';
import { inputError } from '../host/application/application-source.ts';
import type { UnexaminedAcceptance } from '../host/repository/unread-declarations.ts';
import { RULE_NAMES, type Acceptance } from '../lint/plan/finding.ts';

export interface Acceptances {
  /** Findings about manifests. */
  readonly accepted: readonly Acceptance[];
  /** What only `check` finds. */
  readonly acceptedInCheck: readonly Accepted[];
  /** The applications that need not be examined. */
  readonly acceptedUnexamined: readonly UnexaminedAcceptance[];
}

type Entry = Acceptance | Accepted | UnexaminedAcceptance;

/** This rule stands for an application that cannot be rendered. */
const NOT_EXAMINED = 'not-examined';
const RULES = [...RULE_NAMES, ...ACCEPTABLE, NOT_EXAMINED] as const;

export function acceptancesOf(accept: Json, file: string): Acceptances {
  const entries = [accept ?? []].flat().map((one) => entryOf(one, file));
  return {
    accepted: entries.filter((one): one is Acceptance => 'rule' in one && !isOfCheck(one)),
    acceptedInCheck: entries.filter(isOfCheck),
    acceptedUnexamined: entries.flatMap((one) => ('rule' in one ? [] : [one])),
  };
}

const isOfCheck = (one: Entry): one is Accepted =>
  'rule' in one && ACCEPTABLE.some((rule) => rule === one.rule);

function entryOf(entry: Json, file: string): Entry {
  const refuse = (problem: string) =>
    inputError(
      `${file}: an entry of accept ${problem}`,
      'write `- { rule: RULE, object: KIND/NAME, reason: TEXT }`; object is optional, and so is `application: NAME`',
    );
  if (!isJsonObject(entry)) throw refuse('is not a mapping');
  const { rule: named, object, application, reason, ...rest } = entry;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw refuse(`has the unknown key "${unknown}"`);
  const rule = RULES.find((name) => name === named);
  if (!rule) throw refuse(`needs one of the rules ${RULES.join(', ')}`);
  if (typeof reason !== 'string' || reason.trim() === '') throw refuse('needs a reason');
  if (application !== undefined && typeof application !== 'string') {
    throw refuse('has an application that is not a text');
  }
  if (rule === NOT_EXAMINED) {
    if (application !== undefined && object === undefined) return { application, reason };
    throw refuse(`for ${NOT_EXAMINED} needs an application, and no object`);
  }
  const common = { rule, reason, ...(application !== undefined && { application }) } as
    Acceptance | Accepted;
  if (object === undefined) return common;
  if (typeof object === 'string' && /^[^/]+\/[^/]+$/.test(object)) return { ...common, object };
  throw refuse('has an object that is not of the form KIND/NAME');
}
