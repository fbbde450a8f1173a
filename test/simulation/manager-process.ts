// The real controllers other than the StatefulSet controller, as one process.
import { NODE_MONITOR_PERIODS } from '../../src/cluster/controllers/nodelifecycle/nodelifecycle-controller.ts';
import {
  noVolumeBackend,
  type VolumeBackend,
} from '../../src/cluster/controllers/persistentvolume/volume-backend.ts';
import { selectControllers } from '../../src/cluster/embedded/controller-names.ts';
import { createControllers } from '../../src/cluster/embedded/controllers.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import type { Database } from './database.ts';
import { internalErrors } from './internal-errors.ts';
import type { Program } from './supervised-process.ts';
import type { World } from './world.ts';

const CONTROLLERS = [
  'garbage-collector',
  'scheduler',
  'persistentvolume-binder',
  'persistentvolumeclaim-protection',
  'persistentvolume-protection',
  'pod-garbage-collector',
  'node-lifecycle',
  'taint-eviction',
  'disruption',
];

export interface ManagerProgramOptions {
  readonly world: World;
  readonly emulatedVersion: '1.36' | '1.37';
  readonly featureGates: ReadonlyMap<string, boolean>;
  readonly database: Database | undefined;
  /** The names of further controllers. */
  readonly more?: readonly string[];
}

/**
 * Their file systems grow only while nobody uses them, and then keep that size, as real ones do.
 */
function heldVolumes(database: Database): VolumeBackend {
  const sizes = new Map<string, string>();
  return {
    ...noVolumeBackend,
    async grow({ metadata: { name = '' } }, storage) {
      if (database.isIdle(name)) sizes.set(name, storage);
      return sizes.get(name) === storage;
    },
  };
}

export function managerProgram(options: ManagerProgramOptions): Program {
  const { world, emulatedVersion, featureGates, database } = options;
  // The disks outlive the process.
  const backend = database && heldVolumes(database);
  return ({ process, client, random }) => {
    const { clock } = process;
    const logger = internalErrors(world, process.name);
    const informers = createInformerFactory({ client, clock, random, logger });
    const context = { client, informers, clock, random, logger };
    const controllers = createControllers(
      selectControllers([...CONTROLLERS, ...(options.more ?? [])].join(','), { hasNodes: true }),
      context,
      {
        featureGates,
        emulatedVersion,
        rootCa: '',
        // Nobody asks for certificates, tokens and types here.
        signCertificate: () => '',
        issueToken: () => '',
        servedTypes: {
          resources: () => [],
          schemaOf: () => Promise.resolve(undefined),
          loadExpressions: () => Promise.resolve(),
        },
        remoteTypes: { resources: () => [], silent: () => [], subscribe: () => () => {} },
        volumesDirectory: '/volumes',
        volumeBackend: backend ?? noVolumeBackend,
        nodeMonitor: NODE_MONITOR_PERIODS,
      },
    );
    void informers.start();
    for (const controller of controllers) void controller.start();
  };
}
