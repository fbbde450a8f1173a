// The topic that runs one audit of the cluster, as `ordinal audit` does. The page reopens the topic
// to repeat the audit.
import { auditCluster } from '../../audit/audit-cluster.ts';
import type { AuditReport } from '../../audit/report/report.ts';
import { viewOf } from '../../audit/report/view.ts';
import type { ActionTools } from '../actions/action-tools.ts';
import type { Ref } from '../ref.ts';
import { search } from '../search-rows.ts';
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
    async audit({ namespace, round, search: wanted }, channel) {
      const key = `${namespace} ${round}`;
      if (last?.key !== key)
        last = { key, report: auditOf(tools, namespace || tools.settings.audit().namespace) };
      const report = await last.report;
      const whole = viewOf(report, LIMITS);
      if (wanted.trim() === '') return await channel.send(whole);
      const found = narrowed(report, wanted);
      const view = { ...viewOf(found, LIMITS), summary: whole.summary };
      const isEmpty = found.volumes.length + found.findings.length === 0;
      await channel.send(isEmpty ? { ...view, notes: [NO_MATCH, ...view.notes] } : view);
    },
  };
}

const NO_MATCH = 'No volume and no finding matches the search.';

function refOf({ namespace = '', object }: { namespace?: string; object: string }): Ref {
  const [kind = '', name = ''] = object.split('/');
  return { kind, namespace, name };
}

const keyOf = ({ namespace, name }: Ref) => `${namespace}/${name}`;

/** Keeps the volumes whose name or user matches, and the findings that match or are about those. */
function narrowed(report: AuditReport, wanted: string): AuditReport {
  const volumes = search(report.volumes, wanted, (row) => ({
    ...refOf(row),
    related: row.usedBy.join(' '),
  }));
  const shown = new Set(volumes.map(refOf).map(keyOf));
  const subjects = report.findings.flatMap((finding) =>
    [finding, ...(finding.others ?? [])].map((one) => ({ ...refOf(one), finding })),
  );
  const matching = [
    ...search(subjects, wanted, ({ finding, ...ref }) => ({
      ...ref,
      related: finding.rule,
      line: finding.message,
    })),
    ...subjects.filter((one) => shown.has(keyOf(one))),
  ];
  const kept = new Set(matching.map(({ finding }) => finding));
  return { ...report, volumes, findings: report.findings.filter((one) => kept.has(one)) };
}
