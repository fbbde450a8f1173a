// The overview's four meters, which summarize the cluster.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import type { Meter } from '../../protocol.ts';
import { useTopic } from '../connection.ts';
import { linkTo } from '../navigation.ts';
import { bytesText, coresText, countWithNoun } from '../words.ts';

export function Meters() {
  const { data } = useTopic('meters', {});
  if (!data) return null;
  const { cpu, memory, volumes, fullest, left } = data;
  const forecast =
    fullest?.fullInMs === undefined ? '' : `, full in ${humanDuration(fullest.fullInMs)}`;
  return (
    <section class="meters" aria-label="Cluster metrics">
      <Trend title="CPU of pods" meter={cpu} text={coresText} unit=" cores" />
      <Trend title="Memory of pods" meter={memory} text={bytesText} unit="" />
      <a class="card" href={linkTo('volumes')}>
        <span class="soft">Volumes</span>
        <b>
          {fullest && `${bytesText(volumes.usedBytes)} of `}
          {bytesText(volumes.capacityBytes)}
        </b>
        {fullest && (
          <span class="soft">
            the fullest is {fullest.name}: {fullest.full} %{forecast}
          </span>
        )}
        {volumes.shared > 0 && (
          <span class="soft">
            {countWithNoun(volumes.shared, 'volume')} on a shared file system
          </span>
        )}
      </a>
      <a class="card" href={linkTo('volumes')}>
        <span class="soft">Unused volumes</span>
        <b>
          {!left
            ? 'not known'
            : left.count === 0
              ? 'none'
              : `${countWithNoun(left.count, 'volume')}, ${bytesText(left.bytes)}`}
        </b>
        {left && left.count > 0 && <span class="soft">no workload uses them</span>}
      </a>
    </section>
  );
}

interface TrendProps {
  readonly title: string;
  readonly meter: Meter;
  readonly text: (value: number) => string;
  readonly unit: string;
}

function Trend({ title, meter: { values, capacity }, text, unit }: TrendProps) {
  const last = values.at(-1);
  const top = 1.2 * Math.max(...values) || 1;
  const points = values.map(
    (value, at) => `${(100 * at) / Math.max(values.length - 1, 1)},${29 - (28 * value) / top}`,
  );
  const of = capacity > 0 ? ` of ${text(capacity)}${unit}` : '';
  return (
    <div class="card">
      <span class="soft">{title}</span>
      <b>{last === undefined ? 'not available' : `${text(last)}${of}`}</b>
      <svg viewBox="0 0 100 30" preserveAspectRatio="none" aria-hidden="true">
        <polyline points={points.join(' ')} />
      </svg>
    </div>
  );
}
