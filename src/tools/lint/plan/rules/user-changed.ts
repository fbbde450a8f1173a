// Finds containers that will run as another user than the one who owns their files.
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import { hasPvc } from '../../../catalog/plan/data/data-directories.ts';
import { commandAndConfigTextsOf } from '../../../catalog/plan/data/data-paths.ts';
import { ownerOfFiles } from '../../../catalog/plan/families.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import {
  containersWithFiles,
  databaseIn,
  containerPairsOf,
  keptMountsOf,
  scriptsOfDataContainers,
  type ContainerPair,
} from '../kept-files.ts';

export const userChanged: Rule = (change) =>
  containerPairsOf(change).flatMap((pairs) =>
    pairs.flatMap((pair) => problemOf(pair) ?? []).slice(0, 1),
  );

const settingOf = <Key extends 'runAsUser' | 'runAsNonRoot'>(
  { container, workload }: ContainerInVersion,
  key: Key,
) => container.securityContext?.[key] ?? workload.pod.securityContext?.[key];

function problemOf({ old, next }: ContainerPair): Problem | undefined {
  const user = settingOf(next, 'runAsUser');
  // Root opens any file.
  if (user === 0 || user === settingOf(old, 'runAsUser') || !writesFiles(next)) return undefined;
  if (user === undefined) return leftToImage({ old, next });
  const owner = ownerOfFiles(
    old.container.image,
    databaseOf(old.container),
    settingOf(old, 'runAsUser'),
  );
  if (owner === user || containersWithFiles(next).some(changesOwner)) return undefined;
  const database = databaseIn(next);
  // fsGroup does not apply to a host path or to NFS.
  const hasGroup = hasPvc(next) && next.workload.pod.securityContext?.fsGroup !== undefined;
  const mustOwn = database?.files?.mustOwn === true;
  const [, named] =
    /\bchown\s+(?:-\S+\s+)*["']?([^\s:"']+)/.exec(scriptsOfDataContainers(old)) ?? [];
  // A chart that newly sets `runAsUser` usually sets the user that its image has always had.
  const isLikelySame =
    named === undefined ? hasGroup || settingOf(old, 'runAsNonRoot') : named === String(user);
  if (owner === undefined && isLikelySame) return undefined;
  const unknown =
    named === undefined
      ? "the old image's default user"
      : `the user ${named} from the chown of the previous version`;
  const whose = owner === undefined ? unknown : `user ${owner}`;
  const doubt = owner === undefined && !Number(named) ? ', which may have another ID' : '';
  const effect = mustOwn
    ? `${database.name} refuses files that it does not own, and fsGroup changes only their group.`
    : hasGroup
      ? 'It can write them only if the storage applies fsGroup, which NFS and hostPath volumes do not.'
      : 'No fsGroup applies to them, and nothing changes their owner.';
  const isCertain = owner !== undefined && (mustOwn || (database !== undefined && !hasGroup));
  const chown = `run \`chown -R ${user}\` on the volume in an init container as root`;
  return {
    severity: isCertain ? 'error' : 'warning',
    object: next.workload.object,
    message: `Container ${next.container.name} gets runAsUser ${user}, but its files belong to ${whose}${doubt}. ${effect}`,
    steps: [{ how: `Keep the present user, or ${chown}.` }],
    scenarios: ['upgrade'],
  };
}

/**
 * Warns if `runAsUser` is removed. The image then decides the user, which the manifests do not
 * show, so the finding is never certain.
 */
function leftToImage({ old, next }: ContainerPair): Problem | undefined {
  const owner = settingOf(old, 'runAsUser');
  const usual = ownerOfFiles(next.container.image, databaseOf(next.container), undefined);
  if (!owner || owner === usual || containersWithFiles(next).some(changesOwner)) return undefined;
  const [had, has] = [old, next].map(({ workload }) => workload.pod.securityContext?.fsGroup);
  const group = had !== undefined && has === undefined ? ' The pod loses its fsGroup too.' : '';
  return {
    severity: 'warning',
    object: next.workload.object,
    message: `Container ${next.container.name} loses runAsUser ${owner}, to whom its files belong. It will run as the default user of its image, which may be unable to write them.${group}`,
    steps: [{ how: `Keep runAsUser: ${owner}, unless the image has that user by default.` }],
    scenarios: ['upgrade'],
  };
}

const writesFiles = (running: ContainerInVersion) =>
  keptMountsOf(running).some(({ readOnly }) => !readOnly);

/**
 * Whether the container runs `chown` and may be root, which `chown` requires. Without `runAsUser`
 * it may be root.
 */
const changesOwner = (running: ContainerInVersion) =>
  !settingOf(running, 'runAsUser') &&
  commandAndConfigTextsOf(running.container, running.workload, running.application).some((text) =>
    /\bchown\b/.test(text),
  );
