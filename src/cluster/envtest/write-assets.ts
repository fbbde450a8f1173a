// Writes the folder for KUBEBUILDER_ASSETS.
import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { cacheDirectory } from '../host/directory/cache-directory.ts';
import { serverV8Flags } from '../host/lifecycle/process-settings.ts';
import { programBuildHash, programPath } from '../host/program-path.ts';
import { envtestScripts, SCRIPT_MARK } from './scripts.ts';
import { readEnvtestVariables } from './variables.ts';

/**
 * Larger files are not read. The limit is far above the size of our scripts, and far below that of
 * the real binaries.
 */
const SCRIPT_BYTES_MAX = 64 * 1024;
const ANOTHER_FOLDER = 'choose another folder with --dir';

/** Returns the absolute path of the folder. Throws OrdinalError. */
export async function writeAssets(chosenFolder: string | undefined): Promise<string> {
  if (process.platform === 'win32') {
    throw new OrdinalError('ORD_ENVTEST', 'the programs for envtest need a POSIX shell', {
      action: 'run the tests in WSL',
    });
  }
  // Validate the environment variables here, because envtest hides the output of the programs that
  // read them later.
  const variables = readEnvtestVariables(process.env);
  if (variables.controllers !== '') {
    const { selectControllers } = await import('../embedded/controller-names.ts');
    selectControllers(variables.controllers, { hasNodes: variables.nodes > 0 });
  }
  const scripts = envtestScripts({
    etcd: [process.execPath, programPath('envtest-etcd')],
    apiServer: [process.execPath, ...serverV8Flags(), programPath('envtest-api-server')],
  });
  const build = programBuildHash('envtest-api-server');
  const folder = resolve(chosenFolder ?? cacheFolder({ scripts, variables, build }));
  const files = Object.entries(scripts).map(([name, text]) => ({ path: join(folder, name), text }));
  try {
    const outdated = files.filter(({ path, text }) => readOwnScript(path) !== text);
    mkdirSync(folder, { recursive: true, mode: chosenFolder === undefined ? 0o700 : 0o777 });
    for (const { path, text } of outdated) replaceScript(path, text);
  } catch (cause) {
    const message = `cannot write the programs for envtest to ${folder}: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_ENVTEST', message, { action: ANOTHER_FOLDER, cause });
  }
  return folder;
}

/**
 * The default assets folder, whose name is a hash of everything that affects the server. `go test`
 * reuses cached results while KUBEBUILDER_ASSETS is the same, and does not notice the variables
 * that our programs read.
 */
function cacheFolder(identity: object): string {
  const cache = cacheDirectory();
  if (cache === undefined) {
    const message = 'there is no cache directory, because this user has no home directory';
    throw new OrdinalError('ORD_ENVTEST', message, { action: ANOTHER_FOLDER });
  }
  const hash = createHash('sha256').update(JSON.stringify(identity)).digest('hex');
  return join(cache, 'envtest', hash.slice(0, 12));
}

/** Undefined if the file is missing. Throws if it is not ours, such as a real kube-apiserver. */
function readOwnScript(path: string): string | undefined {
  const file = lstatSync(path, { throwIfNoEntry: false });
  if (!file) return undefined;
  const text = file.isFile() && file.size <= SCRIPT_BYTES_MAX ? readFileSync(path, 'utf8') : '';
  if (text.split('\n')[1] !== SCRIPT_MARK) throw new Error(`${path} is another program`);
  // Treat a script that is not executable as missing, because a CI cache may have dropped its mode.
  return (file.mode & 0o100) === 0 ? undefined : text;
}

/** Replaces the script atomically, because tests may be running it. */
function replaceScript(path: string, text: string): void {
  const staging = `${path}.${process.pid}.new`;
  writeFileSync(staging, text, { mode: 0o755 });
  renameSync(staging, path);
}
