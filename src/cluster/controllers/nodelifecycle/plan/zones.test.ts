import { describe, expect, it } from 'vitest';
import type { Node } from '../../../../core/api/generated/types.ts';
import {
  isExcludedFromDisruption,
  planDisruption,
  zoneOf,
  zoneState,
  type ZoneNodes,
  type ZoneState,
} from './zones.ts';

const nodes = (ready: number, lost: number): ZoneNodes => [
  ...Array.from({ length: ready }, () => 'True'),
  ...Array.from({ length: lost }, (_, index) => ['False', 'Unknown', undefined][index % 3]),
];
const labelled = (labels: Record<string, string>): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { labels },
});

describe('the state of a zone', () => {
  it.each<[number, number, ZoneState]>([
    [0, 0, 'Normal'],
    [1, 0, 'Normal'],
    [0, 1, 'FullDisruption'],
    [0, 9, 'FullDisruption'],
    [1, 2, 'Normal'],
    [3, 3, 'Normal'],
    [2, 3, 'PartialDisruption'],
    [9, 11, 'PartialDisruption'],
  ])(
    'SS-941: a zone with %i ready and %i not-ready nodes has the state %s',
    (ready, lost, state) => {
      expect(zoneState(nodes(ready, lost))).toBe(state);
    },
  );
});

describe('rates of eviction', () => {
  const plan = (previous: [string, ZoneState][], zones: [string, ZoneNodes][]) => {
    const { turn, rates } = planDisruption(new Map(previous), new Map(zones));
    return { turn, rates: Object.fromEntries(rates) };
  };

  it('SS-941: if most nodes of a zone are down, eviction stops in a small zone and slows in a large one', () => {
    expect(plan([['a', 'Normal']], [['a', nodes(2, 3)]]).rates).toEqual({ a: 0 });
    expect(plan([['a', 'Normal']], [['a', nodes(20, 31)]]).rates).toEqual({ a: 0.01 });
    expect(plan([['a', 'PartialDisruption']], [['a', nodes(4, 1)]]).rates).toEqual({ a: 0.1 });
    expect(plan([['a', 'Normal']], [['a', nodes(4, 1)]]).rates).toEqual({});
  });

  it('SS-941: pods are evicted from a zone that is completely down, unless all zones are down', () => {
    const zones: [string, ZoneNodes][] = [
      ['a', nodes(0, 3)],
      ['b', nodes(3, 0)],
    ];
    expect(
      plan(
        [
          ['a', 'Normal'],
          ['b', 'Normal'],
        ],
        zones,
      ),
    ).toEqual({
      turn: undefined,
      rates: { a: 0.1 },
    });
    const gone: [string, ZoneNodes][] = [
      ['a', nodes(0, 3)],
      ['b', nodes(0, 3)],
    ];
    expect(
      plan(
        [
          ['a', 'FullDisruption'],
          ['b', 'Normal'],
        ],
        gone,
      ),
    ).toEqual({
      turn: 'enter',
      rates: { a: 0, b: 0 },
    });
    const full: [string, ZoneState][] = [
      ['a', 'FullDisruption'],
      ['b', 'FullDisruption'],
    ];
    expect(plan(full, gone)).toEqual({ turn: undefined, rates: {} });
    expect(plan(full, zones)).toEqual({ turn: 'leave', rates: { a: 0.1, b: 0.1 } });
  });

  it('a cluster without nodes does not count as disrupted', () => {
    expect(plan([], [])).toEqual({ turn: undefined, rates: {} });
    expect(plan([['a', 'Normal']], [])).toEqual({ turn: undefined, rates: {} });
  });
});

describe('zones by labels', () => {
  it('a zone is identified by the region and zone labels, and the beta labels take precedence', () => {
    expect(zoneOf(labelled({}))).toBe('');
    const labels = { 'topology.kubernetes.io/zone': 'z', 'topology.kubernetes.io/region': 'r' };
    const other = { ...labels, 'failure-domain.beta.kubernetes.io/zone': 'old' };
    expect(zoneOf(labelled(labels))).not.toBe(zoneOf(labelled(other)));
    expect(zoneOf(labelled({ 'topology.kubernetes.io/zone': 'z' }))).not.toBe('');
  });

  it('a node with the label exclude-disruption does not count in its zone', () => {
    expect(
      isExcludedFromDisruption(labelled({ 'node.kubernetes.io/exclude-disruption': '' })),
    ).toBe(true);
    expect(isExcludedFromDisruption(labelled({}))).toBe(false);
  });
});
