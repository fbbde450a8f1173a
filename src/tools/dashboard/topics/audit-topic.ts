// The topic that runs one audit of the cluster, as `ordinal audit` does. The page reopens the topic
// to repeat the audit.
import { auditCluster } from '../../audit/audit-cluster.ts';
import type { AuditReport } from '../../audit/report/report.ts';
import { viewOf } from '../../audit/report/view.ts';
import type { ActionTools } from '../actions/action-tools.ts';
import type { Handlers } from './topic.ts';

const LIMITS = {
  rows: 200,
  soundRows: 200,
  groupsOfRule: 20,
  hint: 'Search, choose a namespace, or use the option --all of `ordinal audit`.',
};

/** Reads the options file anew. Without `namespace`, it examines all that the dashboard shows. */
export function auditOf(tools: ActionTools, namespace: string | undefined): Promise<AuditReport> {
  const { cluster, state, write, settings, isOneNamespace, signal } = tools;
  const options = {
    ...settings.audit(),
    namespace: isOneNamespace ? cluster.namespace : namespace,
    ownNamespace: cluster.namespace,
    write,
  };
  return auditCluster(options, { client: cluster.client, clock: state.clock, signal });
}

export function auditTopic(tools: ActionTools): Handlers<'audit'> {
  // A search narrows the last report, instead of reading the cluster at each keystroke.
  let last: { key: string; report: Promise<AuditReport> } | undefined;
  return {
    async audit({ namespace, round, search }, channel) {
      const key = `${namespace} ${round}`;
      if (last?.key !== key)
        last = { key, report: auditOf(tools, namespace || tools.settings.audit().namespace) };
      const report = await last.report;
      const whole = viewOf(report, LIMITS);
      const wanted = search.trim().toLowerCase();
      await channel.send(
        wanted === ''
          ? whole
          : { ...viewOf(narrowed(report, wanted), LIMITS), summary: whole.summary },
      );
    },
  };
}

const nameOf = ({ namespace, object }: { namespace?: string; object: string }) =>
  `${namespace}/${object.slice(object.indexOf('/') + 1)}`;

/** Keeps the volumes whose name or user matches, and the findings about what matches. */
function narrowed(report: AuditReport, wanted: string): AuditReport {
  const volumes = report.volumes.filter((row) =>
    [nameOf(row), row.object, ...row.usedBy].some((text) => text.includes(wanted)),
  );
  const shown = new Set(volumes.map(nameOf));
  const findings = report.findings.filter((finding) =>
    [finding, ...(finding.others ?? [])]
      .map(nameOf)
      .some((name) => name.includes(wanted) || shown.has(name)),
  );
  return { ...report, volumes, findings };
}
