// The action buttons of a workload.
import type { WorkloadView } from '../../protocol.ts';
import { backupLocation } from '../backups/backup-location.ts';
import { currentTimeSignal } from '../browser/browser-clock.ts';
import { linkTo, refOf, routeOf, withDetails } from '../navigation.ts';
import { ActionButton } from '../parts/action-dialog.tsx';

export function SetButtons({ view }: { view: WorkloadView }) {
  const { name, kind, isSet, wanted } = view;
  const target = refOf(view);
  if (['Job', 'CronJob', 'Pod'].includes(kind)) return null;
  return (
    <span class="tools">
      {kind !== 'DaemonSet' && (
        <ActionButton
          action={{ type: 'scale', target, value: `${wanted}` }}
          title={`Scale ${name}`}
          verb="Scale"
          fields={{ value: 'Replicas' }}
        />
      )}
      <ActionButton
        action={{ type: 'restart', target, value: new Date(currentTimeSignal.value).toISOString() }}
        title={`Restart ${name}`}
        verb="Restart"
      />
      <ActionButton
        action={{ type: 'undo', target }}
        title={`Undo the last update of ${name}`}
        verb="Undo"
      />
      {isSet && (
        <ActionButton
          action={{ type: 'backup', target, value: backupLocation.value }}
          title={`Back up ${name}`}
          verb="Back up"
          fields={{ value: 'Destination (a file, a directory or s3://bucket/prefix)' }}
        />
      )}
      {isSet && (
        <a
          class="button"
          href={withDetails(linkTo(...routeOf(view), 'backups'))}
          onClick={() => document.querySelector('.tabs')?.scrollIntoView()}
        >
          Restore
        </a>
      )}
      <a class="button" href={linkTo('plan', ...routeOf(view))}>
        Plan a change
      </a>
    </span>
  );
}
