import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import {
  clusterLocationArguments,
  resolveClusterLocation,
} from '../../cluster/host/lifecycle/cluster-location.ts';
import { withLocalInvocation } from './command-writer.ts';
import { programInvocation, quoteForUserShell } from './printed-commands.ts';

const before = { ...process.env };
afterEach(() => {
  for (const name of ['npm_execpath', 'PATH', 'XDG_DATA_HOME']) {
    if (before[name] === undefined) delete process.env[name];
    else process.env[name] = before[name];
  }
});

test.each(['/a/b', "it's", 'two words', '$HOME', '*', '~', '', 'a\nb', '-x', '\\', '`id`'])(
  'a shell reads %j back as one word',
  (text) => {
    const { stdout } = spawnSync('sh', ['-c', `printf %s ${quoteForUserShell(text)}`], {
      encoding: 'utf8',
    });
    expect(stdout).toBe(text);
  },
);

describe('printed commands call the program', () => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'ordinal-called-')));
  afterAll(() => rmSync(home, { recursive: true, force: true }));

  /** An installed package below `folder`, with its links in `links`. */
  function install(folder: string, links: string): string {
    const root = join(home, folder, 'node_modules/ordinalset');
    mkdirSync(join(root, 'bin'), { recursive: true });
    writeFileSync(join(root, 'bin/ordinal.js'), '');
    mkdirSync(join(home, links), { recursive: true });
    for (const name of ['ordinal', 'ordinalset']) {
      symlinkSync(join(root, 'bin/ordinal.js'), join(home, links, name));
    }
    return root;
  }
  const npm = { npm_execpath: '/npm' };

  test('by its name if it is on the PATH, also under npx', () => {
    const root = install('lib', 'bin');
    const PATH = join(home, 'bin');
    expect(programInvocation({ PATH }, { root, cwd: '/' }).join(' ')).toBe('ordinal');
    expect(programInvocation({ PATH, ...npm }, { root, cwd: '/' }).join(' ')).toBe('ordinal');
    expect(programInvocation({ PATH: '' }, { root, cwd: '/' }).join(' ')).toBe(
      `node ${root}/bin/ordinal.js`,
    );
  });

  test('with npx inside a project that has installed it', () => {
    const root = install('mine', 'mine/node_modules/.bin');
    const PATH = join(home, 'mine/node_modules/.bin'); // npx puts it there
    const cwd = join(home, 'mine');
    expect(programInvocation({ PATH, ...npm }, { root, cwd }).join(' ')).toBe('npx ordinalset');
    expect(programInvocation({ PATH, ...npm }, { root, cwd: join(cwd, 'src') }).join(' ')).toBe(
      'npx ordinalset',
    );
    expect(programInvocation({ PATH, ...npm }, { root, cwd: home }).join(' ')).toMatch(/^node /);
    expect(programInvocation({ PATH, ...npm }, { root, cwd: root }).join(' ')).toBe(
      'npx ordinalset',
    );
  });

  test.each([
    ['^0.1.0', 'ordinalset', 'npx ordinalset'],
    ['github:me/it', 'github:me/it', 'npx github:me/it'],
    ['file:../../a.tgz', './a.tgz', `npx file:${home}/a.tgz`],
  ])('with npx again if npx has fetched it as %s', (source, asked, words) => {
    const folder = `_npx/${asked.replaceAll(/\W/g, '')}`;
    const root = install(folder, `${folder}/node_modules/.bin`);
    const manifest = { dependencies: { ordinalset: source }, _npx: { packages: [asked] } };
    writeFileSync(join(home, folder, 'package.json'), JSON.stringify(manifest));
    expect(programInvocation({ PATH: '', ...npm }, { root, cwd: '/' }).join(' ')).toBe(words);
  });
});

test('withLocalInvocation() rewrites ordinal commands in messages, and not other uses of the word', () => {
  process.env['PATH'] = '/nowhere';
  delete process.env['npm_execpath'];
  expect(withLocalInvocation('see `ordinal doctor`')).toMatch(/^see `node \S+ordinal\.js doctor`$/);
  for (const text of ['ordinal is here', '/ordinal up', 'an ordinal upper bound']) {
    expect(withLocalInvocation(text)).toBe(text);
  }
});

test('the printed options of a cluster resolve to the same data directory', () => {
  process.env['XDG_DATA_HOME'] = '/home/me/data';
  for (const options of [{}, { name: 'two' }, { dataDir: '/elsewhere' }]) {
    const { dataDir } = resolveClusterLocation(options);
    const [flag, value] = clusterLocationArguments(dataDir);
    const found = { '--name': { name: value }, '--data-dir': { dataDir: value } }[flag ?? ''] ?? {};
    expect(found).toEqual(options);
  }
  expect(resolveClusterLocation({ name: 'two' })).toMatchObject({
    dataDir: '/home/me/data/ordinal-two',
  });
  expect(resolveClusterLocation({ dataDir: '/x' })).toMatchObject({
    name: 'ordinal',
    isDefaultPlace: false,
  });
});
