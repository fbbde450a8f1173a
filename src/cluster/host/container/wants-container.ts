// Decides whether `ordinal up` should run the cluster in a container.
import { dataDirectory } from '../directory/data-directory.ts';
import { withLastOptions } from '../lifecycle/last-options.ts';
import type { UpOptions } from '../lifecycle/up-options.ts';
import { IS_LINUX } from '../process/known-process.ts';
import { isInContainer } from './container-record.ts';

export function wantsContainer(asked: UpOptions): boolean {
  const directory = dataDirectory(asked.dataDir);
  if (asked.given.has('in') || isInContainer(directory)) return true;
  return !IS_LINUX && withLastOptions(asked, directory).nodes > 0;
}
