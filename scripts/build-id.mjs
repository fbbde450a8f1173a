// Identifies a build by its sources, so that two builds of one version can be told apart. It does
// not use git, because a checkout may have changes and an archive has no history.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const isProgramSource = (path) =>
  /\.(tsx?|json)$/.test(path) && !/\.(test|fixture)\.|\/(testing|node_modules)\//.test(path);

export function buildId(root) {
  const sources = ['src', 'operators'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true })
      .map((path) => `${folder}/${path.replaceAll('\\', '/')}`)
      .filter(isProgramSource),
  );
  const hash = createHash('sha256');
  // package.json has the exact version of each bundled library.
  for (const path of ['package.json', ...sources.toSorted((a, b) => (a < b ? -1 : 1))])
    hash.update(`${path}\0`).update(readFileSync(join(root, path)));
  return hash.digest('hex').slice(0, 12);
}
