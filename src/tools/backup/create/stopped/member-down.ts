// A member that has not become ready again after the backup stopped it.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { warningLine } from '../../../../core/base/pure/warning.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import type { ClaimUser } from '../../objects/claim-users.ts';
import { applicationTitleOf } from './plan-copies.ts';
import type { StoppableWorkload } from './stop-member.ts';

export interface Outage {
  /** The name of the member. */
  readonly member: string;
  /** What was stopped, such as `pod shop/db-0`. */
  readonly title: string;
  readonly message: string;
}

/**
 * By the title of their application. All attempts of one command share it, so that none of them
 * stops another member of that application.
 */
export type Outages = Map<string, Outage>;

/** Ends the copy of a member after its volumes have been stored. */
export class MemberDown extends Error {}

interface StoppedUser extends ClaimUser {
  readonly stoppable: StoppableWorkload;
  readonly outages: Outages;
}

/** Returns false, and records and reports the outage, if the wait times out. */
export async function awaitReturnOrReport(
  { stoppable, outages, set, member, claims }: StoppedUser,
  work: OperationContext,
): Promise<boolean> {
  try {
    await stoppable.awaitReturn(work.signal);
    return true;
  } catch (error) {
    if (!(error instanceof OrdinalError) || error.code !== 'ORD_TIMEOUT') throw error;
  }
  const { title } = stoppable;
  const subject = set ? [`${set.kind.toLowerCase()}/${nameOf(set)}`] : [];
  const why = quotedCommand('ordinal', 'why', ...subject, '-n', namespaceOf(claims[0] ?? {}));
  const cause = `${title} has been down since the backup stopped it, and was not ready after ${humanDuration(timeoutOf(work))}`;
  const remedy = `run ${why} for the cause`;
  const message = warningLine(cause, remedy);
  outages.set(set ? applicationTitleOf(set) : title, { member: member.name, title, message });
  work.warn(`warning: ${cause}`, remedy);
  return false;
}
