import { expect, test } from 'vitest';
import { RESTORED_FROM, RESTORED_UID } from '../../../../core/api/ordinal/restore-marks.ts';
import { type Warning, warningLine } from '../../../../core/base/pure/warning.ts';
import { refuseNewerData } from './in-place-plan.ts';

type Arguments = Parameters<typeof refuseNewerData>;

const restoredClaim = (name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: {
    name,
    namespace: 'shop',
    uid: name,
    annotations: { [RESTORED_FROM]: 'monday', [RESTORED_UID]: name },
  },
});

test("an undo warns of the set's PVC that the restore has created, but not of an unrelated one", () => {
  const volumeClaimTemplates = [{ metadata: { name: 'data' } }];
  const spec = { replicas: 2, template: { spec: { containers: [] } }, volumeClaimTemplates };
  const metadata = { name: 'db', namespace: 'shop' };
  const claims = ['data-db-1', 'yesterday'].map(restoredClaim);
  const plan = {
    subject: { kind: 'StatefulSet', ...metadata },
    workloads: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec }],
    members: [],
    view: { claims },
  };
  const backup = { info: { previous: { replacedBy: 'monday' } } };
  const warnings: string[] = [];
  refuseNewerData(plan as unknown as Arguments[0], backup as Arguments[1], {
    warn: (...warning: Warning) => void warnings.push(warningLine(...warning)),
  });
  expect(warnings).toEqual([expect.stringContaining('no data of PVC data-db-1, which a restore')]);
});
