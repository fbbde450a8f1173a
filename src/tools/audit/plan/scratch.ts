// Recognizes the temporary copies that `ordinal backup verify` starts.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { SCRATCH_LABEL } from '../../../core/api/ordinal/restore-marks.ts';
import type { AuditFinding, AuditInput } from './finding.ts';
import { createdMsOf, listOf } from './inventory.ts';

/**
 * The maximum age of a temporary copy. No verification takes longer, so older data is a leftover or
 * not a copy at all.
 */
const COPY_MS_MAX = 24 * 3_600_000;

/**
 * Returns a function that gives the reason for accepting a finding about a temporary copy. Anybody
 * can set the scratch label, so such findings stay in the report as accepted, and the label is
 * ignored in a namespace that has older data.
 */
export function scratchCopyAcceptanceFinder({ inventory, volumes, nowMs }: AuditInput) {
  const isOld = (object: KubernetesObject) => nowMs - createdMsOf(object) > COPY_MS_MAX;
  const scratch = new Set(
    listOf(inventory, 'namespaces')
      .filter(({ metadata }) => /^(true|temporary)$/.test(metadata.labels?.[SCRATCH_LABEL] ?? ''))
      .map(nameOf),
  );
  for (const { claim, persistent } of scratch.size > 0 ? volumes : []) {
    if (isOld(claim) || (persistent && isOld(persistent))) scratch.delete(namespaceOf(claim));
  }
  return ({ object }: AuditFinding): string | undefined =>
    scratch.has(namespaceOf(object)) && !isOld(object)
      ? `It is taken for a copy of \`ordinal backup verify\`, because it is less than a day old and its namespace has the label ${SCRATCH_LABEL}.`
      : undefined;
}
