// The dashboard's entry point: the page layout and its routing.
import { render } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import type { ClusterView } from '../protocol.ts';
import { BackupsPage } from './backups/backups-page.tsx';
import { JobList } from './backups/job-list.tsx';
import { hasStopped, isConnected, useTopic } from './connection.ts';
import { KEYS, onKey, showsHelp } from './keys.ts';
import {
  changeDetails,
  chosenNamespace,
  navigate,
  linkTo,
  currentRoute,
  searchQuery,
} from './navigation.ts';
import { AuditPage } from './overview/audit-page.tsx';
import { NodesPage } from './overview/nodes-page.tsx';
import { OverviewPage } from './overview/overview-page.tsx';
import { ServicesPage } from './overview/services-page.tsx';
import { VolumesPage } from './overview/volumes-page.tsx';
import { ActionDialog } from './parts/action-dialog.tsx';
import { PortForwardList } from './parts/forwards.tsx';
import { lazyComponent } from './parts/lazy-component.tsx';
import { Modal } from './parts/modal.tsx';
import { ContextPicker, NamespacePicker } from './parts/pickers.tsx';
import { PlanPage } from './plan/plan-page.tsx';
import { rememberPositions, restorePosition } from './scroll-memory.ts';
import { switchTheme, theme } from './theme.ts';
import { WorkloadPage } from './workload/workload-page.tsx';

const LearnPage = lazyComponent(async () => (await import('./learn/learn-page.tsx')).LearnPage);

const PAGES = {
  learn: 'Lesson',
  '': 'Sets',
  volumes: 'Volumes',
  backups: 'Backups',
  audit: 'Audit',
  services: 'Services',
  nodes: 'Nodes',
  plan: 'Plan',
};

function App() {
  const cluster = useTopic('cluster', {}).data;
  const [first = '', namespace, name] = currentRoute.value;
  const main = useRef<HTMLElement>(null);
  const title = name ?? (PAGES as Record<string, string>)[first] ?? 'Sets';
  useEffect(() => {
    document.title = `${title} · ${cluster?.context ?? 'Ordinal'}`;
  }, [title, cluster?.context]);
  useEffect(() => {
    if (document.activeElement?.id === 'search' && first === '') return;
    main.current?.focus({ preventScroll: true });
  }, [first, namespace, name]);
  useLayoutEffect(restorePosition, [first, namespace, name, chosenNamespace.value]);
  return (
    <>
      <Header cluster={cluster} />
      <main ref={main} tabIndex={-1}>
        <Troubles cluster={cluster} />
        <PortForwardList />
        <JobList />
        {cluster?.unavailable === undefined && <Page cluster={cluster} />}
        <ActionDialog />
      </main>
      {showsHelp.value && <Help />}
    </>
  );
}

function Page({ cluster }: { cluster: ClusterView | undefined }) {
  const [kind = '', namespace = '', name, tab] = currentRoute.value;
  if (kind === 'learn') return <LearnPage />;
  if (kind === 'volumes') return <VolumesPage />;
  if (kind === 'backups')
    return <BackupsPage namespace={cluster?.namespace ?? chosenNamespace.value} />;
  if (kind === 'audit')
    return <AuditPage isReachable={isConnected.value && cluster?.lost === undefined} />;
  if (kind === 'services') return <ServicesPage />;
  if (kind === 'nodes') return <NodesPage />;
  if (kind === 'plan') return <PlanPage key={currentRoute.value.join('/')} />;
  if (name === undefined) return <OverviewPage />;
  const key = `${kind}/${namespace}/${name}`;
  return <WorkloadPage key={key} target={{ kind, namespace, name }} tab={tab} />;
}

/** The link to the lesson returns to the learner's last position. */
let lessonLink = linkTo('learn');

function Header({ cluster }: { cluster: ClusterView | undefined }) {
  const [first = ''] = currentRoute.value;
  if (first === 'learn') lessonLink = linkTo(...currentRoute.value);
  const onInput = (text: string) => {
    if (!['', 'volumes', 'audit', 'services', 'nodes'].includes(first)) navigate('');
    changeDetails({ search: text });
    scrollTo(0, 0);
  };
  const onKeyDown = ({ key }: KeyboardEvent) => {
    if (key === 'Enter') document.querySelector<HTMLElement>('a[data-stop]')?.click();
    if (key !== 'Escape') return;
    changeDetails({ search: '' });
    document.querySelector('main')?.focus();
  };
  return (
    <header class="top">
      <b class="brand">Ordinal</b>
      {cluster && <ContextPicker cluster={cluster} />}
      {cluster && !cluster.hasLesson && <NamespacePicker cluster={cluster} />}
      <nav aria-label="Pages">
        {Object.entries(PAGES)
          .filter(([word]) => word !== 'learn' || cluster?.hasLesson)
          .map(([word, label]) => (
            <a
              key={word}
              href={word === 'learn' ? lessonLink : linkTo(word)}
              aria-current={word === first ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
      </nav>
      <label class="search">
        <input
          id="search"
          type="search"
          aria-label="Search"
          placeholder="Find by name"
          autocomplete="off"
          value={searchQuery.value}
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
          onKeyDown={onKeyDown}
        />
        <kbd aria-hidden="true">/</kbd>
      </label>
      <button class="quiet" onClick={switchTheme}>
        {theme.value === 'dark' ? 'Light' : 'Dark'}
      </button>
      <button class="quiet" onClick={() => (showsHelp.value = true)}>
        Shortcuts
      </button>
    </header>
  );
}

function Troubles({ cluster }: { cluster: ClusterView | undefined }) {
  const stale = 'What you see may be out of date.';
  if (hasStopped.value) {
    return (
      <p class="banner bad" role="alert">
        <b>Ordinal has stopped.</b> {stale} Start it again, and open the new link.
      </p>
    );
  }
  if (!isConnected.value) {
    return (
      <p class="banner bad" role="alert">
        <b>The connection to Ordinal is lost.</b> {stale} If Ordinal has ended, start it again and
        open the new link. If it still runs, this page keeps trying to reach it.
      </p>
    );
  }
  if (cluster?.unavailable !== undefined) {
    return (
      <p class="banner bad" role="alert">
        <b>The context {cluster.context} cannot be opened:</b> {cluster.unavailable}. Reload the
        page to try again, or choose another context.
      </p>
    );
  }
  if (cluster?.lost !== undefined) {
    return (
      <p class="banner bad" role="alert">
        <b>The cluster is unreachable:</b> {cluster.lost}. {stale} The dashboard reconnects when the
        context {cluster.context} works again.
      </p>
    );
  }
  if (!cluster || cluster.unread.length === 0) return null;
  return (
    <p class="soft">
      You have no permission to list {cluster.unread.join(', ')}, so some information is missing.
    </p>
  );
}

function Help() {
  return (
    <Modal title="Keyboard shortcuts" onClose={() => (showsHelp.value = false)}>
      <dl class="keys">
        {[...KEYS, ['Esc', 'Close a dialog, end the search'], ['F2', 'Leave a shell']].map(
          ([key, does]) => (
            <div key={key}>
              <dt>
                <kbd>{key}</kbd>
              </dt>
              <dd>{does}</dd>
            </div>
          ),
        )}
      </dl>
      <p class="buttons">
        <button onClick={() => (showsHelp.value = false)}>Close</button>
      </p>
    </Modal>
  );
}

addEventListener('keydown', onKey);
rememberPositions();
const frame = document.querySelector('#app') ?? document.body;
frame.replaceChildren();
render(<App />, frame);
