// The lines that `ordinal status` prints about a cluster's objects, whether or not it runs in a
// container.
import { isInContainer } from '../../cluster/host/container/container-record.ts';
import type { ClusterObjectCounts } from '../../cluster/host/container/inner-status.ts';
import type { DataDirectory } from '../../cluster/host/directory/data-directory.ts';
import type { ListedLink } from '../../cluster/multicluster/link/list-links.ts';
import { FULL_DISK } from '../../core/api/storage/full-disk.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { ordinalCommand } from '../../core/shell/printed-commands.ts';

export function objectCountLines(counts: ClusterObjectCounts, directory: DataDirectory): string[] {
  return [
    `nodes       ${counts.nodes}`,
    ...(counts.nodes === 0 ? [] : [`volumes     ${sizeText(counts.volumeSizes, directory)}`]),
    ...(counts.isDiskFull ? [`warning     ${FULL_DISK.message}; ${FULL_DISK.remedy}`] : []),
    `statefulsets ${counts.statefulSets}, pods ${counts.pods}`,
    ...(counts.links ?? []).map(linkText),
    ...(counts.broken.length === 0 ? [] : [brokenText(counts.broken, directory)]),
  ];
}

function linkText({ name, state, message }: ListedLink): string {
  return terminalLine(
    `link        ${name}: ${state}${message === undefined ? '' : ` (${message})`}`,
  );
}

/** Lists the injected faults, because they are easily forgotten. */
function brokenText(broken: readonly string[], { kubeconfig }: DataDirectory): string {
  const command = ordinalCommand('heal', '--kubeconfig', kubeconfig);
  return `broken      ${broken.join(', ')}; to heal all, run: ${command}`;
}

function sizeText(isEnforced: boolean, directory: DataDirectory): string {
  if (isEnforced) return 'are limited to the size of their PVCs';
  const why = isInContainer(directory)
    ? 'the container has no loop devices'
    : `see ${ordinalCommand('doctor')}`;
  return `can exceed the size of their PVCs (${why})`;
}
