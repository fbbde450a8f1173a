// What an application installs and where, as far as that is known without rendering it.
import { posix } from 'node:path';
import { mappingsAt, orElse, textAt } from './fields.ts';
import { pathFrom } from './git/file-tree.ts';
import type { Node } from './node.ts';
import { readMapping } from './render/assemble-chart.ts';
import { helmChartsIn } from './render/kustomization-file.ts';
import type { Revision } from './revision.ts';

export function targetsOf({ application, destination }: Node, revision: Revision): string[] {
  const charts = application.inputs.flatMap((file) =>
    orElse(() => [...helmChartsIn(file, revision), ...dependenciesIn(file, revision)], []),
  );
  return [
    `cluster ${destination}`,
    ...orElse(() => application.targets?.() ?? [], []),
    ...charts.map((chart) =>
      ['namespace', 'releaseName', 'alias', 'name'].map((field) => textAt(chart, field)).join(),
    ),
  ];
}

/** The dependencies of a vendored subchart are left out, because they change with its version. */
function dependenciesIn(file: string, { tree }: Revision) {
  const outer = pathFrom(posix.dirname(file), '../../Chart.yaml');
  if (posix.basename(file) !== 'Chart.yaml' || tree.isFile(outer)) return [];
  return mappingsAt(readMapping(file, tree.text(file)), 'dependencies');
}
