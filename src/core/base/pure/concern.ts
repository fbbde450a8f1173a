// What a command has found out before it changes anything: a loss, a doubt, or something to know.

export interface Concern {
  /** Such as `data-not-on-pvc`. Code tells concerns apart by it, and never by their text. */
  readonly rule: string;
  /**
   * A note and a warning are only printed. A user who can be asked has to confirm a doubt and a
   * loss. Otherwise, the command continues despite a doubt, and is refused for a loss.
   */
  readonly severity: 'note' | 'warning' | 'doubt' | 'loss';
  /** As the command names it. Absent if the concern is about several objects, or about none. */
  readonly object?: string | undefined;
  /** For a doubt or a loss, it is a clause that can follow "although" and "because". */
  readonly message: string;
  /** What the user can do about it. */
  readonly remedy?: string | undefined;
  /** Takes the place of a long message in a question. */
  readonly summary?: string | undefined;
  /** A warning to give when the command has ended. */
  readonly afterwards?: string | undefined;
}

type Details = Omit<Concern, 'rule' | 'severity' | 'message'>;

const withSeverity =
  (severity: Concern['severity']) =>
  (rule: string, message: string, details?: Details): Concern => ({
    rule,
    severity,
    message,
    ...details,
  });

export const asNote = withSeverity('note');
export const asWarning = withSeverity('warning');
export const asDoubt = withSeverity('doubt');
export const asLoss = withSeverity('loss');

export const isLoss = ({ severity }: Concern) => severity === 'loss';
export const needsConsent = (concern: Concern) => isLoss(concern) || concern.severity === 'doubt';
