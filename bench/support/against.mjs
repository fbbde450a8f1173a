// The builds that a part of the bench measures in turns: this one, and with `--against REV` another
// one. REV is a revision of git, which is built in a temporary folder, or the folder of a build.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const here = fileURLToPath(new URL('../..', import.meta.url));

/** This build first. `command` is its `ordinal`, to be run by Node.js. */
export function buildsToMeasure() {
  const options = { against: { type: 'string' } };
  const { against } = parseArgs({ options, allowPositionals: true, strict: false }).values;
  const ours = { name: 'this', folder: here, command: join(here, 'bin/ordinal.js') };
  if (against === undefined) return [ours];
  const folder = existsSync(join(against, 'dist')) ? against : build(against);
  return [ours, { name: basename(folder), folder, command: join(folder, 'bin/ordinal.js') }];
}

function build(revision) {
  const parent = mkdtempSync(join(tmpdir(), 'ordinal-against-'));
  process.on('exit', () => rmSync(parent, { recursive: true, force: true }));
  const folder = join(parent, revision.replaceAll('/', '-'));
  mkdirSync(folder);
  const archive = run('git', ['archive', '--format=tar', revision], { cwd: here });
  run('tar', ['-x'], { cwd: folder, input: archive });
  const lock = (place) => readFileSync(join(place, 'package-lock.json'), 'utf8');
  if (lock(folder) === lock(here)) {
    symlinkSync(join(here, 'node_modules'), join(folder, 'node_modules'));
    run('npm', ['run', 'build', '--silent'], { cwd: folder });
  } else run('npm', ['ci', '--silent'], { cwd: folder }); // builds, too
  return folder;
}

function run(command, words, options) {
  const maxBuffer = 1 << 30;
  const { status, stdout, stderr } = spawnSync(command, words, { ...options, maxBuffer });
  if (status !== 0) throw new Error(`${command} ${words.join(' ')} failed: ${stderr}`);
  return stdout;
}

/** `1.8 × as fast as cf5f9ff`: from what both took, in the order of buildsToMeasure. */
export function comparison(builds, [ours, theirs]) {
  const [, other] = builds;
  return other === undefined ? '' : `, ${(theirs / ours).toFixed(2)} × as fast as ${other.name}`;
}
