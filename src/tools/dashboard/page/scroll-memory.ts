// Remembers in each entry of the history how far the page was scrolled, and which row was opened.
// The browser cannot restore that itself, because the content arrives later.
import { runAfterDelay } from './browser/browser-clock.ts';

interface Position {
  readonly scrollY?: number;
  /** The link of the row. */
  readonly stop?: string;
}

/** Browsers limit how often the history may be written. */
const SAVE_AFTER_MS = 150;
/** How long the content may take to become as tall as it was. */
const RESTORE_WITHIN_MS = 10_000;

export const savedPosition = (): Position => (history.state ?? {}) as Position;

let cancelSaving = () => {};
let stopRestoring: (() => void) | undefined;

function save(more: Position = {}): void {
  cancelSaving();
  if (!stopRestoring) history.replaceState({ ...savedPosition(), scrollY, ...more }, '');
}

/** Scrolls to the saved position, or to the top of a page that is new in the history. */
export function restorePosition(): void {
  cancelSaving();
  stopRestoring?.();
  const { scrollY: wanted = 0 } = savedPosition();
  scrollTo(0, wanted);
  if (wanted === 0) return;
  const sizes = new ResizeObserver(() => scrollTo(0, wanted));
  const cancelTimer = runAfterDelay(RESTORE_WITHIN_MS, () => stopRestoring?.());
  stopRestoring = () => {
    sizes.disconnect();
    cancelTimer();
    stopRestoring = undefined;
  };
  sizes.observe(document.body);
}

export function rememberPositions(): void {
  history.scrollRestoration = 'manual';
  for (const name of ['wheel', 'touchstart', 'keydown', 'pointerdown'])
    addEventListener(name, () => stopRestoring?.(), { capture: true, passive: true });
  addEventListener('popstate', () => cancelSaving());
  addEventListener('beforeunload', () => save());
  addEventListener('scroll', () => {
    cancelSaving();
    cancelSaving = runAfterDelay(SAVE_AFTER_MS, save);
  });
  const onClick = ({ target }: MouseEvent) => {
    const link = target instanceof Element ? target.closest('a') : null;
    if (link) save(link.hasAttribute('data-stop') ? { stop: link.hash } : {});
  };
  addEventListener('click', onClick, { capture: true });
}
