// A cluster with a container that uses an image, as its node's runtime writes it down.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** `layers`: of an image that is a volume. */
export function recordContainer(
  runtimeDirectory: string,
  imageId: string | undefined,
  layers: readonly string[] = [],
): void {
  const folder = join(runtimeDirectory, 'node', 'c', 'one');
  mkdirSync(folder, { recursive: true });
  const config = { imageId, image: 'app:dev', mounts: [{ layers }] };
  const record = { sandboxId: 'pod', config };
  writeFileSync(join(folder, 'container.json'), JSON.stringify(record));
}
