// Feeds Services from the API to the data plane, and reports the state of their ports back.
import type { Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createPortReporter } from './port-reporter.ts';
import { createTrafficFeeder, type TrafficFeederOptions } from './traffic-feeder.ts';

/** Subscribes to the informers immediately. Call `start()` once they have synced. */
export function createServiceTraffic(
  context: ControllerContext,
  options: Pick<TrafficFeederOptions, 'served' | 'follower' | 'portMappings'>,
): Runnable {
  const reporter = createPortReporter(context);
  const { report } = reporter;
  const feeder = createTrafficFeeder({ ...options, informers: context.informers, report });
  return {
    async start() {
      await reporter.start();
      await feeder.start();
    },
    async stop() {
      await feeder.stop();
      await reporter.stop();
    },
  };
}
