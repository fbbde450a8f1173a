// Draws one scenario: its steps, the state and the role of each member, and the outcome of each
// write.
import type { Timeline } from '../plan/report.ts';
import { escapeMarkup } from './escape-markup.ts';

const WIDTH = 960;
const LEFT = 130;
const TOP = 24;
const ROW = 20;
const BAR = 14;
const ROLE_BAR = 5;
const NAME_LENGTH_MAX = 18;
const TICKS_MAX = 10;

export function timelineSvg({ durationMs, steps, members, leaders, writes }: Timeline): string {
  const xOf = (atMs: number) =>
    Math.round(LEFT + (Math.min(Math.max(atMs, 0), durationMs) / durationMs) * (WIDTH - LEFT - 16));
  const names = [...new Set(members.map(({ name }) => name))].sort((left, right) =>
    left.localeCompare(right, 'en', { numeric: true }),
  );
  const rows = [...names, ...(writes.length > 0 ? ['writes'] : [])];
  const yOf = (row: number) => TOP + row * ROW;
  const bottom = yOf(rows.length);
  const bar = (row: number, x: number, width: number, kind: string) => {
    const [top, height] = kind === 'leader' ? [BAR - ROLE_BAR, ROLE_BAR] : [0, BAR];
    return `<rect class="${kind}" x="${x}" y="${yOf(row) + top}" width="${width}" height="${height}"/>`;
  };

  const states = names.flatMap((name, row) => {
    const own = members.filter((change) => change.name === name);
    return own.map(({ atMs, state }, index) => {
      const x = xOf(index === 0 ? 0 : atMs);
      return bar(row, x, xOf(own[index + 1]?.atMs ?? durationMs) - x, state);
    });
  });
  const roles = leaders.flatMap(({ atMs, name, isLeader }, index) => {
    const next = leaders.find((leader, at) => at > index && leader.name === name);
    const width = xOf(next?.atMs ?? durationMs) - xOf(atMs);
    return isLeader && names.includes(name)
      ? bar(names.indexOf(name), xOf(atMs), width, 'leader')
      : [];
  });
  // Lost writes are drawn last, so that nothing covers them.
  const marks = (['failed', 'acknowledged', 'lost'] as const).flatMap((outcome) => {
    const bars = writes
      .filter((write) => write.outcome === outcome)
      .flatMap(({ atMs, endMs, member = '' }) => {
        // A lost write is also shown on the member that acknowledged it.
        const own = outcome === 'lost' && names.includes(member) ? [names.indexOf(member)] : [];
        const width = Math.max(xOf(endMs) - xOf(atMs), 2);
        return [names.length, ...own].map((row) => bar(row, xOf(atMs), width, `write-${outcome}`));
      });
    return [...new Set(bars)];
  });
  const labels = rows.map((name, row) => {
    const short = name.length > NAME_LENGTH_MAX ? `…${name.slice(1 - NAME_LENGTH_MAX)}` : name;
    return `<text x="${LEFT - 8}" y="${yOf(row) + 11}" text-anchor="end">${escapeMarkup(short)}</text>`;
  });
  const lines = steps.map(({ atMs, text }, index) => {
    const x = xOf(atMs);
    return `<g class="step"><title>${escapeMarkup(text)}</title><path d="M${x} 16V${bottom}"/><circle cx="${x}" cy="9" r="8"/><text x="${x}" y="13" text-anchor="middle">${index + 1}</text></g>`;
  });
  const tickSeconds = Math.ceil(durationMs / 1000 / TICKS_MAX);
  const ticks = Array.from({ length: Math.floor(durationMs / 1000 / tickSeconds) + 1 }, (_, at) => {
    const seconds = at * tickSeconds;
    return `<text class="tick" x="${xOf(1000 * seconds)}" y="${bottom + 12}" text-anchor="middle">${seconds}s</text>`;
  });
  const content = [...states, ...roles, ...marks, ...labels, ...lines, ...ticks].join('');
  return `<svg viewBox="0 0 ${WIDTH} ${bottom + 18}" role="img" aria-label="Timeline">${content}</svg>`;
}
