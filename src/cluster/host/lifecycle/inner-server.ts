// The server program that launch.ts starts. It reads its options, serves, and reports when it is
// ready. To start faster, it has no command line to parse.
import { closeSync, writeSync } from 'node:fs';
import { createConsoleLogger } from '../../../core/base/console-logger.ts';
import { OrdinalError, errorMessage, isDiskFull } from '../../../core/base/errors.ts';
import { untilStopped } from '../../../core/base/until-stopped.ts';
import { clusterAddressPlan } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { dataDirectory } from '../directory/data-directory.ts';
import {
  createImageChannel,
  createOutsideDialer,
  startNetworkProcess,
} from '../network/dial-host.ts';
import type { ProgramHost } from '../run-program.ts';
import { tolerateUnreadOutput } from '../unread-output.ts';
import { surviveFullDisk } from './full-disk.ts';
import {
  INHERITED_DESCRIPTORS,
  LAUNCH_ENVIRONMENT,
  type ServerReport,
  type LaunchMessage,
} from './launch.ts';
import { createLogSink } from './log-sink.ts';
import { serverEnvironment } from './process-settings.ts';
import { serve, type RunningServer } from './serve.ts';
import { withStopReport } from './stop-report.ts';

export async function main(host: ProgramHost): Promise<void> {
  // Keeps the process alive, because the timers and signals that the code below waits for do not.
  setInterval(() => {}, 2 ** 30);
  tolerateUnreadOutput();
  process.exit(await run(host));
}

async function run({ keepCompiledCode }: ProgramHost): Promise<number> {
  const text = process.env[LAUNCH_ENVIRONMENT];
  if (text === undefined) {
    process.stderr.write('ordinal: this program can only be started by `ordinal up`\n');
    return 1;
  }
  // Child processes must not inherit these variables.
  for (const name of [LAUNCH_ENVIRONMENT, ...Object.keys(serverEnvironment)]) {
    delete process.env[name];
  }
  const { serve: options, log, logFile } = JSON.parse(text) as LaunchMessage;
  const write = createLogSink({ path: logFile });
  const logger = createConsoleLogger({ ...log, write, nowMs: Date.now });
  surviveFullDisk(logger);
  let running: RunningServer;
  try {
    const plan = clusterAddressPlan(dataDirectory(options.dataDir).runtime);
    const dial = process.send && createOutsideDialer(plan);
    running = await serve(
      options,
      logger,
      dial && { ...dial, startNetworkProcess, images: createImageChannel },
    );
  } catch (error) {
    report({ error: complaint(error, options.dataDir) });
    logger.debug('the server did not start', { stack: error instanceof Error ? error.stack : '' });
    return 1;
  }
  report({ ready: running.ready });
  setImmediate(keepCompiledCode);
  try {
    return await untilStopped(
      withStopReport(running, { ...options, logger: log.json ? logger : undefined }),
    );
  } catch (error) {
    logger.error('the server exited before its shutdown was complete', {
      error: errorMessage(error),
    });
    return 1;
  }
}

function complaint(error: unknown, dataDir: string) {
  if (isDiskFull(error)) {
    return {
      code: 'ORD_DISK_FULL' as const,
      message: `the disk of ${dataDir} is full`,
      action: 'free some disk space',
    };
  }
  const { code, action } =
    error instanceof OrdinalError ? error : { code: 'ORD_SERVE' as const, action: undefined };
  return { code, message: errorMessage(error), action };
}

function report(message: ServerReport): void {
  writeSync(INHERITED_DESCRIPTORS.ready, JSON.stringify(message));
  closeSync(INHERITED_DESCRIPTORS.ready);
}
