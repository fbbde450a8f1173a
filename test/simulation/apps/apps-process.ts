// The real controllers of Deployments, ReplicaSets, Jobs and DaemonSets as one process.
import { createDaemonSetController } from '../../../src/cluster/controllers/daemonset/daemonset-controller.ts';
import { createDeploymentController } from '../../../src/cluster/controllers/deployment/deployment-controller.ts';
import { createJobController } from '../../../src/cluster/controllers/job/job-controller.ts';
import { createReplicaSetController } from '../../../src/cluster/controllers/replicaset/replicaset-controller.ts';
import { createInformerFactory } from '../../../src/core/client/informer-factory.ts';
import { internalErrors } from '../internal-errors.ts';
import type { Program } from '../supervised-process.ts';
import type { World } from '../world.ts';

const CONTROLLERS = [
  createDeploymentController,
  createReplicaSetController,
  createJobController,
  createDaemonSetController,
];

export function appsProgram(world: World): Program {
  return ({ process, client, random }) => {
    const { clock } = process;
    const logger = internalErrors(world, process.name);
    const informers = createInformerFactory({ client, clock, random, logger });
    const context = { client, informers, clock, random, logger };
    const controllers = CONTROLLERS.map((create) => create(context));
    void informers.start();
    for (const controller of controllers) void controller.start();
  };
}
