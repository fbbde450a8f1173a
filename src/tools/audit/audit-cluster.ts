// Reads a cluster, and reports which of its data is at risk. It changes nothing.
import { judgeCluster, type AuditCriteria } from './plan/judge-cluster.ts';
import { readInventory, type AuditScope } from './read-inventory.ts';
import type { UsageReadContext } from './read-usage.ts';
import type { AuditReport } from './report/report.ts';
import { writeReport, type ReportOptions } from './report/write-report.ts';

export type AuditOptions = AuditScope & Omit<AuditCriteria, 'nowMs'> & ReportOptions;

/** Throws if the namespace does not exist, or if its PVCs cannot be listed. */
export async function auditCluster(
  options: AuditOptions,
  reading: UsageReadContext,
): Promise<AuditReport> {
  const inventory = await readInventory(options, reading);
  const judgement = judgeCluster(inventory, { ...options, nowMs: reading.clock.now() });
  return writeReport(judgement, options);
}
