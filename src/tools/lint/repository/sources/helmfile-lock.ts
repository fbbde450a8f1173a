// The lock file of a helmfile, which decides the versions of the charts of its repositories.
import { posix } from 'node:path';
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { buildError } from '../../render/application-source.ts';
import { mappingsAt, textAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { readMapping, type ChartLocation } from '../render/assemble-chart.ts';
import { lockedVersion } from '../render/chart-lock.ts';
import type { HelmfileState } from './helmfile-state.ts';

export function lockFileOf({ file, content }: HelmfileState): string {
  const given = textAt(content, 'lockFilePath');
  return given === undefined
    ? `${file.replace(/\.ya?ml(\.gotmpl)?$/, '')}.lock`
    : pathFrom(posix.dirname(file), given);
}

export function withLockedVersion(
  place: ChartLocation,
  release: JsonObject,
  { state, tree }: { state: HelmfileState; tree: FileTree },
): ChartLocation {
  const file = lockFileOf(state);
  const [repository] = textAt(release, 'chart')?.split('/') ?? [];
  const isListed = mappingsAt(state.content, 'repositories').some(
    ({ name }) => name === repository,
  );
  if ('tree' in place || !isListed || !tree.isFile(file)) return place;
  const entries = mappingsAt(readMapping(file, tree.text(file)), 'dependencies');
  const version = lockedVersion(entries, place.name, place.version);
  if (version !== undefined) return { ...place, version };
  throw buildError(
    `${file} has no version of the chart ${place.name} that fits, so helmfile fails until you run helmfile deps`,
  );
}
