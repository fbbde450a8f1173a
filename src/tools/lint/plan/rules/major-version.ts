// Finds databases and applications whose new version cannot simply open the data of the old one.
import { catalogEntryOf } from '../../../catalog/plan/catalog.ts';
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import { variablesOf } from '../../../catalog/plan/data/data-paths.ts';
import { allContainers, containersOn } from '../../../catalog/plan/data/workload.ts';
import type { Database } from '../../../catalog/plan/database.ts';
import { imageNameOf } from '../../../catalog/plan/image.ts';
import { adviceFor, isBefore, judgeImages, versionOf } from '../../../catalog/plan/versions.ts';
import type { Change, Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { containerPairsOf, dataVolumeNamesOf, type ContainerPair } from '../kept-files.ts';
import { successorContainerOf } from '../successors.ts';
import { customResourceVersionRule } from './operated-versions.ts';

export const majorVersionRule: Rule = (change) => {
  // Only one problem per workload is reported, because a sidecar often has the database's image
  // too.
  const onDisks = containerPairsOf(change).flatMap((pairs) => pairs.flatMap(problemOf).slice(0, 1));
  // Duplicate messages are dropped, because several workloads of an application may use one
  // database.
  const said = new Set(onDisks.map(({ message }) => message));
  const elsewhere = containersIn(change, migratesDatabase)
    .flatMap(problemOf)
    .filter(({ message }) => !said.has(message) && said.add(message));
  const operated = customResourceVersionRule(change);
  // A workload that seems to gain a PVC gets only a warning. Its previous version may lack the PVC
  // merely because it was rendered with values that have since been renamed.
  const doubtful = containersIn(change, gainsDisk)
    .flatMap(problemOf)
    .filter(({ severity }) => severity === 'error')
    .map((problem): Problem => ({
      ...problem,
      severity: 'warning',
      message: `${problem.message} ${IF_PERSISTENT}`,
    }));
  return [...onDisks, ...elsewhere, ...doubtful, ...operated];
};

const IF_PERSISTENT =
  'With these values the previous version has no PVC, so this applies only if the installed one has.';

const migratesDatabase = ({ old }: ContainerPair) =>
  catalogEntryOf(old.container)?.application === 'with-database';

const gainsDisk = (pair: ContainerPair) =>
  dataVolumeNamesOf(pair.old).length === 0 &&
  containersOn(pair.next.workload, pair.next.workload.disks).includes(pair.next.container) &&
  !migratesDatabase(pair);

/** Pairs the containers of the workloads that keep their names, whether or not they have a PVC. */
function containersIn(
  { before, after }: Change,
  isWanted: (pair: ContainerPair) => boolean,
): ContainerPair[] {
  const pairs = [...before.workloads].flatMap(([identity, workload]) => {
    const next = after.workloads.get(identity);
    return (workload.pod.containers ?? []).flatMap((container) => {
      const successor = next && successorContainerOf(container, next);
      if (!next || !successor) return [];
      return {
        old: { container, workload, application: before },
        next: { container: successor, workload: next, application: after },
      };
    });
  });
  return pairs.filter(isWanted);
}

function problemOf({ old, next }: ContainerPair): Problem[] {
  const source = catalogEntryOf(old.container);
  const target = catalogEntryOf(next.container);
  if (!source || !target) return [];
  const found = judgeImages(
    { database: source, image: old.container.image },
    { database: target, image: next.container.image },
  );
  // An application migrates its data with every release, so that is not reported.
  if (!found || (target.application && found.kind === 'one-way')) return [];
  const isTooOld = isBefore(
    versionOf(old.container.image, source),
    target.versions?.oldestConverted,
  );
  const converter =
    found.kind === 'downgrade' || isTooOld
      ? undefined
      : allContainers(next.workload).find((container) => converts({ ...next, container }, target));
  const but = converter && found.isCertain ? ` Container ${converter.name} may convert it.` : '';
  const keep = `To upgrade the rest now, keep the image at ${old.container.image}.`;
  const advice =
    source === target
      ? adviceFor(found, target.versions)
      : 'Copy the data with a dump or by replication.';
  return [
    {
      severity: found.isCertain && !converter ? 'error' : 'warning',
      object: next.workload.object,
      message: `${found.change}, which ${found.effect}.${but}`,
      from: old.container.image,
      steps: [{ how: keep }, { how: advice }],
      scenarios: ['upgrade'],
    },
  ];
}

function converts(
  { container, workload, application }: ContainerInVersion,
  { versions }: Database,
): boolean {
  const { command = [], args = [] } = container;
  const switches = [...variablesOf(container, workload, application)].flatMap(([name, value]) =>
    value === 'false' ? [] : name,
  );
  const words = [imageNameOf(container), ...command, ...args, ...switches];
  return words.some((word) => versions?.converter?.test(word));
}
