// The action buttons of a PVC.
import type { ClaimView } from '../../protocol.ts';
import { nowMs } from '../browser/browser-clock.ts';
import { largerSize } from '../words.ts';
import { ActionButton } from './action-dialog.tsx';

export function ClaimButtons({ claim, namespace }: { claim: ClaimView; namespace: string }) {
  const { name, capacityBytes } = claim;
  const target = { kind: 'PersistentVolumeClaim', namespace, name };
  const stamp = new Date(nowMs()).toISOString().slice(0, 16).replaceAll(/\D/g, '');
  return (
    <>
      <ActionButton
        action={{ type: 'grow', target, value: largerSize(capacityBytes) }}
        title={`Expand ${name}`}
        verb="Expand"
        fields={{ value: 'New size' }}
      />
      <ActionButton
        action={{ type: 'snapshot', target, value: `${name}-${stamp}` }}
        title={`Take a snapshot of ${name}`}
        verb="Snapshot"
        fields={{ value: 'Name of the snapshot' }}
      />
    </>
  );
}
