// envtest's API server without nodes: the embedded control plane in this process.
import { systemClock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import { systemRandom } from '../../core/base/random.ts';
import { selectControllers } from '../embedded/controller-names.ts';
import { startEmbedded } from '../embedded/embedded.ts';
import { nodelessOptions } from '../embedded/without-nodes.ts';
import { createAuditFile, readAuditPolicyFile } from '../host/lifecycle/audit-file.ts';
import { extraCaSource, extraCaPath } from '../host/network/extra-cas.ts';
import { createMemoryStore } from '../storage/memory-store.ts';
import type { HeldPort } from './hold-port.ts';
import type { RunningProgram } from './run-until-stopped.ts';
import { createSavedStore } from './saved-store.ts';
import type { ServerFlags } from './server-flags.ts';

export interface InProcessOptions {
  readonly port: HeldPort;
  readonly controllers: string;
  readonly dataDirectory: string | undefined;
  readonly warnings: readonly string[];
  readonly logger: Logger;
}

/** Throws OrdinalError. */
export async function startInProcess(
  { apiServer, admission, audit, featureGates, emulatedVersion }: ServerFlags,
  { port, controllers, dataDirectory, warnings, logger }: InProcessOptions,
): Promise<RunningProgram> {
  const policy = await readAuditPolicyFile(audit?.policy);
  const auditFile = audit && createAuditFile({ path: audit.log, logger });
  const store =
    dataDirectory === undefined
      ? createMemoryStore({ logger })
      : createSavedStore(dataDirectory, logger);
  const embedded = await startEmbedded({
    ...nodelessOptions(),
    clock: systemClock,
    random: systemRandom,
    logger,
    store,
    listen: { external: port.address },
    apiServer: { ...apiServer, warnings },
    layout: { nodes: [], ports: [], admission },
    moreAuthorities: extraCaSource(extraCaPath(process.env)),
    controllers: selectControllers(controllers, { hasNodes: false }),
    featureGates: new Map(Object.entries(featureGates)),
    emulatedVersion,
    auditLog: auditFile && { policy, write: (event) => auditFile.write(event) },
  });
  port.handTo(embedded.accept);
  return {
    async stop() {
      port.close();
      // The history is not worth saving: after a restart, kube-apiserver makes watchers list again.
      await store.compact(store.revision);
      await embedded.stop();
      await auditFile?.flush();
    },
  };
}
