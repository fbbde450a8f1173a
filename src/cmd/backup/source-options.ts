// Turns the flags of a restore or a verification into the options of its function.
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import type { OutputOption } from '../print-untrusted.ts';
import { progressLine } from '../progress-line.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export interface SourceOptions extends ClusterOptions, OutputOption {
  readonly timeout?: number;
  readonly minReady?: number;
  readonly identity?: readonly string[];
}

export const withSource = <Options extends SourceOptions>(
  from: string,
  set: string | undefined,
  options: Options,
) => ({
  ...options,
  from,
  set,
  identityFiles: options.identity,
  timeoutMs: options.timeout,
  minReadyMs: options.minReady,
  environment: process.env,
  signal: untilInterrupted(),
  warn,
  onProgress: progressLine(),
});
