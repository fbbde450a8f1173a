import { expect, it, vi } from 'vitest';
import { printOutlookOfScaling } from './about-data.ts';

function outlook(rollout: object): string {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const forecasts = [{ object: 'OrdinalSet/db', namespace: 'shop', rollout }];
  const kept = [{ metadata: { name: 'data-db-2', namespace: 'shop' } }];
  printOutlookOfScaling({ forecasts, kept, concerns: [] } as never, {});
  const text = write.mock.calls.map(([line]) => line).join('');
  write.mockRestore();
  return text;
}

it('scale offers to delete the PVC of a member only if nothing delays its removal', () => {
  expect(outlook({})).toContain('delete pvc data-db-2 -n shop');
  const held = outlook({ waitingRemovals: ['db-2'] });
  expect(held).toContain('why ordinalset/db -n shop');
  expect(held).not.toContain('delete');
});
