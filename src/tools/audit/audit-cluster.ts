// Reads a cluster, and reports which of its data is at risk. It changes nothing.
import { judgeCluster, type Criteria } from './plan/judge-cluster.ts';
import { readInventory, type Scope } from './read-inventory.ts';
import type { Reading } from './read-usage.ts';
import type { AuditReport } from './report/report.ts';
import { writeReport, type Writing } from './report/write-report.ts';

export type AuditOptions = Scope & Omit<Criteria, 'nowMs'> & Writing;

/** Throws if the namespace does not exist, or if its PVCs cannot be listed. */
export async function auditCluster(options: AuditOptions, reading: Reading): Promise<AuditReport> {
  const inventory = await readInventory(options, reading);
  const judgement = judgeCluster(inventory, { ...options, nowMs: reading.clock.now() });
  return writeReport(judgement, options);
}
