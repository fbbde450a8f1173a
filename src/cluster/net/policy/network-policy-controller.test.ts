// From policies, pods and namespaces in the API to who enforces them, and back.
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { ipv4Text } from '../../../core/api/meta/ip-address.ts';
import { networkPolicies } from '../../../core/api/other-resources.ts';
import { namespaces, pods } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import {
  createNetworkPolicyController,
  type NetworkPolicyController,
} from './network-policy-controller.ts';
import type { PolicyPlan } from './plan/plan-policies.ts';
import { testPod, testPolicy } from './plan/policies.fixture.ts';
import { NOT_ENFORCED_ANNOTATION } from './plan/policy-meaning.ts';

const WALL = { namespace: 'x', name: 'wall' };
let client: Client;
let feeder: NetworkPolicyController;
let plans: (PolicyPlan | undefined)[];
let written: Promise<void>;
let setObstacle: (obstacle: string | undefined) => void;

beforeEach(async () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  client = createClient(createFakeApi({ clock, random }).transport);
  const informers = createInformerFactory({ client, clock, random, logger: silentLogger });
  plans = [];
  let obstacle: string | undefined;
  feeder = createNetworkPolicyController(
    { client, informers, clock, random, logger: silentLogger },
    {
      dnsAddress: '10.96.0.10',
      enforcer: {
        obstacle: () => obstacle,
        enforce(plan) {
          plans.push(plan());
          return (written = Promise.resolve());
        },
        onObstacle(listener) {
          setObstacle = (next) => {
            obstacle = next;
            listener();
          };
        },
      },
    },
  );
  await informers.start();
  await feeder.start();
  onTestFinished(async () => {
    await feeder.stop();
    await informers.stop();
  });
});

async function startPod(key: string, address: string) {
  const pod = await client.resource(pods).create(testPod(key));
  await settle();
  return { pod, guarded: feeder.guardPod(pod, address) };
}

async function createWall(...from: object[]): Promise<void> {
  await client.resource(networkPolicies).create(testPolicy('x/a', { ingress: [{ from }] }));
  await settle();
}

const admitted = () =>
  plans.at(-1)?.ingress.allowRules.flatMap(({ from }) => from.map(([first]) => ipv4Text(first)));

it('without NetworkPolicies, a starting pod does not wait and no rules are planned', async () => {
  expect((await startPod('x/a', '10.244.0.2')).guarded).toBeUndefined();
  expect(plans).toEqual([undefined]);
});

it('a starting pod waits until the rules include its IP address, even before the address is in its status', async () => {
  await createWall({ podSelector: {} });
  const { pod, guarded } = await startPod('x/a', '10.244.0.2');
  expect(guarded).toBe(written);
  expect(admitted()).toEqual(['10.244.0.2']);
  // Its next container needs no others.
  const count = plans.length;
  expect(feeder.guardPod(pod, '10.244.0.2')).toBe(written);
  expect(plans).toHaveLength(count);
});

it('the rules are updated when pod or namespace labels change, and when a policy is deleted', async () => {
  const chosen = { matchLabels: { chosen: 'yes' } };
  const label = { type: 'merge', body: { metadata: { labels: chosen.matchLabels } } } as const;
  const metadata = { name: 'y' };
  await client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  await startPod('x/a', '10.244.0.2');
  await startPod('x/b', '10.244.0.3');
  await startPod('y/a', '10.244.1.2');
  await createWall({ podSelector: chosen }, { namespaceSelector: chosen });
  expect(admitted()).toEqual([]);
  await client.resource(pods).patch({ namespace: 'x', name: 'b' }, label);
  await settle();
  expect(admitted()).toEqual(['10.244.0.3']);
  await client.resource(namespaces).patch(metadata, label);
  await settle();
  expect(admitted()).toEqual(['10.244.0.3', '10.244.1.2']);
  await client.resource(networkPolicies).delete(WALL);
  await settle();
  expect(plans.at(-1)).toBeUndefined();
});

it('a NetworkPolicy has an annotation with the reason for as long as it is not enforced', async () => {
  await createWall();
  const noteAfter = async (obstacle: string | undefined) => {
    setObstacle(obstacle);
    await settle();
    const { metadata } = await client.resource(networkPolicies).get(WALL);
    return metadata.annotations?.[NOT_ENFORCED_ANNOTATION];
  };
  expect(await noteAfter('there is no nft')).toBe('there is no nft');
  expect(await noteAfter(undefined)).toBeUndefined();
});
