// Proofs of when the pod of a lost node is removed.
import { expect, it } from 'vitest';
import { leases, pods } from '../../../core/api/resources.ts';
import { isLeaseFreeFor } from '../plan/fencing/guard-container.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { useController, namespace } from '../testing/controller-test-kit.ts';
import { LostPods } from './lost-pods.ts';

const kit = useController(DEFAULT_OPTIONS);

/** Asks for the release of web-0, and says whether it is gone and when to ask again. */
async function released(lostPods: LostPods, later: number[]) {
  later.length = 0;
  await lostPods.release(kit.set(), kit.pod('web-0'), 20);
  return { isGone: !kit.podNames().includes('web-0'), later: [...later] };
}

/** A member whose lease is held by `holder`, by default itself. */
async function lostMember(holder?: string) {
  await kit.create({ replicas: 1 });
  await kit.controller.stop();
  const uid = kit.pod('web-0').metadata.uid ?? '';
  const api = kit.client.resource(leases);
  const name = { namespace, name: 'web-0' };
  // A clock that is years behind.
  const spec = { holderIdentity: holder ?? uid, renewTime: '2001-01-01T00:00:00.000000Z' };
  await api.create({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: name, spec });
  const later: number[] = [];
  const newController = () =>
    new LostPods({
      client: kit.client,
      clock: kit.clock,
      recorder: { event: () => {} } as never,
      enqueueAfter: (_key, delayMs) => void later.push(delayMs),
    });
  let lostPods = newController();
  return {
    uid,
    ask: () => released(lostPods, later),
    restart: () => void (lostPods = newController()),
    holder: async () => (await api.get(name)).spec?.holderIdentity ?? '',
    renew: async () => {
      const lease = await api.get(name);
      await api.update({ ...lease, spec: { ...lease.spec, leaseTransitions: 1 } });
    },
  };
}

it('OS-603: a lost pod is deleted once its Lease has been unchanged for its duration on our clock', async () => {
  const { ask, renew, holder } = await lostMember('x');
  expect(await ask()).toEqual({ isGone: false, later: [21_000] });
  await kit.pass(15_000);
  expect(await ask()).toEqual({ isGone: false, later: [6000] });
  await renew();
  expect(await ask()).toEqual({ isGone: false, later: [21_000] });
  await kit.pass(21_000);
  expect(await ask()).toEqual({ isGone: true, later: [] });
  expect(await kit.client.resource(pods).list({ namespace })).toMatchObject({ items: [] });
  expect(await holder()).toBe('x');
});

it('OS-604: a replacement pod can take the Lease at once after the controller has waited for it to expire', async () => {
  const { uid, ask, holder } = await lostMember();
  await ask();
  await kit.pass(20_000);
  expect(await ask()).toMatchObject({ isGone: false });
  expect(isLeaseFreeFor('successor', await holder())).toBe(false);
  await kit.pass(1000);
  expect(await ask()).toMatchObject({ isGone: true });
  expect(isLeaseFreeFor('successor', await holder())).toBe(true);
  expect(isLeaseFreeFor(uid, await holder())).toBe(false);
});

it('OS-608: a Lease that is still renewed is revoked, and its duration is waited for even after a restart', async () => {
  const { uid, ask, renew, restart, holder } = await lostMember();
  expect(await ask()).toEqual({ isGone: false, later: [6000] });
  await renew();
  expect(await ask()).toEqual({ isGone: false, later: [21_000] });
  expect(await holder()).toBe(`revoked/${uid}`);
  expect(isLeaseFreeFor('successor', await holder())).toBe(false);
  await kit.pass(20_000);
  restart();
  expect(await ask()).toEqual({ isGone: false, later: [21_000] });
  await kit.pass(21_000);
  expect(await ask()).toMatchObject({ isGone: true });
});
