// The global keyboard shortcuts.
import { signal } from '@preact/signals';
import { navigate } from './navigation.ts';
import { savedPosition } from './scroll-memory.ts';
import { switchTheme } from './theme.ts';

export const showsHelp = signal(false);

function step(by: number): void {
  const stops = [...document.querySelectorAll<HTMLElement>('[data-stop]')];
  const isInSight = (stop: HTMLElement) => {
    const { top, bottom } = stop.getBoundingClientRect();
    return bottom > 0 && top < innerHeight;
  };
  const opened = stops.find(
    (stop) => stop.getAttribute('href') === savedPosition().stop && isInSight(stop),
  );
  const from = stops.find((stop) => stop === document.activeElement) ?? opened;
  (from ? stops[stops.indexOf(from) + by] : (stops.find(isInSight) ?? stops[0]))?.focus();
}

export const KEYS: readonly (readonly [key: string, does: string, act: () => void])[] = [
  ['/', 'Search', () => document.querySelector<HTMLElement>('#search')?.focus()],
  ['j', 'Next set or member; Enter opens it', () => step(1)],
  ['k', 'Previous set or member', () => step(-1)],
  ['a', 'All sets', () => navigate('')],
  ['v', 'Volumes', () => navigate('volumes')],
  ['b', 'Backups', () => navigate('backups')],
  ['u', 'Audit', () => navigate('audit')],
  ['s', 'Services', () => navigate('services')],
  ['n', 'Nodes', () => navigate('nodes')],
  ['p', 'Plan a manifest', () => navigate('plan')],
  ['t', 'Switch between the dark and light themes', switchTheme],
  ['?', 'Show this help', () => (showsHelp.value = true)],
];

export function onKey(event: KeyboardEvent): void {
  const typing =
    'input:not([type=checkbox], [type=range]), textarea, select, [contenteditable], dialog';
  const isTyped = event.target instanceof Element && event.target.closest(typing) !== null;
  const act = KEYS.find(([key]) => key === event.key)?.[2];
  if (!act || isTyped || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  act();
}
