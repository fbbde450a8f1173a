// What an expansion has achieved, and what the user still has to do.
import { requestedSizeOf, statusCapacityOf } from '../../../core/api/core/volume/claim-size.ts';
import { helmReleaseOf } from '../../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { commandLines, commandOf, quotedCommand } from '../../../core/base/pure/command.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { saveFirstText } from '../../catalog/plan/data/next-start.ts';
import { fluxParentWarnings } from '../../owners/plan/flux-parents.ts';
import { resumeCommands } from '../../owners/plan/suspension.ts';
import type { Expansion, Obstacle } from './expansion.ts';
import { growthText, isRestartedBySet, type Growth, type GrowthState } from './growth.ts';
import { activeDeployers, type Deployers } from './holds.ts';
import { titleOfTarget } from './refusals.ts';

/** `kept`: it has the old size. `unchanged`: it had the size already, or the target is a PVC. */
export type TemplateOutcome = 'changed' | 'unchanged' | 'kept';

export interface ClaimOutcome {
  readonly name: string;
  readonly requested: string | undefined;
  readonly capacity: string | undefined;
  /** `to-expand` occurs only in a dry run. */
  readonly state: GrowthState | 'to-expand';
}

export interface ExpandResult {
  /** `StatefulSet/db`. */
  readonly object: string;
  readonly namespace: string;
  readonly size: string;
  readonly volume: string | undefined;
  readonly dryRun: boolean;
  readonly claims: readonly ClaimOutcome[];
  readonly template: TemplateOutcome;
  /** What the user has to know or do next, in whole sentences. */
  readonly notes: readonly string[];
  /** Why the work is unfinished. The command exits with 1 unless this is empty. */
  readonly problems: readonly Obstacle[];
}

export const claimOutcome = ({ claim, state }: Growth): ClaimOutcome => ({
  name: nameOf(claim),
  requested: requestedSizeOf(claim),
  capacity: statusCapacityOf(claim),
  state,
});

/** The storage provider has not granted the size, so no claim template should get it. */
export const isUngranted = ({ state }: Growth) => state === 'failed' || state === 'resizing';

export function growthProblems(growths: readonly Growth[], { size }: Expansion): Obstacle[] {
  const why = ({ claim }: Growth) =>
    quotedCommand('ordinal', 'why', `pvc/${nameOf(claim)}`, '-n', namespaceOf(claim));
  const failed = growths.find(({ state }) => state === 'failed');
  const slow = growths.find(({ state }) => state === 'resizing');
  const pending = growths.filter(({ state }) => state === 'file-system-pending');
  const ofSet = pending.find(isRestartedBySet);
  const toRestart = pending.filter((growth) => !isRestartedBySet(growth));
  const problems = [
    failed && {
      message: growthText(failed),
      action: `run this command again with a size between ${statusCapacityOf(failed.claim)} and ${size}`,
    },
    slow && {
      message: `timed out while ${growthText(slow)}`,
      action: `see ${why(slow)}, and run this command again`,
    },
    ofSet && {
      message: `timed out while ${growthText(ofSet)}`,
      action: `its OrdinalSet restarts the pod as in an update; see ${why(ofSet)}`,
    },
    toRestart.length > 0 ? restartProblem(toRestart) : undefined,
  ];
  return problems.filter((problem) => problem !== undefined);
}

/** Pods that are down anyway come first, so that no working member stops while another is down. */
function restartProblem(growths: readonly Growth[]): Obstacle {
  const pods = [...new Set(growths.flatMap(({ users }) => users))];
  const down = pods.filter((pod) => !isUp(pod));
  const next = down.length > 0 ? down : pods.slice(-1);
  const deletion = commandOf(
    'kubectl',
    'delete',
    'pod',
    ...next.map(nameOf),
    '-n',
    namespaceOf(next[0]!),
  );
  const names = growths.map(({ claim }) => nameOf(claim)).join(', ');
  const how =
    down.length > 0
      ? 'delete the pods that are not ready anyway, and run this command again when they are'
      : 'while all other members are ready, delete one pod, and run this command again when it is ready';
  return {
    message: `the file system of ${names} has not grown while mounted, so it needs a new pod`,
    action: `${saveFirstText(next.filter(isUp))}${how}:${commandLines([deletion])}`,
  };
}

/** Where else the size must change. */
export function closingNotes(
  { target, size, template }: Expansion,
  { outcome, deployers }: { readonly outcome: TemplateOutcome; readonly deployers: Deployers },
): string[] {
  const title = titleOfTarget(target);
  const active = activeDeployers(deployers);
  if (outcome === 'kept') {
    if (!active) return [];
    const start = `Only the PVCs get ${size}, because ${active.titles} applies ${title}`;
    if (target.kind === 'OrdinalSet') return [`${start}. Change the size in Git too.`];
    return [
      `${start}, and a forced apply of the old size would delete a set with the new one. Keep the old size in Git for now.`,
      `To change the claim template too, ${active.suspension.trimEnd()}`,
    ];
  }
  const release = helmReleaseOf(target);
  const { found, absent } = deployers;
  const what = template ? `the claim template ${template.name}` : title;
  if (!active && found.length + absent.length > 0) {
    const resume = found.length > 0 ? `:${resumeCommands(found).trimEnd()}` : '.';
    return [
      ...fluxParentWarnings(found).map((warning) => `${warning}.`),
      `Change the size of ${what} to ${size} in Git, and nothing else, before you resume its deployer. A forced apply of the old size would delete ${title}. Then resume it${resume}`,
    ];
  }
  if (release === undefined) {
    return template
      ? [
          `Change the size of ${what} to ${size} in the manifest too. The next apply should change only the size.`,
        ]
      : [`If ${title} has a manifest, change its size to ${size} there too.`];
  }
  return [
    `Change the size of ${what} to ${size} in the values of Helm release ${release} too.`,
    target.kind === 'OrdinalSet'
      ? 'The next upgrade should change only the size. A rollback to an earlier revision does not shrink the volumes.'
      : 'The next upgrade should change only the size, because Helm cannot roll back to the revisions with the old size.',
  ];
}
