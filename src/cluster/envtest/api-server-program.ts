// The program `kube-apiserver`: Ordinal's control plane behind the flags that envtest passes.
import { isIP } from 'node:net';
import { gitVersion } from '../../core/api/emulated-version.ts';
import { systemClock } from '../../core/base/clock.ts';
import { createConsoleLogger } from '../../core/base/console-logger.ts';
import { EXTRA_CA_VARIABLE } from '../host/network/extra-cas.ts';
import type { ProgramHost } from '../host/run-program.ts';
import { findDataDirectory } from './find-data-directory.ts';
import { flagError, Flags } from './flags.ts';
import { holdPort } from './hold-port.ts';
import { printWarnings, runUntilStopped, type RunningProgram } from './run-until-stopped.ts';
import { SAVED_CA_CERTS_VARIABLE } from './scripts.ts';
import { readEnvtestVariables } from './variables.ts';

const NAME = 'kube-apiserver';
/**
 * The delay before V8's code cache is saved. By then a test suite has installed its CRDs, so the
 * cache includes the code for CRDs.
 */
const KEEP_CODE_AFTER_MS = 2000;
/** The lowest `--v` level at which kube-apiserver logs debug details. */
const DEBUG_VERBOSITY = 4;

export function main({ keepCompiledCode }: ProgramHost): Promise<never> {
  const authorities = process.env[SAVED_CA_CERTS_VARIABLE];
  if (authorities) process.env[EXTRA_CA_VARIABLE] = authorities;
  return runUntilStopped(NAME, async () => {
    const started = await startApiServer(new Flags(process.argv.slice(2)));
    systemClock.schedule(KEEP_CODE_AFTER_MS, keepCompiledCode);
    return started;
  });
}

async function startApiServer(flags: Flags): Promise<RunningProgram> {
  const variables = readEnvtestVariables(process.env);
  if (flags.text('version') !== undefined) {
    process.stdout.write(`Kubernetes ${gitVersion(variables.emulatedVersion)}\n`);
    // Skip the exit handlers. They would save the code cache of this run, which lacks the server's
    // code.
    process.removeAllListeners('exit').exit(0);
  }
  const address = readAddress(flags);
  const port = variables.nodes === 0 ? await holdPort(address) : undefined;
  const isVerbose = (flags.integer('v', 100) ?? 0) >= DEBUG_VERBOSITY;
  const logLevel = isVerbose ? 'debug' : variables.logLevel;
  const write = (line: string) => process.stderr.write(line);
  const logger = createConsoleLogger({ level: logLevel, json: false, write, nowMs: Date.now });
  const dataDirectory = await findDataDirectory(flags);
  const { readServerFlags } = await import('./server-flags.ts');
  const settings = await readServerFlags(flags, { address, variables });
  const ignored = flags.warnings();
  printWarnings(NAME, ignored);
  const warnings = ignored.map((warning) => `${NAME} (Ordinal): ${warning}`);
  if (port) {
    const { startInProcess } = await import('./start-in-process.ts');
    const { controllers } = variables;
    return await startInProcess(settings, { port, controllers, dataDirectory, warnings, logger });
  }
  const { startWithNodes } = await import('./start-with-nodes.ts');
  return await startWithNodes(settings, {
    variables: { ...variables, logLevel },
    warnings,
    logger,
  });
}

function readAddress(flags: Flags): { host: string; port: number } {
  // kube-apiserver's default is 0.0.0.0, which a test does not need.
  const host = flags.text('bind-address') ?? '127.0.0.1';
  if (isIP(host) === 0) throw flagError('bind-address', `must be an IP address, not "${host}"`);
  const port = flags.integer('secure-port', 65_535) ?? 6443;
  if (port === 0) throw flagError('secure-port', 'must not be 0');
  return { host, port };
}
