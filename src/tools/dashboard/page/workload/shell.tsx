// A shell in any container.
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Ref, WorkloadView } from '../../protocol.ts';
import { subscribeToTopic, useTopic } from '../connection.ts';
import { changeDetails, currentDetails } from '../navigation.ts';
import { Failure } from '../parts/marks.tsx';
import { colour } from '../theme.ts';

/** The container is fixed in the address, so that only the user's own choice changes it. */
export function Shell({ view, isShown }: { view: WorkloadView; isShown: boolean }) {
  const choices = view.members.flatMap(({ name, containers }) =>
    containers.map((container) => `${name}/${container}`),
  );
  const { shell, pod } = currentDetails.value;
  const last = useRef('');
  const initial = choices.find((choice) => pod === undefined || choice.startsWith(`${pod}/`));
  const chosen = (isShown && shell) || last.current || initial || '';
  last.current = chosen;
  useLayoutEffect(() => {
    if (isShown && chosen !== (shell ?? '')) changeDetails({ shell: chosen });
  });
  const [round, setRound] = useState(0);
  const [name = '', container = ''] = chosen.split('/');
  const target = { kind: 'Pod', namespace: view.namespace, name };
  const { data: refusal, isStale } = useTopic('refusal', { type: 'shell', target });
  return (
    <section class="card stack" hidden={!isShown}>
      <div class="heading">
        <h2>
          Shell <span class="soft">press F2 to leave it</span>
        </h2>
        <span class="tools">
          <select
            id="container"
            aria-label="Container"
            value={chosen}
            onChange={({ currentTarget }) => changeDetails({ shell: currentTarget.value })}
          >
            {[...new Set([...choices, chosen])].map((choice) => (
              <option key={choice}>{choice}</option>
            ))}
          </select>
          <button onClick={() => setRound(round + 1)}>New shell</button>
        </span>
      </div>
      <Failure
        error={
          chosen === ''
            ? `There is no pod ${pod ?? ''} to open a shell in.`
            : (refusal ?? undefined)
        }
      />
      {chosen !== '' && refusal === null && !isStale && (
        <Screen key={`${chosen} ${round}`} target={{ ...target, container }} />
      )}
    </section>
  );
}

function Screen({ target }: { target: Ref & { container: string } }) {
  const screen = useRef<HTMLDivElement>(null);
  const [end, setEnd] = useState<string>();
  useEffect(() => (screen.current ? attach(screen.current, target, setEnd) : undefined), []);
  useEffect(() => screen.current?.scrollIntoView({ block: 'nearest' }), []);
  return (
    <>
      <div ref={screen} class="screen" />
      <p class="soft" role="status">
        {end}
      </p>
    </>
  );
}

/** Returns a function that closes the terminal. */
function attach(
  screen: HTMLElement,
  target: Ref & { container: string },
  onEnd: (why: string) => void,
) {
  const terminal = new Terminal({
    fontFamily: colour('mono'),
    fontSize: 13,
    screenReaderMode: true,
    minimumContrastRatio: 4.5,
    theme: { background: colour('screen'), foreground: '#e6eaf0' },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(screen);
  const shell = subscribeToTopic('shell', target, {
    data: (text) =>
      terminal.write(Uint8Array.from(atob(text), (character) => character.charCodeAt(0))),
    end: (error) =>
      onEnd(error === undefined ? 'The shell has ended.' : `The shell has ended: ${error}`),
  });
  terminal.onData((keys) => shell.input({ keys }));
  // The shell needs Tab for completion, so F2 moves the focus out of the terminal.
  terminal.attachCustomKeyEventHandler(({ key }) => {
    if (key === 'F2') document.querySelector<HTMLElement>('#container')?.focus();
    return key !== 'F2';
  });
  const sizes = new ResizeObserver(() => {
    if (screen.clientWidth === 0) return;
    fit.fit();
    shell.input({ columns: terminal.cols, rows: terminal.rows });
  });
  sizes.observe(screen);
  terminal.focus();
  return () => {
    sizes.disconnect();
    shell.close();
    terminal.dispose();
  };
}
