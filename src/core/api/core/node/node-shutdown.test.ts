import { expect, test } from 'vitest';
import type { Pod, PodSpec } from '../../generated/types.ts';
import { isTerminatedByNodeShutdown, withShutdownMark } from './node-shutdown.ts';

const owner = { apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: 'u', controller: true };

function pod(spec: Partial<PodSpec>, { phase = 'Running', owned = true } = {}): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', ...(owned ? { ownerReferences: [owner] } : {}) },
    spec: { containers: [], nodeName: 'n', restartPolicy: 'Never', ...spec },
    status: { phase, conditions: [{ type: 'Ready', status: 'True' }] },
  };
}

test('a node shutdown marks only scheduled pods that run to completion and have a controller', () => {
  const isMarked = (one: Pod) =>
    isTerminatedByNodeShutdown(withShutdownMark(one, '2026-01-01T00:00:00Z') ?? one);
  expect(isMarked(pod({}))).toBe(true);
  expect(isMarked(pod({ restartPolicy: 'OnFailure' }, { phase: 'Pending' }))).toBe(true);
  expect(isMarked(pod({ restartPolicy: 'Always' }))).toBe(false);
  expect(isMarked(pod({ nodeName: undefined }, { phase: 'Pending' }))).toBe(false);
  expect(isMarked(pod({}, { owned: false }))).toBe(false);
  expect(isMarked(pod({}, { phase: 'Succeeded' }))).toBe(false);
});
