// `ordinal up --config`: the file gives the options that the command line does not.
import { existsSync, readFileSync } from 'node:fs';
import { decodeText } from '../../api/meta/text-encoding.ts';
import { errorMessage, OrdinalError } from '../../base/errors.ts';
import type { UpOptions } from '../lifecycle/up-options.ts';
import { readConfig } from './read-config.ts';

/** Not those of the last time when the file is silent: what is taken out of it is gone. */
const OF_THE_FILE = ['httpPort', 'httpsPort', 'registryPort'];

/** `-` is the standard input. Adds to `given`. Throws OrdinalError `ORD_CONFIG`. */
export function optionsOfFile(path: string, given: Set<string>): Partial<UpOptions> {
  const { options, registries, notes } = readConfig(
    readText(path),
    path === '-' ? 'the input' : path,
  );
  const mounted = new Set(
    options.layout?.nodes.flatMap(({ mounts }) => mounts.map((one) => one.hostPath)),
  );
  const absent = [...mounted]
    .filter((one) => !existsSync(one))
    .map((one) => `the directory ${one} to mount does not exist yet`);
  for (const note of [...notes, ...absent]) process.stderr.write(`ordinal: ${note}\n`);
  const taken = Object.entries(options).filter(
    ([name, value]) => !given.has(name) && (value !== undefined || OF_THE_FILE.includes(name)),
  );
  for (const [name] of taken) given.add(name);
  return { ...Object.fromEntries(taken), registries: registries ?? '' };
}

function readText(path: string): string {
  try {
    return decodeText(readFileSync(path === '-' ? 0 : path));
  } catch (cause) {
    const message = `cannot read the configuration file ${path}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_CONFIG', message, { cause });
  }
}
