// The servers behind one Service must share their data, because a client may reach any of them.
import { acceptanceOf, eventsOf, type History } from '../history.ts';
import { intersectIds, countOf } from '../id-ranges.ts';
import type { DatabaseLayout } from '../layout.ts';
import {
  comparedForEachGroup,
  truncateLines,
  mergeVerdicts,
  NOT_APPLIED,
  type Rule,
  type Verdict,
} from './rule.ts';

export const separateServers: Rule = (history) => {
  const { databases } = history.layout;
  const keyOf = ({ sharedService, workload }: DatabaseLayout) => `${workload} ${sharedService}`;
  const keys = new Set(databases.filter(({ sharedService }) => sharedService).map(keyOf));
  return mergeVerdicts(
    [...keys].map((key) =>
      verdictOn(
        history,
        databases.filter((layout) => keyOf(layout) === key),
      ),
    ),
  );
};

/** Independent servers count as one database each, while peers together count as one. */
function verdictOn(history: History, databases: readonly DatabaseLayout[]): Verdict {
  const firstReads = eventsOf(history, 'reads').filter(
    ({ database, awaited }) => awaited?.length && databases.some(({ name }) => name === database),
  );
  // Followers are left out: one that lacks writes is lagging behind its leader, and is not an
  // independent server.
  const servers = firstReads
    .flatMap(({ members }) => members)
    .filter((read) => 'ids' in read)
    .filter(({ role }) => role !== 'follower');
  const [first] = databases;
  if (!first || servers.length < 2) return NOT_APPLIED;
  const compared = databases.flatMap(({ name, members }) =>
    comparedForEachGroup(history, name, { what: 'first-reads', count: members.length }),
  );
  const lines = firstReads.flatMap(({ awaited = [] }) => {
    const own = servers.map(({ member, ids }) => ({ member, has: intersectIds(awaited, ids) }));
    const holder = own.find(({ has }) => has.length > 0);
    if (!holder) return [];
    return own
      .filter(({ has }) => intersectIds(holder.has, has).length === 0)
      .map(
        ({ member }) =>
          `before any fault, ${member} had none of the first ${countOf(holder.has)} writes of ${holder.member}`,
      );
  });
  if (lines.length === 0) return { findings: [], compared };
  const names = servers.map(({ member }) => member).join(', ');
  const message = `Service ${first.sharedService} spreads its clients over separate servers that do not replicate: ${names}. Each client sees the data of the one that it happens to reach.`;
  const accepted = acceptanceOf(history.limits, 'separate-servers', first.groups[0] ?? '');
  if (accepted)
    return { findings: [], compared, notes: [`${message} Accepted: ${accepted.reason}`] };
  const finding = { database: first.name, message, evidence: truncateLines(lines, 'pairs') };
  return {
    findings: [{ reason: 'separate-servers', ...finding, isOlderThanFaults: true }],
    compared,
  };
}
