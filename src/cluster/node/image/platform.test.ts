import { describe, expect, test } from 'vitest';
import { formatPlatform, linuxPlatform, platformRank, type Platform } from './platform.ts';

const parse = (text: string): Platform => {
  const [os = '', architecture = '', variant] = text.split('/');
  return { os, architecture, variant };
};
const best = (machine: string, offered: readonly string[]) =>
  offered
    .map((name) => ({ name, rank: platformRank(parse(machine), parse(name)) }))
    .filter(({ rank }) => rank !== undefined)
    .toSorted((a, b) => (a.rank ?? 0) - (b.rank ?? 0))
    .map(({ name }) => name);

describe('which variant a machine runs, best first', () => {
  const arms = ['linux/arm/v5', 'linux/arm/v6', 'linux/arm/v7', 'linux/arm64/v8', 'linux/arm64'];
  test.each([
    ['linux/amd64', ['linux/386', 'linux/amd64', 'linux/arm64'], ['linux/amd64', 'linux/386']],
    ['linux/amd64', ['linux/amd64/v3', 'linux/amd64/v2'], []],
    [
      'linux/amd64/v3',
      ['linux/amd64', 'linux/amd64/v4', 'linux/amd64/v3', 'linux/amd64/v2'],
      ['linux/amd64/v3', 'linux/amd64/v2', 'linux/amd64'],
    ],
    ['linux/arm/v6', arms, ['linux/arm/v6', 'linux/arm/v5']],
    ['linux/arm', arms, ['linux/arm/v7', 'linux/arm/v6', 'linux/arm/v5']],
    [
      'linux/arm64',
      arms,
      ['linux/arm64/v8', 'linux/arm64', 'linux/arm/v7', 'linux/arm/v6', 'linux/arm/v5'],
    ],
    ['linux/amd64', ['windows/amd64', 'darwin/amd64'], []],
    ['linux/arm64', ['Linux/aarch64'], ['Linux/aarch64']],
    ['linux/amd64', ['linux/x86_64', 'linux/riscv64'], ['linux/x86_64']],
    ['linux/riscv64', ['linux/riscv64', 'linux/s390x'], ['linux/riscv64']],
  ])('a %s machine ranks the platforms %j', (machine, offered, expected) => {
    expect(best(machine, offered)).toEqual(expected);
  });

  test.each([
    ['x64', 'linux/amd64'],
    ['arm64', 'linux/arm64'],
    ['ia32', 'linux/386'],
    ['ppc64', 'linux/ppc64le'],
    ['s390x', 'linux/s390x'],
  ])('the Node.js architecture %s maps to the platform %s', (arch, expected) => {
    expect(formatPlatform(linuxPlatform(arch))).toBe(expected);
  });
});
