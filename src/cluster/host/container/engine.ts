// Runs the host's container engine through the `docker` or `podman` command, which may come from
// Docker Desktop, Colima, OrbStack, Rancher Desktop or similar.
import { execFile, spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';

export const ENGINE_COMMANDS = ['docker', 'podman'] as const;
export type EngineCommand = (typeof ENGINE_COMMANDS)[number];

export interface ContainerEngine {
  readonly command: EngineCommand;
  /** Also true if Podman is installed as `docker`. */
  readonly isPodman: boolean;
}

export interface EngineCommandResult {
  readonly isDone: boolean;
  readonly isInstalled: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * The timeout for container engine commands, because an engine whose virtual machine hangs never
 * answers.
 */
const ANSWER_MS = 120_000;
const GREETING_MS = 30_000;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

const settings = () => ({ windowsHide: true, env: { ...process.env, DOCKER_CLI_HINTS: 'false' } });

/** Never rejects. */
export function tryEngineCommand(
  { command }: Pick<ContainerEngine, 'command'>,
  args: readonly string[],
  timeoutMs = ANSWER_MS,
): Promise<EngineCommandResult> {
  const limits = {
    timeout: timeoutMs,
    killSignal: 'SIGKILL' as const,
    maxBuffer: OUTPUT_BYTES_MAX,
  };
  return new Promise((resolve) => {
    execFile(command, args, { ...settings(), ...limits }, (error, stdout, stderr) => {
      const isInstalled = systemErrorCode(error) !== 'ENOENT';
      const complaint = error?.killed ? `no response within ${timeoutMs / 1000} s` : stderr;
      resolve({ isDone: !error, isInstalled, stdout, stderr: complaint });
    });
  });
}

/**
 * Runs a command of the container engine and returns its stdout. Throws OrdinalError `ORD_ENGINE`.
 */
export async function runEngineCommand(
  engine: ContainerEngine,
  args: readonly string[],
): Promise<string> {
  const { isDone, stdout, stderr } = await tryEngineCommand(engine, args);
  if (isDone) return stdout;
  throw new OrdinalError('ORD_ENGINE', `${engine.command} ${args[0]} failed: ${oneLine(stderr)}`);
}

export function spawnEngineCommand(
  { command }: Pick<ContainerEngine, 'command'>,
  args: readonly string[],
  stdio: StdioOptions = 'inherit',
): ChildProcess {
  return spawn(command, args, { ...settings(), stdio });
}

/** Resolves with 1 if the process could not be started or was killed. */
export function exitCodeOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('error', () => resolve(1)).once('close', (code) => resolve(code ?? 1));
  });
}

const WITHOUT_ENGINE =
  '`ordinal up --nodes 0` starts an API server without pods and needs no engine';

/** What to tell a user who has no container engine. */
interface EngineNeed {
  readonly reason: string;
  readonly action: string;
}

const FOR_PODS: EngineNeed = {
  reason: 'pods need a container engine on this machine',
  action: `${howToInstall(process.platform)}; ${WITHOUT_ENGINE}`,
};

/** The first of `commands` that runs. Throws OrdinalError `ORD_NO_ENGINE`. */
export async function findEngine(
  commands: readonly EngineCommand[] = ENGINE_COMMANDS,
  { reason, action }: EngineNeed = FOR_PODS,
): Promise<ContainerEngine> {
  const problems: OrdinalError[] = [];
  for (const command of commands) {
    const found = await probeEngine(command);
    if (found instanceof OrdinalError) problems.push(found);
    else if (found) return found;
  }
  if (problems[0]) throw problems[0];
  const message = `${reason}, but ${commands.join(' or ')} was not found`;
  throw new OrdinalError('ORD_NO_ENGINE', message, { action });
}

/** Returns undefined if the command is not installed. */
async function probeEngine(
  command: EngineCommand,
): Promise<ContainerEngine | OrdinalError | undefined> {
  const version = await tryEngineCommand({ command }, ['--version'], GREETING_MS);
  if (!version.isInstalled) return undefined;
  const engine = { command, isPodman: /podman/i.test(version.stdout) };
  const { isDone, stderr } = await tryEngineCommand(engine, ['ps', '--quiet'], GREETING_MS);
  if (isDone) return (await runsWindows(engine)) ? forWindows(command) : engine;
  const isMachine = engine.isPodman && process.platform !== 'linux';
  const message = `${command} does not respond: ${oneLine(stderr)}`;
  const action = isMachine ? 'start it: podman machine start' : 'start the container engine';
  return new OrdinalError('ORD_NO_ENGINE', message, { action });
}

async function runsWindows(engine: ContainerEngine): Promise<boolean> {
  if (engine.isPodman || process.platform !== 'win32') return false;
  const { stdout } = await tryEngineCommand(engine, ['version', '--format', '{{.Server.Os}}']);
  return stdout.trim() === 'windows';
}

function forWindows(command: EngineCommand): OrdinalError {
  const action = 'switch it to Linux containers';
  return new OrdinalError('ORD_NO_ENGINE', `${command} runs Windows containers`, { action });
}

function howToInstall(platform: NodeJS.Platform): string {
  if (platform === 'darwin') return 'install one: brew install colima docker && colima start';
  if (platform === 'win32') return 'install one: winget install Docker.DockerDesktop';
  return 'install one, or omit --in';
}

const oneLine = (text: string) =>
  text
    .trim()
    .replaceAll(/\s*\n\s*/g, '; ')
    .slice(0, 600);
