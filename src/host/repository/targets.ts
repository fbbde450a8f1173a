// What an application installs and where, as far as that is known without rendering it.
import { posix } from 'node:path';
import { mappingsAt, textAt } from './fields.ts';
import type { Node } from './node.ts';
import { KUSTOMIZATION_NAMES, readKustomization } from './render/kustomization-file.ts';
import type { Revision } from './revision.ts';

export function targetsOf({ application, destination }: Node, { tree }: Revision): string[] {
  const inflated = application.inputs
    .filter((file) => KUSTOMIZATION_NAMES.includes(posix.basename(file)))
    .flatMap((file) =>
      readable(() => {
        const { content } = readKustomization(tree, posix.dirname(file), { dropsUnknown: true });
        return mappingsAt(content, 'helmCharts').map((chart) =>
          [
            textAt(chart, 'namespace') ?? textAt(content, 'namespace'),
            textAt(chart, 'releaseName'),
            textAt(chart, 'name'),
          ].join(),
        );
      }),
    );
  return [`cluster ${destination}`, ...readable(() => application.targets?.() ?? []), ...inflated];
}

/** The render reports what cannot be read. */
function readable(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch {
    return [];
  }
}
