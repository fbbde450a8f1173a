// Finds new start scripts that can delete a data directory.
import type { ContainerInVersion } from '../../../catalog/plan/data/container-settings.ts';
import {
  dataPathsOf,
  isDataSetting,
  volumePathOf,
  commandAndConfigTextsOf,
  variablesOf,
} from '../../../catalog/plan/data/data-paths.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { containersWithFiles, containerPairsOf, dataVolumeNamesOf } from '../kept-files.ts';

export const filesDeleted: Rule = (change) =>
  containerPairsOf(change).flatMap(([pair]): Problem[] => {
    const deletions = pair ? deletionsIn(pair.next) : [];
    if (!pair || deletions.length === 0) return [];
    const known = new Set(deletionsIn(pair.old).map(({ place }) => place));
    const added = deletions.find(({ place }) => !known.has(place));
    if (!added) return [];
    return [
      {
        // This is only a warning, because the manifests do not show whether the script's conditions
        // hold.
        severity: 'warning',
        object: pair.next.workload.object,
        message: `A new script of container ${added.container} can delete ${added.path}, where the data is.`,
        steps: [
          { how: 'Read under which conditions it does, and take a backup before you upgrade.' },
        ],
        losesData: true,
        scenarios: ['upgrade'],
      },
    ];
  });

/** The commands of a pod that delete the whole of a volume with data, or a data directory on it. */
function deletionsIn(pod: ContainerInVersion) {
  const containers = containersWithFiles(pod);
  const volumes = dataVolumeNamesOf(pod);
  const placeOn = ({ container }: ContainerInVersion, path: string) => {
    const place = volumePathOf(container, path);
    return place && volumes.includes(place.volume)
      ? `${place.volume}:${place.path.replace(/\/?$/, '/')}`
      : [];
  };
  const directories = containers.flatMap((located) => {
    const settings = [...dataPathsOf(located.container, located.workload, located.application)];
    const paths = [
      ...settings.flatMap(([name, path]) => (isDataSetting(name) ? path : [])),
      ...(located.container.volumeMounts ?? []).map(({ mountPath }) => mountPath),
    ];
    return paths.flatMap((path) => placeOn(located, path));
  });
  return containers.flatMap((located) =>
    removedPaths(located).flatMap((path) =>
      [placeOn(located, path)]
        .flat()
        .filter((place) => directories.some((directory) => directory.startsWith(place)))
        .map((place) => ({ place, path, container: located.container.name })),
    ),
  );
}

const ASSIGNMENT = /^[ \t]*(?:export |local )?(\w+)=["']?([^\s"';]+)/gm;
const RECURSIVE_REMOVAL = /\brm((?:[ \t]+-[\w-]+)+)[ \t]+([^\n;&|]+)/g;
/** Linux's PATH_MAX. It also stops the exponential expansion of nested variables. */
const PATH_LENGTH_MAX = 4096;

function removedPaths({ container, workload, application }: ContainerInVersion): string[] {
  const script = commandAndConfigTextsOf(container, workload, application).join('\n');
  const removals = [...script.matchAll(RECURSIVE_REMOVAL)].filter(([, flags = '']) =>
    /\s-\w*r|--recursive/i.test(flags),
  );
  if (removals.length === 0) return [];
  const variables = variablesOf(container, workload, application);
  const expand = (text: string) =>
    text
      .replaceAll(
        /\$[{(]?(\w+)(?::\?)?[})]?/g,
        (whole, name: string) => variables.get(name) ?? whole,
      )
      .slice(0, PATH_LENGTH_MAX);
  for (const [, name = '', value = ''] of script.matchAll(ASSIGNMENT))
    variables.set(name, expand(value));
  return removals
    .flatMap(([, , words = '']) => words.replaceAll(/["']/g, '').trim().split(/\s+/))
    .map((word) => expand(word).replace(/\/\*$/, ''))
    .filter((path) => path.startsWith('/'));
}
