// What the advisers return, and how they find the group that a finding is about.
import { DATABASE_OF_WORKLOAD, databaseOf } from '../../../catalog/plan/catalog.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import type { WantedChange, RecommendedChange } from '../../../catalog/plan/wanted-change.ts';
import type { History } from '../history.ts';
import type { GroupLayout } from '../layout.ts';
import type { Finding } from '../report.ts';

/** One or more sentences, and the change of the manifests that they recommend. */
export type Advice = string | { readonly fix: string; readonly wanted: WantedChange | undefined };

export type Adviser = (finding: Finding, history: History) => Advice | undefined;

export function groupOfFinding(finding: Finding, { layout }: History): GroupLayout | undefined {
  const { groups = [] } = layout.databases.find(({ name }) => name === finding.database) ?? {};
  const named = finding.object ?? groups[0];
  return layout.groups.find(({ object }) =>
    named === undefined
      ? finding.evidence.some((line) => line.startsWith(`${object} `))
      : object === named,
  );
}

export const buildAdvice = (
  fix: string,
  wish: RecommendedChange,
  group: GroupLayout | undefined,
): Advice => ({
  fix,
  wanted: group && { ...wish, object: group.object },
});

/** Identifies a group's database by its image, or else by its protocol. */
export function databaseIn(
  group: GroupLayout | undefined,
  { layout }: History,
): Database | undefined {
  const { workload } =
    layout.databases.find(({ groups }) => groups.includes(group?.object ?? '')) ?? {};
  const [byImage] = group?.images.flatMap((image) => databaseOf({ image }) ?? []) ?? [];
  return (
    byImage ?? (workload && workload !== 'commands' ? DATABASE_OF_WORKLOAD[workload] : undefined)
  );
}
