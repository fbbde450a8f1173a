// A database that was stopped gracefully must not need a crash recovery. Only the `restart`
// scenario checks the logs for a recovery, so that one defect of the application does not fail
// every scenario.
import { eventsOf, type EventOf } from '../history.ts';
import { truncateLines, mergeVerdicts, type Rule, type Verdict } from './rule.ts';

export const uncleanShutdown: Rule = (history) => {
  // Pods that were killed are reported by `sigterm-ignored` instead.
  const killed = eventsOf(history, 'stopped').flatMap((event) =>
    event.killed.length > 0 ? event.group : [],
  );
  const starts = eventsOf(history, 'started').filter(({ group }) => !killed.includes(group));
  const groups = [...new Set(starts.map(({ group }) => group))];
  return mergeVerdicts(
    groups.map((store) =>
      verdictOn(
        store,
        starts.filter(({ group }) => group === store),
      ),
    ),
  );
};

function verdictOn(store: string, starts: readonly EventOf<'started'>[]): Verdict {
  const compared = [{ what: 'start-logs', store, count: starts.length }] as const;
  const recovered = starts.filter(({ lines }) => lines.length > 0);
  if (recovered.length === 0) return { findings: [], compared };
  const names = recovered.map(({ member }) => member).join(', ');
  const message = `${names} did a crash recovery after a graceful stop, so the server was killed instead of being shut down.`;
  // In some databases replicas never log a recovery, so a recovery of the leader alone counts as a
  // failure.
  const isRegular =
    recovered.length === starts.length || recovered.some(({ wasLeader }) => wasLeader);
  if (!isRegular) return { findings: [], compared, notes: [message] };
  const log = recovered.flatMap(({ member, lines }) =>
    lines.map((line) => `log of ${member}: ${line}`),
  );
  return {
    findings: [{ reason: 'unclean-shutdown', message, evidence: truncateLines(log, 'lines') }],
    compared,
  };
}
