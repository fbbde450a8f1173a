// A virtualized list that renders only the visible rows, so that ten thousand rows scroll smoothly.
import type { ComponentChild } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** Extra rows rendered above and below the viewport, so that Tab always finds a next row. */
const SPARE_ROWS = 10;

interface Props<T> {
  readonly label: string;
  readonly items: readonly T[];
  readonly keyOf: (item: T) => string;
  readonly draw: (item: T) => ComponentChild;
}

export function LongList<T>({ label, items, keyOf, draw }: Props<T>) {
  const list = useRef<HTMLUListElement>(null);
  const [{ first, count, rowPx }, setWindow] = useState({ first: 0, count: 30, rowPx: 60 });
  const measure = () => {
    if (!list.current) return;
    // The style sheet defines the row height for the current window width.
    const px = Number.parseFloat(getComputedStyle(list.current).getPropertyValue('--row'));
    const above = Math.floor(-list.current.getBoundingClientRect().top / px);
    const next = {
      first: Math.max(above - SPARE_ROWS, 0),
      count: Math.ceil(innerHeight / px) + 2 * SPARE_ROWS,
      rowPx: px,
    };
    setWindow((last) => (JSON.stringify(last) === JSON.stringify(next) ? last : next));
  };
  useLayoutEffect(measure);
  useLayoutEffect(() => {
    const events = ['scroll', 'resize'];
    for (const name of events) addEventListener(name, measure, { passive: true });
    return () => events.forEach((name) => removeEventListener(name, measure));
  }, []);
  return (
    <ul
      ref={list}
      class="card rows"
      aria-label={label}
      style={{ height: `${items.length * rowPx}px` }}
    >
      {items.slice(first, first + count).map((item, at) => (
        <li
          key={keyOf(item)}
          aria-posinset={first + at + 1}
          aria-setsize={items.length}
          style={{ top: `${(first + at) * rowPx}px` }}
        >
          {draw(item)}
        </li>
      ))}
    </ul>
  );
}
