// What a copy has to know about Patroni, which keeps its state outside the volumes. Pure.
import { containersOf, podSpecsOf } from '../../../core/api/core/pod/pod-specs.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

export const runsPatroni = (set: AnySet) =>
  podSpecsOf(set)
    .flatMap(containersOf)
    .some(
      ({ image = '', command = [], env = [] }) =>
        /\b(patroni|spilo)\b/.test(image) ||
        /(^|exec )(\S*\/)?patroni(\s|$)/m.test(command.join(' ')) ||
        env.some(({ name }) => /^PATRONI_(NAME|SCOPE)$/.test(name)),
    );
