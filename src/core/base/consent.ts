// The one way in which a command gets consent to its losses and doubts.
import { isLoss, needsConsent, type Concern } from './pure/concern.ts';

/** The parts of a question, for whoever shows them as a list. */
export interface Reasons {
  readonly losses: readonly string[];
  readonly doubts: readonly string[];
}

/** Asks a terminal, the dashboard or a program. */
export type Confirm = (question: string, reasons: Reasons) => Promise<boolean>;

export interface Consent {
  /** Undefined if nobody can be asked, as in a script. */
  readonly confirm?: Confirm | undefined;
  /** The user has accepted all losses beforehand. Doubts are still asked about. */
  readonly allowDataLoss?: boolean | undefined;
}

/** Each command has its own words and error codes. */
export interface ConsentWording {
  /** How a concern is named in the question. Default: by its summary, or else its message. */
  readonly reasonOf?: (concern: Concern) => string;
  readonly question: (reasons: readonly string[]) => string;
  /** For the first loss, if nobody can be asked. */
  readonly refusal: (loss: Concern) => Error;
  /** For the answer no. Default: the refusal. */
  readonly declined?: () => Error;
}

/** For a dry run, and for a command that stops its checks at the first loss. */
export function refuseUnconfirmable(
  concerns: readonly Concern[],
  { confirm, allowDataLoss }: Consent,
  { refusal }: ConsentWording,
): void {
  const loss = concerns.find(isLoss);
  if (loss && !allowDataLoss && !confirm) throw refusal(loss);
}

/** Asks at most one question, and throws an error of `wording` unless the command may go ahead. */
export async function obtainConsent(
  concerns: readonly Concern[],
  consent: Consent,
  wording: ConsentWording,
): Promise<void> {
  refuseUnconfirmable(concerns, consent, wording);
  const open = concerns.filter(
    (one) => needsConsent(one) && !(consent.allowDataLoss && isLoss(one)),
  );
  const [first] = open;
  if (!first || !consent.confirm) return;
  const { reasonOf = ({ summary, message }) => summary ?? message } = wording;
  const isConfirmed = await consent.confirm(wording.question([...new Set(open.map(reasonOf))]), {
    losses: open.filter(isLoss).map(reasonOf),
    doubts: open.filter((one) => !isLoss(one)).map(reasonOf),
  });
  if (!isConfirmed) throw (wording.declined ?? wording.refusal)(first);
}
