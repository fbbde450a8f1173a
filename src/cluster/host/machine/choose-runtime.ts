// Chooses the container runtime, and explains when pods cannot be sandboxed.
import { realpathSync } from 'node:fs';
import type { LogLevel } from '../../../core/base/console-logger.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { quotedOrdinal } from '../../../core/shell/printed-commands.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { RuntimeChoice } from '../lifecycle/serve-options.ts';
import { mainFinding } from './doctor-findings.ts';
import { sandboxAbilities } from './known-abilities.ts';
import { readMachineFacts } from './machine-facts.ts';

export interface RuntimeRequest {
  readonly nodes: number;
  readonly runtime: 'auto' | 'sandbox' | 'process';
  readonly output: 'text' | 'json';
  readonly logLevel: LogLevel;
}

export async function chooseRuntime(
  { nodes, runtime, output, logLevel }: RuntimeRequest,
  directory: DataDirectory,
  logger: Logger,
): Promise<RuntimeChoice> {
  if (nodes === 0) return { name: 'none' };
  if (runtime === 'process') return { name: 'process' };
  const abilities = await sandboxAbilities(directory);
  if (abilities.refusal === undefined) {
    assertSeenBySandbox(directory);
    return { name: 'sandbox', abilities };
  }
  const { why, remedy } = explain(abilities, abilities.refusal);
  if (runtime === 'sandbox') {
    throw new OrdinalError('ORD_NO_SANDBOX', `pods cannot be sandboxed: ${why}`, {
      action: `${remedy}; or use --runtime process`,
    });
  }
  if (output === 'json') logger.warn('pods run as plain processes', { reason: why, remedy });
  else if (logLevel !== 'error' && logLevel !== 'silent') {
    const what = 'pods run as plain processes of this machine, without images';
    printMessage(`ordinal: ${what}: ${why}`, `to fix this: ${remedy}`);
  }
  return { name: 'process' };
}

function explain(sandbox: SandboxAbilities, refusal: string) {
  const finding = mainFinding(readMachineFacts(sandbox));
  const command = finding?.remedies[0];
  return {
    why: finding?.cause ?? finding?.problem ?? refusal,
    remedy: command ? `\`${command}\`` : `see ${quotedOrdinal('doctor')}`,
  };
}

/**
 * Rejects a data directory under /run, which is invisible in the cluster namespace because that has
 * its own /run.
 */
function assertSeenBySandbox({ root }: DataDirectory): void {
  if (!`${realpathSync(root)}/`.startsWith('/run/')) return;
  throw new OrdinalError('ORD_DATA_DIR', `${root} is under /run, which sandboxed pods cannot use`, {
    action: 'choose another directory with --data-dir, or use --runtime process',
  });
}
