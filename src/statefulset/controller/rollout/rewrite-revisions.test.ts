// Revisions of earlier versions, on a fake API that refuses to patch them as Kubernetes does.
import { expect, it } from 'vitest';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { controllerRevisions } from '../../../core/api/resources.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const kit = useController();
const revisions = () => kit.api.list(controllerRevisions, namespace);
const template = (version: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image: 'sh', args: [`true && echo ${version}`] }] },
});

/** A running set whose revision is refused from now on. `fails` names a request that fails once. */
async function storeAsEarlierVersion(fails?: RegExp) {
  await kit.create({ replicas: 1, template: template('1') });
  await kit.ready('web-0');
  const [old] = revisions();
  if (!old) throw new Error('the set has no revision');
  const name = { namespace, name: nameOf(old) };
  let failing = fails;
  // The controller checks a revision again when it has changed.
  await kit.client.resource(controllerRevisions).patch(name, {
    type: 'merge',
    body: { metadata: { annotations: { stored: 'earlier' } } },
  });
  kit.api.beforeRequest = ({ method, path, body }) => {
    const target = method === 'POST' ? `${path}/${nameOf(body as typeof old)}` : path;
    if (failing?.test(`${method} ${target}`)) {
      failing = undefined;
      throw statusError('InternalError', 'interrupted');
    }
    const stored = kit.api.get(controllerRevisions, name);
    if (method === 'PATCH' && path.endsWith(name.name) && stored && uidOf(stored) === uidOf(old)) {
      throw statusError('Invalid', 'data: field is immutable');
    }
  };
  return old;
}

it.each([
  ['without an interruption', undefined],
  ['when creating the copy fails', /^POST .*-rewrite$/],
  ['when deleting the revision fails', /^DELETE .*controllerrevisions\/web-\w+$/],
  ['when creating the revision again fails', /^POST .*controllerrevisions\/web-\w+$/],
  ['when deleting the copy fails', /^DELETE .*-rewrite$/],
])('SS-537: a refused revision is created again and no pod restarts, %s', async (_, fails) => {
  const old = await storeAsEarlierVersion(fails);
  const pod = uidOf(kit.pod('web-0'));
  await kit.change(({ metadata }) => void (metadata.labels = { wakes: 'the set' }));
  const [rewritten, ...others] = revisions();
  expect(others).toEqual([]);
  expect(rewritten).toMatchObject({ data: old.data, revision: 1, metadata: { name: nameOf(old) } });
  expect(rewritten?.metadata.ownerReferences).toEqual(old.metadata.ownerReferences);
  expect(rewritten?.metadata.uid).not.toBe(uidOf(old));
  expect(uidOf(kit.pod('web-0'))).toBe(pod);
});

it('SS-537: a set can be rolled back to a template whose stored revision the API server refused to update', async () => {
  const old = await storeAsEarlierVersion();
  for (const version of ['2', '1']) {
    await kit.change(({ spec }) => {
      if (spec) spec.template = template(version);
    });
    await kit.ready('web-0');
  }
  expect(kit.set().status).toMatchObject({ currentRevision: nameOf(old), updatedReplicas: 1 });
});
