// The page of one set: a sentence on what is wrong, its replica cards, and the details below them.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Ref, WorkloadView } from '../../protocol.ts';
import { Backups } from '../backups/backups-page.tsx';
import { useTopic } from '../connection.ts';
import {
  changeDetails,
  chosenNamespace,
  currentDetails,
  followNamespace,
  linkTo,
  refOf,
  routeOf,
  withDetails,
} from '../navigation.ts';
import { isSet } from '../overview/rows.ts';
import { lazyComponent } from '../parts/lazy-component.tsx';
import { Failure } from '../parts/marks.tsx';
import { Reason } from '../parts/reasons.tsx';
import { Events, RecentEvents } from './events.tsx';
import { Logs } from './logs.tsx';
import { MemberPanel } from './member-panel.tsx';
import { ReplicaCards } from './replica-cards.tsx';
import { SetButtons } from './set-buttons.tsx';
import { Timeline } from './timeline.tsx';
import { YamlTab } from './yaml-tab.tsx';

const Shell = lazyComponent(async () => (await import('./shell.tsx')).Shell);
const Figures = lazyComponent(async () => (await import('./usage-charts.tsx')).UsageCharts);

export function WorkloadPage({ target, tab }: { target: Ref; tab: string | undefined }) {
  const { pod: chosen, from } = currentDetails.value;
  const page = /^\d+$/.test(from ?? '') ? { from: Number(from) } : chosen && { member: chosen };
  const { data: view, error } = useTopic('workload', { ...target, ...page });
  useLayoutEffect(() => followNamespace(target.namespace), [chosenNamespace.value]);
  const member = view?.members.find(({ name }) => name === chosen);
  const choose = (name: string) => {
    // Pins the current page of members, which would otherwise follow the problem to a member on
    // another page.
    const pinned = view && view.page.total > view.page.size ? `${view.page.from}` : '';
    changeDetails({ pod: name === chosen ? '' : name, container: '', from: pinned });
  };
  return (
    <>
      <div class="heading">
        <h1>
          {target.name}
          <small>
            {' '}
            {[target.namespace, target.kind, view?.summary].filter(Boolean).join(' · ')}
          </small>
        </h1>
        {view && <SetButtons view={view} />}
      </div>
      <Failure error={error} />
      {view === null && (
        <p class="card">
          This workload does not exist. Any PVCs that it left are listed under{' '}
          <a href={linkTo('volumes')}>Volumes</a>.
        </p>
      )}
      {view === null && isSet(target) && (
        <Backups namespace={target.namespace} set={target} isGone />
      )}
      {view && (
        <>
          <Verdict view={view} />
          <ReplicaCards members={view.members} chosen={chosen} onChoose={choose} />
          <Pager page={view.page} onTurn={(at) => changeDetails({ from: `${at}` })} />
          {member && <MemberPanel view={view} member={member} />}
          <Tabs view={view} tab={tab} />
        </>
      )}
    </>
  );
}

/** The summary is always rendered, so that the replica cards do not move during an update. */
function Verdict({ view }: { view: WorkloadView }) {
  const [worst, ...others] = view.waits;
  const target = refOf(view);
  const quiet = view.tone === 'wait' ? 'In progress' : 'Nothing is pending';
  return (
    <section class={`verdict ${view.tone}`} aria-label="Status">
      {worst ? (
        <Reason wait={worst} target={target} />
      ) : (
        <p class="says">
          {quiet}: {view.summary}. <span class="soft">Select a pod to see its actions.</span>
        </p>
      )}
      {view.warnings.map((text) => (
        <p key={text} class="wait">
          Warning: {text}.
        </p>
      ))}
      {others.length > 0 && (
        <details>
          <summary>
            {others.length === 1 ? 'One more reason' : `${others.length} more reasons`}
          </summary>
          {others.map((wait) => (
            <Reason key={`${wait.who} ${wait.message}`} wait={wait} target={target} />
          ))}
        </details>
      )}
    </section>
  );
}

function Pager({ page, onTurn }: { page: WorkloadView['page']; onTurn: (from: number) => void }) {
  const { from, size, total } = page;
  if (total <= size) return null;
  return (
    <label class="pager">
      <span>
        {from + 1} to {Math.min(from + size, total)} of {total.toLocaleString('en')} members
      </span>
      <input
        type="range"
        min={0}
        max={total - 1}
        step={size}
        value={from}
        onInput={({ currentTarget }) => onTurn(currentTarget.valueAsNumber)}
      />
    </label>
  );
}

const TABS = ['Rollout', 'Logs', 'Shell', 'Events', 'Metrics', 'YAML', 'Backups'];

/** Scrolls the tabs into view, because below many replica cards a tab would open out of sight. */
function bringUp(tabs: HTMLElement): void {
  if (tabs.getBoundingClientRect().top > innerHeight * 0.6) {
    tabs.scrollIntoView({ block: 'center' });
  }
}

function Tabs(props: { view: WorkloadView; tab: string | undefined }) {
  const { view } = props;
  const target = refOf(view);
  const tabs = view.isSet ? TABS : TABS.slice(1, -1);
  const tab = tabs.find((name) => name.toLowerCase() === props.tab) ?? tabs[0];
  // A shell keeps running while another tab is shown.
  const hasShell = useRef(false);
  hasShell.current ||= tab === 'Shell';
  return (
    <>
      <nav
        class="tabs"
        onClick={({ currentTarget }) => bringUp(currentTarget)}
        aria-label={`Details of ${view.name}`}
      >
        {tabs.map((name) => (
          <a
            key={name}
            href={withDetails(linkTo(...routeOf(view), name.toLowerCase()))}
            aria-current={name === tab ? 'page' : undefined}
          >
            {name}
          </a>
        ))}
      </nav>
      <div class="stack wide-gaps tab">
        {tab === 'Rollout' && <Timeline target={target} />}
        {tab === 'Rollout' && (
          <div class="two">
            <Logs target={target} isShort />
            <RecentEvents target={target} count={8} />
          </div>
        )}
        {tab === 'Logs' && <Logs target={target} />}
        {hasShell.current && <Shell key="shell" view={view} isShown={tab === 'Shell'} />}
        {tab === 'Events' && <RecentEvents target={target} count={Infinity} />}
        {tab === 'Events' && <Events target={target} />}
        {tab === 'Metrics' && <Figures target={target} />}
        {tab === 'YAML' && <YamlTab view={view} />}
        {tab === 'Backups' && <Backups namespace={view.namespace} set={target} />}
      </div>
    </>
  );
}
