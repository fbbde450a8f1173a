// envtest's API server with nodes: an `ordinal up` that ends with this process.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logger } from '../../core/base/logger.ts';
import type { ApiServerSettings } from '../embedded/api-server-settings.ts';
import type { ClusterLayout } from '../embedded/layout.ts';
import { startTemporaryCluster } from '../host/lifecycle/temporary-cluster.ts';
import type { RunningProgram } from './run-until-stopped.ts';
import type { ServerFlags } from './server-flags.ts';
import type { EnvtestVariables } from './variables.ts';

export interface WithNodesOptions {
  readonly variables: EnvtestVariables;
  readonly warnings: readonly string[];
  readonly logger: Logger;
}

/** Throws OrdinalError as `ordinal up` does. */
export async function startWithNodes(
  { apiServer, admission, audit, featureGates, emulatedVersion }: ServerFlags,
  { variables, warnings, logger }: WithNodesOptions,
): Promise<RunningProgram> {
  // Pass the settings in a file, because they contain keys and other users can read a process's
  // arguments.
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-envtest-'));
  const apiServerFile = join(folder, 'api-server.json');
  const settings: ApiServerSettings = { ...apiServer, warnings };
  const layout: ClusterLayout = { nodes: [], ports: [], admission, apiServerFile };
  const gates = Object.entries(featureGates).map(([name, isOn]) => `${name}=${isOn}`);
  const options = {
    nodes: variables.nodes,
    controllers: variables.controllers,
    images: variables.images,
    runtime: variables.runtime,
    durability: 'memory',
    // Use free ports, because the clusters of several test packages run at the same time.
    port: 0,
    'http-port': 0,
    'https-port': 0,
    'registry-port': 0,
    'log-level': variables.logLevel,
    'emulated-version': emulatedVersion,
    'feature-gates': gates.join(),
    layout: JSON.stringify(layout),
    ...(audit && { 'audit-log': audit.log, 'audit-policy-file': audit.policy }),
  };
  try {
    writeFileSync(apiServerFile, JSON.stringify(settings), { mode: 0o600 });
    const words = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    return await startTemporaryCluster(words, logger);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
