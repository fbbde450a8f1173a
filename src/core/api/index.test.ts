import { describe, expect, it } from 'vitest';
import * as api from './index.ts';
import { bindings, componentStatuses, eventsV1Events, autoscalersV1 } from './other-resources.ts';
import { builtinResources } from './resources.ts';

const owner = { apiVersion: 'example.com/v1', kind: 'Cache', metadata: { name: 'a', uid: '1' } };
const child = (ownerReferences: api.OwnerReference[]) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'a-0', ownerReferences },
});

describe('ordinalset/api', () => {
  it('exports every resource under the plural of its kind', () => {
    /** These are never stored, or are another version of a listed kind. */
    const others = [bindings, componentStatuses, eventsV1Events, autoscalersV1] as const;
    const missing = builtinResources
      .filter((resource) => !(others as readonly object[]).includes(resource))
      .filter((resource) => {
        const isIt = ([name, value]: [string, unknown]) =>
          value === resource && name.toLowerCase() === resource.resource;
        return !Object.entries(api).some(isIt);
      });
    expect(missing.map(({ kind }) => kind)).toEqual([]);
  });

  it('defineResource() defines a custom resource, and refuses an invalid plural name', () => {
    const names = { group: 'example.com', version: 'v1', kind: 'Cache', plural: 'caches' };
    const caches = api.defineResource(names);
    expect(caches).toMatchObject({ resource: 'caches', singular: 'cache', namespaced: true });
    expect(api.defineResource({ ...names, scope: 'Cluster' }).namespaced).toBe(false);
    expect(() => api.defineResource({ ...names, plural: 'Caches' })).toThrow(
      '"Caches" is not a plural resource name such as "pods"',
    );
  });

  it('isControlledBy() compares the uid of the controller reference', () => {
    const reference = api.controllerReference(owner);
    expect(api.isControlledBy(child([reference]), owner)).toBe(true);
    expect(api.isControlledBy(child([{ ...reference, uid: '2' }]), owner)).toBe(false);
    expect(api.isControlledBy(child([{ ...reference, controller: false }]), owner)).toBe(false);
    expect(api.isControlledBy(child([]), { ...owner, metadata: {} })).toBe(false);
  });

  it('addFinalizer() and removeFinalizer() return a changed copy, and leave the original unchanged', () => {
    const held = api.addFinalizer(Object.freeze(owner), 'example.com/a');
    expect(held.metadata).toEqual({ ...owner.metadata, finalizers: ['example.com/a'] });
    expect(api.containsFinalizer(held, 'example.com/a')).toBe(true);
    expect(api.addFinalizer(held, 'example.com/a')).toBe(held);
    expect(api.removeFinalizer(held, 'example.com/a').metadata).toMatchObject({ finalizers: [] });
    expect(api.removeFinalizer(owner, 'example.com/a')).toBe(owner);
  });

  it.each([
    [undefined, false],
    [{}, true],
    ['', true],
    ['app=web,tier in (a,b)', true],
    ['app!=web', false],
    [{ matchLabels: { app: 'web' } }, true],
    [{ matchExpressions: [{ key: 'tier', operator: 'Exists' }] }, true],
    [{ matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['a'] }] }, false],
  ])('matchesSelector() with the selector %j returns %s', (selector, expected) => {
    expect(api.matchesSelector(selector, { app: 'web', tier: 'a' })).toBe(expected);
  });

  it('throws for an invalid selector', () => {
    expect(() => api.matchesSelector('a in', {})).toThrow('unable to parse requirement');
    const odd = { matchExpressions: [{ key: 'a', operator: 'Like' }] };
    expect(() => api.matchesSelector(odd, {})).toThrow('"Like" is not a valid label selector');
  });

  it('API-402: takes the time of a condition as a Date', () => {
    const now = new Date('2026-01-02T03:04:05.678Z');
    const [ready] = api.setCondition(undefined, { type: 'Ready', status: 'True' }, now);
    expect(ready?.lastTransitionTime).toBe('2026-01-02T03:04:05Z');
  });

  it('isNotFound() recognizes a StatusError from another copy of the package', () => {
    class StatusError extends Error {
      override name = 'StatusError';
      status = { reason: 'NotFound' };
      reason = 'NotFound';
    }
    expect(api.isNotFound(new StatusError())).toBe(true);
    expect(api.isNotFound(new Error('NotFound'))).toBe(false);
    expect(api.isNotFound(undefined)).toBe(false);
  });
});
